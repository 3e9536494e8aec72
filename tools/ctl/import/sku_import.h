/* sku_import: what `sku import` knows while it works, and its two halves: see sku_import.c. */
#ifndef TOOLS_CTL_SKU_IMPORT_H
#define TOOLS_CTL_SKU_IMPORT_H

#include "tools/ctl/core/ctl.h"
#include "tools/ctl/import/known_skus.h"
#include "tools/ctl/import/stock_file.h"

struct change {
    struct stock_row *row;
    const struct known_sku *now; /* NULL: a new SKU */
    int64_t before, after;       /* units received */
    bool put;                    /* the SKU is new, or its title is another one */
    bool overtaken;              /* a count: units were taken out since the file was written */
    bool asks; /* perhaps these units came in before: by the delivery's key the cluster knows */
    /* Only with --counted-at, where `overtaken` means that the shelf has moved since the count: */
    uint64_t stock_version; /* that the count expects; 0: the SKU does not exist yet */
    bool is_created;        /* by this import */
    bool is_counted;        /* likewise */
    int64_t missing;        /* the SKU's missing units after the count */
};

/* What the cluster said to a row's delivery. */
struct delivery {
    bool counted;    /* it came in with an earlier import */
    bool key_reused; /* it was in one, with another number or reason */
    bool added;      /* it came in with this one */
    bool on_top;     /* others added (or took) units since the export, too: perhaps the same ones */
    uint32_t refused; /* times that it was refused in earlier imports: each took a key */
};

struct import {
    struct ctl *ctl;
    struct stock_file file;
    struct known_skus known;
    size_t skus_max; /* that the cluster can ever have; 0: not known */
    struct change *changes;
    size_t count, next, done;
    const char *delivery;        /* its name; NULL: the file and the user give none */
    struct delivery *deliveries; /* one a row of the file */
    size_t unnamed, outdated;    /* rows that need a name; that came in before and changed since */
    json_int_t again_rows, again_added, again_taken; /* planned, but they had come in before */
    size_t asked;                                    /* changes that `asks` */
    size_t assumed;    /* rows taken for imported before, because their total is reached */
    size_t differing;  /* rows without `add` whose total is another one */
    size_t unknown;    /* rows of new SKUs that --known-only leaves out */
    size_t with_parts; /* rows of a count that are left out, because their SKUs have parts */
    const struct stock_row *with_parts_row; /* the first */
    size_t unanchored;  /* rows that add to units of which the file does not know */
    int64_t written_ms; /* when the file was; 0: not known */
    size_t overtaken;   /* rows of a count that lost units since then */
    const struct stock_row *overtaken_row; /* the first */
    int64_t shipped_until_ms;              /* of a count: see sku_import_count.c; 0: not known */
    int64_t counted_at_ms; /* see sku_import_shelf.c; 0: the import has one of the older forms */
    bool is_creating;      /* with counted_at_ms: import_send creates SKUs instead of counting */
    int64_t *unshipped;    /* one a known SKU: units that were paid since then; NULL: not known */
    int64_t *paid_after_file; /* those among them that were paid after the file was written */
    int64_t *maybe_shipped;   /* those that an export through a pipe may have deducted */
    int64_t maybe_until_ms;   /* the time until which these were paid; 0: there are none */
    size_t overlapping;       /* rows whose committed units may be unshipped ones of this cluster */
    size_t unclear;           /* rows that need to know it */
    bool has_payments;        /* see paid_time_is_recorded */
    bool is_restored;         /* SKUs can have withheld units */
    int64_t *held_back;       /* see import_held_back */
    uint32_t attempt, in_flight;
    bool ledger_away; /* it could not be read: it is not asked again */
    bool replayed, refused, stop;
    enum ctl_exit rv;
};

/* The cluster remembers a delivery for 24 hours; less some for clocks that differ. */
#define IMPORT_REMEMBERED_S (20 * 3600)

/* The cluster still remembers every import of this file. */
bool import_is_recent(const struct stock_file *file);
/* The delivery's name. NULL: it has none that the cluster would still remember. */
const char *import_name_delivery(const struct import *m);
/* Reads the cluster's SKUs and works out m->changes, the rows that differ. CTL_REFUSED: the file has faults. */
enum ctl_exit import_plan(struct import *m);
/* What the ledger of stock has of units that a row adds. An entry names no delivery: it may be another one of the same
 * size. */
enum recorded {
    RECORDED_NOT, /* they never came in */
    RECORDED_YES,
    RECORDED_UNKNOWN, /* there is no ledger that goes back so far, or nobody can read it now */
};
/* Looks for an adjustment by c->row->add from since_s until before until_s, in seconds since 1970. *found_ms: when the
 * latest one was made, if there is one. */
enum recorded import_find_record(struct import *m, const struct change *c, int64_t since_s,
                                 int64_t until_s, int64_t *found_ms);
/* Reads which units were sold and are still part of the count, if it matters for one of the rows. */
enum ctl_exit import_read_unshipped(struct import *m);
/* Reads the units that are held back for lost orders, for the rows that could put them on sale. */
enum ctl_exit import_read_held_back(struct import *m);
/* Those of one SKU, unless they count as shipped. sku may be NULL. */
int64_t import_held_back(const struct import *m, const struct known_sku *sku);
/* Works out c->after of a row of a count. */
void import_plan_count(struct import *m, struct change *c);
/* Takes SKUs of a count out of m->changes that would get more units, and lost some after the file was written. */
void import_leave_overtaken(struct import *m);
/* Sends the changes and waits for all answers: see m->rv, replayed, refused and stop. */
void import_send(struct import *m);
/* Prints the faults of the file, and the rows that were skipped since the last call. */
void import_say_faults(const struct import *m, const char *path);
void import_say_skipped(struct import *m, const char *path);
/* Warns of the units that stay on sale because their rows were skipped as bad. */
void import_warn_of_bad_rows(const struct import *m, const char *path);

/* ---- counts of the units on hand (sku_import_shelf.c) ---- */

/* Sets m->counted_at_ms if --counted-at is given, and refuses a time in the future. */
enum ctl_exit import_read_counted_at(struct import *m);
/* Refuses a cluster that cannot tell whether a shelf has moved since then. */
enum ctl_exit import_check_shelf(struct import *m, const Holdfast__NodeStatusResult *status);
/* Adds a row to m->changes if its SKU is new, or has other units on hand. now: the SKU, or NULL. */
void import_plan_on_hand(struct import *m, struct stock_row *row, const struct known_sku *now);
/* Shows or applies the planned counts, and prints the result. */
enum ctl_exit import_apply_on_hand(struct import *m, const char *path);

/* ---- SKUs that stand for a product at one location, such as cup@berlin (sku_import_locations.c) ---- */

/* Appends the ID of such a SKU, or returns false if there is none. */
bool import_locate(struct known_skus *known, struct str sku, struct str location, struct text *id);
/* Any such SKU of the product, or NULL. */
const struct known_sku *import_find_located(const struct known_skus *known, struct str sku);
/* For the row of an unknown SKU. If the product has such SKUs, it makes the row bad and returns true. */
bool import_refuse_unlocated(struct import *m, struct stock_row *row);
/* Warns of rows that do not reach the located SKUs of their product. */
void import_warn_of_locations(const struct import *m, const char *path);

#endif
