# shellcheck shell=bash
# For the demos, tools/test and tools/package, once they run natively: chooses the compiler, and deals with what earlier
# commands have left in the checkout and in the shell. The caller sets $top. FOLDER... are the folders below it that the
# caller writes.

# choose_compiler: exports CC, which is the user's $CC or gcc, with ccache if that is installed. It has the full path, so
# that a later change of PATH cannot replace it with the system's older GCC.
choose_compiler() {
    local words
    # shellcheck disable=SC2162 # A backslash protects a space in the path.
    read -a words <<<"${CC:-gcc}"
    [ "${words[0]##*/}" != ccache ] || words=("${words[@]:1}")
    words[0]=$(command -v "${words[0]}")
    ! command -v ccache >/dev/null || words=(ccache "${words[@]}")
    printf -v CC '%q ' "${words[@]}"
    export CC=${CC% }
}

# leave_sudo FOLDER... -- COMMAND...: only the installation needs root. If the owner of the checkout has used sudo, this
# replaces the script by the command, run as that user, who could otherwise not read the demo's keys.
# Root continues with folders that it has already written.
leave_sudo() {
    local name group home
    [[ $EUID -eq 0 && ${SUDO_UID:-0} != 0 && $(stat -c %u "${top:?}") == "$SUDO_UID" ]] || return 0
    while [ "$1" != -- ]; do
        [ -z "$(find "$top/$1" ! -type l -uid 0 -print -quit 2>/dev/null)" ] || return 0
        shift
    done
    IFS=: read -r name _ _ group _ home _ <<<"$(getent passwd "$SUDO_UID")"
    [ -n "$name" ] || return 0
    echo "continuing as $name: only the installation of packages needs root" >&2
    HOME=$home USER=$name LOGNAME=$name exec setpriv --reuid="$SUDO_UID" --regid="$group" --init-groups "$@"
}

# require_writable FOLDER...: ends the script if files of root are in the way.
require_writable() {
    local folder found
    [ $EUID -ne 0 ] || return 0
    for folder; do
        if [ -e "$top/$folder" ]; then
            found=$(find "$top/$folder" ! -type l -uid 0 ! -writable -print -quit 2>/dev/null) || true
        else
            found=$(find "$top" -maxdepth 0 -uid 0 ! -writable)
        fi
        [ -n "$found" ] || continue
        echo "$found belongs to root, probably because an earlier command ran with sudo. Run this, and try again:" >&2
        if [[ -e $top/.demo/demo.json && ! -O $top/.demo/demo.json ]]; then # Its database belongs to the user postgres.
            printf '  sudo %q demo down --dir %q --wipe\n' "$top/build-demo/tools/ctl/holdfastctl" "$top/.demo" >&2
        fi
        printf '  sudo chown -hR --from=0 %s %q\n' "$EUID:$(id -g)" "$top" >&2
        exit 1
    done
}

# After `. .demo/env`, every program would take the keys and the database of that cluster as its options.
forget_other_clusters() {
    local variable
    for variable in "${!HOLDFAST_@}" "${!PG@}"; do
        case $variable in
        HOLDFAST_ALL_ROUNDS | HOLDFAST_KEEP | HOLDFAST_SEED | HOLDFAST_*TEST_*) ;; # These are for the tests.
        *) unset "$variable" ;;
        esac
    done
}
