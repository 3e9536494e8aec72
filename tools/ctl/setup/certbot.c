/* A certificate from Let's Encrypt, and its renewal. docs/operations/gateways.md
 *
 * The gateway answers the challenge, so it must already run with some certificate, which may be self-signed or expired.
 * certbot's timer renews the certificate, and a deploy hook copies each new one to tls.pem. */
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/file.h"
#include "tools/ctl/setup/setup.h"

#define NAME     "holdfast" /* apart from the administrator's own certificates */
#define LINEAGE  "/etc/letsencrypt/live/" NAME
#define ARCHIVE  "/etc/letsencrypt/archive/" NAME
#define RENEWAL  "/etc/letsencrypt/renewal/" NAME ".conf"
#define DISABLED RENEWAL ".disabled" /* certbot ignores it */
#define TIMER    "certbot.timer"
#define HOOK     "install-certificate"

#define HOOK_BEGINNING                                                                             \
    "#!/bin/sh -e\n"                                                                               \
    "# certbot's deploy hook: gives the gateway each new certificate in one step.\n"               \
    "# It leaves a certificate alone that you have installed yourself.\n"                          \
    "[ \"$1\" = first ] || grep -qx '" SETUP_CERTBOT_MARK "' /etc/holdfast/tls.pem || "
#define HOOK_END                                                                                   \
    "umask 077\n"                                                                                  \
    "echo '" SETUP_CERTBOT_MARK "' |\n"                                                            \
    "    cat - \"$RENEWED_LINEAGE/privkey.pem\" \"$RENEWED_LINEAGE/fullchain.pem\" > "             \
    "/etc/holdfast/tls.new\n"                                                                      \
    "chgrp holdfast-gateway /etc/holdfast/tls.new\n"                                               \
    "chmod 640 /etc/holdfast/tls.new\n"                                                            \
    "mv /etc/holdfast/tls.new /etc/holdfast/tls.pem\n"

static const char hook[] =
    HOOK_BEGINNING "{\n"
                   "    [ -z \"$INSTALL_AFTERWARDS\" ] || exit 0 # set by holdfastctl setup\n"
                   "    echo 'holdfast: the renewed certificate was not installed, because tls.pem "
                   "is your own.' >&2\n"
                   "    echo 'To install it, run: holdfastctl setup --certificate certbot' >&2\n"
                   "    exit 1\n"
                   "}\n" HOOK_END;

/* Earlier releases wrote this one. Any other hook is the administrator's. */
static const char silent_hook[] = HOOK_BEGINNING "exit 0\n" HOOK_END;

/* A certbot that fails can leave an empty file behind. */
static bool renews(void)
{
    struct stat status;
    return stat(RENEWAL, &status) == 0 && status.st_size > 0 &&
           access(LINEAGE "/fullchain.pem", F_OK) == 0;
}

static bool needs_hook(const struct setup *s)
{
    const struct setup_path path = files_path(s, HOOK);
    char text[2 * sizeof hook] = "";
    (void)file_read(path.text, text, sizeof text);
    return !files_exist(s, HOOK) || strcmp(text, silent_hook) == 0 ||
           (strcmp(text, hook) == 0 && access(path.text, X_OK) != 0);
}

/* The administrator may have installed it with snap or pip. */
static bool has_certbot(void)
{
    return host_run(HOST_WORDS("sh", "-c", "command -v certbot >/dev/null"), NULL) == 0;
}

bool certbot_is_pending(const struct setup *s)
{
    if (s->certificate != CERTIFICATE_CERTBOT) {
        return false;
    }
    const struct certificate_state installed = certificate_inspect(s);
    switch (installed.origin) {
    case ORIGIN_MISSING:
    case ORIGIN_SELF_SIGNED:
        return true;
    case ORIGIN_CERTBOT:
        if (installed.is_complete &&
            !installed.has_domain) { /* the administrator may have asked certbot for it */
            return answers_is_given(s, "domain") || answers_is_given(s, "certificate");
        }
        /* After a restore, certbot's own files are missing. */
        return !renews() || !has_certbot() || !installed.is_valid || installed.is_overdue;
    case ORIGIN_OWN:
        break;
    }
    return answers_is_given(s, "certificate");
}

bool certbot_check(const struct setup *s)
{
    char directory[SETUP_PATH_SIZE];
    if (s->certificate != CERTIFICATE_CERTBOT || s->progress < PROGRESS_CONFIGURED) {
        return true;
    }
    bool is_pending = certbot_is_pending(s);
    bool adds_options = s->before != NULL && !config_redirects(s->before);
    if (is_pending && !adds_options &&
        !files_read_option(s, "gateway.ini", "acme-dir", directory, sizeof directory)) {
        ctl_say("the gateway does not answer certbot's challenges on port 80");
        ctl_hint("add 'listen-redirect = :80' and 'acme-dir = " SETUP_ACME_DIR "' to %s, create "
                 "that directory, and restart the gateway",
                 files_path(s, "gateway.ini").text);
        return false;
    }
    if (!is_pending && renews() && certificate_inspect(s).origin == ORIGIN_OWN) {
        ctl_say("warning: certbot's renewals are not installed, because %s is your own certificate",
                files_path(s, SETUP_CERTIFICATE).text);
        ctl_hint("holdfastctl setup --certificate certbot. To keep your own: certbot delete "
                 "--cert-name " NAME);
    }
    return true;
}

void certbot_describe(struct setup *s, struct text *t)
{
    if (s->certificate != CERTIFICATE_CERTBOT || steps_data_is_lost(s)) {
        return;
    }
    if (certbot_is_pending(s)) {
        text_appendf(t, "%sget a certificate for %s, and accept Let's Encrypt's terms of service",
                     has_certbot() ? "" : "install Debian's package certbot, ", s->domain);
        return;
    }
    if (renews() && needs_hook(s)) {
        text_appendf(t, "write certbot's hook %s", files_path(s, HOOK).text);
    }
    if (renews() && units_needs_start(TIMER)) {
        text_appendf(t, "%senable and start " TIMER, t->len > 0 ? ", " : "");
    }
}

static bool move_if_present(const char *from, const char *to)
{
    return access(from, F_OK) != 0 ||
           host_must(HOST_WORDS("mv", "--backup=numbered", "-T", from, to));
}

bool certbot_stop_renewing(void)
{
    return move_if_present(RENEWAL, DISABLED);
}

/* With remains of the earlier certificate, certbot would fail after it has been issued a new one, or choose another name. */
static bool prepare_files(void)
{
    if (!renews() && !move_if_present(DISABLED, RENEWAL)) {
        return false;
    }
    return renews() ||
           (move_if_present(RENEWAL, RENEWAL ".old") && move_if_present(LINEAGE, LINEAGE ".old") &&
            move_if_present(ARCHIVE, ARCHIVE ".old"));
}

/* A renewal keeps the further names and the plugin that the administrator may have chosen. */
static int call_certbot(const struct setup *s, const char *hook_path)
{
    if (certificate_inspect_files(s, LINEAGE "/fullchain.pem", LINEAGE "/privkey.pem").has_domain) {
        return host_run(HOST_WORDS("env", "INSTALL_AFTERWARDS=yes", "certbot", "renew",
                                   "--non-interactive", "--no-random-sleep-on-renew", "--cert-name",
                                   NAME),
                        NULL);
    }
    return host_run(HOST_WORDS("env", "INSTALL_AFTERWARDS=yes", "certbot", "certonly",
                               "--non-interactive", "--agree-tos",
                               "--register-unsafely-without-email", "--cert-name", NAME, "--domain",
                               s->domain, "--key-type", "ecdsa", "--webroot", "--webroot-path",
                               SETUP_ACME_DIR, "--deploy-hook", hook_path),
                    NULL);
}

static bool obtain_certificate(const struct setup *s)
{
    static const char lineage[] = "RENEWED_LINEAGE=" LINEAGE;
    const struct setup_path hook_path = files_path(s, HOOK);
    if (!prepare_files() || !units_wait_for_gateway(s, SERVICE_GATEWAY, "/livez")) {
        return false;
    }
    if (call_certbot(s, hook_path.text) != 0) {
        ctl_say("certbot could not obtain a certificate. The shop is running with its previous "
                "certificate");
        ctl_hint("make %s resolve to this host, and open port 80 to the internet. If the name is "
                 "wrong, run setup with another --domain",
                 s->domain);
        return false;
    }
    return host_must(HOST_WORDS("env", lineage, hook_path.text, "first"));
}

bool certbot_run(struct setup *s)
{
    if ((!has_certbot() && !host_install_package("certbot")) ||
        (needs_hook(s) && !files_write(files_path(s, HOOK).text, hook, 0755)) ||
        (units_needs_start(TIMER) &&
         !host_must(HOST_WORDS("systemctl", "enable", "--now", TIMER)))) {
        return false;
    }
    if (!certbot_is_pending(s)) {
        return true;
    }
    enum certificate_origin origin = certificate_inspect(s).origin;
    if ((origin == ORIGIN_OWN && !files_keep_copy(s, SETUP_CERTIFICATE)) ||
        !obtain_certificate(s)) {
        return false;
    }
    if (origin == ORIGIN_SELF_SIGNED) {
        (void)unlink(files_path(s, SETUP_SELF_SIGNED).text);
    }
    return true;
}
