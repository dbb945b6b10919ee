/*
 * telemetry_link.c: what both ends of a stream know, from samples or bytes.
 *
 * Module: radio/telemetry.
 */
#include <float.h>
#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "base_collections.h"
#include "bound_list.h"
#include "describe.h"
#include "digits.h"
#include "native_only.h"
#include "quantum.h"
#include "radio_telemetry_private.h"
#include "sample_set.h"

#define HEARTBEAT_DEFAULT 64
#define HEARTBEAT_MAX     (1 << 20)
#define LEARN_DEFAULT     256

static int outcome(struct fault *fault, int result) {
    return result == QRES_OK
               ? QRES_OK
               : fault_set(fault, result, "cannot set up the stream: %s",
                           qres_result_text(result));
}

void telemetry_link_free(struct telemetry_link *own) {
    packet_link_free(&own->packets);
    free(own->bounds);
    free(own->payload);
    memset(own, 0, sizeof *own);
}

double telemetry_unit(const struct qres_column *column) {
    const struct qres_front *front = &column->front;
    double step = front->step != 0 ? (double)front->step : 1;

    if (front->base == QRES_BASE_NATIVE) {
        return step * qres_power_of_ten(-column->scale);
    }
    return front->base == QRES_BASE_DECIMAL ? step * decimal_unit(front) : 0;
}

/* ---- from samples ------------------------------------------------------- */

/* The largest magnitude among the samples that a bound applies to. */
static double largest_sample(const struct packet_link *link,
                             const struct sample_set *set, uint32_t index) {
    size_t width = qres_type_width(set->type);
    struct qres_front_map map;
    double largest = 0;

    if (qres_front_map_init(&map, set->type, &link->columns[index].front) !=
        QRES_OK) {
        return 0;
    }
    for (uint64_t row = 0; row < set->rows; row++) {
        int64_t cell;
        int64_t integer;

        qres_type_load(set->type,
                       set->samples + row * link->row_size + index * width,
                       width, 1, &cell);
        if (qres_front_map_forward(&map, cell, &integer)) {
            largest =
                fmax(largest, fabs(qres_quantum_value(set->type, 1, cell)));
        }
    }
    return largest;
}

/*
 * A bound in model integers, such that |a - b| <= bound holds in float64. Both
 * values are rounded to their type, unless they are small whole numbers.
 */
static double bound_units(const struct packet_link *link,
                          const struct sample_set *set, uint32_t index,
                          double bound) {
    double unit = telemetry_unit(&link->columns[index]);
    double epsilon =
        set->type == QRES_TYPE_F32 ? (double)FLT_EPSILON : DBL_EPSILON;
    double largest = largest_sample(link, set, index) + bound;

    if (isinf(bound) || (floor(unit) == unit && largest <= 2 / epsilon)) {
        return floor(bound / unit);
    }
    return fmax(0, floor((bound - 2 * epsilon * largest) / unit));
}

/*
 * "E" for all columns, or one for each, "Er" in units of the column's last
 * digit; to model integers, rounded down.
 */
static int read_bounds(struct telemetry_link *own, const struct sample_set *set,
                       const char *text, struct fault *fault) {
    uint32_t count = own->packets.schema.column_count;
    struct listed_bound bounds[QRES_STREAM_COLUMNS_MAX];

    QRES_ASSERT(count <= QRES_STREAM_COLUMNS_MAX);
    RETURN_IF_ERROR(
        bound_list_parse(text != NULL ? text : "0", bounds, count, fault));
    for (uint32_t i = 0; i < count; i++) {
        double unit = telemetry_unit(&own->packets.columns[i]);
        double units =
            unit <= 0 ? 0
            : bounds[i].is_relative
                ? floor(bounds[i].value)
                : bound_units(&own->packets, set, i, bounds[i].value);

        own->bounds[i] = units < (double)QRES_STREAM_BOUND_MAX
                             ? (uint64_t)units
                             : QRES_STREAM_BOUND_MAX;
    }
    return QRES_OK;
}

/* Bounds are of numbers, so there are no alphabets; starts once more. */
static int learn_again(struct packet_link *own, const struct sample_set *set,
                       size_t rows, struct fault *fault) {
    struct qres_learn_space space = {own->starts, own->odds, NULL};
    int result;

    for (uint32_t i = 0; i < own->schema.column_count; i++) {
        own->columns[i].front.alphabet_count = 0;
        own->columns[i].front.alphabet = NULL;
        own->columns[i].reference_count = 0;
    }
    own->link.ears = NULL;
    space.work = malloc(QRES_LEARN_SIZE(set->series_count));
    if (space.work == NULL) {
        return fault_memory(fault);
    }
    result =
        qres_link_learn(&own->link, set->samples,
                        rows < set->rows ? rows : (size_t)set->rows, &space);
    free(space.work);
    return outcome(fault, result);
}

static int pack_link(struct telemetry_link *own, struct fault *fault) {
    size_t room = 1u << 20;
    int result;

    own->payload = malloc(room);
    if (own->payload == NULL) {
        return fault_memory(fault);
    }
    result = qres_stream_link_pack(&own->stream, own->payload, room,
                                   &own->payload_size);
    return outcome(fault, result);
}

/* An hour in rows, or the rows that were asked for. */
static int read_heartbeat(const struct telemetry_choice *choice,
                          uint32_t *heartbeat, struct fault *fault) {
    double hour = qres_regime_policy(QRES_REGIME_CALM)->heartbeat_s;
    double period;

    *heartbeat = choice->heartbeat != 0 ? choice->heartbeat : HEARTBEAT_DEFAULT;
    if (choice->period == NULL) {
        return QRES_OK;
    }
    if (!scalar_read_real(qres_cell_of(choice->period), &period) ||
        !(period > 0) || hour / period > HEARTBEAT_MAX) {
        return fault_set(
            fault, QRES_E_ARG,
            "invalid --period value '%.60s': expected at least %g seconds",
            choice->period, hour / HEARTBEAT_MAX);
    }
    *heartbeat = hour < period ? 1 : (uint32_t)(hour / period);
    return QRES_OK;
}

int telemetry_link_learn(struct telemetry_link *own,
                         const struct sample_set *set,
                         const struct telemetry_choice *choice,
                         struct fault *fault) {
    struct packet_choice simple = {.packet_rows = 1, .level = QRES_LEVEL_FAST};
    struct telemetry_link learned;
    int result;

    memset(own, 0, sizeof *own);
    memset(&learned, 0, sizeof learned);
    if (NATIVE_ONLY(set->series_count > QRES_STREAM_COLUMNS_MAX)) {
        return fault_set(fault, QRES_E_LIMIT,
                         "too many columns (%u): a stream supports at most %d; "
                         "split the table",
                         (unsigned)set->series_count, QRES_STREAM_COLUMNS_MAX);
    }
    simple.learn = choice->learn != 0 ? choice->learn : LEARN_DEFAULT;
    result = packet_link_learn(&learned.packets, set, &simple, fault);
    if (result == QRES_OK) {
        result = learn_again(&learned.packets, set, simple.learn, fault);
    }
    learned.bounds = calloc(set->series_count + 1, sizeof *learned.bounds);
    if (learned.bounds == NULL) {
        (void)fault_memory(fault);
        result = QRES_E_MEMORY;
    }
    if (result == QRES_OK && learned.bounds != NULL) {
        result = read_bounds(&learned, set, choice->bound, fault);
    }
    if (result == QRES_OK) {
        learned.stream.link = &learned.packets.link;
        learned.stream.bounds = learned.bounds;
        learned.stream.wait = choice->wait;
        learned.stream.genes =
            choice->gene != NULL
                ? ((uint32_t)1 << learned.packets.schema.column_count) - 1
                : 0;
        result = read_heartbeat(choice, &learned.stream.heartbeat, fault);
    }
    learned.packets.schema.note = (const uint8_t *)QRES_STREAM_STEADY;
    learned.packets.schema.note_size = sizeof QRES_STREAM_STEADY - 1;
    if (result == QRES_OK) {
        result = pack_link(&learned, fault);
    }
    /* Both ends use the link as it comes back from its bytes. */
    if (result == QRES_OK) {
        result = telemetry_link_read(own, learned.payload, learned.payload_size,
                                     fault);
    }
    telemetry_link_free(&learned);
    return result;
}

/* ---- from bytes --------------------------------------------------------- */

static int make_room(struct telemetry_link *own, const uint8_t *payload,
                     size_t size, struct qres_link_space *space,
                     struct fault *fault) {
    struct packet_link *packets = &own->packets;
    const uint8_t *inner;
    size_t inner_size;
    size_t columns = 0;
    size_t alphabets = 0;
    int result = qres_stream_link_inner(payload, size, &inner, &inner_size);

    if (result == QRES_OK) {
        result = qres_link_measure(inner, inner_size, &columns, &alphabets);
    }
    if (result != QRES_OK) {
        return outcome(fault, result);
    }
    packets->columns = calloc(columns, sizeof *packets->columns);
    packets->starts = calloc(columns, sizeof *packets->starts);
    packets->alphabets = calloc(alphabets + 1, sizeof *packets->alphabets);
    own->bounds = calloc(columns, sizeof *own->bounds);
    own->payload = malloc(size);
    if (packets->columns == NULL || packets->starts == NULL ||
        packets->alphabets == NULL || own->bounds == NULL ||
        own->payload == NULL) {
        return fault_memory(fault);
    }
    *space = (struct qres_link_space){
        &packets->schema,
        {packets->columns, columns, packets->alphabets, alphabets},
        packets->starts,
        NULL};
    memcpy(own->payload, payload, size);
    own->payload_size = size;
    return QRES_OK;
}

int telemetry_link_read(struct telemetry_link *own, const uint8_t *payload,
                        size_t size, struct fault *fault) {
    struct packet_link *packets = &own->packets;
    struct qres_link_space space;
    int result;

    memset(own, 0, sizeof *own);
    result = make_room(own, payload, size, &space, fault);
    if (result != QRES_OK) {
        return result;
    }
    result = outcome(fault, qres_stream_link_unpack(
                                &own->stream, &packets->link, own->bounds,
                                &space, own->payload, size));
    for (uint32_t i = 0; result == QRES_OK && i < packets->schema.column_count;
         i++) {
        packets->row_size +=
            qres_type_width((enum qres_type)packets->columns[i].type);
    }
    return result;
}

/* ---- the ends ----------------------------------------------------------- */

void telemetry_ends_close(struct telemetry_ends *ends) {
    gene_copy_free(&ends->gene);
    free(ends->sender_memory);
    free(ends->receiver_memory);
    free(ends->row);
    free(ends->statuses);
    memset(ends, 0, sizeof *ends);
}

/* Each column of the sender runs the gene, as soon as it has begun. */
static int give_gene(struct telemetry_ends *ends, uint32_t columns,
                     const struct telemetry_choice *choice,
                     struct fault *fault) {
    static struct qres_blake3 hash;
    struct qres_stream_gene gene = {0};
    int result =
        gene_copy_load(&ends->gene, choice->gene, choice->store, fault);

    if (result != QRES_OK) {
        return result;
    }
    gene.bytes = ends->gene.bytes;
    gene.size = (uint16_t)ends->gene.size;
    qres_gene_id(&hash, gene.bytes, gene.size, gene.id);
    for (uint32_t i = 0; result == QRES_OK && i < columns; i++) {
        result = qres_stream_sender_gene(&ends->sender, i, &gene);
    }
    if (result == QRES_E_VERSION) {
        return fault_set(
            fault, result,
            "a %s gene cannot be used as a predictor; give --gene a linear or "
            "code gene, such as one from `qres gene asm`",
            gene_kind_name(ends->gene.gene.kind));
    }
    if (result == QRES_E_SPACE) {
        return fault_set(fault, result,
                         "the --gene predictor (%zu bytes) does not fit in one "
                         "frame; use a smaller one",
                         ends->gene.size);
    }
    return outcome(fault, result);
}

size_t telemetry_receiver_size(const struct telemetry_link *link) {
    uint32_t columns = link->packets.schema.column_count;
    uint32_t genes = link->stream.genes != 0 ? columns : 0; /* at most */

    return QRES_STREAM_RECEIVER_MEMORY(columns) +
           QRES_STREAM_RECEIVER_GENES(genes);
}

int telemetry_ends_open(struct telemetry_ends *ends,
                        const struct telemetry_link *link,
                        const struct telemetry_choice *choice,
                        struct fault *fault) {
    uint32_t columns = link->packets.schema.column_count;
    const struct qres_stream_sender_config config = {
        /* Who hears a sender that begins again must know it for a new one. */
        .epoch = choice->udp != NULL ? (uint32_t)time(NULL) : 1,
        .buffer_size = TELEMETRY_BUFFER,
        .one_way = choice->one_way,
        .no_install = choice->no_install};
    uint32_t genes = link->stream.genes != 0 ? columns : 0; /* at most */
    size_t sender_size = QRES_STREAM_SENDER_MEMORY(columns, TELEMETRY_BUFFER) +
                         QRES_STREAM_SENDER_GENES(genes);
    size_t receiver_size = telemetry_receiver_size(link);
    int result;

    memset(ends, 0, sizeof *ends);
    ends->sender_memory = malloc(sender_size);
    ends->receiver_memory = malloc(receiver_size);
    ends->row = malloc(8 * (size_t)columns);
    ends->statuses = malloc(columns);
    if (ends->sender_memory == NULL || ends->receiver_memory == NULL ||
        ends->row == NULL || ends->statuses == NULL) {
        return fault_memory(fault);
    }
    result = qres_stream_sender_init(&ends->sender, &link->stream, &config,
                                     ends->sender_memory, sender_size);
    if (result == QRES_OK) {
        result =
            qres_stream_receiver_init(&ends->receiver, &link->stream,
                                      ends->receiver_memory, receiver_size);
    }
    if (result == QRES_OK && NATIVE_ONLY(choice->gene != NULL)) {
        return give_gene(ends, columns, choice, fault);
    }
    return outcome(fault, result);
}
