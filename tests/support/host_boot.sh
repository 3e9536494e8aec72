#!/bin/sh
# Boots a host of hosts.py: host_boot.sh ROOT COMMAND...
# Runs as the first process of the host's new namespaces, mounts what systemd expects of a container, and becomes COMMAND.
# The kernel's settings are read-only there, and the only devices are those that have no hardware behind them.
set -eu
[ $$ = 1 ] || { echo 'host_boot.sh: only hosts.py can run this' >&2; exit 2; }
root=$1
shift
mount -n --make-rslave "$root"
cd "$root"

mount -n -t proc -o nosuid,nodev,noexec proc proc
for name in sys sysrq-trigger irq bus fs acpi; do
    [ ! -e proc/$name ] || mount -n --bind -o ro proc/$name proc/$name
done
mount -n -t sysfs -o ro,nosuid,nodev,noexec sysfs sys
mount -n -t cgroup2 -o nosuid,nodev,noexec cgroup2 sys/fs/cgroup

mount -n -t tmpfs -o mode=755,nosuid tmpfs dev
for name in null zero full random urandom tty; do
    touch dev/$name
    mount -n --bind -o ro /dev/$name dev/$name
done
mkdir dev/pts dev/shm
mount -n -t devpts -o newinstance,ptmxmode=0666,mode=620,gid=5 devpts dev/pts
mount -n -t tmpfs -o mode=1777,nosuid,nodev tmpfs dev/shm
ln -s pts/ptmx dev/ptmx
ln -s /proc/self/fd dev/fd
ln -s fd/0 dev/stdin
ln -s fd/1 dev/stdout
ln -s fd/2 dev/stderr

mount -n --move "$root" /
# The units' own mount namespaces need shared mounts. Nothing propagates back, because these are slaves as well.
exec chroot . sh -c 'mount -n --make-rshared / && exec "$@"' sh "$@"
