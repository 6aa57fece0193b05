/* Makes the disk of one process slow, hanging or failing. lab/crash loads it into each node with LD_PRELOAD.
   The variable FAULTY_DISK names a file with a struct control, which FaultyDisk.java writes. */
#define _GNU_SOURCE
#include <dlfcn.h>
#include <errno.h>
#include <fcntl.h>
#include <fnmatch.h>
#include <limits.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <time.h>
#include <unistd.h>

enum call { NONE, CREATE, OPEN, WRITE, SYNC, RENAME, DELETE };

/* A trap catches one kind of call on the files that match a pattern. */
struct control {
    volatile int sync_millis; /* each fsync and fdatasync takes this much longer */
    volatile int trap;        /* the number of the trap; a caught call continues when it changes */
    volatile int reached;     /* the number of the last trap that has caught a call */
    volatile int error;       /* if not 0, caught calls fail with this errno */
    volatile int call;
    char pattern[236];
};

static struct control unused;
static struct control *control = &unused;

/* Declares `real`, the function that the enclosing one replaces. */
#define REAL(name) \
    static __typeof__(name) *real; \
    if (!real) real = dlsym(RTLD_NEXT, #name)

__attribute__((constructor)) static void map_control(void) {
    const char *path = getenv("FAULTY_DISK");
    int file = path ? open(path, O_RDWR) : -1;
    control = mmap(NULL, sizeof *control, PROT_READ | PROT_WRITE, MAP_SHARED, file, 0);
    if (control == MAP_FAILED) {
        perror("FAULTY_DISK");
        _exit(1);
    }
    close(file);
}

static void pause_millis(int millis) {
    struct timespec left = {millis / 1000, millis % 1000 * 1000000L};
    while (millis > 0 && nanosleep(&left, &left)) {}
}

/* Waits while the call is caught. Returns whether it must fail, and then sets errno. */
static int fails(enum call call, const char *path) {
    int trap = control->trap;
    __sync_synchronize();
    if (control->call != (int) call || fnmatch(control->pattern, path, 0)) return 0;
    control->reached = trap;
    while (control->trap == trap) {
        int error = control->error;
        if (error) {
            errno = error;
            return 1;
        }
        pause_millis(5);
    }
    return 0;
}

static int fails_on(enum call call, int file) {
    if (control->call != (int) call) return 0;
    char link[32], path[PATH_MAX] = "";
    snprintf(link, sizeof link, "/proc/self/fd/%d", file);
    return readlink(link, path, sizeof path - 1) > 0 && fails(call, path);
}

int open64(const char *path, int flags, ...) {
    REAL(open64);
    va_list more;
    va_start(more, flags);
    int mode = flags & O_CREAT ? va_arg(more, int) : 0;
    va_end(more);
    return fails(flags & O_CREAT ? CREATE : OPEN, path) ? -1 : real(path, flags, mode);
}

ssize_t write(int file, const void *bytes, size_t length) {
    REAL(write);
    return fails_on(WRITE, file) ? -1 : real(file, bytes, length);
}

int fsync(int file) {
    REAL(fsync);
    pause_millis(control->sync_millis);
    return fails_on(SYNC, file) ? -1 : real(file);
}

int fdatasync(int file) {
    REAL(fdatasync);
    pause_millis(control->sync_millis);
    return fails_on(SYNC, file) ? -1 : real(file);
}

int rename(const char *from, const char *to) {
    REAL(rename);
    return fails(RENAME, from) ? -1 : real(from, to);
}

int unlink(const char *path) {
    REAL(unlink);
    return fails(DELETE, path) ? -1 : real(path);
}

int remove(const char *path) {
    REAL(remove);
    return fails(DELETE, path) ? -1 : real(path);
}
