/*
 * stations.c: sensors that share their weather, and what befalls them.
 *
 * Simulator.
 */
#include "stations.h"

#include "files.h"

#define FINE        16 /* words are in 1/16 of a sensor's step */
#define DRIFT       5  /* steps a day */
#define REPLACEMENT 4  /* steps that the new sensor reads more */

enum { REPLACED = 0, DRIFTING = 1, FROZEN = 3, DEAD = 4, ATTACKER = 5 };

static int is_replacement(const struct sim_scenario *scenario, uint32_t host) {
    return scenario->stations.replaced_us != 0 &&
           host == scenario->world.nodes - 1;
}

uint32_t station_places(const struct sim_scenario *scenario) {
    return scenario->world.nodes - (scenario->stations.replaced_us != 0);
}

const char *station_problem(const struct sim_scenario *scenario) {
    const struct sim_swarm_part *swarm = &scenario->swarm;
    const struct qres_swarm_policy policy = {
        .period_us = swarm->period_us,
        .fleet = station_places(scenario),
        .speakers = (uint16_t)swarm->speakers,
        .ripening = (uint16_t)swarm->ripening,
        .dimension = (uint16_t)swarm->dimension,
        .norm = swarm->norm};

    if (swarm->hourly == 0) {
        return NULL;
    }
    if (swarm->learns != 0 || scenario->sensors.stream != SIM_STREAM_DATA) {
        return "swarm.hourly requires sensors.stream = data and swarm.learns = "
               "no";
    }
    return policy.fleet > ATTACKER &&
                   qres_neighbourhood_size(&policy) ==
                       sizeof(struct qres_neighbourhood) +
                           3 * policy.fleet * sizeof(struct qres_sensor)
               ? NULL
               : "swarm.hourly requires 6 to 16 nodes that all publish "
                 "(swarm.speakers), swarm.norm = 0, and a swarm.dimension "
                 "equal to the hours "
                 "per round";
}

int station_attacks(const struct sim_scenario *scenario, uint32_t host) {
    return scenario->attack.kind != 0 && host == ATTACKER;
}

uint64_t station_from_us(const struct sim_scenario *scenario, uint32_t host) {
    return is_replacement(scenario, host) ? scenario->stations.replaced_us : 0;
}

uint64_t station_until_us(const struct sim_scenario *scenario, uint32_t host) {
    const struct sim_station_part *part = &scenario->stations;

    return host == REPLACED && part->replaced_us != 0 ? part->replaced_us
           : host == DEAD && part->dies_us != 0       ? part->dies_us
                                                      : SIM_NEVER;
}

int station_is_here(const struct sim_scenario *scenario, uint32_t host,
                    const struct qres_node_event *event,
                    struct qres_effects *effects) {
    uint64_t from_us = SIM_EPOCH_US + station_from_us(scenario, host);
    uint64_t until_us = station_until_us(scenario, host);

    if (event->now_us >= from_us && event->now_us - SIM_EPOCH_US < until_us) {
        return 1;
    }
    effects->notes = 0;
    effects->send_count = 0;
    effects->store_size = 0;
    effects->notice_count = 0;
    effects->drop_count = 0;
    effects->timer_us = event->now_us < from_us ? from_us : SIM_NEVER;
    return 0;
}

int32_t station_truth(const struct sim_scenario *scenario, uint32_t host,
                      uint64_t hour) {
    const struct sim_files *files = scenario->files;
    uint32_t place = host % station_places(scenario);
    size_t column = place % files->column_count;

    return (int32_t)(files->samples[column * files->row_count +
                                    hour % files->row_count] +
                     (is_replacement(scenario, host) ? REPLACEMENT : 0)) *
           FINE;
}

static int32_t read_mean(const struct sim_scenario *scenario, uint32_t host,
                         uint64_t hour) {
    const struct sim_station_part *part = &scenario->stations;
    uint64_t drifts = part->drifts_us / QRES_HOUR_US;
    uint64_t freezes = part->freezes_us / QRES_HOUR_US;

    if (host == FROZEN && freezes != 0 && hour > freezes) {
        return station_truth(scenario, host, freezes);
    }
    return station_truth(scenario, host, hour) +
           (host == DRIFTING && drifts != 0 && hour > drifts
                ? (int32_t)((hour - drifts) * DRIFT * FINE / 24)
                : 0);
}

void station_speak(const struct sim_scenario *scenario,
                   const struct qres_swarm_policy *policy, uint32_t host,
                   uint64_t time_us, int32_t *model) {
    uint64_t round = time_us / policy->period_us;
    int32_t means[QRES_DIMENSION_MAX];

    for (unsigned i = 0; i < policy->dimension; i++) {
        uint64_t hour = round * policy->dimension + i;

        means[i] = hour < policy->dimension
                       ? QRES_WATCH_NONE
                       : read_mean(scenario, host, hour - policy->dimension);
    }
    qres_neighbourhood_speak(policy, means, model);
}
