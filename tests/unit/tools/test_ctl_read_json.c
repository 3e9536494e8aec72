/* Files with one JSON object. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <unistd.h>

#include <cmocka.h>

#include "tools/ctl/core/ctl.h"

/* Some editors write a byte-order mark in front. */
static void a_file_with_a_mark(void **state)
{
    (void)state;
    char path[] = "/tmp/holdfast-sale-XXXXXX";
    static const char definition[] = "\xEF\xBB\xBF{\"title\": \"Launch\"}\n";
    int fd = mkstemp(path);
    assert_true(fd >= 0 && write(fd, definition, sizeof definition - 1) == sizeof definition - 1);
    close(fd);
    struct text wrong = TEXT_INIT;
    json_t *root = ctl_read_json(path, &wrong);
    unlink(path);
    assert_string_equal(text_cstring(&wrong), "");
    assert_string_equal(json_string_value(json_object_get(root, "title")), "Launch");
    json_decref(root);
    assert_null(ctl_read_json(path, &wrong));
    assert_string_equal(text_cstring(&wrong), "No such file or directory");
    text_close(&wrong);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_file_with_a_mark),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
