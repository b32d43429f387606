// SPDX-License-Identifier: Apache-2.0
// For LD_PRELOAD: makes one block of a file unreadable. The symbolic link $BAD_BLOCKS/DEVICE-INODE has its position.
// As on a disk, a read that begins before the block is short, and one that begins in it fails with EIO.
#define _GNU_SOURCE
#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

enum { BLOCK_BYTES = 4096 };

// Returns -1 for a file without a bad block.
static off64_t bad_block(int fd) {
  const char *directory = getenv("BAD_BLOCKS");
  char link[PATH_MAX], position[32] = {0};
  struct stat file;
  if (!directory || fstat(fd, &file) != 0) {
    return -1;
  }
  snprintf(link, sizeof link, "%s/%lu-%lu", directory, (unsigned long)file.st_dev, (unsigned long)file.st_ino);
  return readlink(link, position, sizeof position - 1) > 0 ? atoll(position) : -1;
}

ssize_t pread64(int fd, void *buffer, size_t count, off64_t position) {
  off64_t bad = bad_block(fd);
  if (bad >= 0 && position < bad + BLOCK_BYTES && position + (off64_t)count > bad) {
    if (position >= bad) {
      errno = EIO;
      return -1;
    }
    count = bad - position;
  }
  return syscall(SYS_pread64, fd, buffer, count, position);
}
