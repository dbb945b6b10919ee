/*
 * layout.c: where hosts stand and whom they reach.
 *
 * Simulator.
 */
#include "adversary.h"
#include "files.h"
#include "world.h"

#define SIDE          65536
#define STREAM_PLACE  UINT64_C(0x300000000)
#define STREAM_ASKED  UINT64_C(0x400000000)
#define CONTACT_TRIES 4096

/* Of the smallest square grid that holds all. */
static uint32_t grid_width(const struct sim_scenario *scenario) {
    uint32_t width = qres_square_root64(scenario->world.nodes);

    return width * width < scenario->world.nodes ? width + 1 : width;
}

struct sim_place sim_layout_place(const struct sim_scenario *scenario,
                                  uint32_t host) {
    uint32_t width = grid_width(scenario);
    struct sim_place place;
    struct qres_rng rng;

    if (scenario->world.layout == SIM_LAYOUT_RANDOM) {
        qres_rng_init(&rng, scenario->world.seed, STREAM_PLACE | host);
        place.x = (int32_t)qres_rng_below(&rng, SIDE);
        place.y = (int32_t)qres_rng_below(&rng, SIDE);
    } else {
        place.x = (int32_t)((2 * (host % width) + 1) * SIDE / (2 * width));
        place.y = (int32_t)((2 * (host / width) + 1) * SIDE / (2 * width));
    }
    return place;
}

struct sim_place sim_place_of(uint32_t x, uint32_t y) {
    struct sim_place place;

    place.x = (int32_t)((uint64_t)x * SIDE / SIM_DEED_WHOLE);
    place.y = (int32_t)((uint64_t)y * SIDE / SIM_DEED_WHOLE);
    return place;
}

static uint32_t apart(uint32_t a, uint32_t b) {
    return a > b ? a - b : b - a;
}

/* `width` is that of the grid. */
static int reaches(const struct sim_scenario *scenario, uint32_t width,
                   uint32_t from, uint32_t to) {
    uint32_t nodes = scenario->world.nodes;
    int64_t range;

    switch (scenario->world.layout) {
    case SIM_LAYOUT_GRID:
        return apart(from % width, to % width) <= 1 &&
               apart(from / width, to / width) <= 1;
    case SIM_LAYOUT_RING:
        return apart(from, to) <= 2 || apart(from, to) + 2 >= nodes;
    case SIM_LAYOUT_RANDOM:
        range = (int64_t)(scenario->world.range >> 16);
        return sim_place_distance2(sim_layout_place(scenario, from),
                                   sim_layout_place(scenario, to)) <=
               range * range;
    case SIM_LAYOUT_EDGES:
        return sim_files_joins(scenario, from, to);
    case SIM_LAYOUT_FULL:
    default:
        return 1;
    }
}

int sim_layout_reaches(const struct sim_scenario *scenario, uint32_t from,
                       uint32_t to) {
    int is_grid = scenario->world.layout == SIM_LAYOUT_GRID;

    return reaches(scenario, is_grid ? grid_width(scenario) : 0, from, to);
}

uint32_t sim_layout_contacts(const struct sim_scenario *scenario, uint32_t host,
                             uint32_t *contacts, uint32_t max) {
    uint32_t nodes = scenario->world.nodes;
    uint32_t width = grid_width(scenario);
    uint32_t count = 0;
    int needs_honest = scenario->attack.spares_contact != 0;
    struct qres_rng rng;
    struct qres_rng unused;

    qres_rng_init(&rng, scenario->world.seed, STREAM_ASKED | host);
    for (uint32_t i = 0; i < CONTACT_TRIES && count < max; i++) {
        uint32_t other = (uint32_t)qres_rng_below(&rng, nodes);
        int known = other == host || !reaches(scenario, width, host, other) ||
                    (scenario->world.layout == SIM_LAYOUT_FULL &&
                     sim_is_newcomer(scenario, other));

        for (uint32_t k = 0; k < count; k++) {
            known |= contacts[k] == other;
        }
        if (!known && needs_honest) {
            needs_honest = attack_recruits(scenario, other, &unused);
            known = needs_honest && count + 1 == max;
        }
        if (!known) {
            contacts[count++] = other;
        }
    }
    return count;
}

uint32_t sim_layout_side(const struct sim_scenario *scenario, uint32_t host) {
    return (uint32_t)((uint64_t)host * scenario->faults.partitions /
                      scenario->world.nodes);
}
