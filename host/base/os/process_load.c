/*
 * process_load.c: what this process takes of its machine.
 *
 * Module: base/os.
 */
#include "base_os.h"

#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <time.h>
#include <unistd.h>

#include "wall_clock.h"

#define SPAN_US UINT64_C(10000000) /* that a share of the processor is of */

static uint64_t cpu_of(int who) {
    struct rusage usage;

    if (getrusage(who, &usage) != 0) {
        return 0;
    }
    return (uint64_t)(usage.ru_utime.tv_sec + usage.ru_stime.tv_sec) * 1000000 +
           (uint64_t)(usage.ru_utime.tv_usec + usage.ru_stime.tv_usec);
}

void process_load_tick(struct process_load *load) {
    uint64_t span;

    load->now_us = monotonic_us();
    load->cpu_us = cpu_of(RUSAGE_SELF) + cpu_of(RUSAGE_CHILDREN);
    if (load->start_us == 0) {
        load->start_us = load->now_us;
        load->then_us = load->now_us;
        load->then_cpu_us = load->cpu_us;
    }
    span = load->now_us - load->then_us;
    if (span >= SPAN_US || (load->then_us == load->start_us && span != 0)) {
        load->load = (double)(load->cpu_us - load->then_cpu_us) / (double)span;
    }
    if (span >= SPAN_US) {
        load->then_us = load->now_us;
        load->then_cpu_us = load->cpu_us;
    }
}

/* "RssAnon:      620 kB" */
static uint64_t read_kilobytes(const char *text, const char *name) {
    const char *at = strstr(text, name);

    return at == NULL ? 0 : strtoull(at + strlen(name), NULL, 10) * 1024;
}

void process_load_look(struct process_load *load) {
    char text[2048];
    int file = open("/proc/self/status", O_RDONLY | O_CLOEXEC);
    ssize_t size = file < 0 ? 0 : read(file, text, sizeof text - 1);

    process_load_tick(load);
    text[size > 0 ? size : 0] = '\0';
    load->resident = read_kilobytes(text, "VmRSS:");
    load->anonymous = read_kilobytes(text, "RssAnon:");
    if (file >= 0) {
        (void)close(file);
    }
}
