# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash disable=SC2034 # The variable is for the calling script.
# The JVM options of the devices of dev/campaigns/mqtt-run and dev/bench/mqtt-load. They mostly make system calls, so the C2 compiler
# would take more CPU time from the servers than it saves.
device_options=(-Xmx768m -Xmn32m -XX:+UseSerialGC -XX:TieredStopAtLevel=1 -Djava.net.preferIPv4Stack=true
  -Dorg.slf4j.simpleLogger.defaultLogLevel=off)
