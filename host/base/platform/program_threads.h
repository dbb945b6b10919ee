/*
 * program_threads.h: resource limits and interrupts of a program with threads.
 *
 * Module: base/platform. Not part of the libraries.
 */
#ifndef QRES_PROGRAM_THREADS_H
#define QRES_PROGRAM_THREADS_H

#include <stdint.h>

/* Each field is the lowest limit that applies, or UINT64_MAX. */
struct platform_limits {
    uint64_t processors; /* the affinity mask and CPU quotas, rounded up */
    uint64_t memory;     /* physical, of the container, and address space */
    uint64_t open_files;
};

struct platform_limits platform_program_limits(void);

/*
 * Locks a mutex that also delays interrupts; any thread may call this. From now
 * on, `clean_up` runs if Ctrl-C, a termination request or a closed output pipe
 * ends the program. It must be async-signal-safe, and may read the data that
 * the mutex protects.
 */
void platform_hold_interrupts(void (*clean_up)(void));
void platform_release_interrupts(void);

#endif
