/* The gateway's certificate: self-signed, from files, or from certbot. docs/operations/https.md
 *
 * A gateway needs a certificate before it can answer certbot's challenge, so certbot replaces a self-signed one. That is the
 * only certificate that setup ever replaces. */
#include "net/certificate.h"

#include <errno.h>
#include <openssl/pem.h>
#include <openssl/ssl.h>
#include <openssl/x509v3.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

#include "base/check.h"
#include "base/clock.h"
#include "base/file.h"
#include "tools/ctl/setup/setup.h"

#define DAY_S            86400L
#define SELF_SIGNED_DAYS 820 /* Apple's clients accept at most 825 */

#define CERTBOT_NAME    "holdfast" /* apart from the administrator's own certificates */
#define CERTBOT_LINEAGE "/etc/letsencrypt/live/" CERTBOT_NAME
#define CERTBOT_RENEWAL "/etc/letsencrypt/renewal/" CERTBOT_NAME ".conf"

#define CERTBOT_MARK                                                                               \
    "# Installed by certbot" /* the first line of a file that certbot may replace */

static const char hook[] =
    "#!/bin/sh -e\n"
    "# certbot's deploy hook: gives the gateway each new certificate in one step.\n"
    "# It leaves a certificate alone that you have installed yourself.\n"
    "[ \"$1\" = first ] || grep -qx '" CERTBOT_MARK "' /etc/holdfast/tls.pem || exit 0\n"
    "umask 077\n"
    "echo '" CERTBOT_MARK "' |\n"
    "    cat - \"$RENEWED_LINEAGE/privkey.pem\" \"$RENEWED_LINEAGE/fullchain.pem\" > "
    "/etc/holdfast/tls.new\n"
    "chgrp holdfast-gateway /etc/holdfast/tls.new\n"
    "chmod 640 /etc/holdfast/tls.new\n"
    "mv /etc/holdfast/tls.new /etc/holdfast/tls.pem\n";

/* ---- a self-signed certificate ---- */

static void add_extension(X509 *certificate, int nid, const char *value)
{
    X509V3_CTX context;
    X509V3_set_ctx(&context, certificate, certificate, NULL, NULL, 0);
    X509_EXTENSION *extension = X509V3_EXT_conf_nid(NULL, &context, nid, value);
    CHECK(extension != NULL && X509_add_ext(certificate, extension, -1) == 1);
    X509_EXTENSION_free(extension);
}

static void append_name(struct text *names, const char *name)
{
    char bare[ADDRESS_HOST_SIZE];
    name += name[0] == '[' ? 1 : 0;
    CHECK(str_copy(bare, sizeof bare, (struct str){name, (uint32_t)strcspn(name, "]")}));
    text_appendf(names, "%s%s:%s", names->len > 0 ? "," : "",
                 address_is_numeric(bare) ? "IP" : "DNS", bare);
}

static void add_names(const struct setup *s, X509 *certificate)
{
    struct text names = TEXT_INIT;
    append_name(&names, s->domain);
    for (size_t i = 0; i < s->hosts_count; i++) {
        if (strcmp(s->hosts[i], s->domain) != 0) {
            append_name(&names, s->hosts[i]);
        }
    }
    append_name(&names, "localhost");
    append_name(&names, "127.0.0.1");
    add_extension(certificate, NID_subject_alt_name, text_cstring(&names));
    text_close(&names);
}

static void generate(const struct setup *s, struct text *pem)
{
    EVP_PKEY *key = EVP_EC_gen("P-256");
    X509 *certificate = X509_new();
    BIO *out = BIO_new(BIO_s_secmem());
    CHECK(key != NULL && certificate != NULL && out != NULL);
    uint64_t serial;
    randombytes_buf(&serial, sizeof serial);
    X509_NAME *name = X509_get_subject_name(certificate);
    /* It is valid from yesterday, for clients whose clocks are behind. */
    CHECK(X509_set_version(certificate, X509_VERSION_3) == 1 &&
          ASN1_INTEGER_set_uint64(X509_get_serialNumber(certificate), serial >> 1 | 1) == 1 &&
          X509_gmtime_adj(X509_getm_notBefore(certificate), -DAY_S) != NULL &&
          X509_gmtime_adj(X509_getm_notAfter(certificate), SELF_SIGNED_DAYS * DAY_S) != NULL &&
          X509_NAME_add_entry_by_txt(name, "CN", MBSTRING_ASC, (const unsigned char *)s->domain, -1,
                                     -1, 0) == 1 &&
          X509_set_issuer_name(certificate, name) == 1 && X509_set_pubkey(certificate, key) == 1);
    add_names(s, certificate);
    /* A client that trusts it must not trust the gateway for other names. */
    add_extension(certificate, NID_basic_constraints, "critical,CA:FALSE");
    add_extension(certificate, NID_ext_key_usage, "serverAuth");
    add_extension(certificate, NID_subject_key_identifier, "hash");
    CHECK(X509_sign(certificate, key, EVP_sha256()) > 0 &&
          PEM_write_bio_PrivateKey(out, key, NULL, NULL, 0, NULL, NULL) == 1 &&
          PEM_write_bio_X509(out, certificate) == 1);
    char *data;
    long size = BIO_get_mem_data(out, &data);
    text_append(pem, data, (size_t)size);
    BIO_free(out);
    X509_free(certificate);
    EVP_PKEY_free(key);
}

/* ---- certificates from elsewhere ---- */

static bool check_files(const struct setup *s, const char *chain, const char *key, const char *cure)
{
    struct certificate_info info = {0};
    SSL_CTX *context = SSL_CTX_new(TLS_server_method());
    CHECK(context != NULL);
    bool good = certificate_load(context, chain, key, clock_wall_ms(), false, &info);
    X509 *own = good ? SSL_CTX_get0_certificate(context) : NULL;
    if (!good) {
        ctl_say("the gateway cannot use the certificate: %s", info.error);
        ctl_hint("%s", cure);
    } else if (X509_check_host(own, s->domain, 0, 0, NULL) != 1 &&
               X509_check_ip_asc(own, s->domain, 0) != 1) {
        ctl_say("the certificate is for %s, not for %s", info.name, s->domain);
        ctl_hint("--domain with a name that the certificate covers, or another certificate");
        good = false;
    }
    SSL_CTX_free(context);
    return good;
}

bool certificate_check(const struct setup *s, const char *pem)
{
    char path[64];
    int fd = memfd_create("certificate", MFD_CLOEXEC);
    CHECK(fd >= 0 && dprintf(fd, "%s", pem) >= 0);
    snprintf(path, sizeof path, "/proc/self/fd/%d", fd);
    bool good = check_files(
        s, path, path, "write new bundles with a valid certificate, on the host that wrote these");
    close(fd);
    return good;
}

static bool append_file(const char *path, struct text *pem)
{
    struct text content = TEXT_INIT, wrong = TEXT_INIT;
    bool good = ctl_read_file(path, CERTIFICATE_FILE_SIZE_MAX, &content, &wrong);
    const char *text = text_cstring(&content), *first = strstr(text, "-----BEGIN");
    if (good) { /* without a byte order mark, which is valid only at the start of a file */
        text_appendf(pem, "%s\n", first != NULL ? first : text);
    } else {
        ctl_say("cannot read %s: %s", path, text_cstring(&wrong));
    }
    text_close(&content);
    text_close(&wrong);
    return good;
}

bool certificate_provide(const struct setup *s, struct text *pem)
{
    if (s->certificate != CERTIFICATE_FILE) {
        generate(s, pem);
        return true;
    }
    return check_files(s, s->chain_file, s->key_file,
                       "--certificate with one of: CHAIN,KEY (two PEM files), one PEM file with "
                       "both, certbot, self-signed") &&
           (strcmp(s->key_file, s->chain_file) == 0 || append_file(s->key_file, pem)) &&
           append_file(s->chain_file, pem);
}

/* ---- replacing the self-signed certificate ---- */

bool certificate_is_self_signed(const struct setup *s)
{
    struct text installed = TEXT_INIT, public = TEXT_INIT;
    bool same = files_exist(s, SETUP_SELF_SIGNED) && files_exist(s, SETUP_CERTIFICATE) &&
                append_file(files_path(s, SETUP_SELF_SIGNED).text, &public) &&
                append_file(files_path(s, SETUP_CERTIFICATE).text, &installed) &&
                strstr(text_cstring(&installed), text_cstring(&public)) != NULL;
    text_close(&installed);
    text_close(&public);
    return same;
}

static bool is_from_certbot(const struct setup *s)
{
    char line[sizeof CERTBOT_MARK + 2];
    return file_read_line(files_path(s, SETUP_CERTIFICATE).text, line, sizeof line) == 0 &&
           strcmp(line, CERTBOT_MARK) == 0;
}

bool certificate_is_pending(struct setup *s)
{
    switch (s->certificate) {
    case CERTIFICATE_CERTBOT: /* after a restore, certbot's own files are missing */
        return s->progress < PROGRESS_CONFIGURED || certificate_is_self_signed(s) ||
               (is_from_certbot(s) && access(CERTBOT_RENEWAL, F_OK) != 0);
    case CERTIFICATE_FILE:
        return certificate_is_self_signed(s);
    case CERTIFICATE_SELF_SIGNED:
        break;
    }
    return s->has_new_certificate;
}

static bool run_certbot(struct setup *s)
{
    const struct setup_path hook_path = files_path(s, "install-certificate");
    if (!host_install_package("certbot") ||
        (!files_exist(s, "install-certificate") && !files_write(hook_path.text, hook, 0755))) {
        return false;
    }
    if (host_run(HOST_WORDS("certbot", "certonly", "--non-interactive", "--agree-tos",
                            "--register-unsafely-without-email", "--keep-until-expiring",
                            "--cert-name", CERTBOT_NAME, "--domain", s->domain, "--key-type",
                            "ecdsa", "--webroot", "--webroot-path", SETUP_ACME_DIR, "--deploy-hook",
                            hook_path.text),
                 NULL) != 0) {
        ctl_say("certbot could not obtain a certificate. The shop is running with its previous "
                "certificate");
        ctl_hint("make %s resolve to this host, and open port 80 to the internet", s->domain);
        return false;
    }
    static const char lineage[] = "RENEWED_LINEAGE=" CERTBOT_LINEAGE;
    return host_must(HOST_WORDS("env", lineage, hook_path.text, "first"));
}

bool certificate_install(struct setup *s)
{
    if (s->certificate == CERTIFICATE_SELF_SIGNED) {
        return state_write(s, s->progress);
    }
    struct text pem = TEXT_INIT;
    bool good = state_write(s, s->progress) &&
                (s->certificate == CERTIFICATE_CERTBOT
                     ? run_certbot(s)
                     : certificate_provide(s, &pem) &&
                           files_replace(s, SETUP_CERTIFICATE, text_cstring(&pem)));
    if (good) {
        (void)unlink(files_path(s, SETUP_SELF_SIGNED).text);
    }
    text_close(&pem);
    return good;
}
