/*
 * fuzz_uplink_receiver.c: any bytes as a schema, a frame, a saved state, and
 * the events of a link between a sender and a receiver.
 *
 * Tests: fuzz of protocol/frames. Every state that is saved can be restored.
 */

#include "fuzz.h"
#include "qres/bits.h"
#include "qres_uplink.h"
#include "radio_uplink_private.h"

#define KEPT_COUNT 8
#define STEP_MAX   100

static const char *const schemas[] = {"60s+1 a b/10",
                                      "1ms+3 a=5,56,0,900",
                                      "31d a b=0,9,56,-7,1,0,1000000",
                                      "1s+8 a time=1790000000",
                                      "60s+2:split a b",
                                      "1s:split a=0,0,0 time=1790000000"};

struct link {
    struct uplink_receiver *receiver;
    qres_uplink sender;
    uint64_t time_ns;
    bool is_damaged; /* a damaged state was accepted */
    uint16_t room;
    unsigned count; /* of frames that were sent */
    uint8_t frames[KEPT_COUNT][QRES_UPLINK_ROOM];
    uint16_t sizes[KEPT_COUNT];
};

static int on_row(void *context, const struct series_row *row,
                  struct fault *fault) {
    (void)context;
    (void)fault;
    FUZZ_REQUIRE(row->has_own_time && row->field_count != 0);
    return QRES_OK;
}

static void on_discard(void *context, const struct uplink_frame *frame,
                       const char *reason) {
    (void)context;
    FUZZ_REQUIRE(frame->bytes.size != 0 && reason[0] != '\0');
}

static struct uplink_receiver *create(void) {
    static const struct uplink_receiver_config config = {.put_row = on_row,
                                                         .discard = on_discard};
    struct uplink_receiver *receiver = uplink_receiver_create(&config);

    FUZZ_REQUIRE(receiver != NULL);
    return receiver;
}

static void check_schema(struct dice part, struct qres_cell frame) {
    static struct uplink_schema schema;
    static struct uplink_rows rows;
    char text[256] = {0};
    struct fault fault = {0};

    for (size_t i = 0; i < part.size; i++) {
        text[i] = (char)part.data[i];
    }
    if (uplink_schema_parse(text, &schema, &fault) == QRES_OK &&
        frame.size != 0) {
        uint8_t *copy = fuzz_copy(frame.text, frame.size);

        copy[0] = schema.check;
        frame.text = copy;
        FUZZ_REQUIRE(uplink_decode(&schema, frame, &rows) != QRES_OK ||
                     (rows.count >= 1 && rows.count <= UPLINK_ROW_COUNT_MAX));
        free(copy);
    }
}

/* A damaged state is refused or usable; an intact one is always accepted. */
static void restart(struct link *link, unsigned at, uint8_t damage) {
    struct uplink_receiver *receiver = create();
    struct qres_buffer state = {0};
    struct fault fault = {0};

    FUZZ_REQUIRE(uplink_receiver_save(link->receiver, &state) == QRES_OK);
    state.data[at % state.size] ^= damage;
    if (uplink_receiver_load(receiver,
                             (struct qres_cell){state.data, state.size},
                             &fault) == QRES_OK) {
        uplink_receiver_destroy(link->receiver);
        link->receiver = receiver;
        link->is_damaged |= damage != 0;
    } else {
        FUZZ_REQUIRE(damage != 0 || link->is_damaged);
        uplink_receiver_destroy(receiver);
    }
    qres_buffer_free(&state);
}

static void deliver(struct link *link, unsigned back) {
    unsigned index = (link->count - 1 - back) % KEPT_COUNT;
    struct uplink_frame frame = {
        .device = {(const uint8_t *)"a", 1},
        .bytes = {link->frames[index], link->sizes[index]},
        .time_ns = (int64_t)(link->time_ns & INT64_MAX),
        .stamp = (enum uplink_stamp)(back / KEPT_COUNT % 3)};

    FUZZ_REQUIRE(frame.bytes.size == 0 ||
                 uplink_receiver_put(link->receiver, &frame) == QRES_OK);
}

/* Each bit of `losses` drops one frame. */
static void sample(struct link *link, struct dice *dice, unsigned losses) {
    unsigned count = dice_u8(dice) % 32;
    int32_t row[2] = {dice_u8(dice),
                      losses % 2 != 0 ? QRES_MISSING
                                      : 1790000000 + 60 * (int32_t)link->count};
    uint8_t packet[QRES_UPLINK_ROOM];
    uint16_t size;

    while (count-- != 0) {
        row[0] = row[0] * 5 % 1021;
        link->time_ns += UINT64_C(60000000000);
        qres_uplink_add(&link->sender, row);
        while ((size = qres_uplink_poll(&link->sender, packet, link->room)) !=
               0) {
            memcpy(link->frames[link->count % KEPT_COUNT], packet, size);
            link->sizes[link->count++ % KEPT_COUNT] = size;
            if ((losses >> link->count % 8 & 1) == 0) {
                deliver(link, 0);
            }
        }
    }
}

/* A message with a correct checksum and any report, around any frame. */
static void forge(struct link *link, struct dice *dice, uint8_t value) {
    unsigned index = value % KEPT_COUNT;
    uint8_t piece[9 + QRES_UPLINK_ROOM] = {0, (uint8_t)(192 + value / 4)};
    size_t size = 9 + (size_t)link->sizes[index];
    struct uplink_frame frame = {.device = {(const uint8_t *)"a", 1},
                                 .bytes = {piece, size},
                                 .time_ns =
                                     (int64_t)(link->time_ns & INT64_MAX)};

    qres_store32(piece + 5, (uint32_t)dice_u8(dice) << dice_u8(dice) % 25);
    memcpy(piece + 9, link->frames[index], link->sizes[index]);
    qres_store16(piece + 2,
                 (uint16_t)(uplink_hash(0, piece + 4, size - 4) >> 16));
    FUZZ_REQUIRE(uplink_receiver_put(link->receiver, &frame) == QRES_OK);
}

static void step(struct link *link, struct dice *dice) {
    uint8_t action = dice_u8(dice) % 14;
    uint8_t value = dice_u8(dice);
    struct fault fault = {0};

    if (action == 0) {
        qres_uplink_init(&link->sender, schemas[value % 16 % 6], value / 16);
    } else if (action == 1) {
        FUZZ_REQUIRE(uplink_receiver_configure(link->receiver,
                                               schemas + value % 2,
                                               value / 2 % 6, 0, &fault) == 0);
    } else if (action == 12) {
        link->room = value % 21; /* below 5, the sender drops rows */
    } else if (action == 13) {
        forge(link, dice, value);
    } else if (action == 2) {
        link->time_ns += ((uint64_t)dice_u8(dice) - 128) << value % 57;
    } else if (action == 3) {
        link->frames[value % KEPT_COUNT][dice_u8(dice) % 20] ^= value >> 3;
    } else if (action == 4) {
        deliver(link, value);
    } else if (action == 5) {
        restart(link, dice_u16(dice), value < 128 ? 0 : value & 127);
    } else if (action == 6 && value >= 128) {
        FUZZ_REQUIRE(uplink_receiver_settle(link->receiver,
                                            (struct qres_cell){0}) == QRES_OK);
    } else if (action < 8) {
        FUZZ_REQUIRE(uplink_receiver_flush(link->receiver, &fault) == QRES_OK);
    } else {
        sample(link, dice, value);
    }
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size) {
    struct link link = {.receiver = create(),
                        .room = 20,
                        .time_ns = UINT64_C(1790000000000000000)};
    struct dice dice = {data, size};
    struct dice text = dice_part(&dice, 255);
    struct fault fault = {0};

    check_schema(text, (struct qres_cell){dice.data, dice.size});
    FUZZ_REQUIRE(
        uplink_receiver_configure(link.receiver, schemas, 6, 0, &fault) == 0);
    qres_uplink_init(&link.sender, schemas[0], 3);
    for (unsigned i = 0; i < STEP_MAX && dice.size != 0; i++) {
        step(&link, &dice);
    }
    FUZZ_REQUIRE(uplink_receiver_flush(link.receiver, &fault) == QRES_OK);
    uplink_receiver_destroy(link.receiver);
    return 0;
}
