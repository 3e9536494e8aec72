/* persister_figures: what a persister counts, and how monitoring gets it. */
#ifndef STORAGE_PERSISTER_FIGURES_H
#define STORAGE_PERSISTER_FIGURES_H

#include "base/histogram.h"
#include "storage/postgres/writer/persister.h"
#include "storage/postgres/writer/persister_rows.h"

struct persister_figures {
    struct persister_status status;
    bool is_only; /* its samples need no name */
    uint64_t rows[COPY_COUNT], streams;
    struct histogram duration; /* of transactions, ns */
};

/* The holdfast_persist_* families, with a sample for each persister. */
void persister_figures_write(const struct persister_figures *figures, size_t count, struct text *t);

#endif
