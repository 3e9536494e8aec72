#include "gateway/process/channel.h"

#include <string.h>
#include <sys/ioctl.h>
#include <sys/socket.h>
#include <unistd.h>

union attachment {
    struct cmsghdr header;
    char bytes[CMSG_SPACE(sizeof(int))];
};

int channel_open(struct channel *c)
{
    int ends[2] = {-1, -1};
    int result = socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_NONBLOCK | SOCK_CLOEXEC, 0, ends);
    *c = result == 0 ? (struct channel){ends[0], ends[1]} : (struct channel){-1, -1};
    return result;
}

void channel_close_end(int *end)
{
    if (*end >= 0) {
        close(*end);
        *end = -1;
    }
}

void channel_close(struct channel *c)
{
    channel_close_end(&c->sender);
    channel_close_end(&c->receiver);
}

bool channel_send(const struct channel *c, uint8_t message, int file)
{
    union attachment attachment = {.bytes = {0}};
    struct iovec data = {&message, 1};
    struct msghdr m = {.msg_iov = &data, .msg_iovlen = 1};
    if (file >= 0) {
        attachment.header.cmsg_len = CMSG_LEN(sizeof file);
        attachment.header.cmsg_level = SOL_SOCKET;
        attachment.header.cmsg_type = SCM_RIGHTS;
        memcpy(attachment.bytes + CMSG_LEN(0), &file, sizeof file);
        m.msg_control = &attachment;
        m.msg_controllen = sizeof attachment;
    }
    return sendmsg(c->sender, &m, MSG_NOSIGNAL) == 1;
}

bool channel_receive(const struct channel *c, uint8_t *message, int *file)
{
    union attachment attachment;
    uint8_t byte;
    struct iovec data = {&byte, 1};
    struct msghdr m = {.msg_iov = &data,
                       .msg_iovlen = 1,
                       .msg_control = &attachment,
                       .msg_controllen = sizeof attachment};
    *file = -1;
    if (recvmsg(c->receiver, &m, MSG_CMSG_CLOEXEC) != 1) {
        return false;
    }
    *message = byte;
    if (m.msg_controllen >= CMSG_LEN(sizeof *file)) {
        memcpy(file, attachment.bytes + CMSG_LEN(0), sizeof *file);
    }
    return true;
}

unsigned channel_count_waiting(const struct channel *c)
{
    int bytes = 0;
    return ioctl(c->receiver, FIONREAD, &bytes) == 0 ? (unsigned)bytes : 0;
}
