/*
 * process_load.h: what this process takes of its machine.
 *
 * Module: base/os.
 */
#ifndef QRESD_PROCESS_LOAD_H
#define QRESD_PROCESS_LOAD_H

#include <stdint.h>

/* Zeroed is a start. */
struct process_load {
    uint64_t start_us; /* of the machine's monotonic clock, as below */
    uint64_t now_us;
    uint64_t cpu_us;  /* since the start, with processes that ended */
    uint64_t then_us; /* when the share was measured last */
    uint64_t then_cpu_us;
    double load;       /* share of a core in 10 s, or since the start */
    uint64_t resident; /* bytes */
    uint64_t anonymous;
};

/* Looks at time and processor; to be called once a second, or more often. */
void process_load_tick(struct process_load *load);
/* The same, and at memory, which is a file to read. */
void process_load_look(struct process_load *load);

#endif
