# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash disable=SC2154 # The variables are shared with the calling script and common.sh.
# Starts and kills the nodes of dev/transaction-run and dev/queue-run, and cuts the power of their disks.
node_pids=() # by node id
devices=()   # the loop device of each mounted disk, by node id

create_nodes() { # configures and formats three nodes; sets $servers and $VARVE_BOOTSTRAP
  local node first voters=
  export VARVE_MEMORY=${VARVE_MEMORY:-768m}
  # A node lives for seconds here, so the C2 compiler would only take processor time from the others.
  export VARVE_JAVA_OPTS_NODE=${VARVE_JAVA_OPTS_NODE:--XX:TieredStopAtLevel=1 -XX:+UseSerialGC}
  servers='' VARVE_BOOTSTRAP=''
  for node in 1 2 3; do
    first=$((port + 100 * node))
    VARVE_BOOTSTRAP+=${VARVE_BOOTSTRAP:+,}127.0.0.1:$first
    servers+=${servers:+,}127.0.0.1:$((first + 1))
    voters+="${voters:+, }\"$node@127.0.0.1:$((first + 3)):$((first + 2))\""
  done
  for node in 1 2 3; do
    mkdir -p "$work/cluster/node-$node"
    node_settings "$node" "$voters" > "$work/cluster/node-$node/node.yaml"
    "$home/varve" node format --cluster-id AAAAAAAAAAAAAAAAAAAAAQ --initial-voters derived \
      --config "$work/cluster/node-$node/node.yaml" >> "$work/format.log" 2>&1 &
    node_pids[node]=$!
  done
  for node in 1 2 3; do wait "${node_pids[node]}" || fail "node $node could not be formatted: see $work/format.log"; done
}

# The short session timeout lets a restarted application take over the partitions of the killed one sooner.
node_settings() { # ID VOTERS
  local first=$((port + 100 * $1))
  cat << SETTINGS
node.id: $1
storage.directories: ["$work/cluster/node-$1/data"]
listeners:
  - {name: local, bind: "127.0.0.1:$first", advertised: "127.0.0.1:$first"}
  - {name: kafka, protocol: kafka, bind: "127.0.0.1:$((first + 1))", advertised: "127.0.0.1:$((first + 1))"}
peer.bind: 127.0.0.1:$((first + 2))
raft.bind: 127.0.0.1:$((first + 3))
http.bind: 127.0.0.1:$((first + 4))
quorum.voters: [$2]
group.consumer.session.timeout.ms: 6000
SETTINGS
}

start_node() { # ID
  local directory=$work/cluster/node-$1
  "$home/varve" node run --config "$directory/node.yaml" >> "$directory/node.log" 2>&1 < /dev/null &
  node_pids[$1]=$!
}

kill_node() { # ID
  kill_and_wait "${node_pids[$1]}"
  unset "node_pids[$1]"
}

check_nodes() {
  local node
  for node in "${!node_pids[@]}"; do
    kill -0 "${node_pids[node]}" 2> /dev/null || fail "node $node exited: see $work/cluster/node-$node/node.log"
  done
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
  kill -STOP "${node_pids[@]}"
  for node in 1 2 3; do
    python3 "$home/integration-tests/src/test/resources/io/varve/it/power-loss.py" "$work/cluster/node-$node/data" "${journal[@]}"
  done
  kill_and_wait "${node_pids[@]}"
  unmount_disks
  mount_disks
  for node in 1 2 3; do start_node "$node"; done
}
