/* script: the input of fuzz_clients.c, which is a struct setup followed by any number of struct step. Stored inputs depend on the
 * numbers of the enums, so add new members at the end. */
#ifndef TESTS_FUZZ_CLIENTS_SCRIPT_H
#define TESTS_FUZZ_CLIENTS_SCRIPT_H

#include <stdint.h>

#include "tests/fuzz/clients/visitor.h"

struct setup {
    uint8_t serves_https;  /* if it is odd */
    uint8_t buffers_16_kb; /* buffers-max; 0: 64 MB */
    uint8_t requests_max;  /* 0: 32 */
};

struct step {
    uint8_t action, visitor, value;
};

/* The comments give the meaning of the value. */
enum action {
    CONNECT,     /* FROM(…); nothing happens if the visitor is connected */
    REQUEST,     /* enum request */
    SEND,        /* the number of bytes after the step, which are sent as they are */
    PAD_HEAD,    /* later requests have 48 times so many more bytes */
    PAD_BODY,    /* later bodies have 300 times so many more bytes */
    FORWARD_FOR, /* the client that later requests name, as a proxy would */
    WITHHOLD,    /* from now on, so many last bytes are not sent */
    READ_SOME,   /* the visitor reads the square of so many bytes, and then stops */
    READ_ALL,
    END, /* the visitor closes its side */
    RESET,
    INITIAL_WINDOW, /* HTTP/2: the window of each stream, in bytes */
    OPEN_WINDOW,    /* HTTP/2: so many times 64 KB for the connection and the latest stream */
    CANCEL,         /* HTTP/2: the stream so many before the latest */
    PING,           /* HTTP/2: eight times so many frames */
    WAIT,           /* ticks of 250 ms */
    DELAY_REPLIES,  /* odd: the cluster's replies wait; even: they arrive */
    TOGETHER,       /* so many following steps happen before the gateway runs again */
    REPEAT,         /* the next step happens so many times */
    DRAIN,          /* the gateway begins to shut down */
    ACTIONS,
};

enum origin {
    ANN,
    BOB,
    CY,       /* by IPv6 */
    CY_AGAIN, /* from another address of the same network */
    TRUSTED_PROXY,
    HEADER_PROXY, /* it sends a PROXY protocol header */
    SILENT_PROXY, /* it should do so */
    OPERATOR,     /* from loopback, at the admin listener */
    REDIRECTED,   /* at the redirect listener */
    ORIGINS,
};
#define FROM(origin, protocol) ((int)(origin)*VISITOR_PROTOCOLS + (protocol))

enum request {
    GET_LIVENESS,
    HEAD_SALE,
    GET_SKU,
    GET_EVENTS,
    GET_LARGE,
    GET_HUGE,
    POST_ORDER,
    POST_ORDER_AFTER_CONTINUE,
    POST_ANONYMOUS,
    POST_PAYMENT,
    POST_BATCH,
    REQUESTS,
};

#endif
