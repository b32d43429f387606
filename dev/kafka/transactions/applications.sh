# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash disable=SC2034,SC2154 # The variables are shared with dev/campaigns/transaction-run and common.sh.
# Prepares and starts the applications of dev/campaigns/transaction-run. Each one writes to the topic `output`.
java_options=(-XX:+UseSerialGC -XX:TieredStopAtLevel=1 -XX:-UsePerfData -Dorg.slf4j.simpleLogger.defaultLogLevel=info
  -Dorg.slf4j.simpleLogger.showDateTime=true -Dorg.slf4j.simpleLogger.dateTimeFormat=HH:mm:ss.SSS)

prepare_application() { # sets the array $program to its command
  local logger=org.slf4j:slf4j-simple:1.7.36 options=("${java_options[@]}" -Xmx384m "-Djava.io.tmpdir=$work/tmp") libraries
  mkdir "$work/tmp" # A killed process leaves its temporary files behind.
  case $workload in
    streams) tool_command program "${options[@]}" StreamsCount ;;
    streams-group) tool_command program "${options[@]}" -Dgroup.protocol=streams StreamsCount ;;
    bank) tool_command program "${options[@]}" Bank ;;
    native) tool_command program "${options[@]}" NativeCopy ;;
    flink)
      libraries=$(jars transaction-run/flink org.apache.flink:flink-{clients,streaming-java,connector-base}:2.2.1 \
        org.apache.flink:flink-connector-kafka:5.0.0-2.2 "$logger")
      tool_command program --class-path "$libraries/*" "${options[@]}" FlinkCount
      ;;
    spring)
      libraries=$(jars transaction-run/spring org.springframework.boot:spring-boot-starter-kafka:4.2.0)
      tool_command program --class-path "$libraries/*" "${options[@]}" SpringCopy
      ;;
    connect)
      libraries=$(jars transaction-run/connect org.apache.kafka:{connect-runtime,connect-file,kafka-clients}:4.4.0 "$logger")
      program=(java "${options[@]}" -cp "$libraries/*" org.apache.kafka.connect.cli.ConnectDistributed)
      ;;
  esac
}

start_application() { # sets $application to its process id
  local arguments=("$servers" "$work/state")
  case $workload in
    native) arguments=("$VARVE_BOOTSTRAP") ;;
    connect) arguments=("$work/worker.properties") && worker_settings > "$work/worker.properties" ;;
  esac
  "${program[@]}" "${arguments[@]}" >> "$work/application.log" 2>&1 < /dev/null &
  application=$!
}

worker_settings() {
  cat << SETTINGS
bootstrap.servers=$servers
listeners=http://127.0.0.1:$((port + 50))
group.id=connect
exactly.once.source.support=enabled
key.converter=org.apache.kafka.connect.storage.StringConverter
value.converter=org.apache.kafka.connect.storage.StringConverter
config.storage.topic=connect-configs
offset.storage.topic=connect-offsets
offset.storage.partitions=3
status.storage.topic=connect-status
status.storage.partitions=1
session.timeout.ms=6000
heartbeat.interval.ms=1000
scheduled.rebalance.max.delay.ms=0
plugin.discovery=service_load
SETTINGS
}

# The connector polls its file once per second. With a longer transaction interval, a transaction is open half of the time.
create_connector() {
  soon 300 curl -sf --max-time 100 -X PUT -H 'Content-Type: application/json' -d '{
    "connector.class": "FileStreamSource", "file": "'"$work/input.txt"'", "topic": "output",
    "exactly.once.support": "required", "transaction.boundary": "interval", "transaction.boundary.interval.ms": "1500"}' \
    "http://127.0.0.1:$((port + 50))/connectors/lines/config" || fail "the worker did not accept the connector: see $work/application.log"
}
