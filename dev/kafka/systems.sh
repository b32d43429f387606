# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash disable=SC2034,SC2154 # The variables are shared with common.sh and dev/kafka-clients.
# Starts and stops the systems that dev/kafka-clients compares, and reads their logs. A system with TLS sets $secure_servers,
# $ca (the file of its CA's certificate) and $password (of the user admin).
java_options=(-Xmx256m -XX:+UseSerialGC -XX:TieredStopAtLevel=1)

setup() { # COMMAND ARGUMENT...: see KafkaCommands.java
  timeout 180 "${kafka_commands[@]}" "$1" "$servers" "${@:2}" 2>> "$work/setup.log" ||
    { failed=1; echo "\"$1\" failed on $servers: see $work/setup.log" >&2; return 1; }
}

kafka_is_running() {
  kill -0 "$kafka_pid" 2> /dev/null
}

kafka_has_started_or_failed() {
  ! kafka_is_running || [ -n "$(ss -Hltn "sport = :${secure_servers#*:}")" ]
}

# Kafka's certificate comes from openssl, so that a fault of `varve cert` shows as a difference between the two systems.
certify_kafka() {
  local request=(openssl req -x509 -newkey rsa:2048 -nodes -days 2)
  "${request[@]}" -subj /CN=ca -addext keyUsage=critical,keyCertSign -keyout "$work/kafka-ca.key" -out "$ca"
  "${request[@]}" -subj /CN=localhost -addext subjectAltName=DNS:localhost -addext basicConstraints=CA:FALSE \
    -CA "$ca" -CAkey "$work/kafka-ca.key" -keyout "$work/kafka.key" -out "$work/kafka.crt"
  cat "$work/kafka.key" "$work/kafka.crt" > "$work/kafka.pem"
}

start_kafka() { # NAME=VALUE...: further settings
  local listener=listener.name.sasl_ssl module=org.apache.kafka.common.security
  servers=localhost:$((port + 500)) secure_servers=localhost:$((port + 502)) ca=$work/kafka-ca.crt
  password=p$(openssl rand -hex 16)
  certify_kafka 2>> "$work/setup.log"
  TMPDIR=$work setsid "$home/dev/kafka-diff" kafka $((port + 500)) "log.dirs=$work/kafka" \
    "listeners=PLAINTEXT://$servers,CONTROLLER://localhost:$((port + 501)),SASL_SSL://$secure_servers" \
    listener.security.protocol.map=PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT,SASL_SSL:SASL_SSL \
    ssl.keystore.type=PEM "ssl.keystore.location=$work/kafka.pem" sasl.enabled.mechanisms=PLAIN,SCRAM-SHA-256,SCRAM-SHA-512 \
    "$listener.plain.sasl.jaas.config=$module.plain.PlainLoginModule required user_admin=\"$password\";" \
    "$listener.scram-sha-"{256,512}".sasl.jaas.config=$module.scram.ScramLoginModule required;" \
    auto.create.topics.enable=true offsets.topic.num.partitions=1 "$@" > "$work/kafka.log" 2>&1 &
  kafka_pid=$!
  if ! soon 300 kafka_has_started_or_failed || ! kafka_is_running; then
    failed=1
    echo "Kafka did not start: see $work/kafka.log" >&2
    exit 1
  fi
  setup user admin "$password"
}

stop_kafka() {
  [ -n "${kafka_pid:-}" ] || return 0
  kill -9 -- "-$kafka_pid" 2> /dev/null || true
  wait "$kafka_pid" 2> /dev/null || true
  kafka_pid=
}

# Unlike a node of `varve local up`, this one has no remote store and creates no topics automatically.
start_default_node() { # runs it as a job of the shell; sets $node_servers and $node_http
  node_servers=127.0.0.1:$((port + 3)) node_http=127.0.0.1:$((port + 4))
  cat > "$work/node.yaml" << SETTINGS
node.id: 1
storage.directories: ["$work/data"]
listeners: [{name: grpc, bind: "127.0.0.1:$port"}, {name: kafka, protocol: kafka, bind: "$node_servers"}]
peer.bind: 127.0.0.1:$((port + 1))
raft.bind: 127.0.0.1:$((port + 2))
http.bind: $node_http
SETTINGS
  "$home/varve" node format --standalone --config "$work/node.yaml" > /dev/null
  VARVE_MEMORY=768m "$home/varve" node run --config "$work/node.yaml" > "$work/node.log" 2>&1 &
}

secure_varve() { # ARGUMENT...: keeps the profile that `local up --secure` writes out of the user's own profiles
  env -u VARVE_BOOTSTRAP -u VARVE_PROFILE "XDG_CONFIG_HOME=$work/config" "$home/varve" "$@"
}

start_secure_node() { # TOPIC...
  secure_varve local up --secure --nodes 1 --dir "$work/secure" --port-base $((port + 30)) > "$work/secure.log" 2>&1 ||
    { cat "$work/secure.log" >&2; exit 1; }
  secure_servers=localhost:$((port + 30 + 1921)) ca=$work/secure/login/ca.crt password=$(< "$work/secure/login/password")
  secure_varve topic create --profile local -p 4 "$@" > /dev/null
}

stop_secure_node() {
  [ ! -e "$work/secure" ] || secure_varve local down --dir "$work/secure" > /dev/null 2>&1 || true
}

batches() { # TOPIC: prints the batches of partition 0 on the disk of Kafka or of Varve's first node; their segments have the same format
  local directory=$work/kafka/$1
  [ "$system" = kafka ] ||
    directory=$work/cluster/node-1/data/logs/$("$home/varve" topic describe "$1" | awk '$1 == "TOPIC" { print $4 }')
  "$home/varve" debug dump-segment "$directory"-0/*.log
}
