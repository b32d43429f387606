# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash disable=SC2154 # The calling script sets $work and $port.
# Runs a PostgreSQL server for a test.

postgres_directory() {
  local initdb
  initdb=$(command -v initdb || compgen -G '/usr/lib/postgresql/*/bin/initdb' | sort -V | tail -n 1) && dirname "$(readlink -f "$initdb")"
}

as_database_owner() { # PROGRAM ARGUMENT...: PostgreSQL refuses to run as root
  local as=()
  [ "$(id -u)" != 0 ] || as=(runuser -u nobody --)
  (cd / && "${as[@]}" "$(postgres_directory)/$1" "${@:2}") >&2
}

start_postgres() {
  mkdir "$work/postgres"
  [ "$(id -u)" != 0 ] || { chmod o+x "$work" && chown nobody "$work/postgres"; }
  as_database_owner initdb --no-sync -A trust -U postgres "$work/postgres"
  as_database_owner pg_ctl start -D "$work/postgres" -l "$work/postgres/log" \
    -o "-p $((port + 60)) -c listen_addresses=127.0.0.1 -c unix_socket_directories= -c wal_level=logical"
}

sql() { # STATEMENTS
  as_database_owner psql -X -v ON_ERROR_STOP=1 -h 127.0.0.1 -p $((port + 60)) -U postgres -c "$1"
}
