/* Owns: the table. Source: ISO 4217 "list one" as published by its maintenance agency (SIX) on
 * 2024-06-25, with the codes XAD and XCG that later amendments added. A code that is withdrawn
 * stays: sales that use it go on. */
#include "proto/record/currency.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

/* Code and decimal places of the minor unit, - for none, in alphabetical order. */
#define ENTRY_SIZE 5
static const char table[] =
    "AED2 AFN2 ALL2 AMD2 ANG2 AOA2 ARS2 AUD2 AWG2 AZN2 BAM2 BBD2 BDT2 BGN2 BHD3 BIF0 BMD2 BND2 "
    "BOB2 BOV2 BRL2 BSD2 BTN2 BWP2 BYN2 BZD2 CAD2 CDF2 CHE2 CHF2 CHW2 CLF4 CLP0 CNY2 COP2 COU2 "
    "CRC2 CUC2 CUP2 CVE2 CZK2 DJF0 DKK2 DOP2 DZD2 EGP2 ERN2 ETB2 EUR2 FJD2 FKP2 GBP2 GEL2 GHS2 "
    "GIP2 GMD2 GNF0 GTQ2 GYD2 HKD2 HNL2 HTG2 HUF2 IDR2 ILS2 INR2 IQD3 IRR2 ISK0 JMD2 JOD3 JPY0 "
    "KES2 KGS2 KHR2 KMF0 KPW2 KRW0 KWD3 KYD2 KZT2 LAK2 LBP2 LKR2 LRD2 LSL2 LYD3 MAD2 MDL2 MGA2 "
    "MKD2 MMK2 MNT2 MOP2 MRU2 MUR2 MVR2 MWK2 MXN2 MXV2 MYR2 MZN2 NAD2 NGN2 NIO2 NOK2 NPR2 NZD2 "
    "OMR3 PAB2 PEN2 PGK2 PHP2 PKR2 PLN2 PYG0 QAR2 RON2 RSD2 RUB2 RWF0 SAR2 SBD2 SCR2 SDG2 SEK2 "
    "SGD2 SHP2 SLE2 SOS2 SRD2 SSP2 STN2 SVC2 SYP2 SZL2 THB2 TJS2 TMT2 TND3 TOP2 TRY2 TTD2 TWD2 "
    "TZS2 UAH2 UGX0 USD2 USN2 UYI0 UYU2 UYW4 UZS2 VED2 VES2 VND0 VUV0 WST2 XAD2 XAF0 XAG- XAU- "
    "XBA- XBB- XBC- XBD- XCD2 XCG2 XDR- XOF0 XPD- XPF0 XPT- XSU- XTS- XUA- XXX- YER2 ZAR2 ZMW2 "
    "ZWG2 ";
#define ENTRIES ((sizeof table - 1) / ENTRY_SIZE)
_Static_assert((sizeof table - 1) % ENTRY_SIZE == 0, "entries of one size");

static int compare(const void *code, const void *entry)
{
    return memcmp(code, entry, CURRENCY_SIZE);
}

static const char *find(const char code[static CURRENCY_SIZE])
{
    return bsearch(code, table, ENTRIES, ENTRY_SIZE, compare);
}

bool currency_normalize(struct str text, char out[static CURRENCY_SIZE + 1])
{
    char code[CURRENCY_SIZE + 1] = "";
    if (text.len != CURRENCY_SIZE) {
        return false;
    }
    for (int i = 0; i < CURRENCY_SIZE; i++) {
        char letter = text.ptr[i];
        code[i] = letter >= 'a' && letter <= 'z' ? (char)(letter - 'a' + 'A') : letter;
        if (code[i] < 'A' || code[i] > 'Z') {
            return false;
        }
    }
    memcpy(out, code, sizeof code);
    return true;
}

bool currency_is_known(const char code[static CURRENCY_SIZE])
{
    return find(code) != NULL;
}

int currency_decimals(const char code[static CURRENCY_SIZE])
{
    const char *entry = find(code);
    return entry != NULL && entry[CURRENCY_SIZE] != '-' ? entry[CURRENCY_SIZE] - '0' : -1;
}

const char *money_format(int64_t amount, const char code[static CURRENCY_SIZE],
                         char out[static MONEY_TEXT_SIZE])
{
    int decimals = currency_decimals(code);
    uint64_t units = amount < 0 ? -(uint64_t)amount : (uint64_t)amount, whole = 1;
    for (int i = 0; i < decimals; i++) {
        whole *= 10;
    }
    int size = snprintf(out, MONEY_TEXT_SIZE, "%s%" PRIu64, amount < 0 ? "-" : "", units / whole);
    if (decimals > 0) {
        size += snprintf(out + size, MONEY_TEXT_SIZE - (size_t)size, ".%0*" PRIu64, decimals,
                         units % whole);
    }
    snprintf(out + size, MONEY_TEXT_SIZE - (size_t)size, " %.*s", CURRENCY_SIZE, code);
    return out;
}
