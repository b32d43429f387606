# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash disable=SC2154,SC2034 # The variables are shared with the calling script and common.sh.
# What dev/transaction-run and dev/queue-run share: messages, clean-up, and the dialogue with an auditor on descriptors 3 and 4.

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

clean_up() {
  local status=$?
  [ "$status" = 0 ] || failed=1
  # shellcheck disable=SC2046 # Each process id is one argument.
  kill_and_wait $(jobs -p)
  unmount_disks
  finish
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
    check_nodes
  done
  [[ $answer == 'ok '* ]] || fail "$answer"
  answer=${answer#ok }
}
