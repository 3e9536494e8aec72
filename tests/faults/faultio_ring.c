/* For test_faultio.py: writes to a file by io_uring, once for each line on stdin, and tells how it
 * ended in the words of the other child there. */
#include <errno.h>
#include <fcntl.h>
#include <liburing.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

int main(int argc, char **argv)
{
    static char data[4096], line[64];
    struct io_uring ring;
    int fd = argc == 2 ? open(argv[1], O_RDWR) : -1;
    if (fd < 0) {
        perror("faultio_ring");
        return 1;
    }
    if (io_uring_queue_init(2, &ring, 0) != 0) {
        return 77; /* skipped */
    }
    memset(data, 'y', sizeof data);
    while (fgets(line, sizeof line, stdin) != NULL) {
        struct io_uring_cqe *end;
        struct io_uring_sqe *entry = io_uring_get_sqe(&ring);
        io_uring_prep_write(entry, fd, data, sizeof data, 0);
        io_uring_sqe_set_data64(entry, 7);
        if (io_uring_submit(&ring) != 1) {
            return 1;
        }
        struct pollfd wait = {.fd = ring.ring_fd, .events = POLLIN};
        if (poll(&wait, 1, -1) != 1 || io_uring_get_events(&ring) < 0 ||
            io_uring_peek_cqe(&ring, &end) != 0) {
            return 1;
        }
        if (end->res < 0) {
            printf("ring %s\n", strerrorname_np(-end->res));
        } else {
            printf("ring ok %d\n", end->res);
        }
        fflush(stdout);
        io_uring_cqe_seen(&ring, end);
    }
    return 0;
}
