/* pages: what the gateway's options say of the pages that it serves. Its owner gives it to the gateway, and another one after
 * a reload: no answer borrows from it. */
#ifndef GATEWAY_PAGES_H
#define GATEWAY_PAGES_H

#include "base/config/options.h"

struct pages;

/* words_dir: of the shop's sentences, or NULL. picture_hosts: origins; their texts are lent for good. sign_in_url: with
 * {sale}, or NULL; also lent for good. NULL after logging what is wrong with them. */
struct pages *pages_create(const char *words_dir, const struct option_list *picture_hosts,
                           const char *sign_in_url);
/* NULL is allowed. */
void pages_destroy(struct pages *p);

/* The zone, such as Europe/Berlin, of the times that pages have before their script runs; NULL: the host's. Once, before there
 * are threads. Returns 0, or -1 after logging that there is no such zone. */
int pages_set_time_zone(const char *name);

#endif
