/*
 * swarm_traffic.c: the traffic options and estimates of qres swarm init.
 *
 * Program: qres.
 */
#include "swarm_traffic.h"

#ifdef QRES_HAVE_SODIUM

#include <inttypes.h>
#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "byte_size.h"
#include "scalar_text.h"
#include "swarm_budget.h"
#include "traffic_model.h"

enum { QUANTITY_SIZE = 32 };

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
        founding->column_count == 0) {
        return say_usage("swarm",
                         "invalid --nodes value '%u': --daily-bytes requires "
                         "at least %d nodes, as does a global model",
                         (unsigned)founding->nodes, QRES_STATE_AUTHORS_MIN);
    }
    if (options->network == 0) {
        founding->network = SWARM_RELIABLE;
    }
    result = swarm_fit_budget(founding, budget, &smallest);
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

/* Two or three significant digits, in powers of 1000. */
static const char *format_bytes(double bytes, char out[QUANTITY_SIZE]) {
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

/* Rounded up, in the largest unit of which there are at least three. */
static const char *format_time(double seconds, char out[QUANTITY_SIZE]) {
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
               format_time(3.0 * founding->period_s, text));
        return;
    }
    if (late_s == 0) {
        printf("first model: never\n");
        return;
    }
    printf("first model: within %s once %s", format_time(late_s, text),
           founding->is_forecast   ? "five nodes have that history"
           : founding->length != 0 ? "five nodes submit weights"
                                   : "all nodes run and have 64 readings");
    if (median_s < late_s) {
        printf(" (99 %% of swarms; median %s)", format_time(median_s, text));
    }
    printf("\n");
}

void report_traffic(const struct swarm_founding *founding,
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
           format_bytes(traffic.mean, mean), format_bytes(traffic.peak, peak),
           founding->length != 0 && !founding->is_forecast
               ? ", if all nodes submit in every step"
               : "");
    report_first_model(founding, policy);
}

#endif
