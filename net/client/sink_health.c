/* See sink_health.h. */
#include "net/client/sink_health.h"

#include <string.h>

#define LAG_MAX_MS 30000

struct sink_health sink_health_of(const Holdfast__Sink *s)
{
    if (!s->enabled) {
        bool by_staff = s->trouble[0] == '\0';
        return (struct sink_health){"disabled", by_staff ? NULL : "is disabled"};
    }
    if (s->away) {
        return (struct sink_health){"away", "is unavailable"};
    }
    if (s->lag_ms > LAG_MAX_MS) {
        return (struct sink_health){"behind", "is behind: it is slow, or no relay is running"};
    }
    if (s->retry + s->dead > 0) {
        return (struct sink_health){"refusing", "refuses some events"};
    }
    return (struct sink_health){"delivering", NULL};
}

bool sink_has_checkout_path(const char *url)
{
    size_t size = strlen(SINK_CHECKOUT_PATH);
    size_t end = strcspn(url, "?#");
    if (end > 0 && url[end - 1] == '/') {
        end--;
    }
    return strncmp(url, "http", strlen("http")) == 0 && end >= size &&
           memcmp(url + end - size, SINK_CHECKOUT_PATH, size) == 0;
}

bool sink_is_checkout(const char *name, const char *url)
{
    return strcmp(name, SINK_CHECKOUT_NAME) == 0 && sink_has_checkout_path(url);
}

bool sink_feeds_checkout(const Holdfast__Sink *s)
{
    return strcmp(s->receiver, "checkout") == 0;
}
