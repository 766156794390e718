/* What replay.ts needs and JavaScript lacks: requests to callgrind, and fork. */
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>
#include <valgrind/callgrind.h>

void start_counting(void) { CALLGRIND_START_INSTRUMENTATION; }

/* Writes the counts since the last call to a new file. */
void dump_counts(void) { CALLGRIND_DUMP_STATS; }

void stop_counting(void) { CALLGRIND_STOP_INSTRUMENTATION; }

/* Node.js excludes V8's heap from forks. */
static void inherit_all_memory(void) {
  FILE *maps = fopen("/proc/self/maps", "r");
  if (maps == NULL) abort();
  unsigned long start, end;
  /* The kernel's own mappings refuse the advice and do not need it. */
  while (fscanf(maps, "%lx-%lx%*[^\n]", &start, &end) == 2)
    madvise((void *)start, end - start, MADV_DOFORK);
  fclose(maps);
}

/* The child does not outlive its parent. */
static pid_t fork_child(void) {
  pid_t child = fork();
  if (child < 0) abort();
  if (child == 0) prctl(PR_SET_PDEATHSIG, SIGKILL);
  return child;
}

/*
 * For each number on standard input, forks a process in which this function returns that number. When such a process has exited, prints
 * the number, its process ID and its wait status. No JavaScript runs between the forks, so all of them begin with the same heap.
 */
int fork_for_each_request(void) {
  inherit_all_memory();
  signal(SIGCHLD, SIG_IGN);
  int request;
  while (read(STDIN_FILENO, &request, sizeof request) == sizeof request) {
    if (fork_child() > 0) continue;
    signal(SIGCHLD, SIG_DFL);
    pid_t child = fork_child();
    if (child == 0) return request;
    int status;
    if (waitpid(child, &status, 0) < 0) abort();
    dprintf(STDOUT_FILENO, "%d %d %d\n", request, child, status);
    _exit(0);
  }
  _exit(0);
}
