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
    bank) class_path="$kafka_jars/*" program=Bank main=(Bank) ;;
  esac
  compile "$kafka_jars/*" Auditor
  [ -z "$program" ] || compile "$class_path" "$program"
}

start_application() { # sets $application to its process id
  local arguments=("$servers" "$work/state")
  mkdir -p "$work/tmp" # A killed process leaves its temporary files behind.
  "${java[@]}" -Xmx384m "-Djava.io.tmpdir=$work/tmp" -cp "$work/classes:$class_path" "${main[@]}" "${arguments[@]}" \
    >> "$work/application.log" 2>&1 < /dev/null &
  application=$!
}
