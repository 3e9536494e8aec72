# shellcheck shell=bash
# What tools/demo and integrations/demo share: steps that show their progress, and the build in build-demo.
# The caller sets $top, and calls stop_step when it exits. Up to set_up, the demos must run in macOS's bash 3.2.
build=${top:?}/build-demo
ctl=$build/tools/ctl/holdfastctl
. "$top/tools/machine/checkout.sh"
child=
ticker=
log=
terminal=false
[ -t 2 ] && terminal=true

say() { printf '%s\n' "$*" >&2; }

stop_ticker() {
    [ -n "$ticker" ] || return 0
    { kill "$ticker" && wait "$ticker"; } 2>/dev/null || true
    ticker=
    ! $terminal || printf '\033[K' >&2
}

stop_step() {
    stop_ticker
    [ -z "$child" ] || { kill "$child" 2>/dev/null && wait "$child" 2>/dev/null; } || true
    rm -f "$log"
}
trap 'exit 130' INT
trap 'exit 143' TERM HUP

# run COMMAND...: in the background and waited for, so that a signal is heeded at once.
run() {
    local status=0
    "$@" &
    child=$!
    wait "$child" || status=$?
    child=
    return $status
}

# progress LOG: shows that a long step goes on: ninja's count on a terminal, else a dot every ten seconds.
progress() {
    local count seconds=0
    while sleep 1 >/dev/null 2>&1; do
        seconds=$((seconds + 1))
        if ! $terminal; then
            [ $((seconds % 10)) -ne 0 ] || printf . >&2
        elif count=$(grep -ao '^\[[0-9]*/[0-9]*\]' "$1" | tail -1) && [ -n "$count" ]; then
            printf '%s\033[%dD' "$count" ${#count} >&2
        fi
    done
}

# step TEXT COMMAND...: runs quietly, says how long it took, shows the end of its output if it fails.
step() {
    local text=$1 begun=$SECONDS failed=false
    shift
    log=$(mktemp)
    printf '%s ... ' "$text" >&2
    progress "$log" &
    ticker=$!
    run "$@" >"$log" 2>&1 </dev/null || failed=true
    stop_ticker
    if ! $failed; then
        say "$((SECONDS - begun)) s"
        rm -f "$log"
    else
        say 'failed'
        tail -40 "$log" >&2
        rm -f "$log"
        return 1
    fi
}

# Two demos must not install or build at the same time. A machine or file system without locks is no reason to fail.
lock_build() {
    exec 9<"$top"
    command -v flock >/dev/null || return 0
    flock --nonblock 9 || step 'waiting for the build of another demo' flock 9 || true
}

unlock_build() {
    flock --unlock 9 2>/dev/null || true
    exec 9<&-
}

# set_up ARGUMENT...: takes the lock and runs tools/setup. Fails, without the lock, if the demo needs a container here.
set_up() {
    local status=0
    lock_build
    "$top/tools/setup" "$@" || status=$?
    case $status in
    0) ;;
    3) unlock_build && return 1 ;;
    *) exit $status ;;
    esac
}

build_programs() {
    choose_compiler
    python3 "$top/tools/machine/stale_build.py" "$build"
    if [ ! -e "$build/build.ninja" ]; then
        # What a newer compiler warns of is for those who change the code (tools/test), not for who tries it.
        step 'configuring' meson setup "$build" "$top" --buildtype=release -Dwerror=false
    fi
    local first=
    [ -e "$ctl" ] || first=' (the first build takes one or two minutes on two cores)'
    step "building$first" ninja -C "$build" server/holdfastd gateway/holdfast-gateway relay/holdfast-relay tools/ctl/holdfastctl \
        tools/bench/holdfast-bench tests/faults/libfaultio.so tests/faults/libfaultclock.so # the last two: for tools/chaos
}
