/*
 * view.c: a swarm to watch in the terminal.
 *
 * Program: qres-sim. A cell is a node, or several of a large swarm: then the
 * one that is worst off. Colours have letters with them.
 */
#include <stdlib.h>
#include <string.h>

#include "outcome.h"
#include "screen.h"
#include "wall_clock.h"

#define FRAME_MS  50
#define PANEL     40 /* columns at the right */
#define TOP_ROW   3
#define SPEED_MAX 100000

enum cell {
    CELL_OFF,
    CELL_ASLEEP,
    CELL_CALM,
    CELL_EVOLVED,
    CELL_ADAPTING,
    CELL_PRESTORM,
    CELL_STORM,
    CELL_ATTACKER,
    CELL_COUNT
};

static const struct {
    char letter;
    int colour;
    const char *name;
} cells[CELL_COUNT] = {{'x', 236, "no power"}, {'z', 240, "asleep"},
                       {'c', 25, "calm"},      {'e', 97, "evolved"},
                       {'a', 31, "adapting"},  {'p', 214, "prestorm"},
                       {'s', 160, "storm"},    {'!', 16, "attackers"}};

struct view {
    struct sim_run *run;
    const struct sim_crew *crew;
    struct screen screen;
    uint64_t common; /* the state that most have */
    double speed;    /* virtual seconds a second */
    bool is_paused;
    bool is_over;
};

/* ---- looking ------------------------------------------------------------- */

/* Finds the state of the majority, if one has it (Boyer and Moore). */
static void look(struct view *view) {
    struct sim_run *run = view->run;
    uint64_t round = sim_round(run->scenario, sim_world_now(run->world));
    uint32_t lead = 0;

    for (uint32_t i = 0; i < run->scenario->world.nodes; i++) {
        uint64_t digest;

        sim_members_look(run->members, i, round, &run->faces[i]);
        digest = qres_load64(run->faces[i].digest);
        if (run->faces[i].attacks) {
            continue;
        }
        if (lead == 0) {
            view->common = digest;
        }
        lead = view->common == digest ? lead + 1 : lead - 1;
    }
}

static enum cell cell_of(const struct view *view, uint32_t host) {
    const struct sim_face *face = &view->run->faces[host];
    enum sim_power power = sim_world_power(view->run->world, host);

    if (power != SIM_POWER_ON) {
        return power == SIM_POWER_OFF ? CELL_OFF : CELL_ASLEEP;
    }
    if (face->attacks) {
        return CELL_ATTACKER;
    }
    switch (face->regime) {
    case QRES_REGIME_STORM:
        return face->evolved ? CELL_EVOLVED : CELL_STORM;
    case QRES_REGIME_PRESTORM:
        return CELL_PRESTORM;
    case QRES_REGIME_ADAPTING:
        return face->evolved ? CELL_EVOLVED : CELL_ADAPTING;
    default:
        return face->evolved ? CELL_EVOLVED : CELL_CALM;
    }
}

/* Awake and honest. */
static bool is_member(enum cell cell) {
    return cell >= CELL_CALM && cell != CELL_ATTACKER;
}

static bool agrees(const struct view *view, uint32_t host) {
    const struct sim_face *face = &view->run->faces[host];

    return face->authors != 0 && qres_load64(face->digest) == view->common;
}

/* ---- drawing ------------------------------------------------------------- */

/* How nodes are laid out: cells of `width` columns and `height` lines. */
struct grid {
    uint32_t columns;
    uint32_t each; /* nodes in a cell */
    int width;
    int height;
};

static struct grid plan_grid(const struct view *view) {
    uint32_t nodes = view->run->scenario->world.nodes;
    int width = view->screen.width - PANEL - 4;
    int height = view->screen.height - TOP_ROW - 3;
    struct grid grid = {1, 1, 3, 1};
    uint32_t fit = width > 3 ? (uint32_t)width / 3 : 1;

    while (grid.columns * grid.columns < nodes) {
        grid.columns++;
    }
    if ((int)grid.columns * 5 <= width && (int)grid.columns * 2 <= height) {
        grid.width = 5;
        grid.height = 2;
    }
    grid.columns = grid.columns < fit ? grid.columns : fit;
    while ((nodes + grid.each - 1) / grid.each >
           grid.columns * (uint32_t)(height > 1 ? height : 1)) {
        grid.each++;
    }
    return grid;
}

/* Nodes first..last - 1: the worst off, a capital if all agree. */
static void draw_cell(struct view *view, const struct grid *grid,
                      uint32_t first, uint32_t last) {
    uint32_t index = first / grid->each;
    int row = TOP_ROW + (int)(index / grid->columns) * grid->height;
    int column = 2 + (int)(index % grid->columns) * grid->width;
    enum cell worst = CELL_OFF;
    bool all_agree = true;
    char letter;

    for (uint32_t i = first; i < last; i++) {
        enum cell cell = cell_of(view, i);

        worst = cell > worst ? cell : worst;
        all_agree = all_agree && (!is_member(cell) || agrees(view, i));
    }
    letter = cells[worst].letter;
    if (all_agree && is_member(worst)) {
        letter = (char)(letter - 'a' + 'A');
    }
    screen_move(&view->screen, row, column);
    screen_ground(&view->screen, cells[worst].colour);
    screen_put(&view->screen, "%*c%*s", (grid->width + 1) / 2, letter,
               grid->width / 2, "");
    if (grid->height > 1) {
        screen_move(&view->screen, row + 1, column);
        screen_put(&view->screen, "%*s", grid->width, "");
    }
}

/* Returns the column where the grid ends. */
static int draw_grid(struct view *view) {
    uint32_t nodes = view->run->scenario->world.nodes;
    struct grid grid = plan_grid(view);

    for (uint32_t i = 0; i < nodes; i += grid.each) {
        uint32_t last = i + grid.each;

        draw_cell(view, &grid, i, last < nodes ? last : nodes);
    }
    screen_ink(&view->screen, -1);
    if (grid.each > 1) {
        screen_move(&view->screen, view->screen.height - 2, 2);
        screen_put(&view->screen, "%u nodes per cell", grid.each);
    }
    return 2 + (int)grid.columns * grid.width;
}

static void draw_bar(struct view *view, double share, int colour) {
    int filled = (int)(share * 20 + 0.5);

    screen_ground(&view->screen, colour);
    screen_put(&view->screen, "%*s", filled, "");
    screen_ground(&view->screen, view->screen.colours ? 236 : -1);
    screen_put(&view->screen, "%*s", 20 - filled, "");
    screen_ink(&view->screen, -1);
    screen_put(&view->screen, " %3.0f %%\033[K", share * 100);
}

static void draw_figures(struct view *view, int column) {
    const struct sim_run *run = view->run;
    uint32_t counts[CELL_COUNT] = {0};
    uint32_t awake = 0;
    uint32_t agree = 0;
    int row = TOP_ROW;

    for (uint32_t i = 0; i < run->scenario->world.nodes; i++) {
        enum cell cell = cell_of(view, i);

        counts[cell]++;
        if (is_member(cell)) {
            awake++;
            agree += agrees(view, i) ? 1u : 0u;
        }
    }
    screen_move(&view->screen, row++, column);
    screen_put(&view->screen, "agree ");
    draw_bar(view, awake != 0 ? (double)agree / awake : 0, 25);
    for (unsigned i = CELL_COUNT; i-- != 0;) {
        if (counts[i] != 0 || i == CELL_CALM) {
            screen_move(&view->screen, row++, column);
            screen_ground(&view->screen, cells[i].colour);
            screen_put(&view->screen, " %c ", cells[i].letter);
            screen_ink(&view->screen, -1);
            screen_put(&view->screen, " %5u %s\033[K", counts[i],
                       cells[i].name);
        }
    }
    screen_move(&view->screen, row++, column);
    screen_put(&view->screen, "\033[K");
}

static const char *news_text(const struct view *view,
                             const struct sim_news *news) {
    static const char *const regimes[] = {"is calm", "is in prestorm",
                                          "is in a storm", "is adapting"};

    if (news->notes == 0) {
        return sim_world_power(view->run->world, news->host) == SIM_POWER_OFF
                   ? "lost power"
                   : "powered on";
    }
    return (news->notes & QRES_NOTE_BAN) != 0        ? "banned an attacker"
           : (news->notes & QRES_NOTE_CURED) != 0    ? "adopted a peer's gene"
           : (news->notes & QRES_NOTE_GENE) != 0     ? "installed a new gene"
           : (news->notes & QRES_NOTE_JOINED) != 0   ? "is synchronised"
           : (news->notes & QRES_NOTE_CLOCK) != 0    ? "detected a wrong clock"
           : (news->notes & QRES_NOTE_PARKED) != 0   ? "paused: clock jumped"
           : (news->notes & QRES_NOTE_SINGULAR) != 0 ? "has converged"
           : (news->notes & QRES_NOTE_STILL) != 0
               ? "sensor stuck/unstuck"
               : regimes[view->run->faces[news->host].regime % 4];
}

static void draw_news(struct view *view, int column) {
    struct sim_news news[SIM_NEWS_MAX];
    uint32_t count = sim_world_news(view->run->world, news);
    int row = TOP_ROW + 1 + CELL_COUNT + 1;

    for (; row < view->screen.height - 1; row++) {
        screen_move(&view->screen, row, column);
        if (count != 0) {
            const struct sim_news *each = &news[--count];

            screen_ink(&view->screen, 245);
            screen_put(&view->screen, "%9.1f s ", (double)each->time_us / 1e6);
            screen_ink(&view->screen, -1);
            screen_put(&view->screen, "%u %s", each->host,
                       news_text(view, each));
        }
        screen_put(&view->screen, "\033[K");
    }
}

static void draw(struct view *view) {
    const struct sim_scenario *scenario = view->run->scenario;
    uint64_t now_us = sim_world_now(view->run->world);
    int column;

    look(view);
    screen_begin(&view->screen);
    screen_put(&view->screen, " \033[1m%s\033[0m  seed %u  %.1f of %.0f s  ",
               scenario->name, scenario->world.seed, (double)now_us / 1e6,
               (double)scenario->world.time_us / 1e6);
    screen_put(&view->screen, "round %llu  %s\033[K",
               (unsigned long long)(now_us / scenario->swarm.period_us),
               view->is_over     ? "finished"
               : view->is_paused ? "paused"
                                 : "");
    column = draw_grid(view) + 3;
    draw_figures(view, column);
    draw_news(view, column);
    screen_move(&view->screen, view->screen.height, 2);
    screen_put(&view->screen,
               "space pause  . step  + - speed (%.3g x)  r restart  q quit  "
               "CAPITAL: agrees\033[K",
               view->speed);
    screen_end(&view->screen);
}

/* ---- keys ---------------------------------------------------------------- */

static int begin_again(struct view *view) {
    const struct sim_scenario *scenario = view->run->scenario;

    sim_run_close(view->run);
    view->is_over = false;
    return sim_run_open(view->run, scenario, view->crew);
}

/* So much virtual time; looks on the way are taken. */
static int advance(struct view *view, uint64_t time_us) {
    uint64_t until = sim_world_now(view->run->world) + time_us;
    int result = 1;

    while (result == 1 && sim_world_now(view->run->world) < until) {
        result = sim_run_step(view->run, until);
    }
    view->is_over = view->is_over || result == 0;
    return result < 0 ? result : QRES_OK;
}

static int obey(struct view *view, int key) {
    switch (key) {
    case ' ':
        view->is_paused = !view->is_paused;
        return QRES_OK;
    case '.':
        view->is_paused = true;
        return view->is_over
                   ? QRES_OK
                   : advance(view, view->run->scenario->swarm.period_us / 10);
    case '+':
        view->speed *= view->speed < SPEED_MAX ? 2 : 1;
        return QRES_OK;
    case '-':
        view->speed /= view->speed > 0.1 ? 2 : 1;
        return QRES_OK;
    case 'r':
        return begin_again(view);
    default:
        return QRES_OK;
    }
}

int view_run(struct sim_run *run, const struct sim_crew *crew) {
    struct view view = {.run = run, .crew = crew};
    double before = monotonic_s();
    int result = QRES_OK;
    int key = 0;

    /* A minute for the whole run. */
    view.speed = (double)run->scenario->world.time_us / 60e6;
    if (!screen_open(&view.screen)) {
        (void)say(EXIT_CODE_USAGE, "--view requires a terminal");
        return QRES_E_STATE;
    }
    while (key != 'q' && result == QRES_OK) {
        double now;

        draw(&view);
        key = screen_key(FRAME_MS);
        result = obey(&view, key);
        now = monotonic_s();
        if (!view.is_paused && !view.is_over && result == QRES_OK) {
            double passed = now - before < 0.2 ? now - before : 0.2;

            result = advance(&view, 1 + (uint64_t)(passed * view.speed * 1e6));
        }
        before = now;
    }
    screen_close(&view.screen);
    return result != QRES_OK ? result : view.is_over ? QRES_OK : QRES_E_STATE;
}
