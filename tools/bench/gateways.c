#include "tools/bench/gateways.h"

#include <netinet/in.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/check.h"
#include "base/clock.h"

#define ASK_AGAIN_MS 5

/* A list of URLs with commas, as the state file has it. NULL: none. */
static char *split(const char *text, struct option_list *to)
{
    char *memory = text != NULL ? strdup(text) : NULL, *rest = NULL;
    for (char *url = memory != NULL ? strtok_r(memory, ",", &rest) : NULL;
         url != NULL && to->count < OPTION_LIST_MAX; url = strtok_r(NULL, ",", &rest)) {
        to->items[to->count++] = url;
    }
    return memory;
}

static void choose_urls(struct gateways *g, const struct target *t, const struct option_list *given)
{
    const json_t *addresses = json_object_get(t->state, "addresses");
    if (given->count > 0) {
        g->urls = *given;
        return;
    }
    if (strcmp(json_member_text(addresses, "url"), t->url) == 0) {
        g->memory[0] = split(json_string_value(json_object_get(addresses, "urls")), &g->urls);
        g->memory[1] =
            split(json_string_value(json_object_get(addresses, "admin_urls")), &g->admin_urls);
    }
    if (g->urls.count == 0) {
        g->urls = (struct option_list){.items = {t->url}, .count = 1};
    }
}

/* The state file has a group for each gateway, called as its process: "gateway", "gateway-2", … They listen on 127.0.0.1. */
static const char *find_process(const struct http_client *client, json_t *state)
{
    const struct sockaddr_in *to = (const void *)http_client_address(client);
    const char *name;
    json_t *group;
    if (to->sin_family != AF_INET || ntohl(to->sin_addr.s_addr) != INADDR_LOOPBACK) {
        return NULL;
    }
    json_object_foreach(state, name, group)
    {
        if (strncmp(name, "gateway", 7) == 0 &&
            json_member_int(group, "port") == ntohs(to->sin_port)) {
            return name;
        }
    }
    return NULL;
}

int gateways_open(struct gateways *g, const struct target *t, const struct option_list *given,
                  unsigned connections)
{
    choose_urls(g, t, given);
    if (connections < g->urls.count) {
        fprintf(stderr, "--connections must be at least the number of gateways, %zu\n",
                g->urls.count);
        return -1;
    }
    for (size_t i = 0; i < g->urls.count; i++) {
        unsigned share =
            (connections + (unsigned)(g->urls.count - 1 - i)) / (unsigned)g->urls.count;
        g->list[i] = http_client_create(t->loop, g->urls.items[i], share, t->timeout_ms);
        if (g->list[i] == NULL) {
            return -1;
        }
        g->processes[i] = find_process(g->list[i], t->state);
        g->count++;
        if (http_client_warm(g->list[i]) != 0) {
            return -1;
        }
    }
    return 0;
}

void gateways_close(struct gateways *g)
{
    for (unsigned i = 0; i < g->count; i++) {
        http_client_destroy(g->list[i]);
    }
    free(g->memory[0]);
    free(g->memory[1]);
}

/* ---- whether they know something ---- */

int gateways_await(struct gateways *g, const struct text *request, uint64_t patience_ms)
{
    uint64_t give_up_ms = clock_monotonic_ms() + patience_ms;
    struct http_response r = {0};
    int rc = 0;
    for (unsigned i = 0; rc == 0 && i < g->count;) {
        http_client_fetch(g->list[i], request, &r);
        if (request_judge(r.failure, &r.reply) == VERDICT_DONE) {
            i++;
        } else if (clock_monotonic_ms() < give_up_ms) {
            clock_sleep_ms(ASK_AGAIN_MS);
        } else {
            struct str outcome = request_outcome(r.failure, &r.reply);
            fprintf(stderr, "%s still answers %.*s after %.1f s\n", http_client_host(g->list[i]),
                    (int)outcome.len, outcome.ptr, (double)patience_ms / 1000);
            rc = -1;
        }
    }
    text_close(&r.bytes);
    return rc;
}

/* ---- what they have refused ---- */

bool gateways_count_refused(struct gateways *g, const struct target *t, uint64_t *refused)
{
    const struct str name = STR_LITERAL("\nholdfast_orders_refused_early_total ");
    bool good = g->admin_urls.count > 0;
    *refused = 0;
    for (size_t i = 0; good && i < g->admin_urls.count; i++) {
        struct http_client *client =
            http_client_create(t->loop, g->admin_urls.items[i], 1, t->timeout_ms);
        struct text request = TEXT_INIT;
        if (client == NULL) {
            return false;
        }
        request_write(&request, &(struct request){.method = "GET",
                                                  .path = "/metrics",
                                                  .host = http_client_host(client)});
        struct http_response r = {0};
        http_client_fetch(client, &request, &r);
        good = memmem(r.reply.body.ptr, r.reply.body.len, name.ptr, name.len) != NULL;
        *refused += request_scan_number(r.reply.body, name);
        http_client_destroy(client);
        text_close(&request);
        text_close(&r.bytes);
    }
    return good;
}
