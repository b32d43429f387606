# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash disable=SC2154,SC2034 # The variables are shared with the calling script.

compile_devices() { # compiles this directory if it has changed, and sets the array $java; Varve must be built
  local sources=$home/dev/bench/devices classes=$home/integration-tests/target/devices jar
  # The manifest of the CLI's jar lists all dependencies of the client.
  jar=$(echo "$home"/distribution/target/varve/lib/varve-cli-*.jar)
  if [ ! -e "$classes/complete" ] || [ -n "$(find "$sources" -newer "$classes/complete")" ]; then
    javac -J-XX:TieredStopAtLevel=1 -proc:none -cp "$jar" -d "$classes" "$sources"/*.java
    touch "$classes/complete"
  fi
  # The clients mostly make system calls, so the C2 compiler would take more CPU time from the servers than it saves.
  java=(java -Xmx768m -Xmn32m -XX:+UseSerialGC -XX:TieredStopAtLevel=1 -Djava.net.preferIPv4Stack=true
    -Dslf4j.internal.verbosity=ERROR -cp "$classes:$jar")
}
