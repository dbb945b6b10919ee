/*
 * swarm_traffic.c: the traffic options and estimates of qres swarm init.
 *
 * Program: qres.
 */
#include "swarm_traffic.h"

#include <inttypes.h>
#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base_cli.h"
#include "base_collections.h"
#include "mask_storage.h"
#include "model_file.h"
#include "swarm_plan.h"

enum { REPORTED_STEPS = 30, ADVISED_ROUND_S = 300 };

static enum exit_code read_publishers(struct swarm_founding *founding,
                                      const char *text) {
    uint64_t count;

    if (text == NULL) {
        return EXIT_CODE_DONE;
    }
    if (strcmp(text, "all") == 0) {
        founding->publishers = SWARM_PUBLISHERS_ALL;
        return founding->nodes <= SWARM_ALL_NODES_MAX
                   ? EXIT_CODE_DONE
                   : say_usage("swarm",
                               "--publishers all supports at most %d nodes, "
                               "not %u; give a number from 1 to %d",
                               SWARM_ALL_NODES_MAX, (unsigned)founding->nodes,
                               QRES_SPEAKERS_MAX);
    }
    count = scalar_parse_count(text, QRES_SPEAKERS_MAX);
    if (count == 0) {
        return say_usage("swarm",
                         "invalid --publishers value '%s': expected 1 to %d, "
                         "or all",
                         text, QRES_SPEAKERS_MAX);
    }
    if ((founding->length != 0 || founding->column_count != 0) &&
        count < founding->nodes) {
        return say_usage(
            "swarm",
            "invalid --publishers value '%s': every node of a %s "
            "publishes; omit the option",
            text, founding->length != 0 ? "vector swarm" : "neighbourhood");
    }
    founding->publishers = (uint32_t)count;
    return EXIT_CODE_DONE;
}

static int fit_budget(struct swarm_founding *founding,
                      const struct options *options, uint64_t budget,
                      uint64_t *smallest) {
    if (options->network == 0) {
        founding->network = SWARM_RELIABLE;
    }
    return swarm_fit_budget(founding, budget, smallest);
}

bool gossip_exceeds_budget(const struct swarm_founding *founding,
                           const struct options *options) {
    struct swarm_founding trial = *founding;
    uint64_t budget;
    uint64_t smallest;

    return options->daily_bytes != NULL &&
           byte_size_read(options->daily_bytes, &budget) &&
           (founding->nodes < QRES_STATE_AUTHORS_MIN ||
            fit_budget(&trial, options, budget, &smallest) != QRES_OK);
}

static enum exit_code read_budget(struct swarm_founding *founding,
                                  const struct options *options) {
    const char *chosen = options->round != 0           ? "--round"
                         : options->publishers != NULL ? "--publishers"
                                                       : NULL;
    uint64_t budget;
    uint64_t smallest;
    int result;

    if (!byte_size_read(options->daily_bytes, &budget)) {
        return say_usage("swarm", "invalid --daily-bytes value '%s': %s",
                         options->daily_bytes, BYTE_SIZE_EXPECTED);
    }
    if (founding->nodes < QRES_STATE_AUTHORS_MIN &&
        founding->column_count == 0 && founding->training.coefficients == 0) {
        return say_usage("swarm",
                         "invalid --nodes value '%u': --daily-bytes requires "
                         "at least %d nodes, as does a global model",
                         (unsigned)founding->nodes, QRES_STATE_AUTHORS_MIN);
    }
    result = fit_budget(founding, options, budget, &smallest);
    if (chosen != NULL) {
        return say_usage("swarm",
                         "%s cannot be combined with --daily-bytes, which "
                         "chooses it; omit one of them. This swarm can meet a "
                         "budget of %" PRIu64 " bytes or more",
                         chosen, smallest);
    }
    return result == QRES_OK
               ? EXIT_CODE_DONE
               : say_usage("swarm",
                           "invalid --daily-bytes value '%s': too small for "
                           "this swarm; use %" PRIu64 " or more",
                           options->daily_bytes, smallest);
}

enum exit_code read_traffic_options(struct swarm_founding *founding,
                                    const struct options *options) {
    return options->daily_bytes != NULL
               ? read_budget(founding, options)
               : read_publishers(founding, options->publishers);
}

const char *format_traffic(double bytes, char out[QUANTITY_SIZE]) {
    static const char *const units[] = {"KB", "MB", "GB"};
    double value = bytes / 1000;
    unsigned unit = 0;

    for (; value >= 999.5 && unit < 2; unit++) {
        value /= 1000;
    }
    (void)snprintf(out, QUANTITY_SIZE, "%.*f %s", value < 9.95, value,
                   units[unit]);
    return out;
}

const char *format_duration(double seconds, char out[QUANTITY_SIZE]) {
    static const struct {
        const char *name;
        double seconds;
    } units[] = {{"days", 86400}, {"h", 3600}, {"min", 60}, {"s", 1}};
    unsigned unit = 0;

    while (unit < 3 && seconds < 3 * units[unit].seconds) {
        unit++;
    }
    (void)snprintf(out, QUANTITY_SIZE, "%.0f %s",
                   ceil(seconds / units[unit].seconds), units[unit].name);
    return out;
}

static void report_first_model(const struct swarm_founding *founding,
                               const struct qres_swarm_policy *policy) {
    double median_s = traffic_first_model_s(policy, founding->nodes, 0.5);
    double late_s =
        traffic_first_model_s(policy, founding->nodes, SWARM_CONFIDENCE);
    char text[QUANTITY_SIZE];

    if (founding->column_count != 0) {
        printf("first model: none in a neighbourhood; first hourly means "
               "within %s\n",
               format_duration(3.0 * founding->period_s, text));
        return;
    }
    if (late_s == 0) {
        printf("first model: never\n");
        return;
    }
    printf("first model: within %s once %s", format_duration(late_s, text),
           founding->is_masked     ? "secure aggregation completes a sum"
           : founding->is_forecast ? "five nodes have that history"
           : founding->length != 0 ? "five nodes submit weights"
                                   : "all nodes run and have 64 readings");
    if (median_s < late_s) {
        printf(" (99 %% of swarms; median %s)",
               format_duration(median_s, text));
    }
    printf("\n");
}

static void report_gossip_traffic(const struct swarm_founding *founding,
                                  const struct qres_swarm_policy *policy) {
    struct daily_traffic traffic = traffic_per_day(policy, founding->nodes);
    char mean[QUANTITY_SIZE];
    char peak[QUANTITY_SIZE];

    if (founding->publishers != 0 && founding->length == 0 &&
        founding->column_count == 0) {
        if (policy->speakers >= policy->fleet) {
            printf("publishers per round: all\n");
        } else {
            printf("publishers per round: %u on average\n",
                   (unsigned)policy->speakers);
        }
    }
    printf("traffic per node and calm day: about %s, at most %s%s\n",
           format_traffic(traffic.mean, mean),
           format_traffic(traffic.peak, peak),
           founding->length != 0 && !founding->is_forecast
               ? ", if all nodes submit in every step"
               : "");
    report_first_model(founding, policy);
}

static double steps_per_day(const struct qres_swarm_policy *policy) {
    return 86400e6 / (double)policy->period_us;
}

static void report_committee_traffic(const struct swarm_founding *founding,
                                     const struct qres_swarm_policy *policy,
                                     const struct options *options) {
    struct step_traffic traffic = traffic_per_step(
        policy, &founding->training, &founding->masks, 0, founding->nodes);
    char mean[QUANTITY_SIZE];
    char most[QUANTITY_SIZE];
    char span[QUANTITY_SIZE];

    printf("traffic per node and step: mean %s, busiest step %s\n",
           format_traffic(traffic.mean, mean),
           format_traffic(traffic.busiest, most));
    printf("traffic per node and day: about %s, at most %s as a mean over %u "
           "steps\n",
           format_traffic(traffic.mean * steps_per_day(policy), mean),
           format_traffic(traffic.rotation * steps_per_day(policy), most),
           (unsigned)founding->nodes);
    if (options->privacy_blocks == 0) { /* class sums take one step */
        printf(
            "%d training steps take %s\n", REPORTED_STEPS,
            format_duration((double)REPORTED_STEPS * founding->period_s, span));
    }
}

void report_traffic(const struct swarm_founding *founding,
                    const struct qres_swarm_policy *policy,
                    const struct options *options) {
    if (qres_policy_is_committee(policy)) {
        report_committee_traffic(founding, policy, options);
    } else {
        report_gossip_traffic(founding, policy);
    }
}

void advise_longer_rounds(const struct swarm_founding *founding,
                          const struct options *options) {
    struct swarm_founding advised = *founding;
    struct qres_swarm_policy policy;
    char mean[QUANTITY_SIZE];

    advised.period_s = ADVISED_ROUND_S;
    if (options->round != 0 || options->daily_bytes != NULL ||
        founding->length != 0 || founding->column_count != 0 ||
        founding->is_masked ||
        swarm_founding_policy(&advised, &policy) != QRES_OK ||
        qres_policy_is_committee(&policy)) {
        return;
    }
    printf("for lasting use, create the swarm with --round %d: about %s per "
           "node and day, but models take %u times as long\n",
           ADVISED_ROUND_S,
           format_traffic(traffic_per_day(&policy, advised.nodes).mean, mean),
           ADVISED_ROUND_S / (unsigned)founding->period_s);
}

/* Without a readable roster, the next one will have the defaults. */
static struct traffic_masks read_masks(const struct issuer *issuer) {
    struct qres_signer verifier = node_keys_signer(NULL);
    struct traffic_masks masks = {ROSTER_GROUP, 0};
    struct mask_roster_file file = {0};
    struct fault fault = {0};
    char path[ISSUER_PATH_SIZE];

    (void)snprintf(path, sizeof path, "%s/" MASK_ROSTER_NAME, issuer->folder);
    if (mask_roster_open(&file, path, &issuer->policy, &verifier, &fault) ==
        QRES_OK) {
        masks.group_max = file.roster.rules.most;
        masks.share = file.roster.rules.share;
        mask_roster_close(&file);
    } else if (qres_training_has_groups(&issuer->join.training)) {
        masks.group_max = qres_group_read_place(issuer->hardware).size;
    }
    return masks;
}

/* Without the initial weights, assumes the widest type. */
static size_t read_packed_size(const struct issuer *issuer) {
    const struct qres_training *training = &issuer->join.training;
    size_t size = sizeof(double) * training->weights;
    struct model_file model = {0};
    struct fault fault = {0};
    char path[ISSUER_PATH_SIZE];

    (void)snprintf(path, sizeof path, "%s/" SWARM_MODEL_NAME, issuer->folder);
    if (qres_training_has_payloads(training) &&
        model_file_read(&model, path, &fault) == QRES_OK &&
        model_file_identify(&model, training, &fault) == QRES_OK) {
        size = model_file_packed_size(&model);
    }
    model_file_free(&model);
    return size;
}

void warn_of_seat_traffic(const struct issuer *issuer, uint32_t members,
                          uint32_t added) {
    const struct qres_swarm_policy *policy = &issuer->policy;
    const struct qres_training *training = &issuer->join.training;
    const struct traffic_masks masks = read_masks(issuer);
    const size_t packed_size = read_packed_size(issuer);
    /* A chained policy does not record the number of founders. */
    bool is_relative =
        qres_policy_is_chained(policy) && members - added > policy->fleet;
    double planned =
        traffic_per_step(policy, training, &masks, packed_size,
                         is_relative ? members - added : policy->fleet)
            .rotation;
    double grown =
        traffic_per_step(policy, training, &masks, packed_size, members)
            .rotation;
    double reserve = qres_policy_is_chained(policy) ? PLAN_TRAFFIC_RESERVE : 1;
    bool is_early = qres_policy_has_early_steps(policy);
    double daily = reserve * grown * steps_per_day(policy);
    uint64_t budget = qres_policy_get_limits(policy).daily_bytes;
    char text[QUANTITY_SIZE];

    if (grown > planned) {
        say("warning: %" PRIu32 " seat holders now aggregate for %" PRIu32
            " nodes, so each sends up to %s per %s, %.0f %% more than "
            "%s%s. Only a new swarm can have more seats or longer steps",
            policy->fleet, members,
            format_traffic(is_early ? grown : daily, text),
            is_early ? "step" : "day", ceil(100 * (grown / planned - 1)),
            is_relative ? "before" : "planned",
            budget != 0 && daily > (double)budget
                ? ", which can exceed --daily-bytes"
                : "");
    }
}
