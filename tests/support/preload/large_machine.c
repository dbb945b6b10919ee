/*
 * large_machine.c: simulates 128 processors, 1 TiB of memory and their limits.
 *
 * Loaded with LD_PRELOAD. MACHINE names a directory that replaces the root for
 * cgroup files. At exit, its file `usage` receives the number of threads that
 * were started and /proc/self/status. MACHINE_AFFINITY limits the processors,
 * and MACHINE_THREADS the threads that can be started.
 */
#include <dlfcn.h>
#include <errno.h>
#include <limits.h>
#include <pthread.h>
#include <sched.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define NEXT(name) (__extension__(__typeof__(name) *) dlsym(RTLD_NEXT, #name))

#define PROCESSOR_COUNT 128

static atomic_long started;

static long read_setting(const char *name, long usual) {
    const char *text = getenv(name);

    return text != NULL ? strtol(text, NULL, 10) : usual;
}

long sysconf(int name) {
    return name == _SC_NPROCESSORS_ONLN ? PROCESSOR_COUNT
           : name == _SC_PHYS_PAGES     ? (long)((1LL << 40) / getpagesize())
                                        : NEXT(sysconf)(name);
}

int sched_getaffinity(pid_t pid, size_t size, cpu_set_t *set) {
    (void)pid;
    CPU_ZERO_S(size, set);
    for (long i = read_setting("MACHINE_AFFINITY", PROCESSOR_COUNT); i > 0;
         i--) {
        CPU_SET_S((size_t)i - 1, size, set);
    }
    return 0;
}

int pthread_create(pthread_t *thread, const pthread_attr_t *attr,
                   void *(*routine)(void *), void *arg) {
    if (started >= read_setting("MACHINE_THREADS", LONG_MAX)) {
        return EAGAIN;
    }
    started++;
    return NEXT(pthread_create)(thread, attr, routine, arg);
}

static FILE *open_simulated(const char *name, const char *mode) {
    char path[PATH_MAX];

    (void)snprintf(path, sizeof path, "%s%s", getenv("MACHINE"), name);
    return NEXT(fopen64)(path, mode);
}

FILE *fopen64(const char *name, const char *mode) {
    return strstr(name, "/cgroup") != NULL ? open_simulated(name, mode)
                                           : NEXT(fopen64)(name, mode);
}

__attribute__((destructor)) static void write_usage(void) {
    FILE *status = fopen64("/proc/self/status", "r");
    FILE *usage = open_simulated("/usage", "w");
    char text[4096];

    if (status == NULL || usage == NULL) {
        abort();
    }
    (void)fprintf(usage, "%ld\n", (long)started);
    (void)fwrite(text, 1, fread(text, 1, sizeof text, status), usage);
    (void)fclose(usage);
    (void)fclose(status);
}
