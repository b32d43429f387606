# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash disable=SC2034,SC2154 # The variables are shared with dev/transaction-run and common.sh.
# Fetches, compiles and starts the applications of dev/transaction-run. Each one writes to the topic `output`.
java=(java -XX:+UseSerialGC -XX:TieredStopAtLevel=1 -XX:-UsePerfData -Dorg.slf4j.simpleLogger.showDateTime=true
  -Dorg.slf4j.simpleLogger.dateTimeFormat=HH:mm:ss.SSS)

compile() { # CLASS_PATH PROGRAM
  local sources=$home/dev/kafka/transactions
  javac -J-XX:+UseSerialGC -J-XX:TieredStopAtLevel=1 -proc:none -cp "$1" -sourcepath "$sources" -d "$work/classes" "$sources/$2.java"
}

build_programs() { # sets $kafka_jars, $class_path and $main
  local logger=org.slf4j:slf4j-simple:1.7.36 program=
  kafka_jars=$(jars transaction-run/kafka org.apache.kafka:kafka-streams:4.3.1 "$logger")
  case $workload in
    streams) class_path="$kafka_jars/*" program=StreamsCount main=(StreamsCount) ;;
    bank) class_path="$kafka_jars/*" program=Bank main=(Bank) ;;
    flink)
      class_path="$(jars transaction-run/flink org.apache.flink:flink-{clients,streaming-java,connector-base}:2.2.1 \
        org.apache.flink:flink-connector-kafka:5.0.0-2.2 "$logger")/*"
      program=FlinkCount main=(FlinkCount)
      ;;
    connect)
      class_path="$(jars transaction-run/connect org.apache.kafka:{connect-runtime,connect-file,kafka-clients}:4.3.1 "$logger")/*"
      main=(org.apache.kafka.connect.cli.ConnectDistributed)
      ;;
    native)
      # The manifest of the CLI's jar lists all dependencies of the client.
      class_path=$(echo "$(readlink -f "$home/.varve/runtime/current")"/lib/varve-cli-*.jar)
      program=NativeCopy main=(NativeCopy)
      ;;
    spring)
      class_path="$(jars transaction-run/spring org.springframework.boot:spring-boot-starter-kafka:4.2.0)/*"
      program=SpringCopy main=(example.SpringCopy)
      ;;
  esac
  compile "$kafka_jars/*" Auditor
  [ -z "$program" ] || compile "$class_path" "$program"
}

start_application() { # sets $application to its process id
  local arguments=("$servers" "$work/state")
  case $workload in
    native) arguments=("$VARVE_BOOTSTRAP") ;;
    connect) arguments=("$work/worker.properties") && worker_settings > "$work/worker.properties" ;;
  esac
  mkdir -p "$work/tmp" # A killed process leaves its temporary files behind.
  "${java[@]}" -Xmx384m "-Djava.io.tmpdir=$work/tmp" -cp "$work/classes:$class_path" "${main[@]}" "${arguments[@]}" \
    >> "$work/application.log" 2>&1 < /dev/null &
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
