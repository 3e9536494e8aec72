/* See host_paths.h. Nothing here fails: a missing file is reported by the code that needs it. */
#include "base/config/host_paths.h"

#include <glob.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/check.h"

const char *host_paths_ca_file(void)
{
    static const char *const files[] = {
        "/etc/ssl/certs/ca-certificates.crt",                /* Debian, Ubuntu, Arch */
        "/etc/pki/ca-trust/extracted/pem/tls-ca-bundle.pem", /* Red Hat, Fedora, Amazon Linux */
        "/etc/pki/tls/certs/ca-bundle.crt",                  /* their older name */
        "/etc/ssl/ca-bundle.pem",                            /* SUSE */
        "/etc/ssl/cert.pem",
    };
    for (size_t i = 0; i < ARRAY_COUNT(files); i++) {
        if (access(files[i], F_OK) == 0) {
            return files[i];
        }
    }
    return NULL;
}

void host_paths_export_ca_file(void)
{
    const char *file = host_paths_ca_file();
    if (file != NULL) {
        CHECK(setenv("SSL_CERT_FILE", file, 0) == 0);
    }
}

const char *host_paths_python(void)
{
    static const char system_python[] = "/usr/bin/python3";
    return access(system_python, X_OK) == 0 ? system_python : "python3";
}

static bool is_in_path(const char *name)
{
    const char *rest = getenv("PATH");
    if (rest == NULL) {
        rest = "/bin:/usr/bin"; /* as in execvp */
    }
    for (;;) {
        char file[PATH_MAX];
        int length = (int)strcspn(rest, ":");
        (void)snprintf(file, sizeof file, "%.*s%s%s", length, rest, length > 0 ? "/" : "", name);
        if (access(file, X_OK) == 0) {
            return true;
        }
        if (rest[length] == '\0') {
            return false;
        }
        rest += length + 1;
    }
}

const char *host_paths_postgres(const char *name, char path[static PATH_MAX])
{
    if (is_in_path(name)) {
        return name;
    }
    char pattern[PATH_MAX];
    (void)snprintf(pattern, sizeof pattern, "/usr/{lib/postgresql/,pgsql-}[0-9]*/bin/%s", name);
    glob_t found = {0};
    long newest = 0;
    (void)glob(pattern, GLOB_BRACE, NULL, &found);
    for (size_t i = 0; i < found.gl_pathc; i++) {
        const char *file = found.gl_pathv[i];
        long version = strtol(file + strcspn(file, "0123456789"), NULL, 10);
        if (version > newest) {
            newest = version;
            (void)snprintf(path, PATH_MAX, "%s", file);
        }
    }
    globfree(&found);
    return newest > 0 ? path : name;
}

const char *host_paths_time_zones(void)
{
    const char *directory = getenv("TZDIR");
    return directory != NULL && directory[0] != '\0' ? directory : "/usr/share/zoneinfo";
}
