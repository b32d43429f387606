// SPDX-License-Identifier: Apache-2.0
// For LD_PRELOAD: delays every flush by SLOW_FLUSH_MS milliseconds while the file SLOW_FLUSH_SWITCH exists.
#define _GNU_SOURCE
#include <stdlib.h>
#include <sys/syscall.h>
#include <unistd.h>

static int flush(long call, int fd) {
  const char *file = getenv("SLOW_FLUSH_SWITCH");
  const char *millis = getenv("SLOW_FLUSH_MS");
  if (file && millis && access(file, F_OK) == 0) {
    usleep(1000 * atoi(millis));
  }
  return syscall(call, fd);
}

int fsync(int fd) { return flush(SYS_fsync, fd); }

int fdatasync(int fd) { return flush(SYS_fdatasync, fd); }
