/*
 * power_faults.c: who sleeps, who loses power, what a store holds afterwards.
 *
 * Simulator.
 */
#include <stdlib.h>
#include <string.h>

#include "engine.h"

#define WRITE_US 2000 /* a page of flash */

int faults_strike(const struct sim_scenario *scenario, uint64_t time_us) {
    return time_us >= scenario->faults.from_us &&
           time_us < scenario->faults.until_us;
}

/* Sleepers have cycles of one length; how much of it, each has its own. */
static void plan_sleep(struct shard *shard, struct host *host,
                       uint64_t time_us) {
    const struct sim_fault_part *faults = &shard->world->scenario->faults;
    struct hardship *own = hardship_of(shard, host);

    if (own->awake_us == 0) {
        uint64_t share =
            faults->awake_min +
            qres_rng_below(&host->fault_draws,
                           faults->awake_max - faults->awake_min + 1);

        own->awake_us = (faults->sleep_us >> 16) * (share >> 16) + 1;
    }
    if (time_us < faults->from_us) {
        time_us = faults->from_us +
                  qres_rng_below(&host->fault_draws, faults->sleep_us);
    }
    time_us += own->awake_us;
    if (time_us < faults->until_us) {
        host_plan(shard, host, EVENT_SLEEP, time_us);
    }
}

void power_begin(struct shard *shard, struct host *host, uint64_t time_us) {
    const struct sim_fault_part *faults = &shard->world->scenario->faults;
    uint64_t begin = time_us > faults->from_us ? time_us : faults->from_us;

    if (faults->sleep_us != 0) {
        plan_sleep(shard, host, time_us);
    }
    if (faults->crash_us != 0) {
        uint64_t crash =
            begin + qres_rng_below(&host->fault_draws, 2 * faults->crash_us);

        if (crash < faults->until_us) {
            host_plan(shard, host, EVENT_CRASH, crash);
        }
    }
}

void power_sleep(struct shard *shard, struct host *host, uint64_t time_us) {
    const struct sim_fault_part *faults = &shard->world->scenario->faults;
    uint64_t wake =
        time_us + faults->sleep_us - hardship_of(shard, host)->awake_us;

    if (host->writes) { /* it goes to sleep when that is done */
        host_plan(shard, host, EVENT_SLEEP, time_us + WRITE_US);
        return;
    }
    host->power = SIM_POWER_ASLEEP;
    if (wake > faults->until_us) {
        wake = faults->until_us;
    }
    host_plan(shard, host, EVENT_WAKE, wake);
    plan_sleep(shard, host, wake);
}

/* ---- stores ------------------------------------------------------------- */

static size_t disk_size(const struct shard *shard) {
    size_t stored = QRES_STORED_MAX(shard->world->scenario->swarm.dimension);

    return (sizeof(struct disk) + stored + 1) / 2 * 2;
}

struct disk *disk_at(const struct shard *shard, const struct host *host,
                     unsigned which) {
    return (void *)(host->disks + which * disk_size(shard));
}

static void copy(const struct shard *shard, struct host *host, unsigned to,
                 unsigned from) {
    memcpy(disk_at(shard, host, to), disk_at(shard, host, from),
           disk_size(shard));
}

/* Nobody reads a store in a world where power never goes. */
void disk_spare(const struct shard *shard, struct host *host) {
    const struct sim_scenario *scenario = shard->world->scenario;
    const struct sim_fault_part *faults = &scenario->faults;

    if (faults->crash_us == 0 && faults->write_cut == 0 && !host->writes &&
        scenario->deeds.count == 0 && !scenario->deeds.is_open) {
        free(host->disks);
        host->disks = NULL;
    }
}

void disk_written(const struct shard *shard, struct host *host) {
    copy(shard, host, DISK_OLD, DISK_NOW);
    copy(shard, host, DISK_NOW, DISK_NEXT);
    host->writes = 0;
}

int disk_write(struct shard *shard, struct host *host, uint64_t time_us,
               const struct qres_effects *effects) {
    const struct sim_scenario *scenario = shard->world->scenario;
    struct disk *next;
    uint32_t draw;

    if (host->disks == NULL) {
        host->disks = calloc(DISKS, disk_size(shard));
        if (host->disks == NULL) {
            shard->result = QRES_E_MEMORY;
            return 0;
        }
    }
    QRES_ASSERT(effects->store_size <= disk_size(shard) - sizeof *next);
    next = disk_at(shard, host, DISK_NEXT);
    next->size = (uint16_t)effects->store_size;
    memcpy(next->bytes, effects->store, effects->store_size);
    shard->tally.writes++;
    if (effects->store_size > 8) { /* a slot follows its round */
        quotes_note(&shard->quotes, effects->store + 8, effects->store_size - 8,
                    time_us);
    }
    if (faults_strike(scenario, time_us) &&
        happens(qres_rng_u32(&host->fault_draws), scenario->faults.write_cut)) {
        /* Before or after the bytes were safe; the step was heard or not. */
        draw = qres_rng_u32(&host->fault_draws);
        if ((draw & 1) != 0) {
            disk_written(shard, host);
        }
        host->writes = 0;
        host_crash(shard, host, time_us);
        return (draw & 2) != 0;
    }
    host->writes = 1;
    host_plan(shard, host, EVENT_STORED, time_us + WRITE_US);
    return 0;
}

const struct disk *disk_read(struct shard *shard, struct host *host) {
    const struct sim_scenario *scenario = shard->world->scenario;
    const struct disk *disk;
    uint32_t draw;

    host->writes = 0;
    if (host->disks == NULL) {
        return NULL;
    }
    draw = qres_rng_u32(&host->fault_draws);
    if (happens(draw, scenario->faults.disk_lost)) {
        memset(host->disks, 0, DISKS * disk_size(shard));
    } else if (happens(draw, scenario->faults.disk_lost +
                                 scenario->faults.disk_old)) {
        copy(shard, host, DISK_NOW, DISK_OLD);
    }
    disk = disk_at(shard, host, DISK_NOW);
    return disk->size != 0 ? disk : NULL;
}
