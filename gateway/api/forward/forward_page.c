/* Owns: the page's texts. It loads no files, and reloads itself if that repeats no form. */
#include "gateway/api/forward/forward_page.h"

#include <inttypes.h>
#include <strings.h>

#include "gateway/api/response.h"

#define RETRY_S 5 /* up to twice as long, so that a crowd does not return together */

struct wording {
    const char *language;
    const char *unavailable, *wait;     /* headings */
    const char *retry, *reloads, *paid; /* advice */
};

static const struct wording wordings[] = {
    {.language = "en",
     .unavailable = "This page is temporarily unavailable",
     .wait = "Please wait a moment",
     .retry = "Please try again in a moment.",
     .reloads = "This page reloads automatically.",
     .paid = "If you have already paid, do not pay again."},
    {.language = "de",
     .unavailable = "Diese Seite ist vorübergehend nicht erreichbar",
     .wait = "Bitte warten Sie einen Moment",
     .retry = "Bitte versuchen Sie es gleich noch einmal.",
     .reloads = "Diese Seite wird automatisch neu geladen.",
     .paid = "Wenn Sie schon bezahlt haben, zahlen Sie nicht erneut."},
    {.language = "es",
     .unavailable = "Esta página no está disponible por el momento",
     .wait = "Espere un momento",
     .retry = "Vuelva a intentarlo en unos instantes.",
     .reloads = "Esta página se recargará automáticamente.",
     .paid = "Si ya ha pagado, no pague de nuevo."},
    {.language = "fr",
     .unavailable = "Cette page est momentanément indisponible",
     .wait = "Veuillez patienter un instant",
     .retry = "Veuillez réessayer dans un instant.",
     .reloads = "Cette page se recharge automatiquement.",
     .paid = "Si vous avez déjà payé, ne payez pas à nouveau."},
    {.language = "zh",
     .unavailable = "此页面暂时无法访问",
     .wait = "请稍候",
     .retry = "请稍后重试。",
     .reloads = "此页面将自动刷新。",
     .paid = "如果您已付款，请勿重复付款。"},
};

/* Browsers list their languages in the order of preference. */
static bool choose_wording(void *chosen, struct str tag)
{
    for (size_t i = 0; i < ARRAY_COUNT(wordings); i++) {
        if (tag.len >= 2 && strncasecmp(tag.ptr, wordings[i].language, 2) == 0) {
            *(const struct wording **)chosen = &wordings[i];
            return false;
        }
    }
    return true;
}

void forward_page_send(struct exchange *x, int status)
{
    const struct wording *w = wordings;
    uint64_t retry_s = RETRY_S + prng_below(&x->gateway->pace.prng, RETRY_S + 1);
    if (x->refusal == PROBLEM_RATE_LIMITED) {
        retry_s += x->ticket.state.wait_ns / 1000000000;
    }
    http_field_list(&x->http.request, FIELD_ACCEPT_LANGUAGE, choose_wording, (void *)&w);
    bool reloads = x->http.request.method == HTTP_GET;
    /* For a visitor in a crowd, nothing has failed. */
    const char *heading = reloads && x->refusal != PROBLEM_NONE ? w->wait : w->unavailable;
    http_request_discard_body(&x->http.request);
    x->http.fields.size = 0;
    x->http.body.size = 0;
    out_format(&x->http.body,
               "<!doctype html>\n<html lang=\"%s\">\n"
               "<meta name=\"viewport\" content=\"width=device-width\">\n"
               "<meta name=\"color-scheme\" content=\"light dark\">\n<title>%s</title>\n"
               "<main style=\"max-width: 32rem; margin: 20vh auto; padding: 1rem; "
               "font: 1rem/1.5 system-ui, sans-serif\">\n"
               "<h1 style=\"font-size: 1.5rem\">%s</h1>\n<p>%s</p>\n<p>%s</p>\n</main>\n",
               w->language, heading, heading, reloads ? w->reloads : w->retry, w->paid);
    response_field(x, "Content-Type", STR_LITERAL("text/html; charset=utf-8"));
    response_field(
        x, "Content-Security-Policy",
        STR_LITERAL("default-src 'none'; style-src 'unsafe-inline'; frame-ancestors 'none'"));
    response_field(x, "Cache-Control", STR_LITERAL("no-store"));
    response_fieldf(x, "Retry-After", "%" PRIu64, retry_s);
    if (reloads) {
        response_fieldf(x, "Refresh", "%" PRIu64, retry_s);
    }
    response_send_forwarded(x, status);
}
