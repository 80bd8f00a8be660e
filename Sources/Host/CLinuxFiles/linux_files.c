// Linux declares these calls only with this definition, so Swift cannot call them.
#ifndef _GNU_SOURCE
#define _GNU_SOURCE
#endif

#include "CLinuxFiles.h"

#include <fcntl.h>
#include <unistd.h>

#ifdef __linux__
#include <limits.h>
#include <linux/btrfs.h>
#include <stdio.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/resource.h>
#include <sys/sendfile.h>
#include <sys/stat.h>

static uint64_t inode_number(const char *path) {
  struct stat status;
  return stat(path, &status) == 0 ? status.st_ino : 0;
}

// These file systems name their sysfs directory after their block device.
static uint64_t block_superblock_id(unsigned major, unsigned minor) {
  char path[PATH_MAX];
  char device[PATH_MAX] = {0};
  snprintf(path, sizeof path, "/sys/dev/block/%u:%u", major, minor);
  if (readlink(path, device, sizeof device - 1) < 0) return 0;
  const char *types[] = {"ext4", "xfs", "f2fs"};
  uint64_t id = 0;
  for (size_t index = 0; id == 0 && index < sizeof types / sizeof *types; index++) {
    snprintf(path, sizeof path, "/sys/fs/%s/%s", types[index], basename(device));
    id = inode_number(path);
  }
  return id;
}

// Btrfs names it after its UUID.
static uint64_t btrfs_superblock_id(const char *directory) {
  int file = open(directory, O_RDONLY | O_CLOEXEC | O_DIRECTORY);
  if (file < 0) return 0;
  struct btrfs_ioctl_fs_info_args info = {0};
  int result = ioctl(file, BTRFS_IOC_FS_INFO, &info);
  close(file);
  if (result != 0) return 0;
  char path[64] = "/sys/fs/btrfs/";
  for (int index = 0; index < BTRFS_FSID_SIZE; index++) {
    const char *dash = index == 4 || index == 6 || index == 8 || index == 10 ? "-" : "";
    size_t length = strlen(path);
    snprintf(path + length, sizeof path - length, "%s%02x", dash, info.fsid[index]);
  }
  return inode_number(path);
}

// NFS and FUSE have no block device, and get a backing device of their own.
static uint64_t backing_device_id(unsigned minor) {
  char path[64];
  snprintf(path, sizeof path, "/sys/class/bdi/0:%u", minor);
  return inode_number(path);
}

// Each superblock has a sysfs directory, and sysfs numbers its inodes in sequence. The kernel's mount ids are of no use:
// they change with each mount namespace, although the page cache stays.
uint64_t unique_mount_id(const char *path) {
  struct statx status;
  if (statx(AT_FDCWD, path, 0, 0, &status) != 0) return 0;
  if (status.stx_dev_major != 0) return block_superblock_id(status.stx_dev_major, status.stx_dev_minor);
  uint64_t id = btrfs_superblock_id(path);
  return id != 0 ? id : backing_device_id(status.stx_dev_minor);
}

int64_t file_birth(const char *path) {
  struct statx status;
  if (statx(AT_FDCWD, path, 0, STATX_BTIME, &status) != 0 || (status.stx_mask & STATX_BTIME) == 0) return 0;
  // Unsigned, because a damaged disk may return any number.
  return (int64_t)((uint64_t)status.stx_btime.tv_sec * 1000000000u + status.stx_btime.tv_nsec);
}

void start_writing(int file, int64_t position, int64_t count) {
  // An error does not matter here: the next sync of the file reports it.
  (void)sync_file_range(file, position, count, SYNC_FILE_RANGE_WRITE);
}

// Sending the bytes to /dev/null waits for the disk, but copies nothing.
static ssize_t skip(int file, off_t position, size_t count) {
  int nowhere = open("/dev/null", O_WRONLY | O_CLOEXEC);
  if (nowhere < 0) return -1;
  (void)posix_fadvise(file, 0, 0, POSIX_FADV_SEQUENTIAL);
  ssize_t done = sendfile(nowhere, file, &position, count);
  close(nowhere);
  return done;
}

static long blocks_read_by_thread(void) {
  struct rusage usage;
  return getrusage(RUSAGE_THREAD, &usage) == 0 ? usage.ru_inblock : 0;
}

void drop_from_cache(const char *path, int64_t position, int64_t count) {
  int file = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK);
  if (file < 0) return;
  (void)posix_fadvise(file, position, count, POSIX_FADV_DONTNEED);
  close(file);
}

void sync_file_system(const char *path) {
  int file = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK);
  if (file < 0) return;
  (void)syncfs(file);
  close(file);
}
#else
uint64_t unique_mount_id(const char *path) {
  (void)path;
  return 0;
}

void sync_file_system(const char *path) {
  (void)path;
  sync();
}

int64_t file_birth(const char *path) {
  (void)path;
  return 0;
}

void start_writing(int file, int64_t position, int64_t count) {
  (void)file;
  (void)position;
  (void)count;
}

static ssize_t skip(int file, off_t position, size_t count) {
  char scratch[64 << 10];
  return pread(file, scratch, count < sizeof scratch ? count : sizeof scratch, position);
}

static long blocks_read_by_thread(void) { return 0; }

void drop_from_cache(const char *path, int64_t position, int64_t count) {
  (void)path;
  (void)position;
  (void)count;
}
#endif

bool load_into_cache(const char *path, int64_t position, int64_t count) {
  int file = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK);
  if (file < 0) return false;
  long before = blocks_read_by_thread();
  for (ssize_t done; count > 0 && (done = skip(file, position, (size_t)count)) > 0; count -= done) position += done;
  close(file);
  return blocks_read_by_thread() > before;
}
