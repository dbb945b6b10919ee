/*
 * swarm_training.c: the options of qres swarm init for a committee swarm.
 *
 * Program: qres. Spec: spec/protocol.md 1.1.
 */
#include "swarm_crypto.h"
#include "swarm_training.h"

#include <inttypes.h>
#include <math.h>
#include <stdio.h>

#include "base_collections.h"
#include "model_file.h"
#include "model_notes.h"
#include "swarm_privacy.h"

enum {
    DEFAULT_COEFFICIENTS = 512,
    DEFAULT_FAULTS = 3,
    DEFAULT_NORM = 1000,
    FRACTION_BITS = 20,
    GAIN_COEFFICIENTS_MIN = 256, /* with fewer, a gain of n / K diverges */
    GAIN_MAX = 16000000,
    Q8_ONE = 256
};

#define DEFAULT_MOMENTUM 0.7

const char *find_training_option(const struct options *options) {
    bool is_built_in = options->vector == 0 && !options->forecast &&
                       options->neighbours == NULL;

    return options->model != NULL       ? "--model"
           : options->coefficients != 0 ? "--coefficients"
           : options->gain != NULL      ? "--gain"
           : options->momentum != NULL  ? "--momentum"
           : options->bits != 0         ? "--bits"
           : options->faults != 0       ? "--faults"
           : is_built_in                ? NULL
           : options->masked            ? "--masked"
           : is_masked_init(options)    ? "--epsilon"
                                        : NULL;
}

static enum exit_code check_combination(const struct options *options) {
    const char *other_model = options->forecast             ? "--forecast"
                              : options->neighbours != NULL ? "--neighbours"
                              : options->model != NULL && options->vector != 0
                                  ? "--vector"
                                  : NULL;
    const char *gossip = options->kinds != NULL        ? "--kinds"
                         : options->publishers != NULL ? "--publishers"
                         : options->no_freshness       ? "--no-freshness"
                         : options->short_storms       ? "--short-storms"
                                                       : NULL;
    const char *given = find_training_option(options);

    if (other_model != NULL) {
        return say_usage("swarm",
                         "%s cannot be combined with %s; omit one of them",
                         given != NULL ? given : "--vector", other_model);
    }
    if (options->model == NULL &&
        (options->coefficients != 0 || options->gain != NULL)) {
        return say_usage("swarm", "%s requires --model FILE", given);
    }
    if (options->model == NULL && options->vector == 0) {
        return say_usage("swarm", "%s requires --model FILE or --vector N",
                         given);
    }
    if (gossip != NULL) {
        return say_usage(
            "swarm",
            "%s does not apply to a swarm with rotating aggregators; omit it",
            gossip);
    }
    if (is_masked_init(options) &&
        (options->aggregation != 0 || options->bits != 0)) {
        return say_usage("swarm",
                         "%s does not apply to secure aggregation, which "
                         "yields the plain mean in 8 bits; omit it",
                         options->bits != 0 ? "--bits" : "--aggregation");
    }
    return EXIT_CODE_DONE;
}

static enum exit_code check_counts(const struct options *options,
                                   uint32_t nodes) {
    bool is_masked = is_masked_init(options);
    const struct {
        const char *name;
        uint32_t value; /* 0: not given */
        uint32_t min;
        uint32_t max;
        const char *suffix;
    } counts[] = {
        {"nodes", is_masked ? nodes : 0, QRES_STATE_AUTHORS_MIN,
         QRES_TRAINING_MEMBERS_MAX, " with secure aggregation"},
        {"vector", is_masked ? options->vector : 0, 1, CHANGE_LANES_MAX,
         " weights with secure aggregation; use --model for more"},
        {"coefficients", is_masked ? options->coefficients : 0, 1,
         CHANGE_LANES_MAX, " with secure aggregation"},
        {"nodes", nodes, QRES_TRAINING_SEATS_MIN, QRES_TRAINING_MEMBERS_MAX,
         nodes < QRES_TRAINING_SEATS_MIN
             ? "; for 2 or 3 members, use `qres swarm create`"
             : " in a swarm with rotating aggregators"},
        {"vector", options->vector, 1, QRES_LENGTH_MAX,
         " weights; use --model for more"},
        {"coefficients", options->coefficients, 1, QRES_LENGTH_MAX, ""},
        {"bits", options->bits, 2, 8, ""},
        {"faults", options->faults, 1, QRES_TRAINING_FAULTS_MAX, ""},
        {"round", options->round, 1, SWARM_STEP_MAX_S, " seconds"}};

    for (size_t i = 0; i < sizeof counts / sizeof counts[0]; i++) {
        if (counts[i].value != 0 && (counts[i].value < counts[i].min ||
                                     counts[i].value > counts[i].max)) {
            return say_usage("swarm",
                             "invalid --%s value '%u': expected %u to %u%s",
                             counts[i].name, (unsigned)counts[i].value,
                             (unsigned)counts[i].min, (unsigned)counts[i].max,
                             counts[i].suffix);
        }
    }
    if (3 * options->faults + 1 > nodes) {
        return say_usage("swarm",
                         "invalid --faults value '%u': it requires %u nodes; "
                         "with %u nodes, use at most %u",
                         (unsigned)options->faults,
                         (unsigned)(3 * options->faults + 1), (unsigned)nodes,
                         (unsigned)(nodes - 1) / 3);
    }
    return EXIT_CODE_DONE;
}

enum exit_code describe_model(struct swarm_founding *founding,
                              const struct model_file *model,
                              const char *source) {
    struct qres_training *training = &founding->training;

    if (model->weights == 0) {
        say("%s: found 0 %sweights to train; save the model's own weights, "
            "without marking all of them as local or frozen",
            source, model->mode == MODEL_EXACT ? "" : "floating-point ");
        return EXIT_CODE_DATA;
    }
    if (model_file_digest(model, training->initial) != QRES_OK) {
        say("swarm: out of memory");
        return EXIT_CODE_INTERNAL;
    }
    training->weights = model->weights;
    if (model->mode == MODEL_EXACT) {
        training->projection = QRES_PROJECTION_ARRAYS;
        founding->packed_size = model_file_packed_size(model);
    } else {
        training->projection = QRES_PROJECTION_FIXED;
        node_keys_random(training->seed, sizeof training->seed);
    }
    return EXIT_CODE_DONE;
}

static enum exit_code read_model(struct swarm_founding *founding,
                                 const struct options *options) {
    struct qres_training *training = &founding->training;
    uint32_t count = options->coefficients != 0 ? options->coefficients
                                                : DEFAULT_COEFFICIENTS;
    struct fault fault = {0};
    struct model_file model;
    enum exit_code code;

    if (options->model == NULL) {
        training->projection = QRES_PROJECTION_NONE;
        training->weights = options->vector;
        training->coefficients = (uint16_t)options->vector;
        return EXIT_CODE_DONE;
    }
    if (model_file_read(&model, options->model, &fault) != QRES_OK) {
        return fault_say(&fault, options->model);
    }
    code = describe_model(founding, &model, options->model);
    warn_of_trained_variance(&model);
    model_file_free(&model);
    training->coefficients =
        (uint16_t)(count < training->weights ? count : training->weights);
    return code;
}

/* A large norm limit, given in Q16.16, requires coarser units. */
static void choose_units(struct qres_training *training, uint32_t norm) {
    training->norm = norm != 0 ? norm : (uint32_t)DEFAULT_NORM << 16;
    training->fraction_bits = 16;
    while (training->fraction_bits < FRACTION_BITS &&
           training->norm <= INT32_MAX / 2) {
        training->fraction_bits++;
        training->norm *= 2;
    }
}

/* With the defaults of --vector, a step yields the average of the weights. */
static void set_defaults(struct qres_training *training,
                         const struct options *options, uint32_t nodes) {
    bool is_projected = training->projection != QRES_PROJECTION_NONE;
    /* With noise, clipping limits a step, and a shorter one wastes signal. */
    double least = has_shared_noise(options) ? 1 : GAIN_COEFFICIENTS_MIN;
    double gain =
        fmax(1, training->weights / fmax(training->coefficients, least));

    training->gain = (uint32_t)llround(Q8_ONE * fmin(gain, GAIN_MAX));
    if (is_projected && !has_shared_noise(options)) {
        training->momentum = (uint8_t)lround(Q8_ONE * DEFAULT_MOMENTUM);
    }
    training->change_bits = is_projected && !training->is_masked ? 4 : 8;
    training->rule = training->is_masked ? QRES_RULE_MEAN : QRES_RULE_CLIPPED;
    training->faults = (uint8_t)(nodes > 3 * DEFAULT_FAULTS ? DEFAULT_FAULTS
                                                            : (nodes - 1) / 3);
}

static enum exit_code override_defaults(struct qres_training *training,
                                        const struct options *options) {
    static const uint8_t rules[] = {
        [SWARM_AGGREGATION_TRIMMED] = QRES_RULE_TRIMMED,
        [SWARM_AGGREGATION_CLIPPED] = QRES_RULE_CLIPPED,
        [SWARM_AGGREGATION_MEAN] = QRES_RULE_MEAN};
    double value;

    if (options->gain != NULL) {
        if (!scalar_parse_real(options->gain, 0.01, GAIN_MAX, &value)) {
            return say_usage(
                "swarm",
                "invalid --gain value '%s': expected a number from 0.01 to %d",
                options->gain, GAIN_MAX);
        }
        training->gain = (uint32_t)llround(Q8_ONE * value);
    }
    if (options->momentum != NULL) {
        if (!scalar_parse_real(options->momentum, 0, 0.99, &value)) {
            return say_usage("swarm",
                             "invalid --momentum value '%s': expected a number "
                             "from 0 to 0.99",
                             options->momentum);
        }
        training->momentum = (uint8_t)lround(Q8_ONE * value);
    }
    if (options->bits != 0) {
        training->change_bits = (uint8_t)options->bits;
    }
    if (options->faults != 0) {
        training->faults = (uint8_t)options->faults;
    }
    if (options->aggregation != SWARM_AGGREGATION_DEFAULT) {
        training->rule = rules[options->aggregation];
    }
    return EXIT_CODE_DONE;
}

enum exit_code read_training(struct swarm_founding *founding,
                             const struct options *options) {
    struct qres_training *training = &founding->training;
    enum exit_code code;

    if (check_combination(options) != EXIT_CODE_DONE ||
        check_counts(options, founding->nodes) != EXIT_CODE_DONE) {
        return EXIT_CODE_USAGE;
    }
    code = read_model(founding, options);
    if (code != EXIT_CODE_DONE) {
        return code;
    }
    training->is_masked = is_masked_init(options);
    founding->period_s =
        options->round != 0 ? options->round : swarm_default_step_s(training);
    choose_units(training, founding->norm);
    set_defaults(training, options, founding->nodes);
    return override_defaults(training, options);
}

void report_training(const struct swarm_founding *founding) {
    const struct qres_training *training = &founding->training;
    const char *plural = training->weights == 1 ? "" : "s";
    unsigned faults = training->faults;

    if (training->projection == QRES_PROJECTION_NONE) {
        printf("vector of %" PRIu32 " weight%s\n", training->weights, plural);
    } else {
        printf("model of %" PRIu32 " weight%s in %u coefficient%s, gain %.4g\n",
               training->weights, plural, (unsigned)training->coefficients,
               training->coefficients == 1 ? "" : "s",
               (double)training->gain / Q8_ONE);
    }
    if (training->coefficients < training->weights) {
        printf("few coefficients cost accuracy%s\n",
               training->is_masked
                   ? ""
                   : "; `qres swarm create` averages every weight");
    }
    printf("changes: %u bits per value, norm at most %.6g, momentum %.2g\n",
           (unsigned)training->change_bits,
           floor(ldexp(1000.0 * training->norm, -training->fraction_bits)) /
               1000,
           (double)training->momentum / Q8_ONE);
    printf("rotating aggregators: %u of the %u nodes per step, of which %u may "
           "be offline or malicious; an unused join file counts as offline\n",
           3 * faults + 1, (unsigned)founding->nodes, faults);
}
