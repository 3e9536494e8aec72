/* A certificate from Let's Encrypt, and its renewal. docs/operations/https.md
 *
 * The gateway answers the challenge, so it must already run with some certificate, which may be self-signed or expired.
 * certbot's timer renews the certificate, and a deploy hook copies each new one to tls.pem. */
#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "base/file.h"
#include "tools/ctl/setup/setup.h"

#define NAME     "holdfast" /* apart from the administrator's own certificates */
#define LINEAGE  "/etc/letsencrypt/live/" NAME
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

static bool renews(void)
{
    return access(RENEWAL, F_OK) == 0;
}

static bool needs_hook(const struct setup *s)
{
    char text[2 * sizeof hook];
    return !files_exist(s, HOOK) || (file_read(files_path(s, HOOK).text, text, sizeof text) >= 0 &&
                                     strcmp(text, silent_hook) == 0);
}

/* A masked timer is left to the administrator, who may renew by other means. */
static bool needs_timer(void)
{
    struct text state = TEXT_INIT;
    (void)host_run(HOST_WORDS("systemctl", "is-enabled", TIMER), &state);
    bool needs = strcmp(text_cstring(&state), "disabled\n") == 0 ||
                 (strcmp(text_cstring(&state), "enabled\n") == 0 && !units_is("is-active", TIMER));
    text_close(&state);
    return needs;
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
    case ORIGIN_CERTBOT: /* after a restore, certbot's own files are missing */
        return !renews() || !installed.is_valid || !installed.has_domain;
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
                     host_has_package("certbot") ? "" : "install Debian's package certbot, ",
                     s->domain);
        return;
    }
    if (renews() && needs_hook(s)) {
        text_appendf(t, "write certbot's hook %s", files_path(s, HOOK).text);
    }
    if (renews() && needs_timer()) {
        text_appendf(t, "%senable and start " TIMER, t->len > 0 ? ", " : "");
    }
}

static bool move_renewal(const char *from, const char *to)
{
    if (rename(from, to) != 0 && errno != ENOENT) {
        ctl_say("cannot rename %s: %s", from, strerror(errno));
        return false;
    }
    return true;
}

bool certbot_stop_renewing(void)
{
    return move_renewal(RENEWAL, DISABLED);
}

static bool obtain_certificate(const struct setup *s)
{
    static const char lineage[] = "RENEWED_LINEAGE=" LINEAGE;
    const struct setup_path hook_path = files_path(s, HOOK);
    if (!(renews() || move_renewal(DISABLED, RENEWAL)) ||
        !units_wait_for_gateway(s, SERVICE_GATEWAY, "/livez")) {
        return false;
    }
    if (host_run(HOST_WORDS("env", "INSTALL_AFTERWARDS=yes", "certbot", "certonly",
                            "--non-interactive", "--agree-tos", "--register-unsafely-without-email",
                            "--keep-until-expiring", "--cert-name", NAME, "--domain", s->domain,
                            "--key-type", "ecdsa", "--webroot", "--webroot-path", SETUP_ACME_DIR,
                            "--deploy-hook", hook_path.text),
                 NULL) != 0) {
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
    if (!host_install_package("certbot") ||
        (needs_hook(s) && !files_write(files_path(s, HOOK).text, hook, 0755)) ||
        (needs_timer() && !host_must(HOST_WORDS("systemctl", "enable", "--now", TIMER)))) {
        return false;
    }
    if (!certbot_is_pending(s)) {
        return true;
    }
    if ((certificate_inspect(s).origin == ORIGIN_OWN && !files_keep_copy(s, SETUP_CERTIFICATE)) ||
        !obtain_certificate(s)) {
        return false;
    }
    (void)unlink(files_path(s, SETUP_SELF_SIGNED).text);
    return true;
}
