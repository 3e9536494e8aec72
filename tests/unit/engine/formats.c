/* A state of a format that this program does not read: named as such, and refused, whatever its
 * size. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "base/bytes.h"
#include "base/check.h"
#include "engine/checkpoint.h"
#include "engine/engine.h"
#include "engine/state/status.h"
#include "proto/format.h"
#include "tests/unit/engine/apply.h"
#include "tests/unit/engine/block_store.h"

static struct engine *new_state(void)
{
    struct command c = {.kind = COMMAND_INIT, .scope = STR_LITERAL("sys")};
    c.init.shards = 4;
    c.init.limits = (struct command_limits){4, 4, 8, 8, 8, 8, 4, 64, 8, 1000};
    struct engine *e = engine_create();
    assert_int_equal(engine_format(e), 0);
    assert_int_equal(apply_command(e, 1, 1000, &c).result, RESULT_OK);
    assert_true(engine_initialized(e));
    return e;
}

static void test_formats(void **state)
{
    (void)state;
    struct block_store store = {0};
    struct engine *e = new_state();
    /* on every program, whatever its newest is */
    assert_int_equal(engine_format(e), FORMAT_INITIAL);
    block_store_checkpoint(&store, e);
    struct stored_block *root = &store.blocks[0][0];
    struct engine_block block = {0, 0, root->data, root->size};
    assert_int_equal(engine_block_format(&block), FORMAT_INITIAL);
    struct engine *same = block_store_load(&store, engine_index(e), engine_digest(e), false);
    assert_int_equal(engine_format(same), FORMAT_INITIAL);
    engine_destroy(same);
    assert_int_equal(engine_judge_block(&block), 0);
    const uint64_t foreign[] = {0, FORMAT_OLDEST - 1, FORMAT_NEWEST + 1, UINT64_MAX};
    for (size_t i = 0; i < ARRAY_COUNT(foreign); i++) {
        struct engine *other = engine_create();
        store_u64(root->data, foreign[i]);
        assert_true(engine_block_format(&block) == foreign[i]);
        assert_int_equal(engine_load_block(other, &block), -1);
        assert_int_equal(engine_judge_block(&block), -1);
        engine_destroy(other);
    }
    /* The root of a newer format may be larger: it must still be told by its first bytes. */
    block.size += 16;
    assert_true(engine_block_format(&block) == UINT64_MAX);
    assert_int_equal(engine_judge_block(&block), -1);
    block.table = 1;
    assert_int_equal(engine_block_format(&block), 0);
    assert_int_equal(engine_judge_block(&block), 0);
    engine_destroy(e);
    block_store_clear(&store);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_formats)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
