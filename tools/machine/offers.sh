# shellcheck shell=bash
# For tools/setup: what apt offers on a system other than Debian 12 and 13, such as Ubuntu. Nothing is changed.

# The limits of docs/reference/dependencies.md that a system could miss, in the form of dpkg --compare-versions.
version_limits=(
    'meson ge 1.0' 'python3 ge 3.11' 'libuv1-dev ge 1.44' 'libnghttp2-dev ge 1.52' 'liburing-dev ge 2.3' 'libssl-dev ge 3.0'
    'liblmdb-dev lt 1.0' 'libraft-dev ge 0.22.1' 'libraft-dev lt 0.22.2' 'libcurl4-openssl-dev ge 7.85'
    'libnats-dev ge 3.4' 'esbuild ge 0.17' 'node-llhttp ge 8.1'
)
declare -A offered # For each package, the installed version, or else the one that apt would install.
list_options=()

# provide_lists DIR: a machine without lists of packages, such as a new container, gets temporary ones in DIR.
provide_lists() {
    [ -z "$(apt-get indextargets 'Created-By: Packages')" ] || return 0
    mkdir -p "$1/lists/partial"
    printf '#clear APT::Update;\nDir::State::Lists "%s/lists";\nDir::Cache "%s";\n' "$1" "$1" >"$1/config"
    list_options=(-c "$1/config")
    apt-get "${list_options[@]}" -qq update || true
}

# read_offers PACKAGE...
read_offers() {
    local package version
    while read -r package version; do
        offered[$package]=$version
    done < <(LC_ALL=C apt-cache "${list_options[@]}" policy "$@" | awk '
        /^[^ ]/ { package = substr($1, 1, length($1) - 1) }
        /^  (Installed|Candidate):/ && $2 != "(none)" && !seen[package]++ { print package, $2 }')
}

is_offered() {
    local limit package relation bound version=${offered[$1]:-}
    [ -n "$version" ] || return 1
    for limit in "${version_limits[@]}"; do
        read -r package relation bound <<<"$limit"
        if [ "$package" = "$1" ]; then
            dpkg --compare-versions "${version#*:}" "$relation" "$bound" || return 1
        fi
    done
}
