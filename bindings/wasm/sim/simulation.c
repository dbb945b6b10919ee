/*
 * simulation.c: a swarm of the simulator that a page moves on and looks at.
 *
 * Bindings: wasm. It is the run that `qres-sim run` makes, with its digest: the
 * shipped node is on every host, and what it notes is written down for people.
 */
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "files.h"
#include "runs.h"
#include "shelf.h"

#define EXPORT(name) __attribute__((export_name(name)))

#define TEXT_MAX   65536 /* bytes of a scenario */
#define EVENTS_MAX 65536 /* kept until the page takes them */
#define NOBODY     (-1)  /* as UINT32_MAX, which sim_address_host has */

#define DIGEST_SIZE 16 /* bytes that are shown, as qres-sim does */

/*
 * What happened to a node: enum qres_note, or this: it tried a gene that it was
 * offered, which did not help.
 */
#define NOTE_REFUSED (1u << 31)
struct happening {
    double time_s;
    uint32_t node;
    uint32_t note;
    uint32_t value; /* REGIME: enum qres_regime */
    int32_t by;     /* the node that it came from, or NOBODY */
};

/* What is handed out: [nodes] each. */
struct picture {
    int32_t *places;    /* x, then y: 0..65535 */
    int32_t *healed_by; /* whose cure it took last, or NOBODY */
    uint32_t *cost;     /* bits a sample, Q8.8 */
    uint32_t *sent;     /* bytes so far */
    uint8_t *power;     /* enum sim_power */
    uint8_t *regime;    /* enum qres_regime */
    uint8_t *marks;     /* bits, as below */
};
enum {
    MARK_JOINED = 1,
    MARK_GENE = 2,
    MARK_LIAR = 4,
    MARK_ZONE = 8,
    MARK_AGREES = 16, /* same shared model as most */
    MARK_COSTLY = 32  /* a sample costs over a tenth more than in calm */
};

/* Where the storm is, 0..65535; radius 0: nowhere. */
struct storm {
    int32_t x;
    int32_t y;
    int32_t radius;
};

struct simulation {
    struct sim_scenarios scenarios;
    struct sim_scenario *scenario;
    struct sim_run run;
    struct sim_program node; /* the shipped one */
    struct picture picture;
    struct storm storm;
    struct sim_face *faces; /* [nodes] */
    uint32_t *bans;         /* [nodes], honest ones with proof that it lies */
    uint64_t *clocks;       /* [nodes], each node's own at world time 0 */
    struct happening *happenings;
    uint32_t happening_count;
    uint32_t missed; /* there was no room for them */
    bool is_judged;
    char digest[2 * DIGEST_SIZE + 1];
    char deeds[SIM_DEEDS_TEXT_SIZE];
};

static char problem[SIM_ERROR_SIZE];

EXPORT("error") const char *simulation_error(void) {
    return problem;
}

EXPORT("allocate") void *simulation_allocate(size_t size) {
    return malloc(size != 0 ? size : 1);
}

EXPORT("release") void simulation_release(void *memory) {
    free(memory);
}

/* ---- what nodes note ----------------------------------------------------- */

static void write_down(struct simulation *own, uint32_t host, uint64_t time_us,
                       const struct qres_notice *notice) {
    struct happening *next = &own->happenings[own->happening_count];
    uint32_t by = notice->author != 0 ? (uint32_t)notice->author - 1
                                      : sim_address_host(&notice->peer);

    if (notice->note == QRES_NOTE_CURED) {
        own->picture.healed_by[host] = (int32_t)by;
    }
    if (own->happening_count == EVENTS_MAX) {
        own->missed++;
        return;
    }
    own->happening_count++;
    *next = (struct happening){.time_s = (double)time_us / 1e6,
                               .node = host,
                               .note = notice->note,
                               .value = notice->value,
                               .by = (int32_t)by};
}

/* Genes that it ever tried: its own children, and those of others. */
static uint32_t count_trials(const struct simulation *own, uint32_t host) {
    const struct qres_mind *mind = sim_members_mind(own->run.members, host);

    return mind != NULL ? mind->evolution.counts.tried : 0;
}

/* The shipped node, with somebody who listens. */
static void step(void *context, uint32_t host, uint32_t worker,
                 const struct qres_node_event *event,
                 struct qres_effects *effects) {
    const uint32_t told = QRES_NOTE_REGIME | QRES_NOTE_CURED | QRES_NOTE_BAN |
                          QRES_NOTE_JOINED | QRES_NOTE_GENE;
    struct simulation *own = context;
    uint32_t trials = count_trials(own, host);
    struct qres_notice refused = {.note = NOTE_REFUSED};

    sim_members_healer(own->run.members, host, &refused.peer);
    own->node.step(own->node.context, host, worker, event, effects);
    if (event->kind == QRES_EVENT_START) {
        own->clocks[host] =
            event->now_us - sim_world_since(own->run.world, host);
        own->picture.healed_by[host] = NOBODY;
    }
    for (uint32_t i = 0; i < effects->notice_count; i++) {
        if ((effects->notices[i].note & told) != 0) {
            write_down(own, host, event->now_us - own->clocks[host],
                       &effects->notices[i]);
        }
    }
    if (event->kind != QRES_EVENT_SAMPLE && event->kind != QRES_EVENT_START &&
        count_trials(own, host) != trials &&
        (effects->notes & QRES_NOTE_CURED) == 0) {
        write_down(own, host, event->now_us - own->clocks[host], &refused);
    }
}

/* ---- from a scenario to a run -------------------------------------------- */

static const char *find_text(const char *name) {
    if (strchr(name, '=') != NULL) {
        return name;
    }
    for (size_t i = 0; i < sim_shelf_count; i++) {
        if (strcmp(sim_shelf[i].name, name) == 0) {
            return sim_shelf[i].text;
        }
    }
    return NULL;
}

/* Of a scenario with several; an empty name is the first. */
static struct sim_scenario *find_run(struct sim_scenarios *scenarios,
                                     const char *name) {
    for (uint32_t i = 0; i < scenarios->count && *name != '\0'; i++) {
        const char *slash = strrchr(scenarios->runs[i].name, '/');

        if (slash != NULL && strcmp(slash + 1, name) == 0) {
            return &scenarios->runs[i];
        }
    }
    return *name == '\0' ? &scenarios->runs[0] : NULL;
}

/* Lines of KEY=VALUE. */
static int make_changes(struct sim_scenario *scenario, char *lines) {
    for (char *line = strtok(lines, "\n"); line != NULL;
         line = strtok(NULL, "\n")) {
        char *mark = strchr(line, '=');

        if (mark == NULL) {
            (void)snprintf(problem, sizeof problem,
                           "invalid setting '%.40s': expected KEY=VALUE", line);
            return QRES_E_DATA;
        }
        *mark = '\0';
        if (sim_scenario_set(scenario, line, mark + 1, problem) != QRES_OK) {
            return QRES_E_DATA;
        }
    }
    return sim_scenario_check(scenario, problem);
}

static int choose(struct simulation *own, const char *name, const char *run,
                  char *changes) {
    const char *text = find_text(name);
    const char *title = text == name ? "scenario" : name;

    if (text == NULL) {
        (void)snprintf(problem, sizeof problem, "unknown scenario '%.80s'",
                       name);
        return QRES_E_FOUND;
    }
    if (sim_scenario_read(&own->scenarios, title, text, NULL, problem) !=
        QRES_OK) {
        return QRES_E_DATA;
    }
    own->scenario = find_run(&own->scenarios, run);
    if (own->scenario == NULL) {
        (void)snprintf(problem, sizeof problem, "%.80s: unknown run '%.80s'",
                       title, run);
        return QRES_E_FOUND;
    }
    if (make_changes(own->scenario, changes) != QRES_OK) {
        return QRES_E_DATA;
    }
    own->scenario->deeds.is_open = 1;
    return sim_files_open(own->scenario, problem);
}

static int make_room(struct simulation *own) {
    size_t nodes = own->scenario->world.nodes;
    struct picture *picture = &own->picture;

    picture->places = calloc(5 * nodes, sizeof *picture->places);
    picture->power = calloc(3 * nodes, 1);
    own->happenings = calloc(EVENTS_MAX, sizeof *own->happenings);
    own->clocks = calloc(nodes, sizeof *own->clocks);
    own->bans = calloc(nodes, sizeof *own->bans);
    own->faces = calloc(nodes, sizeof *own->faces);
    if (own->clocks == NULL || own->bans == NULL || own->faces == NULL ||
        picture->places == NULL || picture->power == NULL ||
        own->happenings == NULL) {
        return QRES_E_MEMORY;
    }
    picture->healed_by = picture->places + 2 * nodes;
    picture->cost = (uint32_t *)picture->healed_by + nodes;
    picture->sent = picture->cost + nodes;
    picture->regime = picture->power + nodes;
    picture->marks = picture->regime + nodes;
    for (uint32_t i = 0; i < nodes; i++) {
        struct sim_place place = sim_layout_place(own->scenario, i);

        picture->places[i] = place.x;
        picture->places[nodes + i] = place.y;
        picture->healed_by[i] = NOBODY;
    }
    return QRES_OK;
}

EXPORT("close") void simulation_close(struct simulation *own) {
    if (own != NULL) {
        sim_run_close(&own->run);
        if (own->scenario != NULL) {
            sim_files_close(own->scenario);
        }
        free(own->picture.places);
        free(own->picture.power);
        free(own->happenings);
        free(own->clocks);
        free(own->bans);
        free(own->faces);
        free(own);
    }
}

/*
 * `name`: a scenario of the shelf, or the text of one; `run`: one of its runs,
 * or "". `changes` is written to.
 */
EXPORT("open")
struct simulation *simulation_open(const char *name, const char *run,
                                   char *changes) {
    struct simulation *own = calloc(1, sizeof *own);
    int result = own != NULL ? choose(own, name, run, changes) : QRES_E_MEMORY;

    if (result == QRES_OK) {
        result = make_room(own);
    }
    if (result == QRES_OK) {
        result = sim_run_open(&own->run, own->scenario, NULL);
    }
    if (result == QRES_E_MEMORY) {
        (void)snprintf(problem, sizeof problem, "out of memory");
    }
    if (result != QRES_OK) {
        simulation_close(own);
        return NULL;
    }
    own->node = own->run.program;
    own->run.program = (struct sim_program){step, own};
    return own;
}

/* ---- a run --------------------------------------------------------------- */

EXPORT("nodes") uint32_t simulation_nodes(const struct simulation *own) {
    return own->scenario->world.nodes;
}

EXPORT("duration") double simulation_duration(const struct simulation *own) {
    return (double)own->scenario->world.time_us / 1e6;
}

EXPORT("now") double simulation_now(const struct simulation *own) {
    return (double)sim_world_now(own->run.world) / 1e6;
}

/* To this time, in seconds: 1: there is more, 0: the end, below 0: an error. */
EXPORT("step") int simulation_step(struct simulation *own, double until_s) {
    uint64_t until = (uint64_t)(until_s * 1e6 + 0.5);
    int result = own->is_judged ? 0 : 1;

    while (result == 1 && sim_world_now(own->run.world) < until) {
        result = sim_run_step(&own->run, until);
    }
    if (result == 0 && !own->is_judged) {
        sim_run_judge(&own->run);
        own->is_judged = true;
    }
    if (result < 0) {
        (void)snprintf(problem, sizeof problem, "out of memory");
    }
    return result;
}

/* Adds deeds, as the scenario's `world.deeds` has them; 0 if it can't be. */
EXPORT("act") int simulation_act(struct simulation *own, const char *text) {
    struct sim_deeds before = own->scenario->deeds;
    uint64_t now_us = sim_world_now(own->run.world);

    if (sim_deeds_add(own->scenario, text, now_us, problem) != QRES_OK ||
        sim_deeds_check(own->scenario, problem) != QRES_OK) {
        own->scenario->deeds = before;
        return 0;
    }
    if (sim_run_act(&own->run) != QRES_OK) {
        (void)snprintf(problem, sizeof problem, "out of memory");
        return 0;
    }
    return 1;
}

/* The text of all of them. */
EXPORT("deeds") const char *simulation_deeds(struct simulation *own) {
    sim_deeds_write(&own->scenario->deeds, own->deeds);
    return own->deeds;
}

/* The state that most have, if one has it (Boyer and Moore). */
static uint64_t find_common(const struct simulation *own) {
    uint64_t common = 0;
    uint32_t lead = 0;

    for (uint32_t i = 0; i < own->scenario->world.nodes; i++) {
        uint64_t digest = qres_load64(own->faces[i].digest);

        if (!own->faces[i].attacks) {
            common = lead == 0 ? digest : common;
            lead = common == digest ? lead + 1 : lead - 1;
        }
    }
    return common;
}

/* As the command counts who is healed; before it knows calm, nobody is ill. */
static bool is_costly(const struct sim_face *face) {
    return face->calm_cost != 0 &&
           10 * (uint64_t)face->cost > 11 * (uint64_t)face->calm_cost;
}

EXPORT("storm") const struct storm *simulation_storm(struct simulation *own) {
    struct sim_place place = {0, 0};

    own->storm.radius =
        sim_zone_place(own->scenario, sim_world_now(own->run.world), &place);
    own->storm.x = place.x;
    own->storm.y = place.y;
    return &own->storm;
}

/* By node, as of the last look. */
EXPORT("bans") const uint32_t *simulation_bans(const struct simulation *own) {
    return own->bans;
}

EXPORT("look") const struct picture *simulation_look(struct simulation *own) {
    struct sim_run *run = &own->run;
    const struct picture *picture = &own->picture;
    uint64_t now_us = sim_world_now(run->world);
    uint64_t round = sim_round(run->scenario, now_us);
    uint64_t common;

    memset(own->bans, 0, run->scenario->world.nodes * sizeof *own->bans);
    for (uint32_t i = 0; i < run->scenario->world.nodes; i++) {
        sim_members_glance(run->members, i, round, &own->faces[i]);
        if (own->faces[i].banned != 0 && !own->faces[i].attacks) {
            sim_members_count_bans(run->members, i, own->bans);
        }
    }
    common = find_common(own);
    for (uint32_t i = 0; i < run->scenario->world.nodes; i++) {
        const struct sim_face *face = &own->faces[i];
        bool agrees = face->authors != 0 && qres_load64(face->digest) == common;

        picture->power[i] = (uint8_t)sim_world_power(run->world, i);
        picture->regime[i] = face->regime;
        picture->cost[i] = face->cost;
        picture->sent[i] = (uint32_t)sim_world_sent(run->world, i);
        picture->marks[i] =
            (uint8_t)((face->join == QRES_JOIN_SYNCED ? MARK_JOINED : 0) |
                      (face->evolved ? MARK_GENE : 0) |
                      (face->attacks ? MARK_LIAR : 0) |
                      (sim_zone_covers(run->scenario, i, now_us) ? MARK_ZONE
                                                                 : 0) |
                      (agrees ? MARK_AGREES : 0) |
                      (is_costly(face) ? MARK_COSTLY : 0));
    }
    return picture;
}

EXPORT("happenings")
const struct happening *simulation_happenings(const struct simulation *own) {
    return own->happenings;
}

/* How many; they are forgotten then, but not yet overwritten. */
EXPORT("take_happenings") uint32_t simulation_take(struct simulation *own) {
    uint32_t count = own->happening_count;

    own->happening_count = 0;
    return count;
}

/* ---- verdict ------------------------------------------------------------- */

static const char *put_hex(struct simulation *own, const uint8_t *bytes) {
    for (unsigned i = 0; i < DIGEST_SIZE; i++) {
        (void)snprintf(own->digest + (size_t)2 * i, 3, "%02x", bytes[i]);
    }
    return own->digest;
}

/*
 * Of all that happened so far: `qres-sim run` prints the same if `world.stop`
 * is now.
 */
EXPORT("digest") const char *simulation_digest(struct simulation *own) {
    uint8_t bytes[QRES_BLAKE3_SIZE];
    const struct qres_part part = {bytes, sizeof bytes};
    uint8_t all[QRES_BLAKE3_SIZE];

    sim_world_digest(own->run.world, bytes);
    qres_blake3_short(&part, 1, all);
    return put_hex(own, all);
}

EXPORT("findings") uint32_t simulation_findings(const struct simulation *own) {
    return own->run.verdict.count;
}

EXPORT("finding")
const char *simulation_finding(const struct simulation *own, uint32_t index) {
    return own->run.verdict.findings[index].text;
}

EXPORT("is_broken")
uint32_t simulation_is_broken(const struct simulation *own, uint32_t index) {
    return own->run.verdict.findings[index].broken;
}

EXPORT("measurements")
uint32_t simulation_measurements(const struct simulation *own) {
    return own->run.verdict.measurement_count;
}

EXPORT("measurement")
const char *simulation_measurement(const struct simulation *own,
                                   uint32_t index) {
    return own->run.verdict.measurements[index];
}
