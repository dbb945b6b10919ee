/*
 * swarm_init.c: qres swarm init: creates a swarm and its join files.
 *
 * Program: qres.
 */
#include "swarm_actions.h"
#include "wall_clock.h"

#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "analysis_hourly.h"
#include "certificate_file.h"
#include "day_files.h"
#include "issuer.h"
#include "mask_round.h"
#include "qres/neighbourhood.h"
#include "qres/watch.h"
#include "swarm_contacts.h"
#include "swarm_founding.h"
#include "swarm_traffic.h"
#include "swarm_training.h"

#define STEP_USUAL 100000 /* millionths */

#define VECTOR_NODES 16 /* the default of --nodes in a vector swarm */

/* By enum swarm_network. */
static const char *const losses[] = {"50 %", "70 %", "90 %", "5 %"};

/* A number of millionths up to `end`; false: there is none. */
static bool read_millionths(const char *text, const char *end,
                            int64_t *millionths) {
    char *rest;
    double number = strtod(text, &rest);

    if (rest != end || rest == text || !(fabs(number) <= 1e12)) {
        return false;
    }
    *millionths = (int64_t)round(number * 1e6);
    return true;
}

/* "temp_c", "temp_c:0.1" or "pressure:0.1@1000" */
static bool read_column(struct join_column *column, const char *text,
                        size_t size) {
    const char *end = text + size;
    const char *colon = memchr(text, ':', size);
    const char *at =
        colon == NULL ? NULL : memchr(colon, '@', (size_t)(end - colon));
    int64_t step = STEP_USUAL;

    *column = (struct join_column){.middle = 0};
    size = colon == NULL ? size : (size_t)(colon - text);
    if (size == 0 || size > JOIN_NAME_SIZE ||
        (colon != NULL &&
         !read_millionths(colon + 1, at == NULL ? end : at, &step)) ||
        (at != NULL && !read_millionths(at + 1, end, &column->middle)) ||
        step <= 0 || step > UINT32_MAX) {
        return false;
    }
    memcpy(column->name, text, size);
    column->step = (uint32_t)step;
    return true;
}

static enum exit_code read_neighbours(struct swarm_founding *founding,
                                      const char *list) {
    if (list != NULL && !archive_is_name(founding->name)) {
        return say_usage(
            "swarm",
            "invalid swarm name '%s': with --neighbours it also names a "
            "stream, so use only letters, digits, '-', '_' and '.'",
            founding->name);
    }
    for (bool is_more = list != NULL; is_more;) {
        size_t size = strcspn(list, ",");

        if (founding->column_count == JOIN_COLUMNS) {
            return say_usage("swarm", "--neighbours accepts at most %d columns",
                             JOIN_COLUMNS);
        }
        if (!read_column(&founding->columns[founding->column_count], list,
                         size)) {
            return say_usage(
                "swarm",
                "invalid --neighbours value '%.*s': expected NAME, NAME:STEP "
                "or NAME:STEP@MIDDLE, as in pressure:0.1@1000",
                (int)size, list);
        }
        founding->column_count++;
        is_more = list[size] == ',';
        list += size + is_more;
    }
    return EXIT_CODE_DONE;
}

/* "6,2" or "none" */
static enum exit_code read_kinds(struct swarm_founding *founding,
                                 const char *list) {
    const char *all = list;
    uint32_t machines = 0;

    if (list != NULL && strcmp(list, "none") == 0) {
        list = "1"; /* each node that is not listed is a kind of its own */
    }
    for (unsigned i = 0; list != NULL && *list != '\0'; i++) {
        size_t size = strcspn(list, ",");
        unsigned long count = strtoul(list, NULL, 10);

        if (i == SWARM_KINDS || strspn(list, "0123456789") != size ||
            count == 0 || count > founding->nodes - machines) {
            return say_usage(
                "swarm",
                "invalid --kinds value '%s': expected up to %d node counts "
                "whose sum is at most --nodes, as in 6,2, or none",
                all, SWARM_KINDS);
        }
        founding->kinds[i] = (uint32_t)count;
        machines += founding->kinds[i];
        list += size + (list[size] == ',');
    }
    return EXIT_CODE_DONE;
}

static enum exit_code check_rounds(const struct swarm_founding *founding) {
    if (founding->column_count == 0) {
        return founding->period_s <= 24 * SWARM_HOUR_S
                   ? EXIT_CODE_DONE
                   : say_usage("swarm",
                               "invalid --round value '%u': expected 1 to "
                               "86400 seconds",
                               (unsigned)founding->period_s);
    }
    if (founding->nodes < 3 || founding->nodes > QRES_NEIGHBOURS_MAX) {
        return say_usage(
            "swarm",
            "invalid --nodes value '%u': --neighbours requires 3 to %d nodes",
            (unsigned)founding->nodes, QRES_NEIGHBOURS_MAX);
    }
    return founding->period_s % SWARM_HOUR_S == 0 &&
                   founding->period_s <= 24 * SWARM_HOUR_S &&
                   founding->period_s / SWARM_HOUR_S * founding->column_count <=
                       QRES_DIMENSION_MAX
               ? EXIT_CODE_DONE
               : say_usage("swarm",
                           "invalid --round value '%u': --neighbours requires "
                           "a multiple of 3600 up to 86400, and hours times "
                           "columns must not exceed %d",
                           (unsigned)founding->period_s, QRES_DIMENSION_MAX);
}

/* Checks the options that choose the model and its aggregation. */
static enum exit_code check_model_options(const struct swarm_founding *founding,
                                          const struct options *options) {
    const char *given = founding->is_forecast        ? "--forecast"
                        : founding->length != 0      ? "--vector"
                        : founding->aggregation != 0 ? "--aggregation"
                        : founding->no_freshness     ? "--no-freshness"
                        : founding->short_storms     ? "--short-storms"
                                                     : NULL;

    if (given != NULL && options->neighbours != NULL) {
        return say_usage("swarm",
                         "%s cannot be combined with --neighbours, because a "
                         "neighbourhood has no model; create two swarms",
                         given);
    }
    if (founding->is_forecast &&
        (options->vector != 0 || options->norm != NULL)) {
        return say_usage("swarm",
                         "%s cannot be combined with --forecast, which defines "
                         "the vector; omit it",
                         options->vector != 0 ? "--vector" : "--norm");
    }
    if (founding->length == 0) {
        return options->norm == NULL
                   ? EXIT_CODE_DONE
                   : say_usage("swarm",
                               "--norm requires --vector N or --model FILE");
    }
    if (founding->length > QRES_LENGTH_MAX) {
        return say_usage("swarm",
                         "invalid --vector value '%u': expected 1 to %d "
                         "weights; use --model for more",
                         (unsigned)founding->length, QRES_LENGTH_MAX);
    }
    if (founding->nodes > QRES_SPEAKERS_MAX) {
        return say_usage(
            "swarm",
            "invalid --nodes value '%u': --forecast supports at most %d nodes",
            (unsigned)founding->nodes, QRES_SPEAKERS_MAX);
    }
    return options->kinds == NULL
               ? EXIT_CODE_DONE
               : say_usage(
                     "swarm",
                     "--kinds does not apply to a vector swarm, whose nodes do "
                     "not evaluate updates on their own sensors; omit it");
}

static enum exit_code read_norm(struct swarm_founding *founding,
                                const char *text) {
    int64_t millionths;

    if (text == NULL) {
        return EXIT_CODE_DONE;
    }
    if (!read_millionths(text, text + strlen(text), &millionths) ||
        millionths < 1000 || millionths > INT16_MAX * INT64_C(1000000)) {
        return say_usage(
            "swarm",
            "invalid --norm value '%s': expected a number from 0.001 to %d",
            text, INT16_MAX);
    }
    /* Rounded up, so that a norm of exactly this value is accepted. */
    founding->norm = (uint32_t)((millionths * 65536 + 999999) / 1000000);
    return EXIT_CODE_DONE;
}

/* What can be told of a column, so that nobody finds out in ten days. */
static void report_columns(const struct swarm_founding *founding) {
    for (unsigned i = 0; i < founding->column_count; i++) {
        const struct join_column *column = &founding->columns[i];
        double reach = (double)column->step / 1e6 * QRES_WORD_MOST / 16;
        double middle = (double)column->middle / 1e6;

        printf("column %s: readings from %.6g to %.6g\n", column->name,
               middle - reach, middle + reach);
    }
}

static const char *const rules[] = {[QRES_RULE_TRIMMED] = "trimmed mean",
                                    [QRES_RULE_CLIPPED] = "clipped mean",
                                    [QRES_RULE_MEAN] = "plain mean"};

static void warn_of_plain_mean(void) {
    printf("warning: the plain mean is not robust: one faulty or malicious "
           "node controls the global model; use --aggregation clipped "
           "unless you trust every node\n");
}

/* With long steps, an epoch can far exceed the requested validity. */
static void report_expiry(const struct swarm_founding *founding,
                          const struct qres_swarm_policy *policy) {
    uint64_t last = certificate_epoch(
        policy, policy->start_us + founding->validity_s * 1000000);
    uint64_t end_s = certificate_epoch_start_us(policy, last + 1) / 1000000;

    printf("certificates expire %s: --validity is rounded up to a multiple of "
           "%d steps\n",
           UTC_TEXT((int64_t)end_s, DAY), QRES_EPOCH_ROUNDS);
}

static void report_committee(const struct swarm_founding *founding,
                             const struct qres_swarm_policy *policy) {
    const struct qres_training *training = &founding->training;

    printf("created swarm %s: %u nodes, training steps of %u s", founding->name,
           (unsigned)founding->nodes, (unsigned)founding->period_s);
    if (founding->period_s > SWARM_HOUR_S) {
        printf(" (%.4g h)", founding->period_s / (double)SWARM_HOUR_S);
    }
    putchar('\n');
    report_training(founding);
    printf("aggregation: %s\n", training->is_masked
                                    ? "secure, with the plain mean"
                                    : rules[training->rule]);
    if (training->rule == QRES_RULE_MEAN && !training->is_masked) {
        warn_of_plain_mean();
    }
    if (founding->validity_s != 0) {
        report_expiry(founding, policy);
    }
}

static void report_model(const struct swarm_founding *founding,
                         const struct qres_swarm_policy *policy) {
    unsigned rounds = qres_policy_step_rounds(policy);
    unsigned shards = qres_policy_shards(policy);

    if (founding->length != 0) {
        printf("vector of %u weight%s in %u shard%s, norm at most %.6g\n",
               (unsigned)founding->length, founding->length == 1 ? "" : "s",
               shards, shards == 1 ? "" : "s",
               floor(policy->norm / 65.536) / 1000);
        printf("a training step lasts %u s (%u rounds)\n",
               rounds * (unsigned)founding->period_s, rounds);
    }
    if (founding->is_forecast) {
        printf("recorders with %d days of history share forecast weights for "
               "the column that --speaks names\n",
               FORECAST_SHARING_MIN / 24);
    }
    printf("aggregation: %s%s%s\n", rules[qres_policy_rule(policy)],
           (policy->reserved & QRES_POLICY_FRESHNESS) != 0
               ? " with freshness decay"
               : "",
           founding->short_storms ? "; updates in Q8.8 during storms" : "");
    if (qres_policy_rule(policy) == QRES_RULE_MEAN) {
        warn_of_plain_mean();
    }
}

static void report_gossip(const struct swarm_founding *founding,
                          const struct qres_swarm_policy *policy) {
    if (founding->column_count != 0) {
        printf("created neighbourhood %s: %u nodes, rounds of %u h; fault "
               "detection starts after %d days\n",
               founding->name, (unsigned)founding->nodes,
               (unsigned)founding->period_s / SWARM_HOUR_S,
               QRES_WATCH_READY / 24);
        report_columns(founding);
    } else {
        printf("created swarm %s: %u node%s, rounds of %u s, packet loss up to "
               "%s\n",
               founding->name, (unsigned)founding->nodes,
               founding->nodes == 1 ? "" : "s", (unsigned)founding->period_s,
               losses[founding->network]);
    }
    if (policy->reserved != 0) {
        report_model(founding, policy);
    }
}

static void report(const struct swarm_founding *founding,
                   const struct qres_swarm_policy *policy,
                   const struct options *options) {
    int digits = swarm_founding_digits(founding->nodes);

    if (qres_policy_is_committee(policy)) {
        report_committee(founding, policy);
    } else {
        report_gossip(founding, policy);
    }
    report_traffic(founding, policy, options);
    advise_longer_rounds(founding, options);
    if (founding->is_masked && !qres_policy_is_committee(policy)) {
        printf("warning: these figures exclude secure aggregation, which adds "
               "traffic\n");
    }
    if (options->network != 0) {
        printf("warning: the traffic figures assume no packet loss; at %s "
               "loss, nodes can send twice as much or more\n",
               losses[founding->network]);
    }
    if (founding->column_count == 0 && founding->nodes < 5 &&
        !qres_policy_is_committee(policy)) {
        printf("warning: a global model requires at least 5 nodes; create the "
               "swarm with --nodes 5 or more to get one, or train your own "
               "model on fewer with `qres swarm create`\n");
    }
    if (options->contacts == NULL && founding->contacts.count != 0) {
        printf("warning: without --contacts, nodes look for each other at %s, "
               "so they must all run on one machine\n",
               LOCAL_CONTACT);
    }
    printf("%s/authority.key: certificate authority key; do not copy it to the "
           "nodes\n",
           founding->name);
    if (founding->nodes == 1) {
        printf("%s/node-%0*d.join: join file; copy it to the node\n",
               founding->name, digits, 1);
    } else {
        printf("%s/node-%0*d.join to node-%0*u.join: join files; copy one to "
               "each node\n",
               founding->name, digits, 1, digits, (unsigned)founding->nodes);
    }
}

static enum exit_code
check_name_and_size(const struct swarm_founding *founding) {
    if (strchr(founding->name, '/') != NULL || founding->name[0] == '\0' ||
        founding->name[0] == '.' || strlen(founding->name) > JOIN_NAME_SIZE) {
        return say_usage("swarm",
                         "invalid swarm name '%s': expected 1 to %d bytes, "
                         "without '/' or a leading '.'",
                         founding->name, JOIN_NAME_SIZE);
    }
    if (founding->nodes == 0) {
        return say_usage("swarm", "init requires --nodes N");
    }
    if (founding->nodes > SWARM_NODES_MAX) {
        return say_usage("swarm",
                         "invalid --nodes value '%u': expected 1 to %d",
                         (unsigned)founding->nodes, SWARM_NODES_MAX);
    }
    return EXIT_CODE_DONE;
}

/* The join files are in the same directory and get the same mode. */
static void warn_if_keys_exposed(const char *directory) {
    char path[ISSUER_PATH_SIZE];

    (void)snprintf(path, sizeof path, "%s/authority.key", directory);
    say_if_exposed(path, "all private keys of the swarm");
}

static enum exit_code read_gossip(struct swarm_founding *founding,
                                  const struct options *options) {
    if (check_model_options(founding, options) != EXIT_CODE_DONE ||
        read_neighbours(founding, options->neighbours) != EXIT_CODE_DONE ||
        check_rounds(founding) != EXIT_CODE_DONE) {
        return EXIT_CODE_USAGE;
    }
    if (founding->is_masked && founding->nodes < QRES_STATE_AUTHORS_MIN) {
        return say_usage("swarm",
                         "invalid --nodes value '%u': secure aggregation "
                         "requires at least %d",
                         (unsigned)founding->nodes, QRES_STATE_AUTHORS_MIN);
    }
    return read_kinds(founding, options->kinds);
}

/* --vector uses gossip where that suffices, because it requires no quorum. */
static bool requires_committee(const struct swarm_founding *founding,
                               const struct options *options) {
    return find_training_option(options) != NULL ||
           (options->vector != 0 && (founding->nodes > QRES_SPEAKERS_MAX ||
                                     gossip_exceeds_budget(founding, options)));
}

static enum exit_code read_masks(struct swarm_founding *founding,
                                 const struct options *options,
                                 struct roster_founding *roster) {
    enum exit_code code = read_roster_options(options, 0, roster);

    roster->removes_noise = !(roster->noise.epsilon > 0);
    founding->masks.share = roster->share;
    founding->masks.group_max = roster->most != 0           ? roster->most
                                : has_shared_noise(options) ? MASK_GROUP_MAX
                                                            : ROSTER_GROUP;
    return code;
}

enum exit_code write_swarm(const struct swarm_founding *founding,
                           struct qres_swarm_policy *policy) {
    struct fault fault = {0};

    if (swarm_found(founding, &fault) != QRES_OK ||
        swarm_founding_policy(founding, policy) != QRES_OK) {
        return fault_say(&fault, founding->name);
    }
    warn_if_keys_exposed(founding->name);
    check_contacts(&founding->contacts, policy->period_us);
    return EXIT_CODE_DONE;
}

/* A masked swarm cannot run without its roster, so both are made or neither. */
static enum exit_code create_swarm(const struct swarm_founding *founding,
                                   const struct roster_founding *roster,
                                   const struct options *options) {
    bool is_masked = founding->is_masked;
    struct qres_swarm_policy policy;
    struct roster_summary summary;
    struct fault fault = {0};
    enum exit_code code = write_swarm(founding, &policy);

    if (code != EXIT_CODE_DONE) {
        return code;
    }
    if (is_masked && roster_found(roster, &summary, &fault) != QRES_OK) {
        swarm_founding_undo(founding);
        return fault_say(&fault, founding->name);
    }
    if (!options->quiet) {
        report(founding, &policy, options);
    }
    if (is_masked) {
        report_roster(options, &summary);
    }
    return EXIT_CODE_DONE;
}

enum exit_code run_swarm_init(const struct options *options) {
    bool is_vector =
        options->forecast || options->vector != 0 || options->model != NULL;
    bool has_default_contact = is_vector && options->contacts == NULL;
    struct swarm_founding founding = {
        .nodes =
            options->nodes == 0 && is_vector ? VECTOR_NODES : options->nodes,
        .network = options->network != 0 ? options->network - 1 : SWARM_WIFI,
        .period_s = options->round != 0 ? options->round
                    : options->forecast || options->neighbours != NULL
                        ? SWARM_HOUR_S
                        : SWARM_PERIOD_S,
        .start_us = (uint64_t)wall_clock_s() * 1000000,
        .length = options->forecast ? FORECAST_VECTOR_LENGTH : options->vector,
        .is_forecast = options->forecast,
        .aggregation = options->aggregation,
        .no_freshness = options->no_freshness,
        .is_masked = is_masked_init(options),
        .short_storms = options->short_storms};
    struct roster_founding roster = {0};
    enum exit_code code;

    founding.name = options->operands[1];
    code = check_name_and_size(&founding);
    if (code == EXIT_CODE_DONE) {
        code = read_validity("swarm", options, &founding.validity_s);
    }
    if (code == EXIT_CODE_DONE) {
        code = read_norm(&founding, options->norm);
    }
    if (code == EXIT_CODE_DONE) {
        code = requires_committee(&founding, options)
                   ? read_training(&founding, options)
                   : read_gossip(&founding, options);
    }
    if (code == EXIT_CODE_DONE && founding.is_masked) {
        code = read_masks(&founding, options, &roster);
    }
    if (code == EXIT_CODE_DONE) {
        code = read_traffic_options(&founding, options);
    }
    if (code == EXIT_CODE_DONE) {
        code = read_contacts(&founding.contacts, has_default_contact
                                                     ? LOCAL_CONTACT
                                                     : options->contacts);
    }
    return code == EXIT_CODE_DONE ? create_swarm(&founding, &roster, options)
                                  : code;
}
