/* The picture of `top` without a terminal: what fits, what is not known, and rates from metrics. */
#include <locale.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "base/check.h"
#include "tools/ctl/top/top.h"

/* The caller's to close. */
static struct text draw(const char *json, struct top_view view)
{
    struct text out = TEXT_INIT;
    json_t *sample = json_loads(json, 0, NULL);
    assert_non_null(sample);
    view.context = "context shop";
    top_draw(sample, &view, &out);
    json_decref(sample);
    return out;
}

static size_t count_lines(const char *text)
{
    size_t count = 0;
    for (; (text = strchr(text, '\n')) != NULL; text++) {
        count++;
    }
    return count;
}

static const char busy[] =
    "{\"status\": \"degraded: a node is away\", \"time\": \"2026-12-24T18:00:00.000Z\","
    " \"problems\": [\"1\", \"2\", \"3\", \"4\", \"5\"], \"orders_per_second\": 1234567,"
    " \"members\": [{\"id\": 1, \"reachable\": true, \"ready\": true, \"role\": \"leader\"},"
    "  {\"id\": 2, \"reachable\": false, \"role\": \"no answer in time\"}],"
    " \"sales\": [{\"id\": \"a\\u001b[2J\"}, {\"id\": \"b\"}, {\"id\": \"c\"}, {\"id\": \"d\"},"
    "  {\"id\": \"e\"}, {\"id\": \"f\"}]}";

static void test_what_fits(void **state)
{
    (void)state;
    struct text out = draw(busy, (struct top_view){.width = 80, .height = 20});
    const char *text = text_cstring(&out);
    assert_int_equal(count_lines(text), 20);
    assert_non_null(strstr(text, "  and 2 more: holdfastctl status\n"));
    assert_non_null(strstr(text, "18:00:00 UTC  context shop\n"));
    assert_non_null(strstr(text, "ORDERS   1,234,567/s   paid -/s"));
    assert_non_null(strstr(text, "   2  no answer in time\n"));
    assert_non_null(strstr(text, "a\\x1b[2J "));
    assert_non_null(strstr(text, "\nand 3 more\n"));
    text_close(&out);
    for (size_t height = 1; height < 30; height++) {
        out = draw(busy, (struct top_view){.width = 1, .height = height, .silent_ms = 9000});
        assert_true(count_lines(text_cstring(&out)) <= height);
        text_close(&out);
    }
}

static void test_nothing_is_known(void **state)
{
    (void)state;
    struct text out = draw("{}", (struct top_view){.width = 80, .silent_ms = 12345});
    assert_non_null(strstr(text_cstring(&out), "no response for 12 s"));
    assert_non_null(strstr(text_cstring(&out), "no sale is open"));
    text_close(&out);
    out = draw("{\"sales\": null}", (struct top_view){.width = 80});
    assert_non_null(strstr(text_cstring(&out), "sales are not visible to you"));
    text_close(&out);
}

/* Without a terminal nothing is cut. */
static void test_whole_lines(void **state)
{
    (void)state;
    char json[400], problem[201] = "", line[210];
    memset(problem, 'x', sizeof problem - 1);
    snprintf(json, sizeof json, "{\"problems\": [\"%s\"], \"refused_per_second\": 7}", problem);
    snprintf(line, sizeof line, "\n  %s\n", problem);
    struct text out = draw(json, (struct top_view){0});
    assert_non_null(strstr(text_cstring(&out), line));
    assert_non_null(strstr(text_cstring(&out), "   refused by nodes 7/s\n"));
    text_close(&out);
}

static void test_most_active_first(void **state)
{
    (void)state;
    static const struct {
        const char *id;
        int orders, reserved, waiting; /* orders -1: not known yet */
    } sales[] = {{"idle", 0, 0, 0},  {"new", -1, 0, 0},     {"slow", 2, 90, 90},
                 {"waits", 0, 1, 5}, {"reserved", 0, 5, 0}, {"rush", 900, 0, 0},
                 {"late", 0, 0, 0}};
    static const char *const expected[] = {"rush", "slow", "waits", "reserved",
                                           "idle", "new",  "late"};
    json_t *sorted = json_array();
    for (size_t i = 0; i < ARRAY_COUNT(sales); i++) {
        top_put_sale(sorted,
                     json_pack("{s:s, s:o, s:i, s:i}", "id", sales[i].id, "orders_per_second",
                               sales[i].orders < 0 ? json_null() : json_integer(sales[i].orders),
                               "reserved", sales[i].reserved, "waiting", sales[i].waiting));
    }
    for (size_t i = 0; i < ARRAY_COUNT(expected); i++) {
        const json_t *sale = json_array_get(sorted, i);
        assert_string_equal(json_string_value(json_object_get(sale, "id")), expected[i]);
    }
    json_decref(sorted);
}

static void test_rates(void **state)
{
    (void)state;
    static const char before[] =
        "# HELP x_count\nx_bucket{le=\"0.001\"} 5\nx_bucket{le=\"0.002\"} 5\n"
        "x_bucket{le=\"+Inf\"} 5\nx_count 5\n",
                      now[] =
                          "# HELP x_count\nx_bucket{le=\"0.001\"} 5\nx_bucket{le=\"0.002\"} 15\n"
                          "x_bucket{le=\"+Inf\"} 16\nx_count 16\n";
    assert_int_equal((int)top_growth(now, before, "x_count"), 11);
    assert_int_equal((int)top_growth(before, now, "x_count"), -1); /* the node was started again */
    assert_int_equal((int)top_growth(now, "", "x_count"), -1);
    assert_int_equal((int)top_quantile_us(now, before, "x", 0.5), 1550);
    assert_int_equal((int)top_quantile_us(now, before, "x", 0.99),
                     2000); /* longer than any bucket */
    assert_int_equal((int)top_quantile_us(now, now, "x", 0.5), -1);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_what_fits),   cmocka_unit_test(test_nothing_is_known),
        cmocka_unit_test(test_whole_lines), cmocka_unit_test(test_most_active_first),
        cmocka_unit_test(test_rates),
    };
    (void)setlocale(LC_CTYPE, "C.UTF-8");
    return cmocka_run_group_tests(tests, NULL, NULL);
}
