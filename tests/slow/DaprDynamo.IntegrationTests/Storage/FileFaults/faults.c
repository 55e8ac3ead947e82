// A library for LD_PRELOAD that makes a chosen file operation in one folder fail. Unlike strace, it counts the calls of all threads
// together, and can be rearmed, so that one process tries every operation of a task.
#define _GNU_SOURCE
#include <dirent.h>
#include <dlfcn.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdarg.h>
#include <stdatomic.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

static char folder[PATH_MAX], first_failure[2 * PATH_MAX];
static int first_number, last_number, error;
static atomic_int is_armed, count;

// Makes the operations with these numbers fail, counting from 1.
void arm_faults(const char *path, int first, int last, int code) {
    snprintf(folder, sizeof folder, "%s", path);
    first_number = first;
    last_number = last;
    error = code;
    first_failure[0] = 0;
    count = 0;
    is_armed = 1;
}

// Returns the function, the relative path and the caller of the first failed operation; empty if there was none.
const char *disarm_faults(void) {
    is_armed = 0;
    return first_failure;
}

static int fails_at_path(void *caller, const char *function, const char *path) {
    if (!is_armed || strncmp(path, folder, strlen(folder)) != 0) return 0;
    int number = ++count;
    if (number < first_number || number > last_number) return 0;
    if (number == first_number) {
        Dl_info library;
        const char *suffix = dladdr(caller, &library) && strstr(library.dli_fname, "e_sqlite3") ? " by SQLite" : "";
        snprintf(first_failure, sizeof first_failure, "%s .%s%s", function, path + strlen(folder), suffix);
    }

    errno = error;
    return 1;
}

static int fails_at_file(void *caller, const char *function, int file) {
    if (!is_armed) return 0;
    char link[32], path[PATH_MAX] = "";
    snprintf(link, sizeof link, "/proc/self/fd/%d", file);
    return syscall(SYS_readlinkat, AT_FDCWD, link, path, sizeof path - 1) > 0 && fails_at_path(caller, function, path);
}

#define CALLER __builtin_return_address(0)
#define REAL(name) ({ static void *real; (typeof(&name))(real ?: (real = dlsym(RTLD_NEXT, #name))); })
#define ON_PATH(type, name, label, parameters, ...) \
    type name parameters { return fails_at_path(CALLER, label, path) ? -1 : REAL(name)(__VA_ARGS__); }
#define ON_FILE(type, name, label, parameters, ...) \
    type name parameters { return fails_at_file(CALLER, label, file) ? -1 : REAL(name)(__VA_ARGS__); }

ON_PATH(int, access, "access", (const char *path, int mode), path, mode)
ON_PATH(int, chmod, "chmod", (const char *path, mode_t mode), path, mode)
ON_PATH(int, link, "link", (const char *path, const char *target), path, target)
ON_PATH(int, lstat64, "stat", (const char *path, struct stat64 *status), path, status)
ON_PATH(int, mkdir, "mkdir", (const char *path, mode_t mode), path, mode)
ON_PATH(ssize_t, readlink, "readlink", (const char *path, char *target, size_t size), path, target, size)
ON_PATH(int, rename, "rename", (const char *path, const char *target), path, target)
ON_PATH(int, stat64, "stat", (const char *path, struct stat64 *status), path, status)
ON_PATH(int, unlink, "unlink", (const char *path), path)
ON_FILE(int, fchmod, "chmod", (int file, mode_t mode), file, mode)
ON_FILE(int, fdatasync, "flush", (int file), file)
ON_FILE(int, flock, "lock", (int file, int operation), file, operation)
ON_FILE(int, fstat64, "stat", (int file, struct stat64 *status), file, status)
ON_FILE(int, fsync, "flush", (int file), file)
ON_FILE(int, ftruncate64, "truncate", (int file, off64_t size), file, size)
ON_FILE(ssize_t, pread64, "read", (int file, void *bytes, size_t size, off64_t offset), file, bytes, size, offset)
ON_FILE(ssize_t, pwrite64, "write", (int file, const void *bytes, size_t size, off64_t offset), file, bytes, size, offset)
ON_FILE(ssize_t, read, "read", (int file, void *bytes, size_t size), file, bytes, size)
ON_FILE(ssize_t, write, "write", (int file, const void *bytes, size_t size), file, bytes, size)

// .NET is built against a C library that had these names for the stat functions.
int __xstat64(int version, const char *path, struct stat64 *status) { return stat64(path, status); }
int __lxstat64(int version, const char *path, struct stat64 *status) { return lstat64(path, status); }
int __fxstat64(int version, int file, struct stat64 *status) { return fstat64(file, status); }

DIR *opendir(const char *path) { return fails_at_path(CALLER, "list", path) ? NULL : REAL(opendir)(path); }

int open64(const char *path, int flags, ...) {
    va_list arguments;
    va_start(arguments, flags);
    mode_t mode = flags & O_CREAT ? va_arg(arguments, mode_t) : 0;
    va_end(arguments);
    return fails_at_path(CALLER, "open", path) ? -1 : REAL(open64)(path, flags, mode);
}

int open(const char *path, int flags, ...) __attribute__((alias("open64")));
