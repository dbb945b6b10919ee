/*
 * detect_alphabet.c: whether a column has few values, and which.
 *
 * Room: front. Spec: spec/format.md 4.4; the encoder chooses.
 */
#include "detect.h"

#include "qres/cells.h"

#include <string.h>

#define FIRST_LOOK 2048
#define BATCH_SIZE 512   /* cells that are converted together */
#define TABLE_SIZE 32768 /* hash slots, above 2 * QRES_ALPHABET_MAX */

_Static_assert(TABLE_SIZE >= 2 * QRES_ALPHABET_MAX, "table at most half full");

struct distinct_memory {
    int64_t bases[BATCH_SIZE];
    uint8_t nearness[BATCH_SIZE];
    union {
        struct {
            uint16_t slots[TABLE_SIZE];         /* index + 1, 0 = empty */
            uint32_t counts[QRES_ALPHABET_MAX]; /* how often each value comes */
        };
        int64_t unsorted[QRES_ALPHABET_MAX];
    };
    uint32_t histogram[257];
};

_Static_assert(sizeof(struct windows) + sizeof(struct distinct_memory) <=
                   QRES_DETECT_WORK_SIZE,
               "work size");

struct distinct {
    int64_t *values; /* [max] in order of appearance */
    struct distinct_memory *memory;
    size_t count;
    size_t max;
    unsigned slot_bits; /* at most half full, at most TABLE_SIZE */
};

static uint32_t hash_slot(const struct distinct *distinct, int64_t value) {
    uint64_t mixed = (uint64_t)value * 0x9e3779b97f4a7c15u;

    return (uint32_t)(mixed >> (64 - distinct->slot_bits));
}

/* Adds a value if it is new; returns 0 once there are too many. */
static inline int distinct_add(struct distinct *distinct, int64_t value) {
    struct distinct_memory *memory = distinct->memory;
    uint32_t slot = hash_slot(distinct, value);

    while (memory->slots[slot] != 0) {
        if (distinct->values[memory->slots[slot] - 1] == value) {
            memory->counts[memory->slots[slot] - 1]++;
            return 1;
        }
        slot = (slot + 1) & (((uint32_t)1 << distinct->slot_bits) - 1);
    }
    if (distinct->count == distinct->max) {
        return 0;
    }
    memory->counts[distinct->count] = 1;
    distinct->values[distinct->count++] = value;
    memory->slots[slot] = (uint16_t)distinct->count;
    return 1;
}

/* Radix sort of the distances from the least value. Overwrites the counts. */
static void sort_distinct(const struct distinct *distinct) {
    int64_t *values = distinct->values;
    int64_t *unsorted = distinct->memory->unsorted;
    uint32_t *starts = distinct->memory->histogram;
    size_t count = distinct->count;
    int64_t least = values[0];
    int64_t most = values[0];
    unsigned bits;

    for (size_t i = 1; i < count; i++) {
        least = values[i] < least ? values[i] : least;
        most = values[i] > most ? values[i] : most;
    }
    bits = qres_bit_length64((uint64_t)most - (uint64_t)least);
    for (unsigned shift = 0; shift < bits; shift += 8) {
        memcpy(unsorted, values, count * sizeof *values);
        memset(starts, 0, sizeof distinct->memory->histogram);
        for (size_t i = 0; i < count; i++) {
            starts[(((uint64_t)values[i] - (uint64_t)least) >> shift & 255) +
                   1]++;
        }
        for (size_t i = 0; i < 256; i++) {
            starts[i + 1] += starts[i];
        }
        for (size_t i = 0; i < count; i++) {
            uint64_t distance = (uint64_t)unsorted[i] - (uint64_t)least;

            values[starts[distance >> shift & 255]++] = unsorted[i];
        }
    }
}

/* Distinct base integers of all cells; 0 if they are too many. */
static int collect(struct distinct *distinct, enum qres_type type,
                   const struct qres_front *front, const int64_t *cells,
                   size_t count) {
    int64_t missing = qres_front_missing(type, front);
    struct distinct_memory *memory = distinct->memory;
    struct qres_front_map map;

    QRES_ASSERT(distinct->max <= QRES_ALPHABET_MAX);
    distinct->slot_bits = qres_bit_length64(distinct->max) + 1;
    memset(memory->slots, 0, sizeof memory->slots[0] << distinct->slot_bits);
    distinct->count = 0;
    if (qres_front_map_init(&map, type, front) != QRES_OK) {
        return 0;
    }
    for (size_t at = 0; at < count; at += BATCH_SIZE) {
        size_t size = count - at < BATCH_SIZE ? count - at : BATCH_SIZE;

        (void)qres_cells_forward(&map, missing, cells + at, size, memory->bases,
                                 memory->nearness);
        for (size_t i = 0; i < size; i++) {
            if (memory->nearness[i] != QRES_NEARNESS_NONE &&
                !distinct_add(distinct, memory->bases[i])) {
                return 0;
            }
        }
    }
    return distinct->count > 1;
}

/* Bits that the table takes in the schema, about. */
static size_t table_cost(const int64_t *values, size_t count) {
    size_t bits = 64;

    for (size_t i = 1; i < count; i++) {
        bits +=
            qres_bit_length64((uint64_t)values[i] - (uint64_t)values[i - 1]) +
            1;
    }
    return bits;
}

/* Bits of the values' order-0 entropy: what they take one by one, about. */
static uint64_t entropy(const struct distinct *distinct) {
    uint32_t *logs =
        distinct->memory->histogram; /* of small counts; 0: unknown */
    uint64_t total = 0;
    uint64_t saved = 0;

    memset(logs, 0, sizeof distinct->memory->histogram);
    for (size_t i = 0; i < distinct->count; i++) {
        uint32_t count = distinct->memory->counts[i];
        uint32_t *log = &logs[count < 256 ? count : 256];

        if (count >= 256 || (count > 1 && *log == 0)) {
            *log = (uint32_t)qres_q16_log2_u64(count).raw;
        }
        total += count;
        saved += (uint64_t)count * *log;
    }
    return (total * (uint64_t)qres_q16_log2_u64(total).raw - saved) >> 16;
}

/* Bits of the windows' differences, of values and of ranks. */
struct difference_bits {
    size_t values;
    size_t ranks;
};

static void measure_ranks(const struct windows *windows,
                          const struct qres_front *front,
                          const struct qres_alphabet *alphabet,
                          struct difference_bits *bits) {
    struct qres_front_map map;
    int64_t last = 0;
    int64_t last_rank = 0;
    int found;

    memset(bits, 0, sizeof *bits);
    if (qres_front_map_init(&map, windows->type, front) != QRES_OK) {
        return;
    }
    for (size_t i = 0; i < windows->count; i++) {
        int64_t base;
        int64_t rank;

        if (qres_nudge_forward(&map, windows->cells[i], &base) ==
            QRES_NEARNESS_NONE) {
            continue;
        }
        rank = (int64_t)qres_alphabet_search(alphabet, base, &found);
        if (i % WINDOW_SIZE != 0) {
            bits->values +=
                qres_bit_length64(qres_abs64(qres_sub64_wrap(base, last)));
            bits->ranks += qres_bit_length64(qres_abs64(rank - last_rank));
        }
        last = base;
        last_rank = rank;
    }
}

/*
 * Whether neighbours of a sorted sample stand one apart too often: then the
 * values fill their range and ranks save nothing.
 */
static int is_dense(const int64_t *values, size_t count) {
    size_t touching = 0;

    for (size_t i = 1; i < count; i++) {
        touching += (uint64_t)values[i] - (uint64_t)values[i - 1] == 1;
    }
    return touching > count * 4 / 5;
}

/* From ranks of steps to base integers, which round where the step is wide. */
static void drop_step(enum qres_type type, struct qres_front *front,
                      struct distinct *distinct) {
    struct qres_front_map map;

    if (front->step == 0 || qres_front_map_init(&map, type, front) != QRES_OK) {
        return;
    }
    for (size_t i = 0; i < distinct->count; i++) {
        int64_t *value = &distinct->values[i];

        (void)qres_front_map_base(&map, qres_front_map_backward(&map, *value),
                                  value);
    }
    front->step = 0;
}

static void detect_alphabet(const struct windows *windows, const int64_t *cells,
                            size_t count, struct qres_front *front,
                            struct distinct *distinct) {
    enum qres_type type = windows->type;
    struct qres_alphabet alphabet;
    struct difference_bits bits;
    uint64_t values;
    uint64_t direct;
    uint64_t coded;

    /* A first look: a column that repeats at all repeats early. */
    if (count > FIRST_LOOK) {
        distinct->max = FIRST_LOOK / 2;
        if (!collect(distinct, type, front, cells, FIRST_LOOK)) {
            return;
        }
        sort_distinct(distinct);
        if (is_dense(distinct->values, distinct->count)) {
            return;
        }
    }
    distinct->max = count / QRES_ALPHABET_SHARE < QRES_ALPHABET_MAX
                        ? count / QRES_ALPHABET_SHARE
                        : QRES_ALPHABET_MAX;
    if (!collect(distinct, type, front, cells, count)) {
        return;
    }
    direct = entropy(distinct);
    sort_distinct(distinct);
    alphabet.values = distinct->values;
    alphabet.count = distinct->count;
    alphabet.max = distinct->count;
    measure_ranks(windows, front, &alphabet, &bits);
    values = (uint64_t)bits.values * count / windows->count;
    coded = (uint64_t)bits.ranks * count / windows->count;
    coded = direct < coded ? direct : coded;
    if (values > coded + table_cost(distinct->values, distinct->count)) {
        drop_step(type, front, distinct);
        front->alphabet = distinct->values;
        front->alphabet_count = (uint32_t)distinct->count;
    }
}

void qres_detect_alphabet(struct windows *windows, const int64_t *cells,
                          size_t count, struct qres_front *front,
                          int64_t *alphabet) {
    struct distinct distinct;

    distinct.values = alphabet;
    distinct.memory = (void *)(windows + 1);
    detect_alphabet(windows, cells, count, front, &distinct);
}
