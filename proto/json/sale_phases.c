#include "proto/json/sale_phases.h"

#include "proto/record/words.h"

static uint32_t bit_of(struct str name)
{
    for (uint32_t phase = 0; phase <= SALE_CLOSED; phase++) {
        if (str_equal(name, str_from(sale_phase_name((enum sale_phase)phase)))) {
            return 1u << phase;
        }
    }
    return 0;
}

uint32_t sale_phases_parse(struct str text)
{
    uint32_t phases = 0;
    uint32_t begin = 0;
    for (uint32_t end = 0; end <= text.len; end++) {
        if (end == text.len || text.ptr[end] == ',') {
            uint32_t bit = bit_of((struct str){text.ptr + begin, end - begin});
            if (bit == 0) {
                return 0;
            }
            phases |= bit;
            begin = end + 1;
        }
    }
    return phases;
}
