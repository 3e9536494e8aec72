/* channel: messages from the supervisor to a worker. A message is one byte and at most one file descriptor. Nothing
 * blocks. */
#ifndef GATEWAY_PROCESS_CHANNEL_H
#define GATEWAY_PROCESS_CHANNEL_H

#include <stdbool.h>
#include <stdint.h>

struct channel {
    int sender, receiver; /* -1: closed */
};

/* Returns 0, or -1 with errno set. */
int channel_open(struct channel *c);
/* Closes one end or another descriptor, if it is open, and sets it to -1. */
void channel_close_end(int *end);
void channel_close(struct channel *c);

/* file: -1 for none; it stays the caller's. False: the channel is full. */
bool channel_send(const struct channel *c, uint8_t message, int file);
/* False: no message waits. *file is the caller's; it is -1 if none was sent or this process has too many. */
bool channel_receive(const struct channel *c, uint8_t *message, int *file);
unsigned channel_count_waiting(const struct channel *c);

#endif
