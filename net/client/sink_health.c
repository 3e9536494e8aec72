/* See sink_health.h. */
#include "net/client/sink_health.h"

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
