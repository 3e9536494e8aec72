/* Advice that several programs give. Each has one wording, so that it can be searched for in the manual. */
#ifndef BASE_ADVICE_H
#define BASE_ADVICE_H

#define ADVICE_REBUILD                                                                             \
    "Nothing was changed. Run 'holdfastctl node verify DIR' for details, or 'holdfastctl node "    \
    "rebuild DIR' to move this directory aside and refill the node from its peers "                \
    "(docs/operations/disks.md, Data corruption)"

#define ADVICE_START_HOLD                                                                          \
    "the nodes have started, and PostgreSQL may have later orders. Selling resumes by itself "     \
    "when the leader can compare the two. If no node came from a disk snapshot, you can run "      \
    "holdfastctl cluster resume --no-postgres"

#define ADVICE_TWO_HISTORIES                                                                       \
    "PostgreSQL has another history, so the nodes were rolled back or copied. Stop them on every " \
    "host, and run holdfastctl recover with the backup: docs/operations/rollback.md"

#endif
