/*
 * qres_uplink.h: sends sensor readings over a one-way link with small packets.
 *
 * Generated from firmware/uplink/ by tools/make_uplink_header.py.
 *
 * This file is the whole sender. It is C99 and C++, and needs no heap, clock or
 * library. Manual: docs/guides/uplink-firmware.md.
 * Module: packet, but independent of the core. Spec: spec/uplink.md.
 *
 *     // A row every 60 s, parity after 3 packets; a row waits 15 periods.
 *     qres_uplink up = QRES_UPLINK("60s+3 temp/100 hum/100", 15);
 *
 *     void loop(void) {
 *         int32_t row[] = {centi_celsius(), centi_percent()};
 *         uint8_t packet[QRES_UPLINK_ROOM];
 *         uint16_t size;
 *
 *         qres_uplink_add(&up, row);
 *         while ((size = qres_uplink_poll(&up, packet, radio_room())) != 0) {
 *             radio_send(packet, size);
 *         }
 *         sleep_seconds(60);
 *     }
 *
 * No function is safe to call for one sender from two threads or an interrupt.
 */
#ifndef QRES_UPLINK_H
#define QRES_UPLINK_H

#include <stdint.h>
#ifdef __AVR__
#include <avr/pgmspace.h>
#endif

/* Define these before the #include, alike in all files that share a sender. */
#ifndef QRES_UPLINK_COLUMNS
#define QRES_UPLINK_COLUMNS 8 /* the most that a schema may have; 1 to 32 */
#endif
#ifndef QRES_UPLINK_RING
#define QRES_UPLINK_RING 512 /* bytes for unsent rows, 1 to 5 per value */
#endif
#ifndef QRES_UPLINK_ROOM
#define QRES_UPLINK_ROOM 51 /* the largest packet in bytes; 8 to 255 */
#endif
/* 0: never send parity, which saves about 8 * QRES_UPLINK_ROOM bytes of RAM. */
#ifndef QRES_UPLINK_PARITY
#define QRES_UPLINK_PARITY 1
#endif

#if QRES_UPLINK_COLUMNS < 1 || QRES_UPLINK_COLUMNS > 32
#error "QRES_UPLINK_COLUMNS must be 1 to 32"
#endif
#if QRES_UPLINK_RING < 10 * QRES_UPLINK_COLUMNS || QRES_UPLINK_RING > 30000
#error "QRES_UPLINK_RING must be 10 * QRES_UPLINK_COLUMNS to 30000"
#endif
#if QRES_UPLINK_ROOM < 8 || QRES_UPLINK_ROOM > 255
#error "QRES_UPLINK_ROOM must be 8 to 255"
#endif

/* The value of a sensor that returned no reading. */
#define QRES_MISSING (-2147483647 - 1)

/*
 * A sender. Its only pointer is the schema, so it may be kept in memory that
 * survives deep sleep. The members are private.
 */
typedef struct qres_uplink {
    const char *schema;
    uint16_t wait;
    uint16_t ring_size;
    uint16_t row_count; /* in the ring */
    uint16_t dropped;
    uint8_t columns;  /* 0 until the first row, or if the schema is unusable */
    uint8_t group;    /* data frames per parity frame; 0: no parity */
    uint8_t sequence; /* of the next frame, if the schema has parity */
    uint8_t in_group; /* data frames since the last parity frame */
    uint8_t next_sum;
    uint8_t mark_cycle; /* data frames since boot; 67 is followed by 4 */
    uint8_t last_room;  /* when the last data frame was sent */
    uint8_t is_hurried;
    uint32_t hash;   /* of the schema */
    uint32_t number; /* of the oldest row in the ring, since boot */
    uint32_t before_ring[QRES_UPLINK_COLUMNS]; /* the last row that left it */
    uint32_t newest[QRES_UPLINK_COLUMNS];
    uint8_t ring[QRES_UPLINK_RING]; /* zigzag varints of the changes */
    uint8_t sums[QRES_UPLINK_PARITY ? 8 * (QRES_UPLINK_ROOM - 2) : 1];
} qres_uplink;

/*
 * The initial value of a sender. `schema` must outlive it, and the receiver
 * needs exactly the same text. The sender does not validate it: every space
 * begins a column. A row waits at most `wait` sampling periods for its packet
 * to fill.
 */
/* clang-format off */
#define QRES_UPLINK(schema, wait) \
    {schema, wait, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, {0}, {0}, {0}, {0}}
/* clang-format on */

/* The same at run time, which saves the flash for an image of the struct. */
static inline void qres_uplink_init(qres_uplink *up, const char *schema,
                                    uint16_t wait);

/*
 * Buffers one value for each column of the schema. Call it once per sampling
 * period, with QRES_MISSING where there is no reading. If the ring is full, the
 * oldest rows are dropped. All rows are dropped if the schema has no columns or
 * more than QRES_UPLINK_COLUMNS.
 */
static inline void qres_uplink_add(qres_uplink *up, const int32_t *row);

/*
 * Returns the size of the packet to send now, or 0 if none is due. Call it
 * after each row until it returns 0.
 *
 *   packet  out  [room, at most QRES_UPLINK_ROOM]  also used as scratch memory
 *   room    in   the payload size available now; 0 while the radio is busy
 *
 * A row that does not fit in a packet of its own is dropped. If `room` is less
 * than for the last packet, that happens only once the row has to be sent.
 */
static inline uint16_t qres_uplink_poll(qres_uplink *up, uint8_t *packet,
                                        uint16_t room);

/* Makes the next polls send all buffered rows without waiting for more. */
static inline void qres_uplink_hurry(qres_uplink *up);

/* Returns the number of rows that were dropped since boot, up to 65535. */
static inline uint16_t qres_uplink_dropped(const qres_uplink *up);

/*
 * Writes a packet as a UDP datagram with the device's name and a checksum, and
 * returns its size, strlen(device) + size + 3. `device` has 1 to 64 printable
 * ASCII characters other than a space. `out` must not overlap `packet`.
 */
static inline uint16_t qres_uplink_wrap(uint8_t *out, const char *device,
                                        const uint8_t *packet, uint16_t size);

/*
 * The same as a line of text for a serial port. Returns its length,
 * strlen(device) + 2 * size + 6; `out` needs one more byte for the NUL.
 */
static inline uint16_t qres_uplink_wrap_line(char *out, const char *device,
                                             const uint8_t *packet,
                                             uint16_t size);

/* ---- implementation: names that end with "_" are private ---------------- */

#ifdef __AVR__
#define QRES_UPLINK_FLASH_    PROGMEM
#define QRES_UPLINK_LOAD_(at) pgm_read_byte(at)
#else
#define QRES_UPLINK_FLASH_
#define QRES_UPLINK_LOAD_(at) (*(at))
#endif

/* Inlining these functions into a large stack frame would cost flash. */
#ifdef __GNUC__
#define QRES_UPLINK_NOINLINE_ __attribute__((noinline, unused))
#else
#define QRES_UPLINK_NOINLINE_ inline
#endif

enum { QRES_UPLINK_PLAIN_ROW_ = 27 }; /* for ages and row numbers */

/* Returns a row of the probability table (spec/uplink.md 3.2). */
static inline const uint8_t *qres_uplink_table_(unsigned row) {
    static const uint8_t table[28][10] QRES_UPLINK_FLASH_ = {
        {211, 180, 155, 135, 120, 108, 153, 191, 215, 228},
        {202, 173, 149, 131, 117, 105, 150, 189, 214, 227},
        {191, 163, 142, 125, 112, 101, 146, 186, 212, 226},
        {111, 48, 85, 45, 40, 37, 54, 69, 80, 76},
        {157, 137, 122, 109, 99, 90, 135, 177, 207, 223},
        {136, 121, 108, 98, 90, 83, 126, 170, 202, 221},
        {115, 103, 94, 86, 80, 74, 116, 161, 196, 218},
        {87, 89, 91, 96, 73, 60, 68, 103, 166, 179},
        {57, 64, 65, 75, 66, 67, 129, 162, 145, 157},
        {235, 169, 164, 135, 120, 108, 153, 191, 215, 228},
        {202, 173, 149, 131, 117, 105, 150, 189, 214, 227},
        {191, 163, 142, 125, 112, 101, 146, 186, 212, 226},
        {175, 151, 133, 118, 106, 96, 141, 182, 210, 225},
        {157, 137, 122, 109, 99, 90, 135, 177, 207, 223},
        {136, 121, 108, 98, 90, 83, 126, 170, 202, 221},
        {141, 141, 74, 66, 61, 70, 106, 143, 207, 218},
        {69, 52, 43, 35, 26, 22, 37, 54, 58, 105},
        {76, 69, 66, 67, 58, 53, 84, 99, 110, 142},
        {235, 113, 214, 83, 85, 64, 117, 131, 147, 144},
        {193, 165, 178, 102, 88, 89, 119, 147, 174, 179},
        {168, 202, 149, 107, 109, 91, 138, 167, 188, 188},
        {150, 184, 139, 87, 99, 95, 136, 159, 187, 195},
        {135, 134, 116, 102, 95, 86, 146, 144, 180, 177},
        {103, 116, 106, 96, 99, 116, 133, 149, 163, 166},
        {100, 86, 83, 85, 84, 91, 138, 145, 165, 178},
        {78, 74, 84, 75, 75, 72, 116, 142, 156, 152},
        {61, 52, 62, 55, 60, 61, 102, 142, 168, 166},
        {112, 224, 64, 64, 64, 64, 96, 96, 96, 96}};

    return table[row];
}

struct qres_uplink_coder_ {
    uint32_t low;
    uint32_t high;
    uint8_t *out;
    uint16_t size; /* may exceed `room`; those bytes are not written */
    uint16_t room;
};

/*
 * The numbers of a prior, in the order of the schema (spec/uplink.md 1.1). The
 * first three are needed only once; reusing their places saves stack.
 */
enum {
    QRES_UPLINK_LAST_, /* the centre, and then the last value */
    QRES_UPLINK_MEAN_, /* the reach, and then the mean residual */
    QRES_UPLINK_D2_,   /* the scale, and then the change before the last */
    QRES_UPLINK_W1_,
    QRES_UPLINK_W2_,
    QRES_UPLINK_OTHER_,
    QRES_UPLINK_W3_,
    QRES_UPLINK_PRIOR_COUNT_
};

struct qres_uplink_model_ {
    uint8_t count; /* of its values in this frame */
    uint8_t was_missing;
    uint32_t numbers[QRES_UPLINK_PRIOR_COUNT_];
    uint32_t change; /* the last one */
};

static QRES_UPLINK_NOINLINE_ uint32_t qres_uplink_mix_(uint32_t hash,
                                                       uint8_t byte) {
    return ((hash ^ (hash >> 15)) + byte + 1) * 0x9e3779b1u;
}

static QRES_UPLINK_NOINLINE_ uint32_t qres_uplink_hash_(uint32_t hash,
                                                        const uint8_t *at,
                                                        const uint8_t *end) {
    while (at != end) {
        hash = qres_uplink_mix_(hash, *at++);
    }
    return hash;
}

static inline uint32_t qres_uplink_zigzag_(uint32_t value) {
    return value >= 0x80000000u ? ~(value << 1) : value << 1;
}

/* ---- schema ------------------------------------------------------------- */

/* Sets the hash, the parity group and the number of columns. */
static inline void qres_uplink_scan_(qres_uplink *up) {
    uint32_t hash = 0;
    unsigned count = 0;

    for (const char *at = up->schema; *at != '\0'; at++) {
        hash = qres_uplink_mix_(hash, (uint8_t)*at);
        if (*at == ' ') {
            count++;
        } else if (*at == '+') {
            up->group = (uint8_t)(at[1] & 15);
        }
    }
    up->hash = hash;
    up->columns = (uint8_t)(count <= QRES_UPLINK_COLUMNS ? count : 0);
}

/* Resets a model for each column. The receiver validates the text. */
static QRES_UPLINK_NOINLINE_ void
qres_uplink_parse_(const char *at, struct qres_uplink_model_ *next) {
    struct qres_uplink_model_ *model = next;
    unsigned index = QRES_UPLINK_PRIOR_COUNT_;

    while (*at != '\0') {
        char mark = *at++;
        uint32_t number = 0;
        uint32_t sign = 1;

        if (mark == ' ') {
            model = next++;
            model->count = model->was_missing = 0;
            for (index = QRES_UPLINK_PRIOR_COUNT_; index != 0;) {
                model->numbers[--index] = 0;
            }
            model->numbers[QRES_UPLINK_MEAN_] = 26;
            model->numbers[QRES_UPLINK_D2_] = 12;
        } else if ((mark == '=' || mark == ',') &&
                   index < QRES_UPLINK_PRIOR_COUNT_) {
            if (*at == '-') {
                sign = 0xffffffffu;
                at++;
            }
            while (*at >= '0' && *at <= '9') {
                number = number * 10 + (uint32_t)(*at++ - '0');
            }
            model->numbers[index++] = number * sign;
        }
    }
}

/* ---- entropy coding (spec/uplink.md 3) ---------------------------------- */

static inline void qres_uplink_byte_(struct qres_uplink_coder_ *coder,
                                     uint32_t byte) {
    if (coder->size < coder->room) {
        coder->out[coder->size] = (uint8_t)byte;
    }
    coder->size++;
}

/* An assignment of the struct would call memcpy(). */
static QRES_UPLINK_NOINLINE_ void
qres_uplink_copy_(struct qres_uplink_coder_ *to,
                  const struct qres_uplink_coder_ *from) {
    to->low = from->low;
    to->high = from->high;
    to->out = from->out;
    to->size = from->size;
    to->room = from->room;
}

/* `chance` is the probability of a set bit, in 4096ths. */
static inline void qres_uplink_bit_(struct qres_uplink_coder_ *coder, int bit,
                                    unsigned chance) {
    uint32_t middle = coder->low + ((coder->high - coder->low) >> 12) * chance;

    if (bit) {
        coder->high = middle;
    } else {
        coder->low = middle + 1;
    }
    while ((uint8_t)(coder->low >> 24) == (uint8_t)(coder->high >> 24)) {
        qres_uplink_byte_(coder, coder->low >> 24);
        coder->low <<= 8;
        coder->high = coder->high << 8 | 255;
    }
}

/* Encodes the low `count` bits as they are, the least significant first. */
static inline void qres_uplink_bits_(struct qres_uplink_coder_ *coder,
                                     uint32_t bits, unsigned count) {
    for (; count != 0; count--, bits >>= 1) {
        qres_uplink_bit_(coder, (int)(bits & 1), 2048);
    }
}

/* Encodes a bucket in unary, and the offset in it (spec/uplink.md 3.2). */
static inline void qres_uplink_number_(struct qres_uplink_coder_ *coder,
                                       uint32_t number, unsigned row,
                                       unsigned width) {
    const uint8_t *chances = qres_uplink_table_(row);

    for (unsigned bucket = 0; number >> width != 0; bucket++) {
        qres_uplink_bit_(coder, 0, 16u * QRES_UPLINK_LOAD_(chances));
        number -= (uint32_t)1 << width;
        if (bucket >= 5) {
            width++;
        }
        if (bucket < 9) {
            chances++;
        }
    }
    qres_uplink_bit_(coder, 1, 16u * QRES_UPLINK_LOAD_(chances));
    qres_uplink_bits_(coder, number, width);
}

/* Encodes a residual, and adapts the model's mean to it. */
static inline void qres_uplink_residual_(struct qres_uplink_coder_ *coder,
                                         struct qres_uplink_model_ *model,
                                         uint32_t code) {
    uint32_t mean = model->numbers[QRES_UPLINK_MEAN_];
    unsigned count = model->count;
    /* 8, 6, 5, 4, 4 and then 3 sixteenths; the first value has no effect. */
    unsigned rate = count < 2 ? 8 : count < 4 ? 8 - count : count < 6 ? 4 : 3;
    unsigned width = 0;
    unsigned scale;

    if (count < 2) {
        scale = (unsigned)model->numbers[QRES_UPLINK_MEAN_ + count];
        model->numbers[QRES_UPLINK_MEAN_ + count] = 0;
        mean = (uint32_t)(5 + 2 * (scale & 1)) << (scale >> 1 & 31) >> 2;
    } else {
        uint32_t top = mean;

        for (scale = 2; top > 3; top >>= 1) {
            scale += 2;
        }
        scale += top == 3;
    }
    model->numbers[QRES_UPLINK_MEAN_] =
        (mean * (16 - rate) >> 4) +
        (code > 0xffffffu ? (uint32_t)1 << 24 : code) * rate;
    /* The limits on `width` and `scale` only matter for an invalid prior. */
    for (; scale > 11 && width < 23; scale -= 2) {
        width++;
    }
    scale = scale < 3 ? 0 : scale > 11 ? 8 : scale - 3;
    qres_uplink_number_(coder, code, 9 * (count < 2 ? count : 2) + scale,
                        width);
}

static QRES_UPLINK_NOINLINE_ void
qres_uplink_cell_(struct qres_uplink_coder_ *coder,
                  struct qres_uplink_model_ *models, unsigned column,
                  uint32_t value) {
    struct qres_uplink_model_ *model = &models[column];
    uint32_t *numbers = model->numbers;
    unsigned other = (unsigned)numbers[QRES_UPLINK_OTHER_];
    unsigned chance = model->was_missing ? 3840 : 8;
    uint32_t sum = 512;
    uint32_t residual;

    model->was_missing = value == (uint32_t)QRES_MISSING;
    qres_uplink_bit_(coder, model->was_missing, chance);
    if (model->was_missing) {
        return;
    }
    if (model->count > 1) {
        sum += numbers[QRES_UPLINK_W1_] * model->change;
        sum += numbers[QRES_UPLINK_W2_] * numbers[QRES_UPLINK_D2_];
        numbers[QRES_UPLINK_D2_] = model->change;
    }
    if (other < column && models[other].count == model->count + 1) {
        sum += numbers[QRES_UPLINK_W3_] * models[other].change;
    }
    model->change = value - numbers[QRES_UPLINK_LAST_];
    numbers[QRES_UPLINK_LAST_] = value;
    /* An arithmetic shift by 10, on unsigned numbers. */
    residual = model->change - ((sum ^ 0x80000000u) >> 10) + 0x200000;
    qres_uplink_residual_(
        coder, model,
        qres_uplink_zigzag_((sum & 512) != 0 ? 0 - residual : residual));
    model->count++;
}

/* ---- envelopes (spec/uplink.md 6) --------------------------------------- */

/* CRC-16/IBM-SDLC of the name, its NUL and the packet. */
static inline unsigned qres_uplink_crc_(const char *device,
                                        const uint8_t *packet, unsigned size) {
    unsigned crc = 0xffff;

    for (int is_name = 1; is_name || size-- != 0;) {
        crc ^= is_name ? (uint8_t)*device : *packet++;
        is_name = is_name && *device++ != '\0';
        for (unsigned i = 0; i < 8; i++) {
            crc = crc >> 1 ^ (crc & 1) * 0x8408u;
        }
    }
    return crc ^ 0xffff;
}

static inline uint16_t qres_uplink_wrap(uint8_t *out, const char *device,
                                        const uint8_t *packet, uint16_t size) {
    unsigned crc = qres_uplink_crc_(device, packet, size);
    uint16_t at = 0;

    do {
        out[at++] = (uint8_t)*device;
    } while (*device++ != '\0');
    while (size-- != 0) {
        out[at++] = *packet++;
    }
    out[at++] = (uint8_t)crc;
    out[at++] = (uint8_t)(crc >> 8);
    return at;
}

static inline uint16_t qres_uplink_wrap_line(char *out, const char *device,
                                             const uint8_t *packet,
                                             uint16_t size) {
    unsigned crc = qres_uplink_crc_(device, packet, size);
    uint16_t at = 0;

    while (*device != '\0') {
        out[at++] = *device++;
    }
    out[at++] = ' ';
    for (unsigned i = 0; i < size + 2u; i++) {
        unsigned byte = i < size ? packet[i] : crc >> 8 * (i - size) & 255;

        out[at++] = "0123456789abcdef"[byte >> 4];
        out[at++] = "0123456789abcdef"[byte & 15];
    }
    out[at++] = '\n';
    out[at] = '\0';
    return at;
}

/* ---- ring --------------------------------------------------------------- */

/* Adds the change that is stored at `at`, and returns its end. */
static inline const uint8_t *qres_uplink_read_(const uint8_t *at,
                                               uint32_t *value) {
    uint32_t code = 0;
    unsigned shift = 0;

    do {
        code |= (uint32_t)(*at & 127) << shift;
        shift += 7;
    } while (*at++ > 127);
    *value += (code >> 1) ^ (0 - (code & 1));
    return at;
}

/* Removes the oldest rows. The others move to the start of the ring. */
static inline void qres_uplink_pop_(qres_uplink *up, unsigned count) {
    const uint8_t *at = up->ring;
    const uint8_t *end = at + up->ring_size;

    up->number += count;
    up->row_count = (uint16_t)(up->row_count - count);
    while (count-- != 0) {
        for (unsigned i = 0; i < up->columns; i++) {
            at = qres_uplink_read_(at, &up->before_ring[i]);
        }
    }
    for (up->ring_size = 0; at != end; at++) {
        up->ring[up->ring_size++] = *at;
    }
}

static inline void qres_uplink_drop_(qres_uplink *up) {
    qres_uplink_pop_(up, 1);
    if (up->dropped != 0xffff) {
        up->dropped++;
    }
}

static inline int qres_uplink_is_full_(const qres_uplink *up) {
    return up->ring_size + 5u * up->columns > QRES_UPLINK_RING;
}

/* ---- data frames (spec/uplink.md 2 and 5.2) ----------------------------- */

/*
 * Ends the body after `count` rows, and returns the size of the frame. The
 * coder is unchanged, so further rows may overwrite that ending.
 */
static inline unsigned qres_uplink_end_(const qres_uplink *up,
                                        const struct qres_uplink_coder_ *state,
                                        unsigned count, int is_marked) {
    struct qres_uplink_coder_ coder;
    unsigned width = 0;

    qres_uplink_copy_(&coder, state);
    qres_uplink_bit_(&coder, 1, count < 32 ? 256 : 64);
    qres_uplink_number_(&coder, up->row_count - count, QRES_UPLINK_PLAIN_ROW_,
                        0);
    if (is_marked) {
        qres_uplink_number_(&coder, up->number >> 8, QRES_UPLINK_PLAIN_ROW_, 0);
    } else {
        while ((count >>= 1) != 0) {
            width++;
        }
        qres_uplink_bits_(&coder, up->number >> 8, width);
    }
    qres_uplink_byte_(&coder, (coder.low >> 24) + 1);
    return coder.size;
}

/* Encodes a row of the ring, and returns its end. */
static inline const uint8_t *qres_uplink_row_(const qres_uplink *up,
                                              struct qres_uplink_coder_ *coder,
                                              struct qres_uplink_model_ *models,
                                              const uint8_t *at) {
    int is_first = at == up->ring;

    for (unsigned i = 0; i < up->columns; i++) {
        uint32_t value = models[i].was_missing
                             ? (uint32_t)QRES_MISSING
                             : models[i].numbers[QRES_UPLINK_LAST_];

        if (is_first) {
            value = up->before_ring[i];
        }
        at = qres_uplink_read_(at, &value);
        qres_uplink_cell_(coder, models, i, value);
    }
    return at;
}

/* Encodes as many rows as fit, returns their number, and sets coder->size. */
static inline unsigned qres_uplink_fill_(const qres_uplink *up,
                                         struct qres_uplink_coder_ *coder,
                                         struct qres_uplink_model_ *models,
                                         int is_marked) {
    const uint8_t *at = up->ring;
    struct qres_uplink_coder_ fitting; /* after the last row that fits */
    unsigned count = 0;

    coder->low = 0;
    coder->high = 0xfeffffffu;
    qres_uplink_copy_(&fitting, coder);
    qres_uplink_parse_(up->schema, models);
    while (count < up->row_count && count < 255) {
        at = qres_uplink_row_(up, coder, models, at);
        if (qres_uplink_end_(up, coder, count + 1, is_marked) > coder->room) {
            break;
        }
        count++;
        qres_uplink_copy_(&fitting, coder);
        qres_uplink_bit_(coder, 0, count < 32 ? 256 : 64);
    }
    coder->size = (uint16_t)qres_uplink_end_(up, &fitting, count, is_marked);
    return count;
}

/* Returns 0 if no data frame is due. The caller writes the first bytes. */
static inline unsigned qres_uplink_data_(qres_uplink *up,
                                         struct qres_uplink_coder_ *coder,
                                         struct qres_uplink_model_ *models) {
    unsigned header_size = up->group != 0 ? 3 : 2;
    int is_marked = up->mark_cycle < 4 || up->mark_cycle == 67;
    uint8_t *mark = coder->out + header_size;
    unsigned count = 0;

    while (count == 0) {
        int is_due = up->is_hurried || up->row_count > up->wait ||
                     qres_uplink_is_full_(up);

        if (up->row_count == 0) {
            return 0;
        }
        coder->size = (uint16_t)(header_size + (is_marked ? 3 : 0));
        count = qres_uplink_fill_(up, coder, models, is_marked);
        if (count == 0 && is_marked) {
            is_marked = 0;
        } else if (!is_due && (count == 0 ? coder->room < up->last_room
                                          : count == up->row_count)) {
            return 0;
        } else if (count == 0) {
            qres_uplink_drop_(up);
        }
    }
    mark[-1] = (uint8_t)up->number;
    qres_uplink_pop_(up, count);
    up->mark_cycle = (uint8_t)(up->mark_cycle < 67 ? up->mark_cycle + 1 : 4);
    up->last_room = (uint8_t)coder->room;
    if (is_marked) {
        uint32_t hash = qres_uplink_hash_(up->hash, coder->out, mark);

        hash = qres_uplink_hash_(hash, mark + 3, coder->out + coder->size);
        mark[0] = 255;
        mark[1] = (uint8_t)(hash >> 16);
        mark[2] = (uint8_t)(hash >> 24);
    }
    return coder->size;
}

/* ---- parity (spec/uplink.md 5.1) ---------------------------------------- */

/* Adds a data frame to the eight sums over GF(256). */
static QRES_UPLINK_NOINLINE_ void
qres_uplink_protect_(qres_uplink *up, const uint8_t *packet, unsigned size) {
    uint32_t hash = qres_uplink_hash_(qres_uplink_mix_(up->hash, packet[1]),
                                      packet + 3, packet + size);
    unsigned seal = (unsigned)(hash >> 24); /* changes only the first byte */

    for (unsigned i = 2; i < size; i++, seal = 0) {
        unsigned term = packet[i] ^ seal;

        for (unsigned at = i - 2; at < sizeof up->sums;
             at += QRES_UPLINK_ROOM - 2) {
            unsigned product = 0;

            up->sums[at] = (uint8_t)(up->sums[at] ^ term);
            for (unsigned factor = packet[1] + 1u; factor != 0; factor >>= 1) {
                if ((factor & 1) != 0) {
                    product ^= term;
                }
                term <<= 1;
                if (term > 255) {
                    term ^= 0x11d;
                }
            }
            term = product;
        }
    }
}

/* Moves the next sum to the packet. Returns 0 if it does not fit. */
static inline unsigned qres_uplink_take_sum_(qres_uplink *up, uint8_t *packet,
                                             unsigned room) {
    unsigned size = 3;
    unsigned at = up->next_sum * (QRES_UPLINK_ROOM - 2u);

    for (unsigned i = 2; i < QRES_UPLINK_ROOM; i++, at++) {
        size = up->sums[at] != 0 ? i + 1 : size;
        if (i < room) {
            packet[i] = up->sums[at];
        }
        up->sums[at] = 0;
    }
    return size <= room ? size : 0;
}

/* The sequence wraps when another cycle of eight groups would exceed 256. */
static inline void qres_uplink_next_group_(qres_uplink *up) {
    up->next_sum = (uint8_t)((up->next_sum + 1) & 7);
    up->sequence++;
    if (up->next_sum == 0 && up->sequence + 8 * (up->group + 1) > 256) {
        up->sequence = 0;
    }
    up->in_group = 0;
}

/* ---- any frame ---------------------------------------------------------- */

/* The caller holds the models, so that this stack frame is small. */
static QRES_UPLINK_NOINLINE_ unsigned
qres_uplink_frame_(qres_uplink *up, uint8_t *packet, uint16_t room,
                   struct qres_uplink_model_ *models) {
    struct qres_uplink_coder_ coder;
    uint8_t check = (uint8_t)(up->hash >> 24);
    unsigned size = 0;

    coder.out = packet;
    coder.room = room;
    packet[0] = check != 0 ? check : 1;
    packet[1] = up->sequence;
    if (up->group != 0 && up->in_group == up->group) {
        size = QRES_UPLINK_PARITY ? qres_uplink_take_sum_(up, packet, room) : 0;
        qres_uplink_next_group_(up);
    }
    if (size == 0) {
        packet[1] = up->sequence;
        size = qres_uplink_data_(up, &coder, models);
        if (size != 0 && up->group != 0) {
            if (QRES_UPLINK_PARITY) {
                qres_uplink_protect_(up, packet, size);
            }
            up->in_group++;
            up->sequence++;
        }
    }
    if (up->row_count == 0) {
        up->is_hurried = 0;
    }
    return size;
}

/* ---- public functions --------------------------------------------------- */

static inline void qres_uplink_init(qres_uplink *up, const char *schema,
                                    uint16_t wait) {
    for (unsigned i = 0; i < sizeof *up; i++) {
        ((unsigned char *)up)[i] = 0;
    }
    up->schema = schema;
    up->wait = wait;
}

static inline void qres_uplink_add(qres_uplink *up, const int32_t *row) {
    if (up->columns == 0) {
        qres_uplink_scan_(up);
    }
    up->row_count++;
    while (qres_uplink_is_full_(up) ||
           (up->columns == 0 && up->row_count != 0)) {
        qres_uplink_drop_(up);
    }
    for (unsigned i = 0; i < up->columns; i++) {
        uint32_t code = qres_uplink_zigzag_((uint32_t)row[i] - up->newest[i]);

        up->newest[i] = (uint32_t)row[i];
        for (; code > 127; code >>= 7) {
            up->ring[up->ring_size++] = (uint8_t)(code | 128);
        }
        up->ring[up->ring_size++] = (uint8_t)code;
    }
}

static inline uint16_t qres_uplink_poll(qres_uplink *up, uint8_t *packet,
                                        uint16_t room) {
    struct qres_uplink_model_ models[QRES_UPLINK_COLUMNS];

    if (room < 5) {
        return 0;
    }
    return (uint16_t)qres_uplink_frame_(
        up, packet, room < QRES_UPLINK_ROOM ? room : QRES_UPLINK_ROOM, models);
}

static inline void qres_uplink_hurry(qres_uplink *up) {
    up->is_hurried = 1;
}

static inline uint16_t qres_uplink_dropped(const qres_uplink *up) {
    return up->dropped;
}

#endif
