// SPDX-License-Identifier: Apache-2.0
// For LD_PRELOAD: fails a chosen change of the files below $FAILING_DIRECTORY. The test maps the file $FAILING_CONTROL, as struct control.
#define _GNU_SOURCE
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/syscall.h>
#include <unistd.h>

static volatile struct control {
  int countdown; // The change that brings it to 0 fails.
  int lasts;     // 1: that change and all later ones fail with ENOSPC; 0: only it fails, with EIO.
  int fired;
  char what[244];
} *control;

static const char *directory;

__attribute__((constructor)) static void start(void) {
  directory = getenv("FAILING_DIRECTORY");
  int fd = syscall(SYS_openat, AT_FDCWD, getenv("FAILING_CONTROL"), O_RDWR);
  control = mmap(NULL, sizeof *control, PROT_READ | PROT_WRITE, MAP_SHARED, fd, 0);
}

static int is_armed(void) { return control && (control->countdown > 0 || (control->fired && control->lasts)); }

static int fails(const char *call, const char *path) {
  if (!is_armed() || strncmp(path, directory, strlen(directory)) != 0) {
    return 0;
  }
  if (!control->fired) {
    // A timer writes the applied index, so counting that file would skip other changes.
    // A start flushes every closed segment, and each round adds some, so only the first one counts.
    int is_later_segment = !strcmp(call, "fsync") && strstr(path, "/log_") && !strstr(path, "/log_0") && !strstr(path, "/log_in");
    if (strstr(path, "/applied") || is_later_segment || __sync_sub_and_fetch(&control->countdown, 1) != 0) {
      return 0;
    }
    snprintf((char *)control->what, sizeof control->what, "%s %s", call, strrchr(path, '/') + 1);
    control->fired = 1;
  }
  errno = control->lasts ? ENOSPC : EIO;
  return 1;
}

static int fails_on(const char *call, int fd) {
  char link[32], path[PATH_MAX] = {0};
  snprintf(link, sizeof link, "/proc/self/fd/%d", fd);
  return is_armed() && readlink(link, path, sizeof path - 1) > 0 && fails(call, path);
}

// As on a disk that fills up, the first write that fails has stored a part of its bytes.
ssize_t write(int fd, const void *bytes, size_t count) {
  int had_fired = control && control->fired;
  if (!fails_on("write", fd)) {
    return syscall(SYS_write, fd, bytes, count);
  }
  return !had_fired && control->lasts && count > 1 ? syscall(SYS_write, fd, bytes, count / 2) : -1;
}

ssize_t pwrite64(int fd, const void *bytes, size_t count, off64_t at) {
  return fails_on("pwrite", fd) ? -1 : syscall(SYS_pwrite64, fd, bytes, count, at);
}

int open64(const char *path, int flags, ...) {
  va_list rest;
  va_start(rest, flags);
  int mode = flags & O_CREAT ? va_arg(rest, int) : 0;
  va_end(rest);
  return flags & O_CREAT && fails("create", path) ? -1 : syscall(SYS_openat, AT_FDCWD, path, flags, mode);
}

int fsync(int fd) { return fails_on("fsync", fd) ? -1 : syscall(SYS_fsync, fd); }

int fdatasync(int fd) { return fails_on("fdatasync", fd) ? -1 : syscall(SYS_fdatasync, fd); }

int ftruncate64(int fd, off64_t size) { return fails_on("truncate", fd) ? -1 : syscall(SYS_ftruncate, fd, size); }

int mkdir(const char *path, mode_t mode) { return fails("mkdir", path) ? -1 : syscall(SYS_mkdirat, AT_FDCWD, path, mode); }

int rename(const char *from, const char *to) {
  return fails("rename", from) ? -1 : syscall(SYS_renameat2, AT_FDCWD, from, AT_FDCWD, to, 0);
}
