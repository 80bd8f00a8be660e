// Swift cannot call these functions: they are variadic, use macros, or are declared only with this definition.
#ifndef _GNU_SOURCE
#define _GNU_SOURCE
#endif

#include "CProcesses.h"

#include <fcntl.h>
#include <stdio.h>
#include <sys/stat.h>
#include <sys/wait.h>

bool reap_children(int except) {
  for (;;) {
    siginfo_t child = {0};
    if (waitid(P_ALL, 0, &child, WEXITED | WNOHANG | WNOWAIT) != 0) return false;
    if (child.si_pid == 0 || child.si_pid == except) return true;
    (void)waitpid(child.si_pid, NULL, WNOHANG);
  }
}

#ifdef __linux__
#include <sys/ioctl.h>
#include <sys/mman.h>
#include <sys/prctl.h>

void become_subreaper(void) { (void)prctl(PR_SET_CHILD_SUBREAPER, 1L, 0L, 0L, 0L); }

int open_anonymous_file(void) { return memfd_create("record", MFD_CLOEXEC); }

void grow_pipe(int descriptor, int bytes) {
  if (fcntl(descriptor, F_GETPIPE_SZ) < bytes) (void)fcntl(descriptor, F_SETPIPE_SZ, bytes);
}

int unread_bytes(int descriptor) {
  struct stat status;
  int count = 0;
  if (fstat(descriptor, &status) != 0) return 0;
  return ioctl(descriptor, S_ISSOCK(status.st_mode) ? TIOCOUTQ : FIONREAD, &count) == 0 ? count : 0;
}
#else
void become_subreaper(void) {}

int open_anonymous_file(void) {
  FILE *file = tmpfile();
  if (file == NULL) return -1;
  int descriptor = fcntl(fileno(file), F_DUPFD_CLOEXEC, 0);
  fclose(file);
  return descriptor;
}

void grow_pipe(int descriptor, int bytes) {
  (void)descriptor;
  (void)bytes;
}

int unread_bytes(int descriptor) {
  struct stat status;
  return fstat(descriptor, &status) == 0 && S_ISFIFO(status.st_mode) ? (int)status.st_size : 0;
}
#endif
