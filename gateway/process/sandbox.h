/* sandbox: keeps a worker away from the files, processes and Unix sockets of its own user, with Landlock and seccomp.
 *
 * It is for a gateway that shares its user with a node, and so could read the root key. Only workers parse what comes from
 * the network, and they get their settings from the supervisor, which stays outside. It can therefore still read files that
 * were replaced, which a rule for single files would not allow.
 *
 * A worker can read what resolves names, /proc and acme-dir, and can write its logs. It cannot execute a program, or read the
 * memory or the environment of another process. It can open TCP connections, but cannot create an io_uring or connect to a
 * Unix socket. */
#ifndef GATEWAY_PROCESS_SANDBOX_H
#define GATEWAY_PROCESS_SANDBOX_H

/* Whether the option `sandbox` is unset or can be applied. Logs why not. */
[[nodiscard]] bool sandbox_check(void);

/* Applies that option, if it is set. The process must not have a second thread yet. False after logging. */
[[nodiscard]] bool sandbox_enter(void);

#endif
