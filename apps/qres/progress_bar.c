/*
 * progress_bar.c: a bar on the terminal for what takes longer than a second.
 *
 * Program: qres.
 */
#include "progress_bar.h"

#include <stdio.h>
#include <string.h>

#include "visible.h"
#include "wall_clock.h"

#define WAIT_MS   1000
#define REDRAW_MS 100
#define BAR_WIDTH 30

void progress_bar_begin(struct progress_bar *progress, const char *name,
                        uint64_t total, bool wanted) {
    memset(progress, 0, sizeof *progress);
    progress->name = name;
    progress->total = total;
    progress->wanted = wanted && platform_is_terminal(PLATFORM_STDERR);
    progress->started_ms = progress->wanted ? monotonic_ms() : 0;
}

static void print_visible(struct progress_bar *progress, uint64_t done) {
    uint64_t now;
    double seconds;
    double rate;

    if (!progress->wanted) {
        return;
    }
    now = monotonic_ms();
    if (now - progress->started_ms < WAIT_MS ||
        now - progress->shown_ms < REDRAW_MS) {
        return;
    }
    seconds = (double)(now - progress->started_ms) / 1e3;
    rate = (double)done / 1e6 / seconds;
    progress->shown_ms = now;
    progress->shown = true;
    (void)fputc('\r', stderr);
    if (progress->counts_steps && progress->total != 0) {
        visible_print(stderr, "%s  %.0f s  %3.0f %% ", progress->name, seconds,
                      100 * (double)done / (double)progress->total);
    } else if (progress->counts_steps) {
        visible_print(stderr, "%s  %.0f s ", progress->name, seconds);
    } else if (progress->total != 0) {
        double part = (double)done / (double)progress->total;
        int filled = (int)(part * BAR_WIDTH);

        visible_print(stderr, "%s  [%.*s%*s] %3.0f %%  %.0f MB/s ",
                      progress->name, filled, "##############################",
                      BAR_WIDTH - filled, "", part * 100, rate);
    } else {
        visible_print(stderr, "%s  %.0f MB  %.0f MB/s ", progress->name,
                      (double)done / 1e6, rate);
    }
    (void)fflush(stderr);
}

static int step(void *context, uint64_t done, uint64_t total) {
    (void)total; /* known from the beginning, or never */
    print_visible(context, done);
    return 0;
}

struct progress progress_bar_hook(struct progress_bar *progress) {
    return (struct progress){step, progress};
}

void progress_bar_end(struct progress_bar *progress) {
    if (progress->shown) {
        (void)fputs("\r\033[K", stderr);
        (void)fflush(stderr);
    }
}
