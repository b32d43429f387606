# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash disable=SC2154,SC2034 # The variables are shared with the calling script and common.sh.
# What dev/campaigns/transaction-run, dev/campaigns/queue-run and dev/campaigns/mqtt-run share: messages, nodes, power losses, and the dialogue with an auditor.
# shellcheck source=dev/kafka/common.sh
. "$(dirname "${BASH_SOURCE[0]}")/../kafka/common.sh"
devices=() # the loop device of each mounted disk, by node id

refuse() { # MESSAGE
  echo "error: $1" >&2
  exit 2
}

fail() { # MESSAGE
  echo "FAILED: $1" >&2
  exit 1
}

report() { # MESSAGE
  printf '%4d s  %s\n' "$SECONDS" "$1"
}

kill_and_wait() { # PID...
  kill -KILL "$@" 2> /dev/null || true
  wait "$@" 2> /dev/null || true
}

begin_campaign() { # NAME JVM_OPTION...: builds Varve and the auditor, which gets these options; sets $port and $work
  "$home/varve" version > /dev/null
  tool_command auditor "${@:2}" Auditor
  export VARVE_BUILD=never # An edit during the run must not start a build when a node restarts.
  prepare "$1"
  trap clean_up EXIT
}

clean_up() {
  local status=$?
  [ "$status" = 0 ] || failed=1
  [ -z "${cluster:-}" ] || { kill "$cluster" && wait "$cluster"; } 2> /dev/null || true
  # shellcheck disable=SC2046 # Each process id is one argument.
  kill_and_wait $(jobs -p)
  unmount_disks
  finish
}

create_nodes() { # kafka|mqtt: formats three nodes; sets $VARVE_BOOTSTRAP, and $servers to their addresses for this protocol
  # A node lives for seconds here, so the C2 compiler would only take processor time from the others.
  export VARVE_JAVA_OPTS_NODE=${VARVE_JAVA_OPTS_NODE:--XX:TieredStopAtLevel=1 -XX:+UseSerialGC}
  # The short session timeout lets a restarted application take over the partitions of the killed one sooner.
  coproc { exec "$home/dev/campaigns/cluster.py" "$work/cluster" $((port + 100)) "$1" '{"group.consumer.session.timeout.ms": 6000}'; }
  cluster=$! from_cluster=${COPROC[0]} to_cluster=${COPROC[1]}
  nodes servers grpc
  VARVE_BOOTSTRAP=$result
  nodes servers "$1"
  servers=$result
}

nodes() { # COMMAND [ARGUMENT...]: see dev/campaigns/cluster.py; sets $result
  { echo "$*" >&"$to_cluster" && IFS= read -r -u "$from_cluster" result; } || fail "dev/campaigns/cluster.py exited"
  [[ $result == 'ok '* ]] || fail "$result"
  result=${result#ok }
}

start_auditor() { # ARGUMENT...: of the command in $auditor
  mkfifo "$work/commands" "$work/answers"
  "${auditor[@]}" "$@" < "$work/commands" > "$work/answers" 2> "$work/auditor.log" &
  exec 3> "$work/commands" 4< "$work/answers"
}

ask() { # COMMAND: see the auditor's source; sets $answer
  local status part
  echo "$1" >&3
  answer=
  while :; do
    status=0
    IFS= read -r -t 1 -u 4 part || status=$?
    answer+=$part
    [ "$status" != 0 ] || break
    [ "$status" -gt 128 ] || fail "the auditor exited: see $work/auditor.log"
    [ -z "${application:-}" ] || kill -0 "$application" 2> /dev/null || fail "the application exited: see $work/application.log"
    nodes check
  done
  [[ $answer == 'ok '* ]] || fail "$answer"
  answer=${answer#ok }
}

# Gives each node its own ext4 file system in a sparse file, mounted over its data directory.
move_data_to_disks() {
  local node
  for node in 1 2 3; do
    truncate -s 8G "$work/disk-$node.img"
    mkfs.ext4 -q -m 0 -d "$work/cluster/node-$node/data" "$work/disk-$node.img"
  done
  mount_disks
}

mount_disks() {
  local node
  for node in 1 2 3; do
    devices[node]=$(losetup --find --show "$work/disk-$node.img")
    # With this commit interval, only a flush writes the journal.
    mount -o commit=600,noinit_itable "${devices[node]}" "$work/cluster/node-$node/data"
  done
}

unmount_disks() {
  local node
  for node in "${!devices[@]}"; do
    ! mountpoint -q "$work/cluster/node-$node/data" || umount "$work/cluster/node-$node/data"
    losetup --detach "${devices[node]}"
  done
  devices=()
}

# Discards everything that the nodes have not flushed, and restarts them.
cut_power() { # KEEP_JOURNAL: if 1, file names and sizes reach the disk without the contents
  local node journal=()
  [ "$1" = 0 ] || journal=(journal)
  # An fdatasync in flight can succeed although the disk is off. A stopped node cannot act on that result.
  nodes freeze
  for node in 1 2 3; do
    python3 "$home/integration-tests/src/test/resources/io/varve/it/power-loss.py" "$work/cluster/node-$node/data" "${journal[@]}"
  done
  nodes kill
  unmount_disks
  mount_disks
  nodes start
}
