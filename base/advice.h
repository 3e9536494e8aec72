/* What every refusal of a damaged data directory ends with: one wording, so that it can be searched
 * for in docs/operations/corruption.md. */
#ifndef BASE_ADVICE_H
#define BASE_ADVICE_H

#define ADVICE_REBUILD                                                                             \
    "Nothing was changed. Run 'holdfastctl node verify DIR' for details, or 'holdfastctl node "    \
    "rebuild DIR' to move this directory aside and refill the node from its peers "                \
    "(docs/operations/corruption.md)"

#endif
