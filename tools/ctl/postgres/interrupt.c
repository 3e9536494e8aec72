#include "tools/ctl/postgres/interrupt.h"

#include <errno.h>
#include <signal.h>

#include "base/check.h"
#include "storage/postgres/connection/servers.h"

static volatile sig_atomic_t came;
static PGcancel *cancels[SERVERS_MAX]; /* until the program ends: the signal may come at any time */

static void end_statements(int number)
{
    int saved = errno;
    char error[256]; /* PQcancel may be called here as long as this is local */
    (void)number;
    came = 1;
    for (size_t i = 0; i < SERVERS_MAX && cancels[i] != NULL; i++) {
        (void)PQcancel(cancels[i], error, sizeof error);
    }
    errno = saved;
}

void interrupt_catch(PGconn *const *connections, size_t count)
{
    struct sigaction action = {.sa_handler = end_statements,
                               .sa_flags = (int)(SA_RESETHAND | SA_RESTART)};
    CHECK(count <= SERVERS_MAX && cancels[0] == NULL);
    for (size_t i = 0; i < count; i++) {
        cancels[i] = PQgetCancel(connections[i]);
    }
    sigemptyset(&action.sa_mask);
    sigaction(SIGINT, &action, NULL);
    sigaction(SIGTERM, &action, NULL);
    sigaction(SIGHUP, &action, NULL);
}

bool interrupt_came(void)
{
    return came != 0;
}
