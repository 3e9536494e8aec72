/* shares: how many workers there are, and each one's part of the gateway's limits. */
#ifndef GATEWAY_PROCESS_SHARES_H
#define GATEWAY_PROCESS_SHARES_H

#include <stdint.h>

#define WORKERS_MAX 64

struct share {
    uint64_t connections, requests, buffers_size, commands;
    uint64_t forwards, forward_events; /* of the requests */
};

/* The number that the option `workers` asks for, or 0 if its text is wrong. */
unsigned shares_count_workers(void);
/* Raises the limit of open files, and warns of limits that cannot be kept. Once, before the first fork. */
void shares_prepare(unsigned workers);
struct share shares_get(unsigned worker, unsigned workers);
/* The parts add up to total, unless that leaves a worker less than least. */
uint64_t shares_divide(uint64_t total, uint64_t least, unsigned worker, unsigned workers);

#endif
