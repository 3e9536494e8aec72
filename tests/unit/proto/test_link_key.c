/* The file with the cluster key: what is accepted, and what is refused. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>
#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/check.h"
#include "net/link/link.h"

static void write_key(const char *path, const char *text, mode_t mode)
{
    unlink(path);
    int fd = open(path, O_WRONLY | O_CREAT | O_EXCL, 0600);
    assert_true(fd >= 0);
    assert_int_equal(write(fd, text, strlen(text)), strlen(text));
    assert_int_equal(fchmod(fd, mode), 0);
    close(fd);
}

static void test_read_key(void **state)
{
    (void)state;
    char path[] = "/tmp/holdfast-key-XXXXXX";
    close(mkstemp(path));
    uint8_t key[LINK_KEYS_SIZE];
    const char *hex = "000102030405060708090a0b0c0d0e0f101112131415161718191A1B1C1D1E1F";
    char text[200];
    write_key(path, hex, 0600);
    assert_int_equal(link_read_key(path, key), 0);
    for (uint8_t i = 0; i < LINK_KEY_SIZE; i++) {
        assert_int_equal(key[i], i);
    }
    assert_int_equal(key[LINK_KEY_SIZE], 0); /* there is no second one */
    snprintf(text, sizeof text, "%s\n", hex);
    write_key(path, text, 0400);
    assert_int_equal(link_read_key(path, key), 0);
    snprintf(text, sizeof text, "\xef\xbb\xbf%s \r\n\n", hex); /* as an editor saves it */
    write_key(path, text, 0600);
    assert_int_equal(link_read_key(path, key), 0);
    write_key(path, text, 0604);
    assert_int_equal(link_read_key(path, key), -1);
    /* While it is changed. */
    snprintf(text, sizeof text, "%s\n%s\n", hex, hex);
    write_key(path, text, 0600);
    assert_int_equal(link_read_key(path, key), 0);
    assert_memory_equal(key, key + LINK_KEY_SIZE, LINK_KEY_SIZE);
    const char *bad[] = {"", "\n", "00", "zz", "%s%s", "%s\nx", "%s0"};
    for (size_t i = 0; i < ARRAY_COUNT(bad); i++) {
        const char *at = strstr(bad[i], "%s");
        if (at == NULL) {
            snprintf(text, sizeof text, "%s", bad[i]);
        } else {
            snprintf(text, sizeof text, "%s%s", hex, strcmp(at, "%s%s") == 0 ? hex : at + 2);
        }
        write_key(path, text, 0600);
        assert_int_equal(link_read_key(path, key), -1);
    }
    unlink(path);
    assert_int_equal(link_read_key(path, key), -1);
}

/* Kubernetes and systemd hand out secrets of root with a group that may read them, behind symbolic
 * links. */
static void test_who_may_read(void **state)
{
    (void)state;
    static const struct {
        uid_t owner;
        mode_t mode;
        int result;
    } cases[] = {{0, 0440, 0},      {0, 0640, 0},      {0, 0644, -1},    {0, 0444, -1},
                 {0, 0660, -1},     {65534, 0400, 0},  {65534, 0600, 0}, {65534, 0640, -1},
                 {65534, 0440, -1}, {65534, 0604, -1}, {65534, 0620, -1}};
    char directory[] = "/tmp/holdfast-key-XXXXXX", path[64], link[64];
    uint8_t key[LINK_KEYS_SIZE];
    if (geteuid() != 0) {
        print_message("SKIPPED: key files of other users: only root can create them\n");
        skip();
    }
    assert_non_null(mkdtemp(directory));
    snprintf(path, sizeof path, "%s/..data", directory);
    snprintf(link, sizeof link, "%s/cluster.key", directory);
    assert_int_equal(symlink("..data", link), 0);
    for (size_t i = 0; i < ARRAY_COUNT(cases); i++) {
        write_key(path, "000102030405060708090a0b0c0d0e0f101112131415161718191a1b1c1d1e1f", 0600);
        assert_int_equal(chown(path, cases[i].owner, 65534), 0);
        assert_int_equal(chmod(path, cases[i].mode), 0);
        if (link_read_key(link, key) != cases[i].result) {
            fail_msg("owner %u, mode %03o", cases[i].owner, cases[i].mode);
        }
    }
    unlink(link);
    unlink(path);
    rmdir(directory);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_read_key),
        cmocka_unit_test(test_who_may_read),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
