/* A preloaded library that adds the bytes of every memcpy and memmove to the counter in the file COPIED_BYTES_FILE. It needs glibc. */
#include <fcntl.h>
#include <stdint.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <unistd.h>

/* The memmove of glibc, under a name that this library does not replace. */
void *__memmove_chk(void *to, const void *from, size_t bytes, size_t bytes_max);

static uint64_t before_start;
static uint64_t *copied = &before_start;

__attribute__((constructor)) static void map_counter(void) {
  int file = open(getenv("COPIED_BYTES_FILE"), O_RDWR);
  copied = mmap(NULL, sizeof *copied, PROT_READ | PROT_WRITE, MAP_SHARED, file, 0);
  if (copied == MAP_FAILED) abort();
  close(file);
}

void *memmove(void *to, const void *from, size_t bytes) {
  __atomic_fetch_add(copied, bytes, __ATOMIC_RELAXED);
  return __memmove_chk(to, from, bytes, SIZE_MAX);
}

void *memcpy(void *to, const void *from, size_t bytes) { return memmove(to, from, bytes); }
