/*
 * split_repeats.c: dictionaries, runs and repeated stretches.
 *
 * Module: transform. Spec: spec/transforms.md 4.4.
 */
#include "step_search.h"

#include "value_scans.h"

#include <string.h>

static const struct operands no_operands;

/* Adds a child whose values do not correspond to rows. */
static struct sequence *add_list(struct step_search *search,
                                 struct candidate *candidate,
                                 const struct sequence *parent, size_t count) {
    struct sequence *child =
        qres_child_add(search, candidate, parent, count, 0);

    child->operands = &no_operands;
    return child;
}

/* Adds an empty child for some of the parent's values, and returns its rows. */
static uint16_t *add_subset(struct step_search *search,
                            struct candidate *candidate,
                            const struct sequence *parent) {
    struct sequence *child =
        qres_child_add(search, candidate, parent, parent->count, 1);
    uint16_t *rows =
        SCRATCH_ARRAY(&search->frame.scratch, uint16_t, parent->count);

    child->format = parent->format;
    child->places = parent->places;
    child->rows = rows;
    child->count = 0;
    return rows;
}

/* ---- dictionaries -------------------------------------------------------- */

/* Whether a quarter of ascending values are not next to their predecessor. */
static int has_gaps(const int64_t *sorted, size_t count) {
    size_t adjacent = 0;

    for (size_t i = 1; i < count; i++) {
        adjacent += sorted[i] - 1 == sorted[i - 1];
    }
    return adjacent < (count - 1) * 3 / 4;
}

/* Values must recur, and leave gaps between them. */
int qres_detect_dictionary(struct step_search *search,
                           const struct sequence *sequence,
                           struct candidate *candidate) {
    size_t count;
    const int64_t *sorted =
        qres_sample_distinct(&search->frame.scratch, candidate, &count);

    (void)sequence;
    return count < candidate->sample->count - candidate->sample->count / 64 &&
           has_gaps(sorted, count);
}

/*
 * Floats that are only near decimals, such as widened float32, would need
 * a correction in every row. A dictionary that comes first needs one per entry.
 */
int qres_detect_float_dictionary(struct step_search *search,
                                 const struct sequence *sequence,
                                 struct candidate *candidate) {
    return search->effort->regroups && search->input->plan.is_promising &&
           qres_detect_decimal(search, sequence, candidate) &&
           candidate->hints[0] != 0 &&
           !qres_detect_runs(search, sequence, candidate) &&
           qres_detect_dictionary(search, sequence, candidate);
}

/* Numbers the distinct values in order of appearance. Returns 0 if there are
 * more than entries->count, or if the hash function fails on them. */
static int collect_entries(struct scratch scratch,
                           const struct sequence *sequence,
                           struct sequence *entries, int64_t *numbers) {
    unsigned bits = qres_bit_length64(sequence->count) + 1;
    uint16_t *slots = SCRATCH_ARRAY(&scratch, uint16_t, (size_t)1 << bits);
    size_t probes_left = (size_t)16 * sequence->count;
    uint32_t count = 0;

    memset(slots, 0, sizeof *slots << bits);
    for (size_t i = 0; i < sequence->count; i++) {
        int64_t value = sequence->values[i];
        size_t slot = hash_value((uint64_t)value) >> (32 - bits);

        while (slots[slot] != 0 && entries->values[slots[slot] - 1] != value) {
            slot = (slot + 1) & (((size_t)1 << bits) - 1);
            if (--probes_left == 0) {
                return 0;
            }
        }
        if (slots[slot] == 0) {
            if (count == entries->count) {
                return 0;
            }
            entries->values[count++] = value;
            slots[slot] = (uint16_t)count;
        }
        numbers[i] = slots[slot] - 1;
    }
    entries->count = count;
    return 1;
}

/* The following two set the entries and the ranks, or return 0. */
static int rank_by_hashing(struct scratch scratch,
                           const struct sequence *sequence,
                           struct sequence *entries, int64_t *ranks) {
    const uint16_t *order;
    int64_t *unsorted;

    if (!collect_entries(scratch, sequence, entries, ranks)) {
        return 0;
    }
    order = qres_sequence_sort(&scratch, entries->values, entries->count);
    unsorted = SCRATCH_ARRAY(&scratch, int64_t, entries->count);
    memcpy(unsorted, entries->values, entries->count * sizeof *unsorted);
    for (uint32_t rank = 0; rank < entries->count; rank++) {
        entries->values[rank] = unsorted[order[rank]];
        unsorted[order[rank]] = rank;
    }
    for (size_t i = 0; i < sequence->count; i++) {
        ranks[i] = unsorted[ranks[i]];
    }
    return 1;
}

/* `ranks` begins with the `count` values from qres_scan_dense. */
static int rank_by_table(struct scratch scratch,
                         const struct sequence *sequence, size_t count,
                         struct sequence *entries, int64_t *ranks) {
    int64_t least = ranks[0];
    uint16_t *table = SCRATCH_ARRAY(&scratch, uint16_t,
                                    (size_t)(ranks[count - 1] - least) + 1);

    if (count > entries->count) {
        return 0;
    }
    entries->count = (uint32_t)count;
    for (size_t rank = 0; rank < count; rank++) {
        entries->values[rank] = ranks[rank];
        table[ranks[rank] - least] = (uint16_t)rank;
    }
    for (size_t i = 0; i < sequence->count; i++) {
        ranks[i] = table[sequence->values[i] - least];
    }
    return 1;
}

static void add_dictionary(struct step_search *search,
                           const struct sequence *sequence, int needs_gaps,
                           struct candidate *candidate) {
    struct sequence *entries =
        add_list(search, candidate, sequence, sequence->count * 3 / 4);
    int64_t *ranks =
        qres_child_add(search, candidate, sequence, sequence->count, 1)->values;
    struct scratch scratch = search->frame.scratch;
    size_t dense =
        qres_scan_dense(scratch, sequence->values, sequence->count, ranks);

    if (dense != 0
            ? (needs_gaps && !has_gaps(ranks, dense)) ||
                  !rank_by_table(scratch, sequence, dense, entries, ranks)
            : !rank_by_hashing(scratch, sequence, entries, ranks)) {
        candidate->child_count = 0;
        return;
    }
    entries->format = sequence->format;
    entries->places = sequence->places;
    candidate->step.parameters[0] = entries->count;
}

/* The other values may fill the gaps of the sample. */
void qres_split_dictionary(struct step_search *search,
                           const struct sequence *sequence,
                           struct candidate *candidate) {
    add_dictionary(search, sequence, search->effort->prunes, candidate);
}

/* ---- folded dictionaries ------------------------------------------------- */

#define FOLD_COUNT_MIN  2048 /* values */
#define FOLD_BITS_MIN   3    /* per value */
#define FOLD_BITS_END   10
#define FOLD_USES_MIN   16 /* of an entry that is not rare */
#define SAMPLE_USES_MIN 4  /* likewise, in a sample */

/* Moves each entry of a dictionary to its place. */
static void move_entries(struct scratch scratch,
                         const struct candidate *candidate,
                         const uint16_t *places) {
    const struct sequence *entries = &candidate->children[0];
    int64_t *ranks = candidate->children[1].values;
    int64_t *sorted = SCRATCH_ARRAY(&scratch, int64_t, entries->count);

    memcpy(sorted, entries->values, entries->count * sizeof *sorted);
    for (size_t i = 0; i < entries->count; i++) {
        entries->values[places[i]] = sorted[i];
    }
    for (size_t i = 0, end = candidate->children[1].count; i < end; i++) {
        ranks[i] = places[ranks[i]];
    }
}

/* Estimates the bits of a sample's values regardless of their order. Rare ones
 * count by the length of their distance from the least value. */
static uint32_t weigh_unordered(struct scratch scratch,
                                const struct sequence *sample) {
    enum {
        SLOT_BITS = 10,
        LENGTH_COUNT = 65,
        SIZE = (1 << SLOT_BITS) + LENGTH_COUNT
    };
    uint16_t *uses = SCRATCH_ARRAY(&scratch, uint16_t, SIZE);
    uint16_t *lengths = uses + (1 << SLOT_BITS);
    int64_t least = qres_scan_bounds(sample->values, sample->count).least;
    uint32_t bits = sample->count * log2_q8(sample->count);

    memset(uses, 0, SIZE * sizeof *uses);
    for (size_t i = 0; i < sample->count; i++) {
        uses[hash_value((uint64_t)sample->values[i]) >> (32 - SLOT_BITS)]++;
    }
    for (size_t i = 0; i < sample->count; i++) {
        uint64_t value = (uint64_t)sample->values[i];
        uint32_t count = uses[hash_value(value) >> (32 - SLOT_BITS)];

        if (count >= SAMPLE_USES_MIN) {
            bits -= log2_q8(count);
        } else {
            lengths[qres_bit_length64(value - (uint64_t)least)]++;
        }
    }
    for (uint32_t i = 0; i < LENGTH_COUNT; i++) {
        if (lengths[i] != 0) {
            bits += lengths[i] * (256 * (i - (i != 0)) - log2_q8(lengths[i]));
        }
    }
    return bits / 256;
}

/* Finds codes and intervals, whose frequencies say more than their order. */
int qres_detect_skew(struct step_search *search,
                     const struct sequence *sequence,
                     struct candidate *candidate) {
    const struct sequence *sample = candidate->sample;
    uint64_t bits =
        (uint64_t)candidate->stake * 8 * sample->count / sequence->count;

    return search->effort->folds && sequence->count >= FOLD_COUNT_MIN &&
           bits / sample->count >= FOLD_BITS_MIN &&
           bits / sample->count < FOLD_BITS_END &&
           weigh_unordered(search->frame.scratch, sample) < bits - bits / 16;
}

/*
 * Page coders expect residuals that are symmetric and mostly small. So the most
 * frequent entry goes to the middle, and the others alternately to its sides.
 * Rare entries keep their order, which makes them cheap to store.
 */
void qres_split_folded(struct step_search *search,
                       const struct sequence *sequence,
                       struct candidate *candidate) {
    struct scratch scratch;
    const uint16_t *order;
    uint16_t *places;
    int64_t *uses;
    size_t count;

    add_dictionary(search, sequence, 0, candidate);
    if (candidate->child_count == 0) {
        return;
    }
    scratch = search->frame.scratch;
    count = candidate->children[0].count;
    places = SCRATCH_ARRAY(&scratch, uint16_t, count);
    uses = memset(SCRATCH_ARRAY(&scratch, int64_t, count), 0,
                  count * sizeof *uses);
    for (size_t i = 0; i < sequence->count; i++) {
        uses[candidate->children[1].values[i]]++;
    }
    for (size_t i = 0; i < count; i++) {
        uses[i] = uses[i] < FOLD_USES_MIN ? 0 : -uses[i];
    }
    order = qres_sequence_sort(&scratch, uses, count);
    for (size_t i = 0; i < count; i++) {
        places[order[i]] = (uint16_t)((int64_t)count / 2 + qres_unzigzag(i));
    }
    move_entries(scratch, candidate, places);
}

/* ---- runs ---------------------------------------------------------------- */

int qres_detect_runs(struct step_search *search,
                     const struct sequence *sequence,
                     struct candidate *candidate) {
    const struct sequence *sample = candidate->sample;
    size_t changes = qres_scan_leaps(sample->values, sample->count, 0);

    (void)search;
    (void)sequence;
    /* Equal neighbours among large steps are held values, not chance. */
    return changes < sample->count / 4 ||
           (changes < sample->count * 3 / 4 &&
            qres_scan_step_bits(sample->values, sample->count) > 6 * changes);
}

void qres_split_runs(struct step_search *search,
                     const struct sequence *sequence,
                     struct candidate *candidate) {
    struct sequence *lengths =
        add_list(search, candidate, sequence, sequence->count);
    uint16_t *rows = add_subset(search, candidate, sequence);
    struct sequence *heads = lengths + 1;
    uint32_t count = (uint32_t)qres_scan_runs(sequence->values, sequence->count,
                                              sequence->count, rows);

    for (uint32_t i = count, end = sequence->count; i-- != 0;) {
        uint32_t start = rows[i];

        heads->values[i] = sequence->values[start];
        rows[i] = sequence->rows[start];
        lengths->values[i] = end - start;
        end = start;
    }
    lengths->count = count;
    heads->count = count;
    candidate->step.parameters[0] = count;
}

/* ---- matches ------------------------------------------------------------- */

#define MATCH_TAIL  256 /* values */
#define ANCHOR_BITS 32  /* of the differences that select a candidate */

struct match {
    uint32_t start;
    uint32_t length;
    uint32_t distance;
    uint32_t bits;
};

static int64_t step_at(const int64_t *values, size_t i) {
    return qres_sub64_wrap(values[i], values[i - 1]);
}

/* A difference that repeats its predecessor is free without a match. */
static inline uint32_t new_step_bits(const int64_t *values, size_t i) {
    return difference_bits(values[i], values[i - 1]) &
           (0 - (uint32_t)(step_at(values, i) != step_at(values, i - 1)));
}

/* Grows a match in both directions, but not before `floor`. Its bits are
 * counted only until they suffice. */
static inline void extend_match(const struct sequence *sequence, uint32_t floor,
                                uint32_t bits_min, struct match *match) {
    const int64_t *values = sequence->values;
    size_t lag = match->distance;
    size_t start = match->start;
    size_t end = start;
    /* Equal differences keep a match at a constant offset from its source. */
    int64_t offset = qres_sub64_wrap(values[end - 1], values[end - 1 - lag]);
    uint32_t bits = 0;

    while (start > floor && start > lag + 1 &&
           qres_sub64_wrap(values[start - 2], values[start - 2 - lag]) ==
               offset) {
        bits += new_step_bits(values, --start);
    }
    for (; end < sequence->count &&
           qres_sub64_wrap(values[end], values[end - lag]) == offset;
         end++) {
        bits += bits < bits_min ? new_step_bits(values, end) : 0;
    }
    *match = (struct match){(uint32_t)start, (uint32_t)(end - start),
                            (uint32_t)lag, bits};
}

/* The rolling hash covers more differences where they are small. */
static uint64_t roll_hash(uint64_t hash, int64_t step, unsigned shift) {
    return (hash << shift) + (uint64_t)step * HASH_MULTIPLIER;
}

/* The shift at which the hash covers ANCHOR_BITS. Values that recur carry fewer
 * bits than their differences suggest, which only the stake shows. */
static uint32_t choose_shift(const struct step_search *search,
                             const struct sequence *sequence,
                             const struct candidate *candidate) {
    const struct sequence *sample = candidate->sample;
    size_t shift =
        search->effort->prunes
            ? candidate->stake * 8 * 64 / ANCHOR_BITS / sequence->count
            : qres_estimate_bits(search->frame.scratch, sample) * 64 /
                  ANCHOR_BITS / sample->count;

    return shift < 2 ? 2 : shift > 32 ? 32 : (uint32_t)shift;
}

/* Counts repeats among one in eight positions, selected by their content. */
int qres_detect_matches(struct step_search *search,
                        const struct sequence *sequence,
                        struct candidate *candidate) {
    enum { BATCH = 256 }; /* values from which marks are selected at a time */
    unsigned table_bits = qres_bit_length64(sequence->count / 8);
    uint32_t *seen = SCRATCH_ARRAY(&search->frame.scratch, uint32_t,
                                   (size_t)1 << table_bits);
    uint32_t shift = choose_shift(search, sequence, candidate);
    uint32_t *marks = SCRATCH_ARRAY(&search->frame.scratch, uint32_t, BATCH);
    size_t wanted = sequence->count / search->effort->match_share;
    size_t repeats = 0;
    uint64_t hash = 0;

    memset(seen, 0, sizeof *seen << table_bits);
    for (size_t i = 1; i < sequence->count && repeats <= wanted;) {
        size_t end = i + BATCH < sequence->count ? i + BATCH : sequence->count;
        size_t count = 0;

        for (; i < end; i++) {
            uint64_t next =
                roll_hash(hash, step_at(sequence->values, i), shift);
            uint32_t mark = hash_value(next);

            marks[count] = mark;
            count += ((mark & 7) | (next == hash)) == 0;
            hash = next;
        }
        for (size_t j = 0; j < count; j++) {
            repeats += seen[marks[j] >> (32 - table_bits)] == marks[j];
            seen[marks[j] >> (32 - table_bits)] = marks[j];
        }
    }
    candidate->hints[0] = shift;
    candidate->hints[1] = search->effort->match_bits;
    return repeats > wanted;
}

enum { LITERAL_COUNTS, LENGTHS, DISTANCES, LITERALS };

static void add_literals(const struct sequence *sequence, size_t start,
                         size_t end, struct sequence *literals,
                         uint16_t *rows) {
    memcpy(rows + literals->count, sequence->rows + start,
           (end - start) * sizeof *rows);
    memcpy(literals->values + literals->count, sequence->values + start,
           (end - start) * sizeof(int64_t));
    literals->count += (uint32_t)(end - start);
}

/* Whether the differences at `i` and at a `source` other than 0, or the ones
 * before them, may be equal. It has no branch, as half of the sources are 0. */
static inline int may_match(const int64_t *values, size_t i, size_t source) {
    size_t at = source + (source == 0);
    int is_equal = step_at(values, i) == step_at(values, at);

    is_equal |= step_at(values, i - (i > 1)) == step_at(values, at - (at > 1));
    return (source != 0) & is_equal;
}

/* Greedy. The previous distance is tried first, as it is nearly free. */
static uint32_t find_matches(struct scratch scratch,
                             const struct sequence *sequence,
                             struct candidate *candidate, int skips,
                             uint16_t *rows) {
    struct sequence *children = candidate->children;
    unsigned table_bits = qres_bit_length64(sequence->count);
    uint16_t *table =
        SCRATCH_ARRAY(&scratch, uint16_t, (size_t)1 << table_bits);
    uint32_t bits_min = (uint32_t)candidate->hints[1];
    uint32_t distance = 0;
    uint32_t count = 0;
    uint32_t done = 0;
    uint32_t next = 0; /* the end of what has been compared */
    uint64_t hash = 0;

    memset(table, 0, sizeof *table << table_bits);
    for (uint32_t i = 1; i < sequence->count && count < children[0].count;
         i++) {
        struct match match = {i, 0, distance, 0};
        uint16_t *slot;

        hash = roll_hash(hash, step_at(sequence->values, i),
                         (unsigned)candidate->hints[0]);
        slot = &table[hash_value(hash) >> (32 - table_bits)];
        if (i >= next && distance != 0) {
            extend_match(sequence, i, bits_min, &match);
            match.bits += bits_min / 2;
            next = i + match.length / 2;
        }
        if (i >= done && (i >= next || match.length != 0) &&
            match.bits < bits_min && may_match(sequence->values, i, *slot)) {
            match = (struct match){i, 0, i - *slot, 0};
            extend_match(sequence, done, bits_min, &match);
            next = match.length / 2 > 8 ? i + match.length / 2 : next;
        }
        *slot = (uint16_t)i;
        if (match.bits >= bits_min) {
            add_literals(sequence, done, match.start, &children[LITERALS],
                         rows);
            children[LITERAL_COUNTS].values[count] = match.start - done;
            children[LENGTHS].values[count] = match.length;
            children[DISTANCES].values[count++] = match.distance;
            distance = match.distance;
            done = match.start + match.length;
            next = done;
            /* The end of a long match is enough as a source. */
            i = skips && done > i + MATCH_TAIL ? done - MATCH_TAIL : i;
        }
    }
    add_literals(sequence, done, sequence->count, &children[LITERALS], rows);
    return count;
}

void qres_split_matches(struct step_search *search,
                        const struct sequence *sequence,
                        struct candidate *candidate) {
    uint16_t *rows;
    uint32_t count;

    for (unsigned i = 0; i < LITERALS; i++) {
        (void)add_list(search, candidate, sequence,
                       sequence->count / MATCH_SHARE);
    }
    rows = add_subset(search, candidate, sequence);
    count = find_matches(search->frame.scratch, sequence, candidate,
                         search->effort->prunes, rows);
    for (unsigned i = 0; i < LITERALS; i++) {
        candidate->children[i].count = count;
    }
    candidate->step.parameters[0] = count;
    candidate->child_count = count != 0 ? candidate->child_count : 0;
}
