/* The driver of a target in builds without libFuzzer: any compiler, any sanitizer, valgrind.
 *
 *     fuzz_NAME [--mutations N] FILE|DIRECTORY...    runs each file, of directories each file in them
 *     fuzz_NAME --seeds DIRECTORY                    writes the seed corpus
 *
 * Beside each input itself it runs every prefix of it that is a power of two long, and up to N copies
 * with one bit flipped (default 256): little, but it makes a corpus find more than what it was
 * kept for. With N = 0, it runs only the input itself. */
#include "tests/fuzz/replay.h"

#include <dirent.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "tests/fuzz/fuzz.h"

#define FILE_SIZE_MAX (16u << 20)

static uint64_t files, runs;
static size_t mutations = 256; /* bits of an input that are flipped, spread over it */

/* Each run gets memory of its own of exactly that size, so that a sanitizer sees the first byte
 * behind. */
static void run(const uint8_t *data, size_t size, size_t turn)
{
    uint8_t *copy = malloc(size > 0 ? size : 1);
    CHECK(copy != NULL);
    memcpy(copy, data, size);
    if (turn < size * 8) {
        copy[turn / 8] ^= (uint8_t)(1u << turn % 8);
    }
    LLVMFuzzerTestOneInput(copy, size);
    free(copy);
    runs++;
}

static void run_mutations(const uint8_t *data, size_t size)
{
    for (size_t part = 1; part < size; part *= 2) {
        run(data, part, SIZE_MAX);
    }
    size_t bits = size * 8, step = bits / mutations + 1;
    for (size_t bit = 0; bit < bits; bit += step) {
        run(data, size, bit);
    }
}

static int run_file(const char *path)
{
    FILE *f = fopen(path, "re");
    if (f == NULL) {
        perror(path);
        return -1;
    }
    uint8_t *data = malloc(FILE_SIZE_MAX);
    CHECK(data != NULL);
    size_t size = fread(data, 1, FILE_SIZE_MAX, f);
    bool whole = feof(f) != 0;
    fclose(f);
    if (!whole) {
        fprintf(stderr, "%s: larger than %u bytes\n", path, FILE_SIZE_MAX);
        free(data);
        return -1;
    }
    files++;
    run(data, size, SIZE_MAX);
    if (mutations > 0) {
        run_mutations(data, size);
    }
    free(data);
    return 0;
}

static int run_path(const char *path)
{
    struct stat status;
    if (stat(path, &status) != 0) {
        perror(path);
        return -1;
    }
    if (!S_ISDIR(status.st_mode)) {
        return run_file(path);
    }
    struct dirent **names;
    int count = scandir(path, &names, NULL, alphasort), result = 0;
    if (count < 0) {
        perror(path);
        return -1;
    }
    for (int i = 0; i < count; i++) {
        char file[4096];
        if (names[i]->d_name[0] != '.') {
            snprintf(file, sizeof file, "%s/%s", path, names[i]->d_name);
            result |= run_file(file);
        }
        free(names[i]);
    }
    free(names);
    return result;
}

int main(int argc, char **argv)
{
    int result = 0;
    LLVMFuzzerInitialize(&argc, &argv);
    if (argc == 3 && strcmp(argv[1], "--seeds") == 0) {
        fuzz_seed_directory = argv[2];
        fuzz_seeds();
        return 0;
    }
    int first = 1;
    char *end = NULL;
    if (argc > 2 && strcmp(argv[1], "--mutations") == 0) {
        mutations = strtoul(argv[2], &end, 10);
        first = 3;
    }
    if (argc <= first || argv[first][0] == '-' || (end != NULL && *end != '\0')) {
        fprintf(stderr, "usage: %s [--mutations N] FILE|DIRECTORY... | --seeds DIRECTORY\n",
                argv[0]);
        return 2;
    }
    for (int i = first; i < argc; i++) {
        result |= run_path(argv[i]);
    }
    printf("%llu files, %llu runs\n", (unsigned long long)files, (unsigned long long)runs);
    return result == 0 && files > 0 ? 0 : 1;
}
