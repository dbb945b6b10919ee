/*
 * progress_bar.h: a bar on the terminal for what takes longer than a second.
 *
 * Program: qres.
 */
#ifndef QRES_APP_PROGRESS_BAR_H
#define QRES_APP_PROGRESS_BAR_H

#include <stdbool.h>

#include "progress.h"

struct progress_bar {
    const char *name;
    uint64_t total; /* 0: unknown */
    uint64_t started_ms;
    uint64_t shown_ms;
    bool counts_steps; /* not bytes, so only the time is shown */
    bool wanted;
    bool shown;
};
void progress_bar_begin(struct progress_bar *progress, const char *name,
                        uint64_t total, bool wanted);
/* For jobs of host/file. */
struct progress progress_bar_hook(struct progress_bar *progress);
void progress_bar_end(struct progress_bar *progress);

#endif
