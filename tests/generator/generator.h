/* generator: random commands of every kind, for the engine's property test, the simulator and the fuzzer. README.md explains
 * the parameters. A seed or a script always gives the same commands, with every compiler. */
#ifndef TESTS_GENERATOR_GENERATOR_H
#define TESTS_GENERATOR_GENERATOR_H

#include "base/bytes.h"
#include "base/check.h"
#include "base/prng.h"
#include "proto/command/command.h"

struct engine;

#define GENERATOR_STEP_MAX   4  /* commands that one step makes */
#define GENERATOR_ORDERS_MAX 32 /* orders of which one is chosen */

/* A table of weights is indexed by the kinds of commands, and by these sequences of commands (steps.c). */
enum {
    STORY_RESALE = COMMAND_KIND_MAX + 1,
    STORY_WAIT_FOR_TWO,
    STORY_MANY_ATTEMPTS,
    STORY_FAILED_REFUND,
    GENERATOR_WEIGHTS,
};

struct generator_names {
    const char *const *items;
    uint32_t count;
};
#define GENERATOR_NAMES(array)                                                                     \
    {                                                                                              \
        .items = (array), .count = ARRAY_COUNT(array)                                              \
    }

/* The names and sizes that commands use. */
struct generator_population {
    struct generator_names skus, kits, sales, users;
    const char *catalogue;  /* the ID of a catalogue sale, which is not in `sales`; NULL: none */
    uint32_t shelf;         /* further SKUs, c0, c1 and so on, that only carts name; at most 100 */
    uint32_t skus_usual;    /* most commands name one of so many first SKUs */
    uint32_t lines_max;     /* of an order */
    uint32_t order_texts;   /* so many of enum order_text are used */
    uint32_t text_size_max; /* longer texts are cut */
    uint32_t delivery_max;  /* units that a change of stock adds */
    uint32_t timeout_ms;    /* the scale of payment timeouts, leases and denials */
    uint32_t sale_ms;       /* the scale of a sale's duration */
    bool lenient;           /* sales refuse little, and commands suit the status of their order */
    bool contested;         /* most buyers want the same SKU */
    /* How often these occur, as one in so many; 0: never. */
    uint32_t author_one_in;    /* a command has an author */
    uint32_t hostile_one_in;   /* a text is odd or at its limit; numbers are so more rarely */
    uint32_t mistake_one_in;   /* a note has no author, or a part of an order an unknown SKU */
    uint32_t premature_one_in; /* something of format 5 is used before that format is in force */
};

/* The generator reads everything from the engine except orders: these outlive their time in memory, and the engine does not
 * keep the IDs of their payments. */
struct generator_orders {
    void *context;
    /* Writes the IDs of some orders that are in memory, or that have left it, newest first. statuses has a bit for each enum
     * order_status that is wanted. Returns how many there are. */
    uint32_t (*list)(void *context, uint32_t statuses, bool archived,
                     uint64_t ids[static GENERATOR_ORDERS_MAX]);
    /* Reads an order, as a recall would bring it if it has left memory. Returns false if it is not known. */
    bool (*read)(void *context, uint64_t id, struct order_view *out);
    /* Adds to the orders and units of the sale and the user that it names. NULL: they are 0. */
    void (*sum_past)(void *context, struct command_user_recall *totals);
};

struct generator {
    /* The source of choices: one of these is set. */
    struct prng *prng;
    struct reader *script;
    struct generator_population population;
    struct generator_orders orders;
    const struct engine *engine;
    /* The caller keeps these current. They may be ahead of the engine while a batch is being built. */
    uint32_t format;
    uint64_t index;
    int64_t now_ms;
    uint64_t keys; /* the number of the last idempotency key */
    /* Commands borrow their texts from the population, from constants and from this buffer, which must not fill up. */
    struct writer texts;
};

/* A number from 0 to bound - 1. A script gives 0 after its end. */
uint32_t generator_below(struct generator *g, uint32_t bound);
/* True one time in n, but never for n = 0. For n > 1, it is false after the end of a script. */
bool generator_one_in(struct generator *g, uint32_t n);
/* Mostly from low to usual. In a hostile population it is sometimes high, or just below it. */
int64_t generator_number(struct generator *g, int64_t low, int64_t usual, int64_t high);

/* The format that a run should end in: mostly the newest, else 5 or 6, which have other rules for the same features. */
uint32_t generator_format_of_seed(uint64_t seed);

/* Chooses a kind or a story by weight, and makes its commands. Returns how many there are, at least one. weights has
 * GENERATOR_WEIGHTS entries; NULL is the default mix, which has everything. A hostile command may not encode. */
uint32_t generator_step(struct generator *g, const uint8_t *weights,
                        struct command out[static GENERATOR_STEP_MAX]);
/* Makes one command of this kind. */
void generator_command(struct generator *g, enum command_kind kind, struct command *c);
/* Makes a command that creates this SKU, with parts if it is a kit. */
void generator_create_sku(struct generator *g, const char *sku, bool kit, struct command *c);
/* Makes a command that creates or reopens the population's catalogue. */
void generator_create_catalogue(struct generator *g, struct command *c);
/* Makes the commands that create and stock this SKU of the shelf. Every ninth is a kit of the eight before it. Returns how many
 * commands there are. */
uint32_t generator_stock_shelf(struct generator *g, uint32_t number, struct command out[static 2]);
/* Makes the recall of an order. Returns false if the order is in memory or not known. */
bool generator_recall(struct generator *g, uint64_t order, struct command *c);
/* Makes the recall of the user to whom a command would give the units of this order. Returns false if the order is not known,
 * or the cluster recalls no users. */
bool generator_recall_user(struct generator *g, uint64_t order, const struct command *needing,
                           struct command *c);
/* May write the order lines of a command in another way that means the same. Rarely it changes a stated price. */
void generator_rephrase(struct generator *g, struct command *c);

#endif
