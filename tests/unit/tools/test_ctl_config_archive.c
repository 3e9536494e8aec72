/* The reader of config export's files: damage, wrong passphrases, and entries that no export has. */
#include <setjmp.h>
#include <sodium.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "base/bytes.h"
#include "base/check.h"
#include "tools/ctl/backup/config_archive.h"

#define PASSPHRASE "correct horse battery"

/* The layout of config_archive.h. Files that users keep depend on it. */
enum {
    VERSION_AT = 16,
    PASSES_AT = 20,
    MEMORY_AT = 24,
    SALT_AT = 28,
    STREAM_AT = 44,
    BODY_AT = 68
};
enum { TAG_SIZE = 17, CHECKSUM_SIZE = 32 };

static void add(struct config_archive *a, enum config_kind kind, const char *path, uint16_t mode)
{
    struct config_entry *e = config_archive_add(a, path);
    *e = (struct config_entry){
        .kind = kind, .mode = mode, .owner = "holdfast", .group = "root", .path = e->path};
    if (kind == CONFIG_FILE) {
        text_append(&e->content, "se\0cret", 7);
    }
}

/* Returns an export with three entries, and a fourth if path is not NULL. */
static struct text make_export(const char *path, uint16_t mode)
{
    struct config_archive a = {.count = 0};
    struct text file = TEXT_INIT;
    add(&a, CONFIG_FILE, "/etc/holdfast/root.key", 0600);
    add(&a, CONFIG_DIRECTORY, "/etc/holdfast", 0750);
    add(&a, CONFIG_PARENT, "/etc", 0755);
    if (path != NULL) {
        add(&a, CONFIG_FILE, path, mode);
    }
    struct config_cost cheap = {.passes = 1, .memory_kib = 8};
    assert_int_equal(config_archive_encrypt(&a, PASSPHRASE, cheap, &file), CONFIG_OK);
    config_archive_close(&a);
    return file;
}

static enum config_result decrypt(const struct text *file, size_t size, const char *passphrase)
{
    struct config_archive a;
    char *exact = check_malloc(size + (size == 0)); /* a sanitizer sees a read beyond the end */
    memcpy(exact, file->data, size);
    enum config_result result = config_archive_decrypt(exact, size, passphrase, &a);
    assert_true(result == CONFIG_OK || a.count == 0);
    for (size_t i = 0; i < a.count; i++) {
        assert_int_equal(a.entries[i].path[0], '/');
        assert_null(strstr(a.entries[i].path, "/../"));
    }
    config_archive_close(&a);
    free(exact);
    return result;
}

static void repair_checksum(struct text *file)
{
    uint8_t *bytes = (uint8_t *)file->data;
    size_t end = file->len - CHECKSUM_SIZE;
    crypto_generichash(bytes + end, CHECKSUM_SIZE, bytes, end, NULL, 0);
}

static void test_round_trip(void **state)
{
    (void)state;
    struct text file = make_export(NULL, 0);
    struct config_archive a;
    assert_null(memmem(file.data, file.len, "root.key", 8));
    assert_int_equal(config_archive_decrypt(file.data, file.len, PASSPHRASE, &a), CONFIG_OK);
    assert_int_equal(a.count, 3);
    assert_string_equal(a.entries[2].path, "/etc/holdfast/root.key");
    assert_string_equal(a.entries[2].owner, "holdfast");
    assert_int_equal(a.entries[2].mode, 0600);
    assert_int_equal(a.entries[2].content.len, 7);
    assert_memory_equal(a.entries[2].content.data, "se\0cret", 7);
    assert_int_equal(decrypt(&file, file.len, "another passphrase"), CONFIG_WRONG_PASSPHRASE);
    config_archive_close(&a);
    text_close(&file);
}

static void test_every_truncation_and_every_byte(void **state)
{
    (void)state;
    struct text file = make_export(NULL, 0);
    for (size_t at = 0; at < file.len; at++) {
        assert_int_equal(decrypt(&file, at, PASSPHRASE), CONFIG_DAMAGED);
        ((uint8_t *)file.data)[at] ^= 0x40U;
        assert_int_equal(decrypt(&file, file.len, PASSPHRASE),
                         at < VERSION_AT ? CONFIG_NOT_AN_EXPORT : CONFIG_DAMAGED);
        if (at >= SALT_AT && at < file.len - CHECKSUM_SIZE) {
            repair_checksum(&file);
            assert_int_equal(decrypt(&file, file.len, PASSPHRASE), CONFIG_WRONG_PASSPHRASE);
        }
        ((uint8_t *)file.data)[at] ^= 0x40U;
        repair_checksum(&file);
    }
    text_close(&file);
}

static void test_header_bounds(void **state)
{
    (void)state;
    const uint32_t cases[][3] = {{VERSION_AT, 2, CONFIG_NEWER},
                                 {PASSES_AT, 0, CONFIG_INVALID},
                                 {PASSES_AT, UINT32_MAX, CONFIG_INVALID},
                                 {MEMORY_AT, 7, CONFIG_INVALID},
                                 {MEMORY_AT, UINT32_MAX, CONFIG_INVALID}};
    for (size_t i = 0; i < ARRAY_COUNT(cases); i++) {
        struct text file = make_export(NULL, 0);
        store_u32(file.data + cases[i][0], cases[i][1]);
        repair_checksum(&file);
        assert_int_equal(decrypt(&file, file.len, PASSPHRASE), cases[i][2]);
        text_close(&file);
    }
}

static void test_entries_that_no_export_has(void **state)
{
    (void)state;
    const struct {
        const char *path;
        uint16_t mode;
        enum config_result result;
    } cases[] = {{"/etc/...", 0600, CONFIG_OK},
                 {"/etc/..", 0600, CONFIG_INVALID},
                 {"/etc/.", 0600, CONFIG_INVALID},
                 {"/etc/", 0600, CONFIG_INVALID},
                 {"/", 0600, CONFIG_INVALID},
                 {"relative", 0600, CONFIG_INVALID},
                 {"/etc/holdfast/../other", 0600, CONFIG_INVALID},
                 {"/etc/holdfast/root.key", 0600, CONFIG_INVALID},
                 {"/etc/holdfast/root.key/below", 0600, CONFIG_INVALID},
                 {"/without/parent", 0600, CONFIG_INVALID},
                 {"/etc/program", 04755, CONFIG_INVALID}};
    for (size_t i = 0; i < ARRAY_COUNT(cases); i++) {
        struct text file = make_export(cases[i].path, cases[i].mode);
        assert_int_equal(decrypt(&file, file.len, PASSPHRASE), cases[i].result);
        text_close(&file);
    }
}

/* Changes bytes of the entries and encrypts them again, so that the parser sees them. */
static void test_seeded_damage_inside(void **state)
{
    (void)state;
    struct text file = make_export("/etc/other", 0644);
    uint8_t *bytes = (uint8_t *)file.data, key[32], plain[512], changed[512];
    size_t size = file.len - BODY_AT - TAG_SIZE - CHECKSUM_SIZE, refused = 0;
    crypto_secretstream_xchacha20poly1305_state stream;
    assert_int_equal(crypto_pwhash(key, sizeof key, PASSPHRASE, strlen(PASSPHRASE), bytes + SALT_AT,
                                   1, 8192, crypto_pwhash_ALG_ARGON2ID13),
                     0);
    crypto_secretstream_xchacha20poly1305_init_pull(&stream, bytes + STREAM_AT, key);
    assert_int_equal(crypto_secretstream_xchacha20poly1305_pull(&stream, plain, NULL, NULL,
                                                                bytes + BODY_AT, size + TAG_SIZE,
                                                                bytes, BODY_AT),
                     0);
    for (uint32_t round = 0; round < 5000; round++) {
        uint8_t seed[randombytes_SEEDBYTES] = {0}, random[6];
        store_u32(seed, round);
        randombytes_buf_deterministic(random, sizeof random, seed);
        memcpy(changed, plain, size);
        for (size_t i = 0; i <= round % 3; i++) {
            changed[random[2 * i] % size] = random[2 * i + 1];
        }
        crypto_secretstream_xchacha20poly1305_init_push(&stream, bytes + STREAM_AT, key);
        crypto_secretstream_xchacha20poly1305_push(&stream, bytes + BODY_AT, NULL, changed, size,
                                                   bytes, BODY_AT,
                                                   crypto_secretstream_xchacha20poly1305_TAG_FINAL);
        repair_checksum(&file);
        enum config_result result = decrypt(&file, file.len, PASSPHRASE);
        assert_true(result == CONFIG_OK || result == CONFIG_INVALID);
        refused += result == CONFIG_INVALID;
    }
    assert_in_range(refused, 1000, 4900);
    text_close(&file);
}

int main(void)
{
    CHECK(sodium_init() >= 0);
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_round_trip),
        cmocka_unit_test(test_every_truncation_and_every_byte),
        cmocka_unit_test(test_header_bounds),
        cmocka_unit_test(test_entries_that_no_export_has),
        cmocka_unit_test(test_seeded_damage_inside),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
