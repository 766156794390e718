// Preloaded into a node, this adds DELAY_MICROSECONDS to each read of a file in a folder named "cold". As with a slow disk,
// the thread that reads is blocked for that time.
#define _GNU_SOURCE
#include <stdio.h>
#include <string.h>
#include <sys/syscall.h>
#include <unistd.h>

ssize_t pread64(int descriptor, void *into, size_t count, off64_t offset) {
  char link[32];
  char path[4096] = {0};
  snprintf(link, sizeof link, "/proc/self/fd/%d", descriptor);
  if (readlink(link, path, sizeof path - 1) > 0 && strstr(path, "/cold/") != NULL) usleep(DELAY_MICROSECONDS);
  return syscall(SYS_pread64, descriptor, into, count, offset);
}
