/* A preloaded library that gives redis-server the same hash seed and random numbers in every run. */
#define _GNU_SOURCE
#include <dlfcn.h>
#include <stdio.h>
#include <string.h>

FILE *fopen(const char *path, const char *mode) {
  FILE *(*next)(const char *, const char *) = dlsym(RTLD_NEXT, "fopen");
  return next(strcmp(path, "/dev/urandom") == 0 ? "/dev/zero" : path, mode);
}

FILE *fopen64(const char *path, const char *mode) { return fopen(path, mode); }

void srand(unsigned seed) {}

void srandom(unsigned seed) {}
