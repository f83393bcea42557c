/* Preloaded into a process, emulates the file system named by QUORATE_FILE_SYSTEM for paths that contain "/data". */
#define _GNU_SOURCE
#include <dlfcn.h>
#include <errno.h>
#include <fcntl.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <sys/vfs.h>
#include <unistd.h>

#define REAL(name) ((__typeof__(&name))dlsym(RTLD_NEXT, #name))

static int applies(const char *kind, const char *path) {
  const char *wanted = getenv("QUORATE_FILE_SYSTEM");
  return wanted && strcmp(wanted, kind) == 0 && strstr(path, "/data");
}

static int applies_to_fd(const char *kind, int fd) {
  char link[32], path[4096] = "";
  snprintf(link, sizeof link, "/proc/self/fd/%d", fd);
  return fd >= 0 && readlink(link, path, sizeof path - 1) > 0 && applies(kind, path);
}

static int fail(int code) {
  errno = code;
  return -1;
}

int fcntl(int fd, int command, ...) {
  va_list rest;
  va_start(rest, command);
  void *argument = va_arg(rest, void *);
  va_end(rest);
  return command == F_SETLK && applies_to_fd("no-locks", fd) ? fail(ENOLCK) : REAL(fcntl)(fd, command, argument);
}
int fcntl64(int fd, int command, ...) __attribute__((alias("fcntl")));

int fsync(int fd) {
  struct stat file;
  int is_directory = fstat(fd, &file) == 0 && S_ISDIR(file.st_mode);
  return is_directory && applies_to_fd("no-directory-sync", fd) ? fail(EINVAL) : REAL(fsync)(fd);
}

void *mmap64(void *at, size_t length, int protection, int flags, int fd, off64_t offset) {
  if (!applies_to_fd("no-mmap", fd)) return REAL(mmap64)(at, length, protection, flags, fd, offset);
  errno = ENODEV;
  return MAP_FAILED;
}
void *mmap(void *, size_t, int, int, int, off_t) __attribute__((alias("mmap64")));

int rename(const char *from, const char *to) {
  return applies("no-rename", from) ? fail(ENOSYS) : REAL(rename)(from, to);
}

int symlink(const char *target, const char *path) {
  return applies("no-symlinks", path) ? fail(EPERM) : REAL(symlink)(target, path);
}

int statfs64(const char *path, struct statfs64 *found) {
  int result = REAL(statfs64)(path, found);
  if (result == 0 && applies("virtiofs", path)) found->f_bsize = 1 << 20;
  return result;
}
int statfs(const char *path, struct statfs *found) {
  return statfs64(path, (struct statfs64 *)found);
}

/* Once the file named by QUORATE_SLOW_MARKER exists, freeing a table takes 50 ms per MB, as with slow discards. */
int unlink(const char *path) {
  struct stat file;
  int is_slow = applies("slow-discard", path) && access(getenv("QUORATE_SLOW_MARKER"), F_OK) == 0;
  if (is_slow && stat(path, &file) == 0 && file.st_nlink == 1 && !strstr(path, ".log")) usleep(file.st_size / 20);
  return REAL(unlink)(path);
}
