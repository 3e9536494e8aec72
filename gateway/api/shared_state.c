/* See shared_state.h. */
#include "gateway/api/shared_state.h"

#include <stdlib.h>

#include "base/check.h"
#include "gateway/admission/admission.h"
#include "gateway/admission/shared_memory.h"
#include "gateway/api/sales/crowd.h"
#include "gateway/api/sales/sale_copies.h"
#include "gateway/api/sales/sales_shown.h"
#include "gateway/api/upstream/order_requests.h"
#include "gateway/api/upstream/refusal_note.h"
#include "net/client/client_shared.h"

struct shared_state *shared_state_create(unsigned workers)
{
    struct shared_state *s = check_malloc(sizeof *s);
    *s = (struct shared_state){.admission = admission_shared_create(workers),
                               .client = shared_memory_create(sizeof *s->client),
                               .sales_shown = shared_memory_create(sizeof *s->sales_shown),
                               .sale_copies = sale_copies_create(),
                               .crowd = shared_memory_create(sizeof *s->crowd),
                               .order_requests = order_requests_create(workers),
                               .refusal_notes = shared_memory_create(sizeof *s->refusal_notes),
                               .lists_paid_until_us = shared_memory_create(sizeof(uint64_t))};
    shared_lock_init(&s->client->lock);
    shared_lock_init(&s->sales_shown->lock);
    shared_lock_init(&s->refusal_notes->lock);
    return s;
}

bool shared_state_forget_worker(struct shared_state *s, unsigned worker)
{
    bool done = admission_shared_forget_worker(s->admission, worker);
    return order_requests_forget_worker(s->order_requests, worker) && done;
}

void shared_state_destroy(struct shared_state *s)
{
    admission_shared_destroy(s->admission);
    shared_memory_destroy(s->client, sizeof *s->client);
    shared_memory_destroy(s->sales_shown, sizeof *s->sales_shown);
    sale_copies_destroy(s->sale_copies);
    shared_memory_destroy(s->crowd, sizeof *s->crowd);
    order_requests_destroy(s->order_requests);
    shared_memory_destroy(s->refusal_notes, sizeof *s->refusal_notes);
    shared_memory_destroy((void *)(uintptr_t)s->lists_paid_until_us, sizeof(uint64_t));
    free(s);
}
