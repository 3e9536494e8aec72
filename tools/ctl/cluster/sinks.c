/* See sinks.h. */
#include "tools/ctl/cluster/sinks.h"

#include "net/client/sink_health.h"

/* Returns NULL if the list is unavailable. The caller frees the response. */
static Holdfast__Response *read_sinks(struct ctl *ctl, uint64_t timeout_ms)
{
    Holdfast__ListSinks body = HOLDFAST__LIST_SINKS__INIT;
    Holdfast__Response *response = NULL;
    const char *wrong;
    if (ctl_may(ctl, CREDENTIAL_READS_SINKS | CREDENTIAL_READS_ORDERS) &&
        ctl_ask_quietly(ctl, ASK(LIST_SINKS, &body, CLIENT_TARGET_LEADER, .timeout_ms = timeout_ms),
                        &response, &wrong) == CTL_OK) {
        return response;
    }
    ctl_free(response);
    return NULL;
}

enum refunder sinks_find_refunder(struct ctl *ctl)
{
    Holdfast__Response *response = read_sinks(ctl, ctl->timeout_ms);
    if (response == NULL) {
        return REFUNDER_UNKNOWN;
    }
    enum refunder refunder = REFUNDER_STAFF;
    for (size_t i = 0; i < response->sinks->n_items && refunder != REFUNDER_CHECKOUT; i++) {
        const Holdfast__Sink *s = response->sinks->items[i];
        if (sink_feeds_checkout(s)) {
            refunder = REFUNDER_CHECKOUT;
        } else if (strcmp(s->kind, "webhook") == 0) {
            refunder = REFUNDER_UNKNOWN;
        }
    }
    ctl_free(response);
    return refunder;
}

/* Behind a proxy, the service's webhook can have any path, but it keeps its name. */
static bool has_webhook_named_checkout(struct ctl *ctl)
{
    Holdfast__Response *response = read_sinks(ctl, ctl->timeout_ms);
    bool found = false;
    for (size_t i = 0; response != NULL && i < response->sinks->n_items && !found; i++) {
        const Holdfast__Sink *s = response->sinks->items[i];
        found = strcmp(s->kind, "webhook") == 0 && strcmp(s->name, SINK_CHECKOUT_NAME) == 0;
    }
    ctl_free(response);
    return found;
}

void sinks_warn_if_address(struct ctl *ctl, const char *user)
{
    if (strchr(user, '@') != NULL && has_webhook_named_checkout(ctl)) {
        ctl_say(
            "warning: this has no effect on buyers who sign in through the checkout service, whose "
            "user IDs are not mail addresses. For them, use the members' list on the owner's page");
    }
}

static json_t *describe(const Holdfast__Sink *s, const char *warning)
{
    struct text t = TEXT_INIT;
    if (sink_feeds_checkout(s) && s->away) {
        text_appendf(&t, "the checkout service is unavailable, so buyers cannot sign in or pay");
    } else {
        text_appendf(&t, "%s %s %s", s->kind, s->name, warning);
    }
    if (s->trouble[0] != '\0') {
        text_appendf(&t, " (%s)", s->trouble);
    }
    json_t *sentence = ctl_json_text(text_cstring(&t));
    text_close(&t);
    return sentence;
}

json_t *sinks_read_warnings(struct ctl *ctl)
{
    Holdfast__Response *response = read_sinks(ctl, ctl_node_patience_ms(ctl));
    if (response == NULL) {
        return json_null();
    }
    json_t *warnings = json_array();
    for (size_t i = 0; i < response->sinks->n_items; i++) {
        const Holdfast__Sink *s = response->sinks->items[i];
        const char *warning = sink_health_of(s).warning;
        if (warning != NULL) {
            json_array_append_new(warnings, describe(s, warning));
        }
    }
    ctl_free(response);
    return warnings;
}
