/* connect_database on a thread of its own: see connect.h.
 *
 * The thread belongs to whoever started it, and is joined: when cancelled it ends at once, for it
 * only ever waits for sockets, and for its end. The exception is the system's resolver, which can
 * take half a minute and cannot be interrupted: then the thread is left to itself, and clears up
 * when it comes back. */
#include <netdb.h>
#include <pthread.h>
#include <stdlib.h>
#include <string.h>
#include <sys/eventfd.h>
#include <sys/socket.h>
#include <unistd.h>

#include "base/check.h"
#include "storage/postgres/connection/connect_attempt.h"

struct connect_job {
    struct connect_config config;
    char *url, *application_name; /* which config lends */
    pthread_t thread;
    int done_fd, cancel_fd;
    PGconn *conn;
    char error[CONNECT_ERROR_SIZE];
    pthread_mutex_t lock; /* of what follows */
    bool cancelled, resolving;
    bool abandoned; /* nobody joins the thread: it frees the job */
};

static void free_job(struct connect_job *job)
{
    PQfinish(job->conn);
    close(job->done_fd);
    close(job->cancel_fd);
    pthread_mutex_destroy(&job->lock);
    free(job->url);
    free(job->application_name);
    free(job);
}

static void signal_fd(int fd)
{
    uint64_t one = 1;
    CHECK(write(fd, &one, sizeof one) == sizeof one);
}

int job_cancel_fd(const struct connect_job *job)
{
    return job != NULL ? job->cancel_fd : -1;
}

int job_resolve(struct connect_job *job, const char *host, struct addrinfo **addresses)
{
    const struct addrinfo wanted = {.ai_family = AF_UNSPEC, .ai_socktype = SOCK_STREAM};
    *addresses = NULL;
    if (job == NULL) {
        return getaddrinfo(host, NULL, &wanted, addresses);
    }
    pthread_mutex_lock(&job->lock);
    bool cancelled = job->cancelled;
    job->resolving = !cancelled;
    pthread_mutex_unlock(&job->lock);
    int rv = cancelled ? EAI_AGAIN : getaddrinfo(host, NULL, &wanted, addresses);
    pthread_mutex_lock(&job->lock);
    job->resolving = false;
    pthread_mutex_unlock(&job->lock);
    return rv;
}

bool job_is_cancelled(struct connect_job *job)
{
    if (job == NULL) {
        return false;
    }
    pthread_mutex_lock(&job->lock);
    bool cancelled = job->cancelled;
    pthread_mutex_unlock(&job->lock);
    return cancelled;
}

static void *run(void *arg)
{
    struct connect_job *job = arg;
    struct attempt a = {.config = &job->config, .job = job, .error = job->error};
    job->conn = connect_run(&a);
    pthread_mutex_lock(&job->lock);
    bool abandoned = job->abandoned;
    pthread_mutex_unlock(&job->lock);
    if (abandoned) {
        free_job(job);
    } else {
        signal_fd(job->done_fd);
    }
    return NULL;
}

struct connect_job *connect_start(const struct connect_config *config)
{
    struct connect_job *job = check_calloc(1, sizeof *job);
    job->config = *config;
    job->config.url = job->url = strdup(config->url);
    job->config.application_name = job->application_name = strdup(config->application_name);
    CHECK(job->url != NULL && job->application_name != NULL);
    pthread_mutex_init(&job->lock, NULL);
    job->done_fd = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
    job->cancel_fd = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
    if (job->done_fd < 0 || job->cancel_fd < 0 ||
        pthread_create(&job->thread, NULL, run, job) != 0) {
        free_job(job);
        return NULL;
    }
    return job;
}

int connect_fd(const struct connect_job *job)
{
    return job->done_fd;
}

bool connect_finish(struct connect_job *job, PGconn **conn, char error[static CONNECT_ERROR_SIZE])
{
    uint64_t ignored;
    if (read(job->done_fd, &ignored, sizeof ignored) != sizeof ignored) {
        return false;
    }
    CHECK(pthread_join(job->thread, NULL) == 0);
    *conn = job->conn;
    job->conn = NULL;
    memcpy(error, job->error, sizeof job->error);
    free_job(job);
    return true;
}

void connect_cancel(struct connect_job *job)
{
    pthread_t thread = job->thread;
    signal_fd(job->cancel_fd);
    pthread_mutex_lock(&job->lock);
    job->cancelled = true;
    bool abandoned = job->abandoned = job->resolving;
    if (abandoned) {
        CHECK(pthread_detach(thread) == 0);
    }
    pthread_mutex_unlock(&job->lock); /* an abandoned job may be gone now */
    if (!abandoned) {
        CHECK(pthread_join(thread, NULL) == 0);
        free_job(job);
    }
}
