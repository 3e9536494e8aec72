/* What a refusal tells with -o json: the same fields as over HTTP. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <stdlib.h>

#include "proto/command/capacity.h"
#include "tools/ctl/core/ctl.h"

static void expect_fields(const struct reply *refusal, const char *wanted)
{
    static const struct ctl_command command = {.role = CTL_WRITER};
    char *text = NULL;
    size_t size = 0;
    struct ctl ctl = {.arguments.command = &command,
                      .output = {OUTPUT_JSON, false, open_memstream(&text, &size)}};
    ctl_refused(&ctl, refusal, NULL);
    fclose(ctl.output.file);
    json_t *problem = json_loads(text, 0, NULL);
    assert_non_null(problem);
    assert_true(json_is_string(json_object_get(problem, "title")));
    json_object_del(problem, "type");
    json_object_del(problem, "title");
    char *rest = json_dumps(problem, JSON_COMPACT);
    assert_string_equal(rest, wanted);
    free(rest);
    json_decref(problem);
    free(text);
}

static void a_refusal_has_its_fields(void **state)
{
    (void)state;
    expect_fields(&(struct reply){.result = RESULT_NOT_FOUND, .detail = SUBJECT_FORGOTTEN_ORDER},
                  "{\"status\":404,\"code\":\"NOT_FOUND\",\"subject\":\"order\"}");
    expect_fields(
        &(struct reply){.result = RESULT_ELIGIBILITY_CLOSED, .opens_ms = 1000, .expires_ms = 2000},
        "{\"status\":409,\"code\":\"ELIGIBILITY_CLOSED\","
        "\"eligibility_opens_at\":\"1970-01-01T00:00:01.000Z\","
        "\"eligibility_closes_at\":\"1970-01-01T00:00:02.000Z\"}");
    expect_fields(&(struct reply){.result = RESULT_CAPACITY, .detail = LIMIT_ORDERS},
                  "{\"status\":503,\"code\":\"CAPACITY\",\"limit\":\"orders_max\","
                  "\"retry_after_ms\":1000}");
    expect_fields(&(struct reply){.result = RESULT_SOLD_OUT, .available = 3, .line = 2},
                  "{\"status\":409,\"code\":\"SOLD_OUT\",\"available\":3,\"line\":2}");
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(a_refusal_has_its_fields)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
