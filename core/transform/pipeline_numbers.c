/*
 * pipeline_numbers.c: the stages that find the integers behind numbers.
 *
 * Module: transform. Spec: spec/pipeline.md 5 (informative).
 */
#include "pipeline_stages.h"

#include "value_scans.h"

#include <string.h>

/* Bits per value from which a stage is worth its time. */
#define GRID_BITS_MIN       4
#define NARROW_BITS_MIN     8
#define REMAINDERS_BITS_MIN 12

/* The usual case needs no corrections, and no second array. Otherwise, this
 * restores the values and returns 0. */
static int split_exact_decimals(struct passage *passage) {
    struct sequence done = passage->sequence;
    unsigned places = (unsigned)passage->candidate.step.parameters[0];
    struct sequence *child;

    done.count =
        done.format == NUMBER_FLOAT64
            ? (uint32_t)qres_scan_decimals(done.values, done.count, places)
            : 0;
    if (done.count < passage->sequence.count) {
        qres_sequence_from_decimals(&done, places);
        return 0;
    }
    child = qres_passage_reuse(passage);
    child->format = NUMBER_INTEGER;
    child->places = (uint8_t)places;
    /* A constant child needs only its first value. */
    qres_passage_list(passage, 1)->values[0] = 0;
    return 1;
}

int qres_stage_decimal(struct passage *passage) {
    struct candidate *candidate = &passage->candidate;

    if (!qres_detect_decimal(passage->search, &passage->sequence, candidate) ||
        (candidate->flags & TRANSFORM_CERTAIN) == 0) {
        return 0;
    }
    if (!split_exact_decimals(passage)) {
        qres_split_decimal(passage->search, &passage->sequence, candidate);
    }
    return 1;
}

/* Floats that are only near decimals need a correction in many rows. */
int qres_stage_near_decimal(struct passage *passage) {
    return qres_detect_decimal(passage->search, &passage->sequence,
                               &passage->candidate) &&
           qres_passage_try(passage, qres_split_decimal, LEAVES_MOST);
}

/* Values that the sample's divisor does not fit get a correction. */
int qres_stage_divisor(struct passage *passage) {
    enum { PROBES_MIN = 8, PROBES_MAX = 64 };
    const struct sequence *sample = passage->candidate.sample;
    uint64_t divisor = 0;
    size_t probes = 0;

    for (size_t i = 1; i < sample->count && divisor != 1 && probes < PROBES_MAX;
         i++) {
        uint64_t step = qres_abs64(
            qres_sub64_wrap(sample->values[i], sample->values[i - 1]));

        if (step != 0) {
            divisor = step == divisor ? step : qres_gcd64(step, divisor);
            i += sample->count / PROBES_MAX;
            probes++;
        }
    }
    if (qres_int64(divisor) < 2 || probes < PROBES_MIN) {
        return 0;
    }
    passage->candidate.step.parameters[0] = qres_int64(divisor);
    qres_split_divide(passage->search, &passage->sequence, &passage->candidate);
    return 1;
}

static int is_costly(struct passage *passage, unsigned bits_per_value) {
    return passage->sequence.count >= WINDOW_SIZE &&
           qres_passage_bits(passage) >
               bits_per_value * passage->sequence.count;
}

int qres_stage_remainders(struct passage *passage) {
    return is_costly(passage, REMAINDERS_BITS_MIN) &&
           qres_detect_remainders(passage->search, &passage->sequence,
                                  &passage->candidate) &&
           qres_passage_try(passage, qres_split_divide, LEAVES_REMAINDERS);
}

/* Float32 values in longer numbers, or numbers with few significant digits. */
int qres_stage_narrow(struct passage *passage) {
    struct step_search *search = passage->search;
    struct candidate *candidate = &passage->candidate;

    if (!is_costly(passage, NARROW_BITS_MIN)) {
        return 0;
    }
    if (qres_detect_float32(search, &passage->sequence, candidate) &&
        qres_passage_try(passage, qres_split_grid, LEAVES_MOST)) {
        return 1;
    }
    memset(candidate->step.parameters, 0, sizeof candidate->step.parameters);
    candidate->child_count = 0;
    return qres_detect_digits(search, &passage->sequence, candidate) &&
           qres_passage_try(passage, qres_split_grid, LEAVES_MOST);
}

int qres_stage_grid(struct passage *passage) {
    return is_costly(passage, GRID_BITS_MIN) &&
           qres_detect_grid(passage->search, &passage->sequence,
                            &passage->candidate) &&
           qres_passage_try(passage, qres_split_grid, LEAVES_GRID);
}

static int try_formula(struct passage *passage, unsigned share_q8) {
    return passage->search->input->plan.terms[0] != 0 &&
           qres_detect_formula(passage->search, &passage->sequence,
                               &passage->candidate) &&
           qres_passage_try(passage, qres_split_formula, share_q8);
}

/* It comes early, because a dictionary or runs would spoil it. */
int qres_stage_exact_formula(struct passage *passage) {
    return try_formula(passage, LEAVES_EXACT);
}

int qres_stage_formula(struct passage *passage) {
    return try_formula(passage, LEAVES_FORMULA);
}

int qres_stage_wrap(struct passage *passage) {
    return qres_detect_wrap(passage->search, &passage->sequence,
                            &passage->candidate) &&
           qres_passage_try(passage, qres_split_wrap, LEAVES_MOST);
}
