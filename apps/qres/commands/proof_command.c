/*
 * proof_command.c: qres proof: proves that weights moved little, and checks it.
 *
 * Program: qres. Weights are taken as Q16.16, as swarms have them.
 */
#include <inttypes.h>
#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base_json.h"
#include "options.h"

#include "sample_set.h"
#include "swarm_crypto.h"
#include "swarm_proof.h"

#define UNIT   65536.0  /* of Q16.16 */
#define ANYONE "anyone" /* who gives no name */

#define READINGS_MAX 65536

/* The rule and the step, as the command line says them. */
struct step {
    const struct options *options;
    struct generators generators;
    struct proof_file expected; /* without the proof */
    int32_t parent[NORM_DIMENSION_MAX];
    uint32_t parent_count; /* 0: from nothing */
    double bound;
};

/* ---- what is given ------------------------------------------------------- */

/* The weights of a file, as swarms have them. */
static int read_weights(const char *path, int32_t *weights, uint32_t *count,
                        struct fault *fault) {
    double numbers[NORM_DIMENSION_MAX];
    size_t size;
    int result = number_list_read(path, false, numbers, NORM_DIMENSION_MAX,
                                  &size, fault);

    *count = (uint32_t)size;
    for (size_t i = 0; result == QRES_OK && i < size; i++) {
        double scaled = round(numbers[i] * UNIT);

        if (!(fabs(scaled) <= INT32_MAX)) {
            result = fault_set(fault, QRES_E_RANGE,
                               "weight %zu is %g: expected -32767 to 32767",
                               i + 1, numbers[i]);
        } else {
            weights[i] = (int32_t)scaled;
        }
    }
    return result;
}

static void hash_parent(struct step *step) {
    struct qres_blake3 hash;

    qres_blake3_init(&hash);
    for (uint32_t i = 0; i < step->parent_count; i++) {
        uint8_t value[4];

        qres_store32(value, (uint32_t)step->parent[i]);
        qres_blake3_push(&hash, value, sizeof value);
    }
    qres_blake3_pull(&hash, 0, step->expected.parent, 32);
}

static enum exit_code begin(struct step *step, const struct options *options) {
    struct proof_file *expected = &step->expected;
    const char *bound = options->bound != NULL ? options->bound : "1";
    struct fault fault = {0};
    char *end;

    *step = (struct step){.options = options, .bound = strtod(bound, &end)};
    if (*end != '\0' || !(step->bound * UNIT >= 1) || step->bound >= 32768) {
        return say_usage("proof",
                         "invalid --bound value '%s': expected at least "
                         "1/65536 and less than 32768",
                         bound);
    }
    expected->bound_squared = (uint64_t)(step->bound * UNIT);
    expected->bound_squared *= expected->bound_squared;
    expected->round = options->round;
    if (options->sender != NULL && !proof_sender_is_valid(options->sender)) {
        return say_usage("proof",
                         "invalid --sender value '%s': expected 1 to %d "
                         "letters, digits, '.', '_' or '-'",
                         options->sender, PROOF_SENDER_MAX);
    }
    (void)snprintf(expected->sender, sizeof expected->sender, "%s",
                   options->sender != NULL ? options->sender : ANYONE);
    if (options->parent != NULL) {
        if (read_weights(options->parent, step->parent, &step->parent_count,
                         &fault) != QRES_OK) {
            return fault_say(&fault, options->parent);
        }
        hash_parent(step);
    }
    if (ristretto_start() != QRES_OK) {
        say("proof: cannot initialise libsodium");
        return EXIT_CODE_INTERNAL;
    }
    return EXIT_CODE_DONE;
}

/* Extends the generators for a proof of this many values. */
static int prepare(struct step *step, uint32_t dimension) {
    return generators_make(
        &step->generators,
        norm_proof_slots(dimension, step->expected.bound_squared));
}

static struct norm_statement state(const struct step *step,
                                   const struct proof_context *context) {
    struct norm_statement statement = {&step->generators,
                                       step->expected.dimension,
                                       step->expected.bound_squared,
                                       {0}};

    proof_context_hash(context, statement.context);
    return statement;
}

/* ---- make ---------------------------------------------------------------- */

/* The step from the parent's weights to the new ones. */
static int take_step(struct step *step, const char *path, int32_t *values,
                     struct fault *fault) {
    uint32_t count;
    int result = read_weights(path, values, &count, fault);

    if (result == QRES_OK && step->parent_count != 0 &&
        step->parent_count != count) {
        result = fault_set(fault, QRES_E_DATA,
                           "has %u weights, but --parent has %u; both must "
                           "come from the same model",
                           (unsigned)count, (unsigned)step->parent_count);
    }
    for (uint32_t i = 0; result == QRES_OK && i < count; i++) {
        int64_t moved = (int64_t)values[i] - step->parent[i];

        if (moved != (int32_t)moved) {
            result =
                fault_set(fault, QRES_E_RANGE,
                          "weight %u differs from --parent by more than 32767; "
                          "check that --parent is the model that was updated",
                          (unsigned)i + 1);
        }
        values[i] = (int32_t)moved;
    }
    step->expected.dimension = count;
    return result;
}

/*
 * What a neuron learns from --readings, and what shows that. Returns 0, or what
 * is written down in `fault`.
 */
static int learn(struct step *step, struct proof_secret *opening,
                 struct fault *fault) {
    struct learned_step learned = {.count = 0};
    double *numbers = malloc(READINGS_MAX * sizeof *numbers);
    int64_t *samples = malloc(READINGS_MAX * sizeof *samples);
    int result = numbers == NULL || samples == NULL
                     ? fault_set(fault, QRES_E_MEMORY, "out of memory")
                     : number_list_read(step->options->readings, false, numbers,
                                        READINGS_MAX, &learned.count, fault);

    for (size_t i = 0; result == QRES_OK && i < learned.count; i++) {
        if (!(fabs(numbers[i]) < 1e12)) {
            result =
                fault_set(fault, QRES_E_RANGE,
                          "reading %zu is %g: expected a magnitude below 1e12",
                          i + 1, numbers[i]);
        } else {
            samples[i] = llround(numbers[i] * UNIT);
        }
    }
    if (result == QRES_OK) {
        learned.samples = samples;
        memcpy(learned.parent, step->parent, sizeof learned.parent);
        if (learned_step_take(&learned, opening->values) != QRES_OK ||
            step->parent_count % QRES_LAG_COUNT != 0 ||
            step->parent_count > 2 * QRES_LAG_COUNT) {
            result = fault_set(fault, QRES_E_RANGE,
                               "expected at least 2 readings and, with "
                               "--parent, 8 weights from -8 to 8");
        }
        opening->dimension = QRES_LAG_COUNT;
        opening->blinding = learned_step_blinding(&learned, opening->nonce);
    }
    free(numbers);
    free(samples);
    return result;
}

static double length_of(const int32_t *values, uint32_t count) {
    double sum = 0;

    for (uint32_t i = 0; i < count; i++) {
        sum += (double)values[i] * values[i];
    }
    return sqrt(sum) / UNIT;
}

static int prove(const struct step *step, struct proof_file *file,
                 struct proof_secret *opening) {
    uint8_t secret[32];
    uint8_t fresh[32];
    struct blinding_source source = {secret, fresh, NULL};
    struct norm_witness witness = {opening->values, {{0}}, secret, fresh};
    struct proof_context context;
    struct norm_statement statement;
    struct point commitment;
    int result;

    proof_file_context(file, &context);
    statement = state(step, &context);
    source.context = statement.context;
    ristretto_random(secret, sizeof secret);
    ristretto_random(fresh, sizeof fresh);
    if (!opening->is_learned) {
        opening->blinding =
            commitment_blinding(&source, opening->values, opening->dimension);
    }
    witness.blinding = opening->blinding;
    result = norm_prove(&statement, &witness, &commitment, file->proof);
    file->size = norm_proof_size(file->dimension, file->bound_squared);
    memcpy(file->commitment, commitment.bytes, POINT_SIZE);
    ristretto_wipe(secret, sizeof secret);
    ristretto_wipe(&witness, sizeof witness);
    return result;
}

static void report_made(const struct proof_file *file, const char *path,
                        const struct step *step) {
    struct json json = {0};

    if (step->options->json) {
        json_open(&json, NULL, '{');
        json_text(&json, "file", path);
        json_text(&json, "sender", file->sender);
        json_count(&json, "round", file->round);
        json_count(&json, "values", file->dimension);
        json_real(&json, "bound", step->bound, 6);
        json_count(&json, "bytes", file->size);
        json_close(&json, '}');
    } else if (!step->options->quiet && strcmp(path, "-") != 0) {
        (void)printf("wrote %s: norm at most %g, sender %s, round %" PRIu64
                     ", %zu bytes\n",
                     path, step->bound, file->sender, file->round, file->size);
    }
}

static enum exit_code make(struct step *step, const char *path) {
    const struct options *options = step->options;
    struct proof_secret opening = {.is_learned = options->readings != NULL};
    struct proof_file file;
    struct fault fault = {0};
    char beside[4096];
    const char *target = options->output;
    int result;

    if (opening.is_learned) {
        ristretto_random(opening.nonce, sizeof opening.nonce);
        result = learn(step, &opening, &fault);
        step->expected.dimension = QRES_LAG_COUNT;
    } else {
        result = take_step(step, path, opening.values, &fault);
    }

    if (result != QRES_OK) {
        return fault_say(&fault, path);
    }
    file = step->expected;
    opening.dimension = file.dimension;
    if (norm_proof_size(file.dimension, file.bound_squared) == 0) {
        return say_usage("proof",
                         "cannot prove %u weights with --bound %g; use fewer "
                         "weights or a smaller bound",
                         (unsigned)file.dimension, step->bound);
    }
    if (prepare(step, file.dimension) != QRES_OK) {
        say("out of memory");
        return EXIT_CODE_INTERNAL;
    }
    result = prove(step, &file, &opening);
    if (result == QRES_E_RANGE) {
        say("%s: the update has norm %g, which exceeds --bound %g; scale the "
            "update down or raise --bound",
            path, length_of(opening.values, opening.dimension), step->bound);
        return EXIT_CODE_NO;
    }
    if (result != QRES_OK) {
        say("%s: cannot create the proof: %s; please report this bug", path,
            qres_result_text(result));
        return EXIT_CODE_INTERNAL;
    }
    if (target == NULL && strcmp(path, "-") == 0) {
        target = "-";
    } else if (target == NULL) {
        (void)snprintf(beside, sizeof beside, "%s.proof", path);
        target = beside;
    }
    /* The secret first: a proof that nobody can open is worth less. */
    if (options->opening != NULL &&
        proof_secret_write(&opening, options->opening, &fault) != QRES_OK) {
        return fault_say(&fault, options->opening);
    }
    ristretto_wipe(&opening, sizeof opening);
    if (proof_file_write(&file, target, options->force, &fault) != QRES_OK) {
        if (options->opening != NULL) {
            (void)remove(options->opening); /* it opens nothing */
        }
        return fault_say(&fault, target);
    }
    if (options->opening != NULL) {
        say_if_exposed(options->opening, "the secret opening");
    }
    report_made(&file, target, step);
    return EXIT_CODE_DONE;
}

/* ---- check --------------------------------------------------------------- */

/* A proof file and what became of it. */
struct checked {
    struct proof_file file;
    struct norm_statement statement;
    enum transition_verdict verdict;
    char reason[128]; /* "" if it holds */
    bool is_read;
};

static void refuse(struct checked *own, enum transition_verdict verdict) {
    own->verdict = verdict;
    (void)snprintf(own->reason, sizeof own->reason, "the proof %s",
                   transition_text(verdict));
}

/*
 * What the file says of itself only tells why it fails. The rule is the command
 * line's; a sender that is not given is the one who is reported.
 */
static void compare(const struct step *step, struct checked *own) {
    struct proof_file wanted = step->expected;
    struct proof_context expected;
    struct proof_context claimed;
    enum transition_verdict verdict;

    if (step->options->sender == NULL) {
        memcpy(wanted.sender, own->file.sender, sizeof wanted.sender);
    }
    proof_file_context(&own->file, &claimed);
    proof_file_context(&wanted, &expected);
    own->statement = state(step, &expected);
    own->statement.dimension =
        step->parent_count != 0 ? step->parent_count : own->file.dimension;
    verdict = transition_compare(&claimed, &expected);
    if (verdict != TRANSITION_HOLDS) {
        refuse(own, verdict);
    } else if (own->file.bound_squared != wanted.bound_squared) {
        own->verdict = TRANSITION_UNPROVED;
        (void)snprintf(own->reason, sizeof own->reason,
                       "the proof is for the bound %.4g, not %g",
                       sqrt((double)own->file.bound_squared) / UNIT,
                       step->bound);
    } else if (own->file.dimension != own->statement.dimension) {
        own->verdict = TRANSITION_UNPROVED;
        (void)snprintf(own->reason, sizeof own->reason,
                       "the proof is for %u weights, not %u",
                       (unsigned)own->file.dimension,
                       (unsigned)own->statement.dimension);
    }
}

/* All that are left at once. */
static int verify(struct step *step, struct checked *list, size_t count) {
    struct norm_claim *claims = calloc(count, sizeof *claims);
    int *verdicts = calloc(count, sizeof *verdicts);
    size_t left = 0;
    int result = claims == NULL || verdicts == NULL ? QRES_E_MEMORY : QRES_OK;

    for (size_t i = 0; result == QRES_OK && i < count; i++) {
        if (list[i].is_read && list[i].verdict == TRANSITION_HOLDS) {
            result = prepare(step, list[i].statement.dimension);
            claims[left++] =
                (struct norm_claim){&list[i].statement, list[i].file.commitment,
                                    list[i].file.proof, list[i].file.size};
        }
    }
    if (result == QRES_OK && left != 0) {
        result = norm_verify_batch(claims, left, verdicts);
    }
    left = 0;
    for (size_t i = 0; result != QRES_E_MEMORY && i < count; i++) {
        if (list[i].is_read && list[i].verdict == TRANSITION_HOLDS) {
            int verdict = verdicts[left++];

            if (verdict != QRES_OK) {
                refuse(&list[i], verdict == QRES_E_CHECKSUM
                                     ? TRANSITION_UNPROVED
                                     : TRANSITION_MALFORMED);
            }
        }
    }
    free(claims);
    free(verdicts);
    return result == QRES_E_MEMORY ? result : QRES_OK;
}

/* A member that was seen before hides that another has sent nothing. */
static void find_second(struct checked *list, size_t count) {
    for (size_t i = 1; i < count; i++) {
        for (size_t j = 0; j < i && list[i].verdict == TRANSITION_HOLDS; j++) {
            if (list[i].is_read && list[j].is_read &&
                strcmp(list[i].file.sender, ANYONE) != 0 &&
                strcmp(list[i].file.sender, list[j].file.sender) == 0) {
                list[i].verdict = TRANSITION_OTHER_SENDER;
                (void)snprintf(list[i].reason, sizeof list[i].reason,
                               "an earlier file has a proof from the same "
                               "sender; only one per sender is accepted");
            }
        }
    }
}

/* Whether the readings give the step that was opened. */
static enum exit_code learn_again(struct step *step, struct checked *own,
                                  const struct proof_secret *opening) {
    const char *path = step->options->readings;
    struct proof_secret again = *opening;
    struct fault fault = {0};

    if (learn(step, &again, &fault) != QRES_OK) {
        return fault_say(&fault, path);
    }
    if (!opening->is_learned || opening->dimension != again.dimension ||
        memcmp(again.values, opening->values,
               again.dimension * sizeof again.values[0]) != 0 ||
        memcmp(again.blinding.bytes, opening->blinding.bytes, SCALAR_SIZE) !=
            0) {
        own->verdict = TRANSITION_UNPROVED;
        (void)snprintf(own->reason, sizeof own->reason,
                       "the update was not learned from %.60s", path);
    } else if (!step->options->quiet && !step->options->json) {
        (void)printf("%s: the update was learned from these readings\n", path);
    }
    return EXIT_CODE_DONE;
}

/* Whether the secret opens this very commitment. */
static enum exit_code audit(struct step *step, struct checked *own) {
    struct proof_secret opening;
    struct point commitment;
    struct fault fault = {0};

    if (proof_secret_read(&opening, step->options->opening, &fault) !=
        QRES_OK) {
        return fault_say(&fault, step->options->opening);
    }
    if (own->verdict == TRANSITION_HOLDS &&
        (opening.dimension != own->file.dimension ||
         commitment_make(&commitment, &step->generators, opening.values,
                         opening.dimension, &opening.blinding) != QRES_OK ||
         memcmp(commitment.bytes, own->file.commitment, POINT_SIZE) != 0)) {
        own->verdict = TRANSITION_UNPROVED;
        (void)snprintf(own->reason, sizeof own->reason,
                       "the --opening file %.60s belongs to another proof",
                       step->options->opening);
    } else if (own->verdict == TRANSITION_HOLDS && !step->options->quiet &&
               !step->options->json) {
        (void)printf("%s: the update has norm %g\n", step->options->opening,
                     length_of(opening.values, opening.dimension));
    }
    if (own->verdict == TRANSITION_HOLDS && step->options->readings != NULL) {
        return learn_again(step, own, &opening);
    }
    return EXIT_CODE_DONE;
}

static void report(struct json *json, const struct step *step, const char *path,
                   const struct checked *own) {
    bool holds = own->verdict == TRANSITION_HOLDS;

    if (step->options->json) {
        json_open(json, NULL, '{');
        json_text(json, "file", path);
        json_text(json, "sender", own->file.sender);
        json_count(json, "round", own->file.round);
        json_count(json, "values", own->file.dimension);
        json_real(json, "bound", step->bound, 6);
        json_bool(json, "holds", holds);
        json_text(json, "reason", own->reason);
        json_close(json, '}');
    } else if (holds && !step->options->quiet) {
        (void)printf("%s: valid: norm at most %g, sender %s, round %" PRIu64
                     "\n",
                     path, step->bound, own->file.sender, own->file.round);
    }
    if (!holds && own->is_read) { /* else it is said */
        say("%s: %s", path, own->reason);
    }
}

static enum exit_code check_list(struct step *step, struct checked *list,
                                 const char *const *paths, size_t count) {
    enum exit_code worst = EXIT_CODE_DONE;
    struct json json = {0};

    for (size_t i = 0; i < count; i++) {
        struct fault fault = {0};

        list[i].is_read =
            proof_file_read(&list[i].file, paths[i], &fault) == QRES_OK;
        if (list[i].is_read) {
            compare(step, &list[i]);
        } else {
            enum exit_code code = fault_say(&fault, paths[i]);

            list[i] = (struct checked){.verdict = TRANSITION_MALFORMED};
            (void)snprintf(list[i].reason, sizeof list[i].reason, "%.99s",
                           fault.reason);
            worst = code > worst ? code : worst;
        }
    }
    if (verify(step, list, count) != QRES_OK) {
        say("out of memory");
        return EXIT_CODE_INTERNAL;
    }
    find_second(list, count);
    if (step->options->opening != NULL && list[0].is_read) {
        enum exit_code code = audit(step, &list[0]);

        worst = code > worst ? code : worst;
    }
    if (step->options->json) {
        json_open(&json, NULL, '[');
    }
    for (size_t i = 0; i < count; i++) {
        report(&json, step, paths[i], &list[i]);
        if (list[i].verdict != TRANSITION_HOLDS && worst < EXIT_CODE_NO) {
            worst = EXIT_CODE_NO;
        }
    }
    if (step->options->json) {
        json_close(&json, ']');
    }
    return worst;
}

static enum exit_code check(struct step *step, const char *const *paths,
                            size_t count) {
    struct checked *list = calloc(count, sizeof *list);
    enum exit_code code;

    if (list == NULL) {
        say("out of memory");
        return EXIT_CODE_INTERNAL;
    }
    code = check_list(step, list, paths, count);
    free(list);
    return code;
}

/* ---- the command --------------------------------------------------------- */

enum exit_code run_proof(const struct options *options) {
    const char *const *words = options->operands;
    size_t count = options->operand_count - 1;
    bool is_make = strcmp(words[0], "make") == 0;
    struct step step;
    enum exit_code code;

    if (!is_make && strcmp(words[0], "check") != 0) {
        return say_usage("proof", "unknown action '%s': expected make or check",
                         words[0]);
    }
    if (is_make && options->readings != NULL) {
        if (count != 0 || options->opening == NULL) {
            return say_usage("proof", "make --readings requires --opening and "
                                      "accepts no FILE operand");
        }
    } else if (count == 0 ||
               (count != 1 && (is_make || options->opening != NULL))) {
        return say_usage("proof", "expected one FILE, but got %zu", count);
    } else if (options->readings != NULL && options->opening == NULL) {
        return say_usage("proof", "--readings requires --opening");
    }
    code = begin(&step, options);
    if (code != EXIT_CODE_DONE) {
        return code;
    }
    code = is_make ? make(&step, options->readings != NULL ? options->readings
                                                           : words[1])
                   : check(&step, words + 1, count);
    generators_free(&step.generators);
    return code;
}
