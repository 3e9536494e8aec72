/* Which files are warned of. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/check.h"
#include "base/config/secret_file.h"
#include "base/log.h"

static char said[1024];

static void hear(void *ctx, enum log_level level, const char *message)
{
    (void)ctx;
    assert_int_equal(level, LOG_LEVEL_WARN);
    snprintf(said + strlen(said), sizeof said - strlen(said), "%s\n", message);
}

static void test_modes(void **state)
{
    static const struct {
        mode_t mode;
        enum secret_file kind;
        bool read, change;
    } cases[] = {
        {0600, SECRET_FILE, false, false}, {0640, SECRET_FILE, false, false},
        {0644, SECRET_FILE, true, false},  {0666, SECRET_FILE, true, true},
        {0602, SECRET_FILE, false, true},  {0644, TRUST_FILE, false, false},
        {0666, TRUST_FILE, false, true},   {0777, SECRET_FILE, true, true},
    };
    (void)state;
    char path[] = "/tmp/holdfast-test-secret.XXXXXX";
    int fd = mkstemp(path);
    assert_true(fd >= 0);
    log_set_sink(hear, NULL);
    for (size_t i = 0; i < ARRAY_COUNT(cases); i++) {
        said[0] = '\0';
        assert_int_equal(fchmod(fd, cases[i].mode), 0);
        secret_file_warn(path, cases[i].kind);
        if ((strstr(said, "can read this secret") != NULL) != cases[i].read ||
            (strstr(said, "can change this file") != NULL) != cases[i].change) {
            fail_msg("mode %03o: %s", cases[i].mode, said);
        }
    }
    close(fd);
    unlink(path);
    said[0] = '\0';
    secret_file_warn(path, SECRET_FILE); /* whoever reads it says that it is not there */
    secret_file_warn(NULL, SECRET_FILE);
    secret_file_warn("/dev/null", SECRET_FILE); /* no file of anybody */
    assert_string_equal(said, "");
    log_set_sink(NULL, NULL);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_modes)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
