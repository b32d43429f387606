# SPDX-License-Identifier: Apache-2.0
# What dev/kafka-clients, dev/kafka-tools, dev/kafka-diff and dev/bench/peer share.
home=$(cd "$(dirname "${BASH_SOURCE[0]}")/../.." && pwd)
failed=0

jars() { # NAME GROUP:ARTIFACT:VERSION[:CLASSIFIER]...: says where they and all that they need are, fetched once
  local target=$home/integration-tests/target/$1 group artifact version classifier
  shift
  if [ ! -e "$target/complete" ]; then
    mkdir -p "$target"
    {
      echo '<project><modelVersion>4.0.0</modelVersion><groupId>none</groupId><artifactId>none</artifactId><version>1</version><dependencies>'
      printf '%s\n' "$@" | while IFS=: read -r group artifact version classifier; do
        echo "<dependency><groupId>$group</groupId><artifactId>$artifact</artifactId><version>$version</version><classifier>$classifier</classifier></dependency>"
      done
      echo '</dependencies></project>'
    } > "$target/pom.xml"
    "$home/mvnw" -q -B -f "$target/pom.xml" dependency:copy-dependencies -DoutputDirectory="$target" >&2 || return
    touch "$target/complete"
  fi
  echo "$target"
}

tool_command() { # ARRAY ARGUMENT...: sets the array to the command of dev/tools/run, so that no build starts later in the run
  local words
  words=$("$home/dev/tools/run" --print-command "${@:2}") || return
  mapfile -t "$1" <<< "$words"
}

soon() { # SECONDS COMMAND...
  local until=$((SECONDS + $1))
  shift
  until "$@" > /dev/null; do
    ((SECONDS < until)) || { "$@"; return; }
    sleep 0.2
  done
}

start_nodes() { # NAME: three of them, until the script ends; $servers speak Kafka's protocol, $work is for files
  prepare "$1"
  start_cluster
}

prepare() { # NAME: chooses $port, and creates $work, which is removed when the script ends
  port=20171 # up to 2200 above it are free; each node has ten, from a hundred on
  while ss -Hltn "sport >= :$port and sport <= :$((port + 2200))" | grep -q .; do ((port += 2300)); done
  work=$(mktemp -d -t "varve-$1.XXXXXX")
  trap finish EXIT
}

start_cluster() {
  "$home/varve" local up --dir "$work/cluster" --port-base $port > "$work/up.log" 2>&1 || { cat "$work/up.log" >&2; exit 1; }
  export VARVE_BOOTSTRAP=localhost:$port,localhost:$((port + 100)),localhost:$((port + 200))
  servers=localhost:$((port + 1921)),localhost:$((port + 2021)),localhost:$((port + 2121))
}

node_pids() { # prints the process id of each node, in the order of their ids
  "$home/varve" local status --dir "$work/cluster" | awk '$1 ~ /^[0-9]+$/ { print $3 }'
}

finish() {
  "$home/varve" local down --dir "$work/cluster" > /dev/null 2>&1 || true
  if [ $failed = 0 ] && [ -z "${KAFKA_CLIENTS_KEEP:-}" ]; then rm -rf "$work"; else echo "kept: $work"; fi
}
