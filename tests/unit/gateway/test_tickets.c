/* Which session tickets resume, as the keys rotate and in forked processes. The keys belong to the
 * process, so the tests share one clock, which only advances. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <sys/wait.h>

#include "gateway/tls/tickets.h"
#include "tests/unit/gateway/tls_client.h"
#include "tests/unit/scratch.h"

static const int versions[] = {TLS1_2_VERSION, TLS1_3_VERSION};
static char directory[SCRATCH_SIZE];
static struct tls_server *server;
static uint64_t now_ms; /* periods begin at multiples of TICKETS_PERIOD_MS */

static void advance(uint64_t ms)
{
    now_ms += ms;
    tickets_rotate(now_ms);
}

/* Connects with a ticket, or with NULL. Returns whether the session was resumed, and sets *next, if
 * it is given, to the client's newest ticket. */
static bool visit(int version, const SSL_SESSION *ticket, SSL_SESSION **next)
{
    SSL *client = tls_client_create(version);
    if (ticket != NULL) {
        SSL_SESSION *copy = SSL_SESSION_dup(ticket); /* a client spoils the one that it uses */
        CHECK(SSL_set_session(client, copy) == 1);
        SSL_SESSION_free(copy);
    }
    struct tls_session *session = tls_client_connect(client, server);
    bool resumed = tls_session_is_resumed(session);
    CHECK(resumed == (SSL_session_reused(client) == 1));
    if (next != NULL) {
        *next = SSL_SESSION_dup(SSL_get_session(client));
        CHECK(SSL_SESSION_has_ticket(*next));
    }
    tls_session_destroy(session);
    SSL_free(client);
    return resumed;
}

static void a_ticket_resumes_in_its_own_and_the_next_period(void **state)
{
    (void)state;
    for (size_t i = 0; i < ARRAY_COUNT(versions); i++) {
        SSL_SESSION *ticket, *renewed;
        assert_false(visit(versions[i], NULL, &ticket));
        assert_true(visit(versions[i], ticket, NULL));
        advance(TICKETS_PERIOD_MS);
        assert_true(visit(versions[i], ticket, &renewed));
        advance(TICKETS_PERIOD_MS - 1);
        assert_true(visit(versions[i], ticket, NULL));
        advance(1);
        assert_false(visit(versions[i], ticket, NULL));
        assert_true(visit(versions[i], renewed, NULL));
        advance(2 * TICKETS_PERIOD_MS); /* in one step */
        assert_false(visit(versions[i], renewed, NULL));
        SSL_SESSION_free(ticket);
        SSL_SESSION_free(renewed);
    }
}

static void a_ticket_outlives_a_reload_but_not_its_private_key(void **state)
{
    char path[SCRATCH_SIZE + sizeof "/tls.pem"];
    (void)state;
    snprintf(path, sizeof path, "%s/tls.pem", directory);
    for (size_t i = 0; i < ARRAY_COUNT(versions); i++) {
        SSL_SESSION *ticket, *renewed;
        assert_false(visit(versions[i], NULL, &ticket));
        tls_server_close(server);
        server = tls_server_open(path, path, false);
        assert_true(visit(versions[i], ticket, NULL));
        tls_server_close(server);
        server = tls_client_open_server(directory); /* with a new key */
        assert_false(visit(versions[i], ticket, &renewed));
        assert_true(visit(versions[i], renewed, NULL));
        SSL_SESSION_free(ticket);
        SSL_SESSION_free(renewed);
    }
}

/* The ticket that a forked process issues after it has rotated its keys so many times. */
static SSL_SESSION *ticket_of_child(unsigned periods)
{
    int ends[2], status;
    SSL_SESSION *ticket;
    CHECK(pipe(ends) == 0);
    pid_t child = fork();
    CHECK(child >= 0);
    BIO *bio = BIO_new_fd(ends[child == 0], BIO_CLOSE);
    close(ends[child != 0]);
    if (child == 0) {
        for (unsigned i = 0; i < periods; i++) {
            advance(TICKETS_PERIOD_MS);
        }
        (void)visit(TLS1_3_VERSION, NULL, &ticket);
        _exit(PEM_write_bio_SSL_SESSION(bio, ticket) == 1 ? 0 : 1);
    }
    CHECK(waitpid(child, &status, 0) == child && status == 0);
    ticket = PEM_read_bio_SSL_SESSION(bio, NULL, NULL, NULL);
    CHECK(ticket != NULL);
    BIO_free(bio);
    return ticket;
}

static void forked_processes_agree(void **state)
{
    (void)state;
    SSL_SESSION *now = ticket_of_child(0), *later = ticket_of_child(5);
    assert_true(visit(TLS1_3_VERSION, now, NULL));
    assert_false(visit(TLS1_3_VERSION, later, NULL));
    advance(5 * TICKETS_PERIOD_MS);
    assert_true(visit(TLS1_3_VERSION, later, NULL));
    SSL_SESSION_free(now);
    SSL_SESSION_free(later);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_ticket_resumes_in_its_own_and_the_next_period),
        cmocka_unit_test(a_ticket_outlives_a_reload_but_not_its_private_key),
        cmocka_unit_test(forked_processes_agree),
    };
    tickets_create(now_ms); /* the first call sets the beginning of the periods */
    scratch_create(directory, "tickets");
    server = tls_client_open_server(directory);
    int failed = cmocka_run_group_tests(tests, NULL, NULL);
    tls_server_close(server);
    scratch_remove(directory);
    return failed;
}
