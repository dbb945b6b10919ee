/*
 * judge_stations.c: what members of a neighbourhood found out, and when.
 *
 * Simulator.
 */
#include <string.h>

#include "invariants.h"
#include "measurements.h"

#define FINE    16.0 /* words are in 1/16 of a sensor's step */
#define JOINING 5    /* rounds until a new device is heard */

static const struct {
    const char *what;
    uint32_t host;
    uint8_t state; /* that members should see */
} mishaps[MISHAPS] = {{"drifts", 1, QRES_SENSOR_SUSPECT},
                      {"is stuck", 3, QRES_SENSOR_STILL},
                      {"is offline", 4, QRES_SENSOR_MISSING}};

static uint64_t since_us(const struct sim_scenario *scenario,
                         enum sim_mishap mishap) {
    const struct sim_station_part *part = &scenario->stations;
    uint64_t time_us = mishap == MISHAP_DRIFT    ? part->drifts_us
                       : mishap == MISHAP_FREEZE ? part->freezes_us
                                                 : part->dies_us;

    return time_us != 0 ? time_us : SIM_NEVER;
}

static const struct qres_sensor *look(const struct sim_run *run, uint32_t host,
                                      uint32_t station) {
    return qres_neighbourhood_look(
        sim_members_hood(run->members, host),
        (station + 1) % station_places(run->scenario), 0);
}

/* Honest, and there for long enough at a time to judge from then on. */
static int is_member(const struct sim_run *run, uint32_t host,
                     uint64_t time_us) {
    uint64_t from_us = station_from_us(run->scenario, host);

    return !sim_members_attacks(run->members, host) &&
           (from_us == 0 ||
            from_us + QRES_WATCH_READY * QRES_HOUR_US < time_us) &&
           station_until_us(run->scenario, host) > sim_world_now(run->world);
}

static void look_at_mishaps(struct sim_run *run, uint32_t host) {
    uint64_t now_us = sim_world_now(run->world);

    for (unsigned i = 0; i < MISHAPS; i++) {
        uint64_t since = since_us(run->scenario, i);
        uint16_t *found = &run->stations.found[i][host];

        if (now_us > since && *found == 0 && mishaps[i].host != host &&
            is_member(run, host, since) &&
            look(run, host, mishaps[i].host)->state == mishaps[i].state) {
            *found =
                (uint16_t)((now_us - since + QRES_HOUR_US - 1) / QRES_HOUR_US);
        }
    }
}

/* Whether nothing has befallen a station, and nobody takes its place now. */
static int is_well(const struct sim_run *run, uint32_t station) {
    const struct sim_scenario *scenario = run->scenario;
    uint64_t now_us = sim_world_now(run->world);
    uint64_t replaced_us = scenario->stations.replaced_us;
    int well = !sim_members_attacks(run->members, station);

    for (unsigned i = 0; i < MISHAPS; i++) {
        well &= mishaps[i].host != station || now_us < since_us(scenario, i);
    }
    return well && (station != 0 || replaced_us == 0 || now_us < replaced_us ||
                    now_us > replaced_us + JOINING * scenario->swarm.period_us);
}

/* Stations that are well, and what is said of the dead one. */
static void look_at_verdicts(struct sim_run *run, uint32_t host) {
    struct sim_stations *stations = &run->stations;
    const struct sim_scenario *scenario = run->scenario;
    uint64_t now_us = sim_world_now(run->world);
    uint64_t hours = scenario->swarm.dimension;
    uint64_t hour = (now_us / scenario->swarm.period_us - 1) * hours - 1;
    uint32_t dead = mishaps[MISHAP_DEATH].host;
    const struct qres_sensor *sensor = look(run, host, dead);

    for (uint32_t i = 0; i < station_places(scenario); i++) {
        if (is_well(run, i)) {
            stations->looks++;
            stations->blamed +=
                look(run, host, i)->state == QRES_SENSOR_SUSPECT ||
                look(run, host, i)->state == QRES_SENSOR_STILL;
        }
    }
    if (sensor->state == QRES_SENSOR_MISSING &&
        now_us > since_us(scenario, MISHAP_DEATH) &&
        sensor->expected != QRES_WATCH_NONE) {
        stations->guesses++;
        stations->missed += qres_abs64((int64_t)sensor->expected -
                                       station_truth(scenario, dead, hour));
    }
}

/* Of words that can't change any more all know the same, to the bit. */
static void look_at_pair(struct sim_run *run, uint32_t one, uint32_t other) {
    const struct qres_neighbourhood *a = sim_members_hood(run->members, one);
    const struct qres_neighbourhood *b = sim_members_hood(run->members, other);
    size_t size = 2 * sizeof(struct qres_sensor) * a->places * a->columns;

    run->stations.pairs++;
    run->stations.apart +=
        a->settled != b->settled || memcmp(a + 1, b + 1, size) != 0;
}

void stations_look(struct sim_run *run) {
    uint32_t first = UINT32_MAX;

    if (run->scenario->swarm.hourly == 0 || run->row_count < 2) {
        return;
    }
    for (uint32_t i = 0; i < run->scenario->world.nodes; i++) {
        look_at_mishaps(run, i);
        if (is_member(run, i, 0)) {
            look_at_verdicts(run, i);
            first = first == UINT32_MAX ? i : first;
            look_at_pair(run, first, i);
        }
    }
}

/* ---- at the end ---------------------------------------------------------- */

/* 0: there is no limit. */
static uint64_t detection_limit_us(const struct sim_scenario *scenario,
                                   enum sim_mishap mishap) {
    const struct sim_check_part *check = &scenario->check;

    return mishap != MISHAP_DRIFT && check->found_sudden_us != 0
               ? check->found_sudden_us
               : check->found_us;
}

static void judge_mishap(struct sim_run *run, enum sim_mishap mishap) {
    const struct sim_scenario *scenario = run->scenario;
    uint64_t since = since_us(scenario, mishap);
    uint64_t asked = detection_limit_us(scenario, mishap);
    uint32_t members = 0;
    uint32_t known = 0;
    uint32_t least = 0;
    uint32_t most = 0;

    if (since >= sim_world_now(run->world)) {
        return;
    }
    for (uint32_t i = 0; i < scenario->world.nodes; i++) {
        uint32_t hours = run->stations.found[mishap][i];

        if (i == mishaps[mishap].host || !is_member(run, i, since)) {
            continue;
        }
        members++;
        known += hours != 0;
        least = hours != 0 && (least == 0 || hours < least) ? hours : least;
        most = hours > most ? hours : most;
    }
    sim_measure(&run->verdict,
                "sensor %u %s from hour %llu: %u of %u nodes detect it after "
                "%u to %u h",
                mishaps[mishap].host, mishaps[mishap].what,
                (unsigned long long)(since / QRES_HOUR_US), known, members,
                least, most);
    if (asked != 0) {
        sim_require(run, known < members || most * QRES_HOUR_US > asked,
                    "required: within %llu h",
                    (unsigned long long)(asked / QRES_HOUR_US));
    }
}

void judge_stations(struct sim_run *run) {
    const struct sim_stations *stations = &run->stations;
    const struct sim_check_part *check = &run->scenario->check;

    if (run->scenario->swarm.hourly == 0) {
        return;
    }
    for (unsigned i = 0; i < MISHAPS; i++) {
        judge_mishap(run, i);
    }
    watch_find(run,
               stations->blamed * SIM_ALL > check->blamed * stations->looks,
               "%llu of %llu sensor checks report a healthy station as faulty "
               "(limit: %.1f %%)",
               (unsigned long long)stations->blamed,
               (unsigned long long)stations->looks,
               100.0 * (double)check->blamed / (double)SIM_ALL);
    sim_measure(&run->verdict,
                "nodes agree on the status of all sensors in %llu of %llu "
                "comparisons",
                (unsigned long long)(stations->pairs - stations->apart),
                (unsigned long long)stations->pairs);
    if (check->verdicts != 0) {
        sim_require(run,
                    (stations->pairs - stations->apart) * SIM_ALL <
                        check->verdicts * stations->pairs,
                    "required: %.0f %%",
                    100.0 * (double)check->verdicts / (double)SIM_ALL);
    }
    if (stations->guesses != 0) {
        double off =
            (double)stations->missed / FINE / (double)stations->guesses;

        sim_measure(&run->verdict,
                    "%llu estimates for the offline station have a mean error "
                    "of %.1f sensor steps",
                    (unsigned long long)stations->guesses, off);
        if (check->estimate != 0) {
            sim_require(run, off * 100 > check->estimate, "limit: %.1f",
                        check->estimate / 100.0);
        }
    } else if (check->estimate != 0 && since_us(run->scenario, MISHAP_DEATH) <
                                           sim_world_now(run->world)) {
        watch_find(run, 1,
                   "no node estimated the readings of the offline station");
    }
}
