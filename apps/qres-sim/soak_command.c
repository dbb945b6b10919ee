/*
 * soak_command.c: draws runs until one fails.
 *
 * Program: qres-sim. What is drawn is written as the options of `run`, so that
 * the command which repeats a run is the run itself.
 */
#include <stdlib.h>
#include <string.h>

#include "outcome.h"
#include "qres/fix.h"
#include "shelf.h"
#include "wall_clock.h"

#define DRAWS_MAX 9 /* 5 faults, and what follows from them */
#define DRAW_SIZE 48

/* Faults that any scenario must bear: KEY=1..range UNIT. */
static const struct {
    const char *key;
    const char *unit;
    uint32_t range;
} faults[] = {
    {"links.loss", "%", 50},       {"links.duplicate", "%", 20},
    {"links.reorder", "%", 20},    {"faults.clock", "%", 40},
    {"links.jitter", "ms", 250},   {"faults.write_cut", "%", 50},
    {"faults.disk_lost", "%", 50}, {"faults.disk_old", "%", 50},
    {"swarm.speakers", "", 32},    {"attack.share", "%", 30},
};
#define FAULT_COUNT (sizeof faults / sizeof faults[0])
#define FAULTS_MAX  5

struct draw {
    struct sim_options options;
    char seed[16];
    char texts[DRAWS_MAX][DRAW_SIZE];
};

static void add_draw(struct draw *draw, const char *key, uint32_t value,
                     const char *unit) {
    char *text = draw->texts[draw->options.change_count];

    (void)snprintf(text, DRAW_SIZE, "%s=%u%s", key, value, unit);
    draw->options.changes[draw->options.change_count++] = text;
}

static void make_draw(struct draw *draw, const struct sim_options *options,
                      struct qres_rng *rng) {
    uint32_t count = (uint32_t)qres_rng_below(rng, FAULTS_MAX + 1);

    memset(draw, 0, sizeof *draw);
    draw->options.threads = options->threads;
    draw->options.quiet = true;
    (void)snprintf(draw->seed, sizeof draw->seed, "%u",
                   (unsigned)qres_rng_below(rng, 1000000) + 1);
    draw->options.seed = draw->seed;
    for (uint32_t i = 0; i < count; i++) {
        size_t fault = (size_t)qres_rng_below(rng, FAULT_COUNT);

        add_draw(draw, faults[fault].key,
                 1 + (uint32_t)qres_rng_below(rng, faults[fault].range),
                 faults[fault].unit);
    }
}

/*
 * Faults end half-way from where they begin, so that it can be judged what they
 * leave behind. Equal states are promised one gossip time later, and that time
 * is the policy's to choose: slots spread as much slower as more gets lost, and
 * twice so if they travel in pieces, which must all arrive. Such frames carry
 * no more speakers than the scenario has.
 */
static void keep_pace(struct draw *draw, const struct sim_scenario *calm,
                      const struct sim_scenario *drawn) {
    uint64_t rounds = calm->world.time_us / calm->swarm.period_us;
    uint64_t ripening = calm->swarm.ripening;
    uint64_t after = calm->check.equal_after;
    uint64_t begin = calm->faults.from_us / calm->swarm.period_us;
    const struct qres_swarm_policy policy = {
        .datagram = (uint16_t)calm->swarm.datagram};
    int is_cut = qres_policy_room(&policy) > policy.datagram;

    for (int i = 0; i <= is_cut && drawn->links.loss > calm->links.loss; i++) {
        uint64_t left = SIM_ALL - drawn->links.loss;

        ripening = (ripening * (SIM_ALL - calm->links.loss) + left - 1) / left;
    }
    if (ripening != calm->swarm.ripening) {
        add_draw(draw, "swarm.ripening", (uint32_t)ripening, "");
    }
    if (is_cut && drawn->swarm.speakers > calm->swarm.speakers) {
        add_draw(draw, "swarm.speakers", calm->swarm.speakers, "");
    }
    if (calm->check.equal != 0 && after < ripening) {
        after = ripening;
        add_draw(draw, "check.equal_after", (uint32_t)after, "");
    }
    add_draw(draw, "faults.until", (uint32_t)(begin + rounds - after) / 2,
             " rounds");
}

/* Claims about costs and gains hold for the faults of their scenario only. */
static void keep_promises(struct session *session) {
    for (uint32_t i = 0; i < session->scenarios.count; i++) {
        struct sim_check_part *check = &session->scenarios.runs[i].check;

        *check = (struct sim_check_part){.equal = check->equal,
                                         .equal_after = check->equal_after,
                                         .changed = check->changed,
                                         .joined = check->joined,
                                         .blamed = SIM_ALL};
        if (session->scenarios.runs[i].committee.coefficients != 0) {
            memset(check, 0, sizeof *check); /* only safety is unconditional */
        }
    }
}

/* Leaves one run of the session's scenario. */
static void keep_run(struct session *session, uint32_t one) {
    struct sim_scenario chosen = session->scenarios.runs[one];

    session->scenarios.runs[one] = session->scenarios.runs[0];
    session->scenarios.runs[0] = chosen;
    session->scenarios.count = 1;
}

/* Opens a scenario with the faults that were drawn; one of its runs counts. */
static enum exit_code draw_run(struct session *session, struct draw *draw,
                               struct qres_rng *rng, uint32_t *one) {
    const char *name = sim_shelf[qres_rng_below(rng, sim_shelf_count)].name;
    struct sim_options options = {.quiet = true};
    enum exit_code code = session_open(session, &options, name);
    char error[SIM_ERROR_SIZE];
    struct sim_scenario calm;
    struct sim_scenario drawn;

    if (code != EXIT_CODE_DONE) {
        return code;
    }
    *one = (uint32_t)qres_rng_below(rng, session->scenarios.count);
    calm = session->scenarios.runs[*one];
    session_close(session);
    drawn = calm;
    for (uint32_t i = 0; i < draw->options.change_count; i++) {
        (void)session_change(&drawn, draw->options.changes[i], error);
    }
    if (calm.committee.coefficients != 0) {
        /* An aggregator that forgets its vote counts as Byzantine. */
        add_draw(draw, "faults.disk_old", 0, "%");
        add_draw(draw, "faults.until",
                 (uint32_t)(calm.world.time_us / calm.swarm.period_us),
                 " rounds");
    } else {
        keep_pace(draw, &calm, &drawn);
    }
    return session_open(session, &draw->options, name);
}

static enum exit_code run_draw(struct session *session, struct draw *draw,
                               struct qres_rng *rng) {
    uint32_t one = 0;
    enum exit_code code = draw_run(session, draw, rng, &one);

    if (code == EXIT_CODE_DONE) {
        keep_run(session, one);
        keep_promises(session);
        code = session_run(session);
    }
    return code;
}

enum exit_code run_soak(const struct sim_options *options) {
    struct session *session = malloc(sizeof *session);
    double end = monotonic_s() + 60.0 * options->minutes;
    enum exit_code code = EXIT_CODE_DONE;
    unsigned runs = 0;
    struct qres_rng rng;
    struct draw draw;

    if (session == NULL) {
        return say(EXIT_CODE_FAULT, "out of memory");
    }
    qres_rng_init(
        &rng, options->seed != NULL ? strtoul(options->seed, NULL, 10) : 1, 0);
    while (code == EXIT_CODE_DONE && monotonic_s() < end) {
        make_draw(&draw, options, &rng);
        code = run_draw(session, &draw, &rng);
        runs++;
        if (!options->quiet && code == EXIT_CODE_DONE) {
            (void)printf("%4u  %s  %.1f s  ", runs,
                         session->violations == 0 ? "ok  " : "FAIL",
                         session->outcomes[0].seconds);
            print_replay(stdout, &draw.options, &session->scenarios.runs[0]);
            (void)printf("\n");
            (void)fflush(stdout);
        }
        if (code == EXIT_CODE_DONE && session->violations != 0) {
            code = EXIT_CODE_NO;
        }
        session_close(session);
    }
    if (!options->quiet && code == EXIT_CODE_DONE) {
        (void)printf("All checks passed in %u runs.\n", runs);
    }
    free(session);
    return code;
}
