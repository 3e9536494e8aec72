/* Well-formed commands whose texts are longer, or grow longer, than the place where the state keeps them. A log may
 * contain such commands, so the engine must apply them, even though nodes no longer accept them from clients. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "base/check.h"
#include "engine/engine.h"
#include "engine/state/status.h"
#include "engine/views.h"
#include "proto/format.h"
#include "proto/record/audit.h"
#include "proto/record/person.h"
#include "tests/unit/engine/apply.h"

#define T(literal) STR_LITERAL(literal)
#define X16        "xxxxxxxxxxxxxxxx"
#define X62        X16 X16 X16 "xxxxxxxxxxxxxx"
#define EURO4      "\xE2\x82\xAC\xE2\x82\xAC\xE2\x82\xAC\xE2\x82\xAC"
#define EURO20     EURO4 EURO4 EURO4 EURO4 EURO4

static void apply(struct engine *e, const struct command *c)
{
    char why[256];
    assert_int_equal(apply_command(e, engine_index(e) + 1, 1000, c).result, RESULT_OK);
    assert_int_equal(engine_check(e, why, sizeof why), 0);
}

static struct engine *new_state(uint32_t format)
{
    struct engine *e = engine_create();
    apply(e,
          &(struct command){.kind = COMMAND_INIT,
                            .init = {.shards = 1, .limits = {4, 4, 8, 8, 8, 8, 4, 64, 8, 1000}}});
    apply(e, &(struct command){.kind = COMMAND_FORMAT_RAISE, .format_raise = {format}});
    return e;
}

static struct audit_texts newest_entry(const struct engine *e)
{
    struct audit_view view;
    assert_int_equal(engine_read_audit_log(e, 0, &view, 1), 1);
    return view.texts;
}

/* Each erasure replaces the final "/p" with 64 bytes that end in "/p" again. */
static void test_erasures_lengthen_a_text(void **state)
{
    struct engine *e = new_state(4);
    struct command erase = {.kind = COMMAND_AUTHOR_ERASE,
                            .author_erase = {T("p"), T(X62 "/p"), PERSON_STAFF}};
    (void)state;
    apply(e, &(struct command){.kind = COMMAND_NOTE,
                               .author = {T("admin/p"), T("ann"), T("192.0.2.7")},
                               .note = {.action = AUDIT_READ, .about = T(X62 X62 "/p")}});
    apply(e, &erase);
    assert_true(str_equal(newest_entry(e).about, T(X62 X62 "/" X62 "/p")));
    apply(e, &erase);
    assert_true(str_equal(newest_entry(e).about, T(X62 X62 "/" X62 "/" X62 "/p")));
    for (int i = 0; i < 20; i++) {
        apply(e, &erase);
    }
    assert_false(command_is_admissible(&erase));
    erase.author_erase.pseudonym = T("erased-1");
    assert_true(command_is_admissible(&erase));
    engine_destroy(e);
}

/* Format 4 renames whatever ends in the name. Since format 5, only the person's credentials and API keys change. */
static void test_whose_texts_an_erasure_renames(void **state)
{
    static const struct {
        uint8_t action;
        const char *credential, *about, *credential_after, *about_after;
    } cases[] = {
        {COMMAND_SKU_PUT, "warehouse/42", "shoe/42", "warehouse/erased-1", "shoe/42"},
        {COMMAND_SKU_PUT, "gateway/42", "warehouse/42", "gateway/42", "warehouse/42"},
        {COMMAND_CREDENTIAL_REVOKE, "node/42", "support/42", "node/42", "support/erased-1"},
        {AUDIT_CREDENTIAL_CREATE, "admin/42", "gateway/42", "admin/erased-1", "gateway/42"},
        {AUDIT_KEY_ADD, "admin/42", "support/42", "admin/erased-1", "support/erased-1"},
        {AUDIT_KEY_REMOVE, "admin/42", "support/a/42", "admin/erased-1", "support/a/42"},
    };
    (void)state;
    for (size_t i = 0; i < 2 * ARRAY_COUNT(cases); i++) {
        struct engine *e = new_state(4 + i % 2);
        apply(e,
              &(struct command){
                  .kind = COMMAND_NOTE,
                  .author = {str_from(cases[i / 2].credential), T("ann"), T("::1")},
                  .note = {.action = cases[i / 2].action, .about = str_from(cases[i / 2].about)}});
        apply(e, &(struct command){.kind = COMMAND_AUTHOR_ERASE,
                                   .author_erase = {T("42"), T("erased-1"), PERSON_STAFF}});
        struct audit_texts t = newest_entry(e);
        if (i % 2 == 0) {
            assert_true(person_format_4_renames(t.credential, T("erased-1")));
            assert_true(person_format_4_renames(t.about, T("erased-1")));
        } else {
            assert_true(str_equal(t.credential, str_from(cases[i / 2].credential_after)));
            assert_true(str_equal(t.about, str_from(cases[i / 2].about_after)));
        }
        engine_destroy(e);
    }
    unsigned personal = 0; /* person.h: a further one needs a new format */
    for (unsigned action = 0; action <= UINT8_MAX; action++) {
        personal +=
            person_of_subject(str_from(audit_action_name((uint8_t)action)), T("support/ann")).len >
            0;
    }
    assert_int_equal(personal, 4);
}

/* The entry has room for 460 bytes, which here ends within a character of the reason. */
static void test_full_entry_is_read_as_utf8(void **state)
{
    struct engine *e = new_state(4);
    (void)state;
    apply(e, &(struct command){.kind = COMMAND_NOTE,
                               .author = {T("admin/" X62), T(X62), T(X16 X16)},
                               .note = {.action = AUDIT_READ,
                                        .about = T(X62 X62),
                                        .user = T(X62),
                                        .reason = T(EURO20 EURO20)}});
    struct str reason = newest_entry(e).reason;
    assert_int_equal(reason.len, 111);
    assert_true(str_is_utf8(reason));
    engine_destroy(e);
}

static struct event_view newest_event(const struct engine *e)
{
    struct event_view view;
    assert_int_equal(engine_read_events(e, engine_events_next(e) - 1, &view, 1), 1);
    return view;
}

/* A scope has up to 66 bytes. Without a prefix all of it names who made a change, and the histories keep 64 bytes. */
static void test_long_scope_names_who_changed(void **state)
{
    const struct str scope = T(X62 "\xE2\x82\xAC"
                                   "x"),
                     kept = T(X62);
    (void)state;
    for (uint32_t format = 2; format <= FORMAT_NEWEST; format++) {
        struct engine *e = new_state(format);
        apply(e, &(struct command){.kind = COMMAND_SKU_PUT, .sku_put = {.sku = T("A")}});
        struct command c = {.kind = COMMAND_STOCK_ADJUST,
                            .scope = scope,
                            .key = T("k1"),
                            .stock_adjust = {.sku = T("A"), .delta = 1}};
        apply(e, &c);
        assert_true(str_equal(newest_event(e).stock.by, kept));
        c = (struct command){.kind = COMMAND_SALE_PUT,
                             .scope = scope,
                             .sale_put = {.id = T("s"),
                                          .currency = "EUR",
                                          .closes_ms = 9000,
                                          .payment_timeout_ms = 1,
                                          .orders_per_user_max = 1,
                                          .offers_count = 1,
                                          .offers = {{T("A"), 100, 1, 0}}}};
        apply(e, &c);
        assert_true(str_equal(newest_event(e).by, kept));
        assert_false(command_is_admissible(&c));
        c.scope = T("k:xx" X62);
        assert_true(command_is_admissible(&c));
        engine_destroy(e);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_erasures_lengthen_a_text),
                                       cmocka_unit_test(test_whose_texts_an_erasure_renames),
                                       cmocka_unit_test(test_full_entry_is_read_as_utf8),
                                       cmocka_unit_test(test_long_scope_names_who_changed)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
