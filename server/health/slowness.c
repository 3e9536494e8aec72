/* See slowness.h. */
#include "server/health/slowness.h"

static void score(struct slowness_condition *c, bool is_bad)
{
    if (!is_bad) {
        c->points = c->points > 2 ? c->points - 2 : 0;
    } else if (c->points < SLOWNESS_POINTS) {
        c->points++;
    }
    c->holds = c->holds ? c->points > 0 : c->points == SLOWNESS_POINTS;
}

static void end_window(struct slowness *s, const struct slowness_sample *end)
{
    const struct slowness_sample *start = &s->window_start;
    bool was_paused = s->paused_ms * 100 >= (end->now_ms - start->now_ms) * SLOWNESS_PAUSED_PERCENT;
    score(&s->starved, was_paused);
    if (s->starved.holds) {
        s->suspect_until_ms = end->now_ms + SLOWNESS_MEMORY_MS;
    }

    uint64_t writes = end->writes - start->writes;
    uint64_t write_ms =
        writes > 0 ? (end->writes_ms - start->writes_ms) / writes : end->write_age_ms;
    /* A paused process notices late that a write has finished, which is not the disk's fault. */
    bool was_slow = write_ms >= SLOWNESS_WRITE_MS && !was_paused;
    score(&s->slow_disk, was_slow);
    if (was_slow) {
        s->write_ms = write_ms;
    }

    s->window_start = *end;
    s->paused_ms = 0;
}

bool slowness_ends_window(const struct slowness *s, uint64_t now_ms)
{
    return now_ms - s->window_start.now_ms >= SLOWNESS_WINDOW_MS;
}

void slowness_add(struct slowness *s, const struct slowness_sample *sample)
{
    if (s->previous.now_ms == 0) {
        s->previous = s->window_start = *sample;
    }
    uint64_t elapsed_ms = sample->now_ms - s->previous.now_ms;
    uint64_t ran_ms = sample->cpu_ms - s->previous.cpu_ms;
    if (elapsed_ms >= ran_ms + SLOWNESS_PAUSE_MS) {
        s->paused_ms += elapsed_ms - ran_ms;
    }
    s->previous = *sample;
    if (slowness_ends_window(s, sample->now_ms)) {
        end_window(s, sample);
    }
}

bool slowness_has_spare_cpu(const struct slowness *s)
{
    return s->starved.points == 0 && s->previous.now_ms >= s->suspect_until_ms;
}
