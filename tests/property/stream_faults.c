/*
 * stream_faults.c: whatever happens to frames and ends, a sample that is said
 * to be exact or confirmed is, and a heartbeat after the last fault both ends
 * are equal.
 *
 * Tests: property. Usage: stream_faults FAULTS. A seed draws a link, columns
 * that change their law in mid-stream, and faults of every kind, some of them
 * aimed at INSTALL; seeds go on until so many faults have happened.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "qres/silence.h"

#define COLUMNS_MAX 3
#define ROWS        700
#define CALM        100 /* rows without faults at the end */
#define BUFFER_SIZE 1500
#define HELD_MAX    32

enum fault {
    FAULT_LOSS,
    FAULT_TWICE,
    FAULT_LATE,
    FAULT_BITS,
    FAULT_CUT,
    FAULT_INSTALL,
    FAULT_ASK,
    FAULT_SENDER,
    FAULT_RECEIVER,
    FAULT_COUNT
};
static const char *const fault_names[FAULT_COUNT] = {"lost",
                                                     "twice",
                                                     "late",
                                                     "bits",
                                                     "cut",
                                                     "INSTALL lost",
                                                     "ASK lost",
                                                     "sender restarts",
                                                     "receiver restarts"};

static struct qres_column columns[COLUMNS_MAX];
static struct qres_start starts[COLUMNS_MAX];
static uint64_t bounds[COLUMNS_MAX];
static struct qres_schema schema;
static struct qres_link inner;
static struct qres_stream_link link;

static int64_t truth[ROWS][COLUMNS_MAX];
static uint8_t known[ROWS][COLUMNS_MAX]; /* status, 255: wrong */

static struct qres_stream_sender sender;
static struct qres_stream_receiver receiver;
static uint64_t
    sender_memory[(QRES_STREAM_SENDER_MEMORY(COLUMNS_MAX, BUFFER_SIZE) +
                   QRES_STREAM_SENDER_GENES(COLUMNS_MAX)) /
                      8 +
                  1];
static uint64_t receiver_memory[(QRES_STREAM_RECEIVER_MEMORY(COLUMNS_MAX) +
                                 QRES_STREAM_RECEIVER_GENES(COLUMNS_MAX)) /
                                    8 +
                                1];
static struct qres_stream_sender_config config;

struct held {
    uint8_t bytes[QRES_STREAM_FRAME_MAX];
    size_t size;
    unsigned due;
};
static struct held held[HELD_MAX];
static unsigned held_count;

struct world {
    uint64_t random;
    unsigned rates[FAULT_COUNT]; /* of 1,000 */
    unsigned row;
    int is_calm;
    const char *problem;
};
static unsigned long happened[FAULT_COUNT];
static unsigned long named[64]; /* by minus the result code */
static unsigned long wrong;
static unsigned long installs;

static uint64_t draw(struct world *world) {
    world->random ^= world->random >> 12;
    world->random ^= world->random << 25;
    world->random ^= world->random >> 27;
    return world->random * UINT64_C(0x2545f4914f6cdd1d);
}

static unsigned below(struct world *world, unsigned bound) {
    return (unsigned)((draw(world) >> 32) % bound);
}

static int happens(struct world *world, enum fault fault) {
    int does = !world->is_calm && below(world, 1000) < world->rates[fault];

    happened[fault] += (unsigned long)does;
    return does;
}

/* ---- genes -------------------------------------------------------------- */

#define GENES 4

static uint8_t gene_bytes[GENES][QRES_GENE_LINEAR_SIZE + QRES_GENE_EXTRA];
static struct qres_stream_gene genes[GENES];
static unsigned long genes_run;

/* Any lags, any weights: most are of no use, so weights replace them. */
static void make_genes(struct world *world) {
    static struct qres_blake3 hash;

    for (unsigned i = 0; i < GENES; i++) {
        uint8_t body[QRES_GENE_LINEAR_SIZE];
        const struct qres_gene gene = {
            .kind = QRES_GENE_LINEAR, .body = body, .body_size = sizeof body};
        struct qres_linear linear;
        size_t size;

        qres_linear_init(&linear);
        for (unsigned j = 0; j < QRES_GENE_LINEAR_LAGS; j++) {
            linear.lags[j] = (uint8_t)(1 + j * 20 + below(world, 20));
            linear.weights[j] = (int32_t)below(world, 40000) - 20000;
        }
        if (qres_linear_pack(&linear, body) != QRES_OK ||
            qres_gene_pack(&gene, gene_bytes[i], sizeof gene_bytes[i], &size) !=
                QRES_OK) {
            abort();
        }
        genes[i] = (struct qres_stream_gene){.bytes = gene_bytes[i],
                                             .size = (uint16_t)size};
        qres_gene_id(&hash, gene_bytes[i], size, genes[i].id);
    }
}

static void install_gene(struct world *world) {
    uint32_t column = below(world, schema.column_count);
    int error =
        qres_stream_sender_gene(&sender, column, &genes[below(world, GENES)]);

    genes_run += error == QRES_OK;
    if (error != (link.genes >> column & 1 ? QRES_OK : QRES_E_ARG)) {
        world->problem = "a gene that was refused, or was not";
    }
}

/* ---- what is sent ------------------------------------------------------- */

static void make_link(struct world *world) {
    static const uint8_t types[] = {QRES_TYPE_I16, QRES_TYPE_I32, QRES_TYPE_U8,
                                    QRES_TYPE_I64};
    static uint8_t packed[4096];
    size_t size;

    memset(columns, 0, sizeof columns);
    memset(starts, 0, sizeof starts);
    schema.columns = columns;
    schema.column_count = 1 + below(world, COLUMNS_MAX);
    schema.version = below(world, 3);
    inner.schema = &schema;
    inner.starts = starts;
    inner.rows = 1;
    for (uint32_t i = 0; i < schema.column_count; i++) {
        columns[i].type = types[below(world, sizeof types)];
        starts[i].scale = (uint8_t)below(world, 8);
        starts[i].center = 100;
        starts[i].spread = starts[i].reach = (uint64_t)8 << starts[i].scale;
        bounds[i] = below(world, 3) * below(world, 8);
    }
    link.link = &inner;
    link.bounds = bounds;
    link.heartbeat = 5 + below(world, 40);
    link.wait = below(world, 3) * below(world, 4);
    link.genes = below(world, 1u << schema.column_count);
    schema.note = (const uint8_t *)QRES_STREAM_STEADY;
    schema.note_size = link.heartbeat % 2 ? sizeof QRES_STREAM_STEADY - 1 : 0;
    if (qres_stream_link_pack(&link, packed, sizeof packed, &size) != QRES_OK) {
        abort();
    }
}

/* A law that changes every hundred rows or so. */
static void make_truth(struct world *world) {
    for (uint32_t i = 0; i < schema.column_count; i++) {
        int64_t x = 100;
        int64_t slope = 0;
        unsigned noise = 1;
        unsigned law = 0;

        for (unsigned row = 0; row < ROWS; row++) {
            int64_t cell;

            if (row == 0 || below(world, 100) == 0) {
                law = below(world, 4);
                slope = (int64_t)below(world, 5) - 2;
                noise = 1 + below(world, 12);
            }
            x += law == 0   ? 0
                 : law == 1 ? slope
                 : law == 2 ? (row % 8 < 4 ? 6 : -6)
                            : (int64_t)below(world, noise) - noise / 2;
            x = x < 0 ? 0 : x > 255 ? 255 : x;
            cell = below(world, 60) == 0
                       ? qres_type_missing((enum qres_type)columns[i].type)
                   : below(world, 200) == 0 ? (int64_t)below(world, 120)
                                            : x;
            truth[row][i] = cell;
        }
    }
}

static void start_sender(void) {
    config.epoch++;
    if (qres_stream_sender_init(&sender, &link, &config, sender_memory,
                                sizeof sender_memory) != QRES_OK) {
        abort();
    }
}

static void start_receiver(void) {
    if (qres_stream_receiver_init(&receiver, &link, receiver_memory,
                                  sizeof receiver_memory) != QRES_OK) {
        abort();
    }
}

/* ---- what comes --------------------------------------------------------- */

static int is_right(uint64_t row, uint32_t column, int64_t cell,
                    enum qres_status status) {
    enum qres_type type = (enum qres_type)columns[column].type;
    int64_t wanted = truth[row][column];
    uint8_t bytes[8];

    qres_type_store(type, &wanted, 1, bytes, 8);
    qres_type_load(type, bytes, 8, 1, &wanted);
    if (wanted == cell) {
        return 1;
    }
    return status == QRES_STATUS_CONFIRMED &&
           qres_abs64(cell - wanted) <= bounds[column] &&
           wanted != qres_type_missing(type) && cell != qres_type_missing(type);
}

static void note_row(uint64_t row, const uint8_t *samples,
                     const uint8_t *statuses) {
    for (uint32_t i = 0; i < schema.column_count; i++) {
        enum qres_type type = (enum qres_type)columns[i].type;
        int64_t cell;

        qres_type_load(type, samples, 8, 1, &cell);
        samples += qres_type_width(type);
        known[row][i] = statuses[i];
        if (statuses[i] >= QRES_STATUS_CONFIRMED &&
            !is_right(row, i, cell, (enum qres_status)statuses[i])) {
            known[row][i] = 255;
            wrong++;
        }
    }
}

static void take_rows(struct world *world) {
    struct qres_stream_row what;
    uint8_t samples[8 * COLUMNS_MAX + 8];
    uint8_t statuses[COLUMNS_MAX];

    while (qres_stream_receiver_pull(&receiver, &what, samples, statuses)) {
        if (what.index + what.count > world->row + 1) {
            world->problem = "a row of the future";
            return;
        }
        for (uint64_t row = what.index; row < what.index + what.count; row++) {
            note_row(row, samples, statuses);
        }
    }
}

static void deliver(struct world *world, const uint8_t *frame, size_t size) {
    struct qres_stream_receiver before = receiver;
    uint16_t digest = qres_stream_digest(&receiver.twin, receiver.row);
    int error = qres_stream_receiver_push(&receiver, frame, size);

    named[-error]++;
    if (error != QRES_OK &&
        (digest != qres_stream_digest(&receiver.twin, receiver.row) ||
         receiver.next != before.next || receiver.chain != before.chain ||
         receiver.epoch != before.epoch)) {
        world->problem = "an error that changed the twin";
    }
    take_rows(world);
}

/* ---- the link ----------------------------------------------------------- */

static void damage(struct world *world, const uint8_t *frame, size_t size) {
    uint8_t bytes[QRES_STREAM_FRAME_MAX];
    unsigned first = below(world, (unsigned)(8 * size));

    memcpy(bytes, frame, size);
    /* Up to three bits within 16, which the checksum finds for sure. */
    for (unsigned i = 0; i < 3; i++) {
        unsigned bit = first + i * below(world, 6);

        if (bit < 8 * size) {
            bytes[bit / 8] |= (uint8_t)(1u << bit % 8);
        }
    }
    if (memcmp(bytes, frame, size) == 0) {
        bytes[first / 8] ^= (uint8_t)(1u << first % 8);
    }
    deliver(world, bytes, size);
}

static void hold(struct world *world, const uint8_t *frame, size_t size) {
    if (held_count < HELD_MAX) {
        struct held *one = &held[held_count++];

        memcpy(one->bytes, frame, size);
        one->size = size;
        one->due = world->row + 1 + below(world, 20);
    }
}

static void release(struct world *world) {
    for (unsigned i = 0; i < held_count;) {
        if (held[i].due <= world->row || world->is_calm) {
            deliver(world, held[i].bytes, held[i].size);
            held[i] = held[--held_count];
        } else {
            i++;
        }
    }
}

static void send(struct world *world, const uint8_t *frame, size_t size) {
    int is_install = (frame[0] & 7) == QRES_FRAME_INSTALL;

    installs += (unsigned long)is_install;
    if ((is_install && happens(world, FAULT_INSTALL)) ||
        happens(world, FAULT_LOSS)) {
        return;
    }
    if (happens(world, FAULT_LATE)) {
        hold(world, frame, size);
    } else if (happens(world, FAULT_BITS)) {
        damage(world, frame, size);
    } else if (happens(world, FAULT_CUT)) {
        deliver(world, frame, below(world, (unsigned)size));
    } else {
        deliver(world, frame, size);
        if (happens(world, FAULT_TWICE)) {
            deliver(world, frame, size);
        }
    }
}

static int exchange(struct world *world) {
    uint8_t frame[QRES_STREAM_FRAME_MAX];
    size_t size;

    while ((size = qres_stream_sender_pull(&sender, frame)) != 0) {
        send(world, frame, size);
    }
    size = qres_stream_receiver_ask(&receiver, frame);
    if (size == 0 || config.one_way || happens(world, FAULT_ASK)) {
        return 0;
    }
    if (below(world, 20) == 0 && !world->is_calm) {
        frame[below(world, (unsigned)size)] ^= 4;
    }
    return qres_stream_sender_hear(&sender, frame, size) == QRES_OK;
}

static void step(struct world *world) {
    uint8_t row[8 * COLUMNS_MAX];
    uint8_t *at = row;

    if (happens(world, FAULT_SENDER)) {
        config.row = world->row;
        start_sender();
    }
    if (happens(world, FAULT_RECEIVER)) {
        start_receiver();
    }
    if (below(world, 100) == 0) {
        install_gene(world);
    }
    for (uint32_t i = 0; i < schema.column_count; i++) {
        enum qres_type type = (enum qres_type)columns[i].type;

        qres_type_store(type, &truth[world->row][i], 1, at, 8);
        at += qres_type_width(type);
    }
    qres_stream_sender_push(&sender, row);
    release(world);
    for (unsigned i = 0; i < 2 && exchange(world); i++) {
    }
    qres_stream_receiver_tick(&receiver, world->row + 1);
    take_rows(world);
}

/* The receiver has every frame; where it has every row, digests agree. */
static int are_equal(struct world *world) {
    if (receiver.is_lost || receiver.next != sender.next ||
        receiver.chain != sender.chain ||
        receiver.epoch != sender.config.epoch) {
        return 0;
    }
    if (receiver.row == sender.row &&
        qres_stream_digest(&sender.twin, sender.row) !=
            qres_stream_digest(&receiver.twin, receiver.row)) {
        world->problem = "the ends differ and do not know it";
    }
    return 1;
}

static const char *try_seed(uint64_t seed) {
    struct world world = {.random = seed * UINT64_C(0x9e3779b97f4a7c15) + 1};
    unsigned calm_from = ROWS - CALM;
    int equal = 0;

    make_link(&world);
    make_truth(&world);
    make_genes(&world);
    memset(known, QRES_STATUS_UNKNOWN, sizeof known);
    held_count = 0;
    config = (struct qres_stream_sender_config){
        .buffer_size = QRES_STREAM_BUFFER_MIN(COLUMNS_MAX) +
                       below(&world, BUFFER_SIZE - 650),
        .one_way = (uint8_t)(below(&world, 4) == 0)};
    for (unsigned i = 0; i < FAULT_COUNT; i++) {
        world.rates[i] = below(&world, 3) * below(&world, 150);
    }
    world.rates[FAULT_INSTALL] = 500;
    world.rates[FAULT_SENDER] /= 20;
    world.rates[FAULT_RECEIVER] /= 20;
    if (below(&world, 8) == 0) {
        world.rates[FAULT_LOSS] = 900;
    }
    start_sender();
    start_receiver();
    for (world.row = 0; world.row < ROWS && world.problem == NULL;
         world.row++) {
        world.is_calm = world.row >= calm_from;
        step(&world);
        equal |= world.row >= calm_from &&
                 world.row <= calm_from + link.heartbeat + 1 &&
                 are_equal(&world);
    }
    if (world.problem == NULL && !equal) {
        world.problem = "not equal a heartbeat after the last fault";
    }
    for (unsigned row = 0; row < ROWS && world.problem == NULL; row++) {
        for (uint32_t i = 0; i < schema.column_count; i++) {
            if (known[row][i] == 255) {
                world.problem = "a wrong sample that was never taken back";
            }
        }
    }
    return world.problem;
}

/* Keys that were sent again hid from the receiver what else was missing. */
static const unsigned once_failed[] = {1414, 2925};

static unsigned report_seed(unsigned seed) {
    const char *problem = try_seed(seed);

    if (problem != NULL) {
        printf("# seed %u: %s\n", seed, problem);
    }
    return problem != NULL;
}

int main(int argc, char **argv) {
    unsigned long wanted = argc > 1 ? strtoul(argv[1], NULL, 10) : 20000;
    unsigned long total = 0;
    unsigned failed = 0;
    unsigned seeds = 0;

    for (unsigned i = 0; i < sizeof once_failed / sizeof *once_failed; i++) {
        failed += report_seed(once_failed[i]);
    }
    while (total < wanted) {
        failed += report_seed(++seeds);
        total = 0;
        for (unsigned i = 0; i < FAULT_COUNT; i++) {
            total += happened[i];
        }
    }
    for (unsigned i = 0; i < FAULT_COUNT; i++) {
        printf("# %lu %s\n", happened[i], fault_names[i]);
    }
    for (unsigned i = 0; i < 64; i++) {
        if (named[i] != 0) {
            printf("# %lu %s\n", named[i], qres_result_name(-(int)i));
        }
    }
    printf("# %lu wrong samples, all taken back; %lu installs; %lu genes\n",
           wrong, installs, genes_run);
    printf("%s 1 - %lu faults in %u streams\n", failed == 0 ? "ok" : "not ok",
           total, seeds);
    printf("%s 2 - faults of every kind\n1..2\n",
           happened[FAULT_INSTALL] > 0 && happened[FAULT_SENDER] > 0 &&
                   happened[FAULT_RECEIVER] > 0
               ? "ok"
               : "not ok");
    return failed != 0;
}
