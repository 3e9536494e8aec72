/* Leveled messages to stderr, one line each, in logfmt:
 *     2026-11-22T15:04:05.678Z info holdfastd: became leader term=7
 * or as JSON, with these four members and no others (a message may hold users' text, so its pairs stay in it):
 *     {"time":"2026-11-22T15:04:05.678Z","level":"info","program":"holdfastd","message":"became leader term=7"}
 * Where stderr is systemd's journal, a line begins with its priority (`<4>`), which the journal takes
 * away: `journalctl -p warning` finds warnings.
 * Thread-safe. Never logs secrets, never a user's data above debug. */
#ifndef BASE_LOG_H
#define BASE_LOG_H

#include <stdatomic.h>
#include <stdbool.h>
#include <stdint.h>

enum log_level { LOG_LEVEL_ERROR, LOG_LEVEL_WARN, LOG_LEVEL_INFO, LOG_LEVEL_DEBUG };
enum log_format { LOG_FORMAT_TEXT, LOG_FORMAT_JSON };

/* Sets the program name in each line and the least urgent level that is written. Borrows name for
 * the life of the process. Call it before anything is opened: if stderr is closed, the log must not
 * get into another file (file_hold_standard_streams). */
void log_init(const char *name, enum log_level level);

/* From now on, on any thread. */
void log_set_level(enum log_level level);

/* Parses error|warn|info|debug; -1 if it is none of them. */
int log_parse_level(const char *text, enum log_level *level);

/* From now on, on any thread and in forked children. It is text until then. */
void log_set_format(enum log_format format);
enum log_format log_get_format(void);

/* Parses text|json; false if it is neither. */
bool log_parse_format(const char *text, enum log_format *format);

/* "<3>" where stderr is the journal, else "". For errors that are printed without log_write. */
const char *log_priority(enum log_level level);

/* From now on lines go to the sink instead of stderr, without time and name; NULL ends that. For
 * tools that report by themselves what a module says; one thread. */
typedef void (*log_sink_cb)(void *ctx, enum log_level level, const char *message);
void log_set_sink(log_sink_cb sink, void *ctx);

void log_write(enum log_level level, const char *format, ...) __attribute__((format(printf, 2, 3)));

/* One line in the name of another program, such as a child. Ignores the level that was set and the sink. Allocates
 * nothing. */
void log_write_as(const char *program, enum log_level level, const char *message);

/* For text that has a form of its own, such as "holdfastd: what is wrong\ntry: …\n". As text it is written as it is,
 * behind log_priority. As JSON it is the message of one line, without the program's name in front and the line end
 * behind. Ignores the level that was set and the sink. */
void log_print(enum log_level level, const char *format, ...) __attribute__((format(printf, 2, 3)));

#define log_error(...) log_write(LOG_LEVEL_ERROR, __VA_ARGS__)
#define log_warn(...)  log_write(LOG_LEVEL_WARN, __VA_ARGS__)
#define log_info(...)  log_write(LOG_LEVEL_INFO, __VA_ARGS__)
#define log_debug(...) log_write(LOG_LEVEL_DEBUG, __VA_ARGS__)

/* ---- services ----
 *
 * A service must keep working when nobody reads its log. After log_start_service, lines go through a queue
 * (line_writer.h), also in forked children, and so does what libraries print to the stream stderr. A caller waits until
 * its line is written, so that a crash does not lose it, but only if the queue was empty, and for LOG_WAIT_MS per second
 * at most. A command-line tool does not call it, and waits for its reader. */
#define LOG_QUEUE_SIZE (256u << 10)
#define LOG_WAIT_MS    50
#define LOG_FLUSH_MS   1000
#define LOG_BLOCKED_MS 5000

/* Call it once, before the first line and before any thread is started. */
void log_start_service(void);
bool log_is_service(void);

/* Waits up to LOG_FLUSH_MS for queued lines. exit() does this by itself; call it before abort(). */
void log_flush(void);
/* log_flush, then _exit. */
_Noreturn void log_exit(int status);

/* The number of lines that this service has dropped, in all its processes. */
uint64_t log_dropped_total(void);
/* Whether a line has been waiting for the reader for LOG_BLOCKED_MS. */
bool log_is_blocked(void);

/* ---- lines that may come again and again: in a loop, or with each request ----
 *
 * A line is said at once; then, while it goes on, every LOG_REPEAT_MS at most, with how many were
 * left out in between: `… suppressed=8902`. Each place has a struct log_repeat of its own, zeroed, static or
 * in the state of its part:
 *
 *     static struct log_repeat repeat;
 *     log_repeated(&repeat, LOG_LEVEL_WARN, "cannot accept a connection: %s", why);
 *
 * Any thread. */
#define LOG_REPEAT_MS 60000

struct log_repeat {
    atomic_uint_fast64_t said_ms; /* monotonic; 0: never, or it was over since */
    atomic_uint_fast64_t count;   /* since then */
};

void log_repeated(struct log_repeat *r, enum log_level level, const char *format, ...)
    __attribute__((format(printf, 3, 4)));
/* It is over: says so, if the line was said at all. The next one is said at once again. */
void log_repeated_over(struct log_repeat *r, const char *format, ...)
    __attribute__((format(printf, 2, 3)));

/* The decision: how often it came since it was last said, this time included; 0: say nothing now. */
uint64_t log_repeat_due(struct log_repeat *r, uint64_t now_ms);

#endif
