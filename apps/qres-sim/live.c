/*
 * live.c: a bar and a line of figures while a run goes on.
 *
 * Program: qres-sim.
 */
#include "outcome.h"
#include "wall_clock.h"

#define BAR_WIDTH  16
#define LINE_WIDTH 79 /* a longer one would break, and stay for ever */

void live_show(const struct sim_run *run, double begun) {
    const struct sim_row *row =
        run->row_count != 0 ? &run->rows[run->row_count - 1] : NULL;
    double part = (double)sim_world_now(run->world) /
                  (double)run->scenario->world.time_us;
    double seconds = monotonic_s() - begun;
    int filled = (int)(part * BAR_WIDTH);
    char agree[40] = "";
    char line[256];

    if (row != NULL && row->awake != 0) {
        (void)snprintf(agree, sizeof agree, "  %u awake, %.0f %% agree",
                       row->awake, 100.0 * row->equal / row->awake);
    }
    (void)snprintf(line, sizeof line, "%s [%.*s%.*s] %3.0f %%%s, %.0f s left",
                   run->scenario->name, filled, "################",
                   BAR_WIDTH - filled, "................", part * 100, agree,
                   part > 0 ? seconds * (1 - part) / part : 0);
    (void)fprintf(stderr, "\r\033[K%.*s", LINE_WIDTH, line);
    (void)fflush(stderr);
}

void live_clear(void) {
    (void)fputs("\r\033[K", stderr);
    (void)fflush(stderr);
}
