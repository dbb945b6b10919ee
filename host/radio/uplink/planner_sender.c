/*
 * planner_sender.c: the firmware's sender with limits that are set at run time,
 * and a link that loses its frames.
 *
 * Module: radio/uplink. Spec: spec/uplink.md 5.
 */
#include "radio_uplink_private.h"

#include <math.h>
#include <stdlib.h>

#define QRES_UPLINK_COLUMNS 32
#define QRES_UPLINK_RING    30000
#define QRES_UPLINK_ROOM    255
#include "bound_list.h"
#include "planner.h"
#include "qres_uplink.h"

_Static_assert(QRES_UPLINK_COLUMNS == UPLINK_COLUMN_COUNT_MAX &&
                   QRES_UPLINK_RING == PLANNER_RING_MAX &&
                   QRES_UPLINK_ROOM == UPLINK_FRAME_MAX &&
                   QRES_UNBOUNDED == PLANNER_UNBOUNDED,
               "the sender must accept whatever the planner does");

#define VARINT_MAX 5 /* bytes of a value in the ring */

struct planner_sender {
    const struct uplink_schema *schema;
    struct planner_firmware firmware;
    unsigned ring_needed;
    uint64_t dropped;
    uint64_t overflow;
    double busy_ms; /* after the newest row */
    qres_uplink up;
};

static uint32_t bound_in_steps(struct listed_bound bound,
                               const struct uplink_column *column) {
    double steps = bound.is_relative
                       ? bound.value
                       : bound.value * column->divisor / column->multiplier;

    /* In binary, 2.3 * 100 is just below 230. */
    return (uint32_t)fmin(steps * (1 + 1e-12), PLANNER_UNBOUNDED);
}

int planner_bounds_parse(const char *text, const struct uplink_schema *schema,
                         struct planner_firmware *firmware,
                         struct fault *fault) {
    struct listed_bound bounds[UPLINK_COLUMN_COUNT_MAX];
    const struct listed_bound *next = bounds;

    firmware->has_bounds = text != NULL;
    if (text == NULL) {
        return QRES_OK;
    }
    RETURN_IF_ERROR(bound_list_parse(
        text, bounds, schema->column_count - schema->has_clock, fault));
    for (size_t i = 0; i < schema->column_count; i++) {
        firmware->bounds[i] =
            uplink_is_clock(schema, i)
                ? PLANNER_UNBOUNDED
                : bound_in_steps(*next++, &schema->columns[i]);
    }
    return QRES_OK;
}

struct planner_sender *
planner_sender_create(const struct uplink_schema *schema,
                      const struct planner_firmware *firmware) {
    struct planner_sender *sender = calloc(1, sizeof *sender);

    if (sender != NULL) {
        sender->schema = schema;
        sender->firmware = *firmware;
        planner_sender_reboot(sender);
    }
    return sender;
}

void planner_sender_destroy(struct planner_sender *sender) {
    free(sender);
}

void planner_sender_reboot(struct planner_sender *sender) {
    qres_uplink_init(&sender->up, sender->schema->text,
                     (uint16_t)sender->firmware.wait);
}

void planner_sender_add(struct planner_sender *sender, const int32_t *row) {
    qres_uplink *up = &sender->up;

    sender->busy_ms =
        fmax(0, sender->busy_ms - (double)sender->schema->period_ns / 1e6);
    while (sender->firmware.busy_factor != 0 &&
           up->ring_size + VARINT_MAX * (unsigned)up->columns >
               sender->firmware.ring) {
        qres_uplink_drop_(up);
        sender->overflow++;
    }
    qres_uplink_add(up, row);
}

void planner_sender_hurry(struct planner_sender *sender) {
    qres_uplink_hurry(&sender->up);
    sender->busy_ms = -INFINITY; /* no further row would end the pauses */
}

size_t planner_sender_poll(struct planner_sender *sender,
                           uint8_t frame[UPLINK_FRAME_MAX]) {
    const struct planner_firmware *firmware = &sender->firmware;
    unsigned needed = sender->up.ring_size +
                      VARINT_MAX * (unsigned)sender->schema->column_count;
    bool is_full = firmware->ring != 0 && needed > firmware->ring;
    size_t size;

    /* A full ring has the same effect as an expired wait: the rows are due. */
    sender->up.wait = (uint16_t)(is_full ? 0 : firmware->wait);
    if (needed > sender->ring_needed) {
        sender->ring_needed = needed;
    }
    if (firmware->has_bounds) {
        qres_uplink_hurry_beyond(&sender->up, firmware->bounds);
    }
    size =
        sender->busy_ms < (double)sender->schema->period_ns / 1e6
            ? qres_uplink_poll(&sender->up, frame, (uint16_t)firmware->payload)
            : 0;
    if (size != 0 && firmware->busy_factor != 0) {
        sender->busy_ms += planner_pause_ms(
            firmware->rates, planner_airtime_ms(size, firmware->busy_factor));
    }
    sender->dropped += qres_uplink_dropped(&sender->up);
    sender->up.dropped = 0; /* it would stop at 65535 */
    return size;
}

uint64_t planner_sender_dropped(const struct planner_sender *sender) {
    return sender->dropped;
}

uint64_t planner_sender_overflow(const struct planner_sender *sender) {
    return sender->overflow;
}

unsigned planner_sender_ring_needed(const struct planner_sender *sender) {
    return sender->ring_needed;
}

struct planner_progress
planner_sender_progress(const struct planner_sender *sender) {
    const qres_uplink *up = &sender->up;

    return (struct planner_progress){.end_row = up->number,
                                     .has_pieces =
                                         up->message_at < up->message_end,
                                     .has_open_group = up->in_group != 0};
}

/* The bytes that have left the coder, and the narrowing of its interval. */
static double count_bits(const struct qres_uplink_coder_ *coder) {
    return 8.0 * coder->size + 32 - log2(coder->high - coder->low + 1.0);
}

void planner_column_bits(const struct uplink_prior *prior, int32_t value,
                         size_t count, double *bits) {
    struct qres_uplink_coder_ coder = {.high = UINT32_MAX};
    struct qres_uplink_model_ model = {
        .numbers = {[QRES_UPLINK_MEAN_] = (uint32_t)prior->reach,
                    [QRES_UPLINK_D2_] = (uint32_t)prior->scale}};

    for (size_t i = 0; i < count; i++) {
        qres_uplink_cell_(&coder, &model, 0, (uint32_t)value);
        bits[i] = count_bits(&coder);
    }
}

double planner_number_bits(uint32_t number) {
    struct qres_uplink_coder_ coder = {.high = UINT32_MAX};

    qres_uplink_number_(&coder, number, QRES_UPLINK_PLAIN_ROW_, 0);
    return count_bits(&coder);
}

void planner_link_init(struct planner_link *link, double loss, unsigned burst,
                       uint64_t seed) {
    QRES_ASSERT(loss >= 0 && loss < 1);
    qres_rng_init(&link->rng, seed, burst);
    link->after_loss = link->after_success = link->next = loss;
    if (burst != 0 && loss > 0) {
        /* Above burst / (burst + 1), the runs have to be longer. */
        link->after_success = fmin(1, loss / (burst * (1 - loss)));
        link->after_loss = 1 - link->after_success * (1 - loss) / loss;
    }
}

bool planner_link_loses(struct planner_link *link) {
    bool is_lost = qres_rng_u32(&link->rng) < ldexp(link->next, 32);

    link->next = is_lost ? link->after_loss : link->after_success;
    return is_lost;
}
