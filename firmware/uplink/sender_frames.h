/*
 * sender_frames.h: buffers rows, and fills data and parity frames.
 *
 * A part of qres_uplink.h; see tools/make_uplink_header.py.
 */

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

static inline void qres_uplink_pop_(qres_uplink *up, unsigned columns,
                                    unsigned count) {
    const uint8_t *at = up->ring;
    const uint8_t *end = at + up->ring_size;

    up->number += count;
    up->row_count = (uint16_t)(up->row_count - count);
    while (count-- != 0) {
        for (unsigned i = 0; i < columns; i++) {
            at = qres_uplink_read_(at, &up->before_ring[i]);
        }
    }
    for (up->ring_size = 0; at != end; at++) {
        up->ring[up->ring_size++] = *at;
    }
}

static inline void qres_uplink_drop_(qres_uplink *up, unsigned columns) {
    qres_uplink_pop_(up, columns, 1);
    if (up->dropped != 0xffff) {
        up->dropped++;
    }
}

static inline int qres_uplink_is_full_(const qres_uplink *up,
                                       unsigned columns) {
    return up->ring_size + 5 * columns > QRES_UPLINK_RING;
}

/* ---- frames (spec/uplink.md 2 and 5) ------------------------------------ */

/* Ends the body after `count` rows, and returns the size of the frame. */
static inline unsigned qres_uplink_end_(const qres_uplink *up,
                                        const struct qres_uplink_coder_ *state,
                                        unsigned count, int is_marked) {
    struct qres_uplink_coder_ coder = {state->low, state->high, state->out,
                                       state->size, state->room};
    uint32_t high_bits = up->number >> 8;

    qres_uplink_bit_(&coder, 1, count < 32 ? 256 : 64);
    qres_uplink_number_(&coder, up->row_count - count, 27, 0);
    if (is_marked) {
        qres_uplink_number_(&coder, high_bits, 27, 0);
    }
    for (; !is_marked && count > 1; count >>= 1, high_bits >>= 1) {
        qres_uplink_bit_(&coder, (int)(high_bits & 1), 2048);
    }
    qres_uplink_byte_(&coder, (coder.low >> 24) + 1);
    return coder.size;
}

/* Encodes as many rows as fit, returns their number, and sets coder->size. */
static inline unsigned qres_uplink_fill_(const qres_uplink *up,
                                         struct qres_uplink_coder_ *coder,
                                         unsigned columns, int is_marked) {
    struct qres_uplink_model_ models[QRES_UPLINK_COLUMNS];
    const uint8_t *at = up->ring;
    uint32_t low = 0;
    uint32_t high = 0xfeffffffu;
    uint16_t size = coder->size;
    unsigned count = 0;

    coder->low = low;
    coder->high = high;
    qres_uplink_parse_(up->schema, models);
    while (count < up->row_count && count < 255) {
        for (unsigned i = 0; i < columns; i++) {
            if (count == 0) {
                models[i].value = up->before_ring[i];
                models[i].mean = 0;
            }
            at = qres_uplink_read_(at, &models[i].value);
            qres_uplink_cell_(coder, models, i);
        }
        if (qres_uplink_end_(up, coder, count + 1, is_marked) > coder->room) {
            break;
        }
        count++;
        low = coder->low;
        high = coder->high;
        size = coder->size;
        qres_uplink_bit_(coder, 0, count < 32 ? 256 : 64);
    }
    coder->low = low;
    coder->high = high;
    coder->size = size;
    coder->size = (uint16_t)qres_uplink_end_(up, coder, count, is_marked);
    return count;
}

/* Returns 0 if no data frame is due. The caller writes the first bytes. */
static inline unsigned qres_uplink_data_(qres_uplink *up,
                                         struct qres_uplink_coder_ *coder,
                                         unsigned header_size, uint32_t hash) {
    unsigned columns = qres_uplink_columns_(up->schema);
    int is_marked = up->mark_cycle < 4 || up->mark_cycle == 67;
    uint8_t *end = coder->out + header_size;
    unsigned count = 0;

    while (count == 0 && up->row_count != 0) {
        int is_due = up->is_hurried || up->row_count > up->wait ||
                     qres_uplink_is_full_(up, columns);

        end[-1] = (uint8_t)up->number;
        coder->size = (uint16_t)(header_size + (is_marked ? 3 : 0));
        count = qres_uplink_fill_(up, coder, columns, is_marked);
        if (count == 0 && is_marked) {
            is_marked = 0;
        } else if (!is_due && (count == 0 ? coder->room < up->last_room
                                          : count == up->row_count)) {
            return 0;
        } else if (count == 0) {
            qres_uplink_drop_(up, columns);
        }
    }
    if (count != 0) {
        qres_uplink_pop_(up, columns, count);
        up->mark_cycle =
            (uint8_t)(up->mark_cycle < 67 ? up->mark_cycle + 1 : 4);
        up->last_room = (uint8_t)coder->room;
    }
    if (count != 0 && is_marked) {
        hash = qres_uplink_hash_(hash, coder->out, end);
        hash = qres_uplink_hash_(hash, end + 3, coder->out + coder->size);
        end[0] = 255;
        end[1] = (uint8_t)(hash >> 16);
        end[2] = (uint8_t)(hash >> 24);
    }
    return count != 0 ? coder->size : 0;
}

/* Adds a data frame to the eight sums over GF(256). */
static inline void qres_uplink_protect_(qres_uplink *up, const uint8_t *packet,
                                        unsigned size, uint32_t hash) {
    hash = qres_uplink_hash_(qres_uplink_mix_(hash, packet[1]), packet + 3,
                             packet + size);
    for (unsigned i = 2; i < size; i++) {
        unsigned term = packet[i] ^ (i == 2 ? (unsigned)(hash >> 24) : 0);

        for (unsigned j = 0; j < 8; j++) {
            unsigned product = 0;

            up->sums[j * (QRES_UPLINK_ROOM - 2) + i - 2] ^= (uint8_t)term;
            for (unsigned factor = packet[1] + 1u; factor != 0; factor >>= 1) {
                product ^= (factor & 1) * term;
                term = term << 1 ^ (term >> 7) * 0x11d;
            }
            term = product;
        }
    }
    up->in_group++;
    up->sequence++;
}

/* Clears the next sum. Returns 0 if it does not fit. */
static inline unsigned qres_uplink_parity_(qres_uplink *up, uint8_t *packet,
                                           unsigned room) {
    uint8_t *sum = &up->sums[up->next_sum * (QRES_UPLINK_ROOM - 2)];
    unsigned size = 3;

    for (unsigned i = 2; i < QRES_UPLINK_ROOM; i++) {
        size = *sum != 0 ? i + 1 : size;
        if (i < room) {
            packet[i] = *sum;
        }
        *sum++ = 0;
    }
    up->next_sum = (up->next_sum + 1) & 7;
    up->sequence++;
    if (up->next_sum == 0 && up->sequence + 8 * up->in_group > 248) {
        up->sequence = 0;
    }
    up->in_group = 0;
    return size <= room ? size : 0;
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
    unsigned columns = qres_uplink_columns_(up->schema);

    up->row_count++;
    while (qres_uplink_is_full_(up, columns) ||
           (columns == 0 && up->row_count != 0)) {
        qres_uplink_drop_(up, columns);
    }
    for (unsigned i = 0; i < columns; i++) {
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
    struct qres_uplink_coder_ coder = {0, 0, packet, 0, room};
    unsigned group = 0;
    unsigned size = 0;
    uint32_t hash = 0;

    if (room < 5) {
        return 0;
    }
    coder.room = room < QRES_UPLINK_ROOM ? room : QRES_UPLINK_ROOM;
    for (const char *at = up->schema; *at != '\0'; at++) {
        hash = qres_uplink_mix_(hash, (uint8_t)*at);
        group = *at == '+' ? (unsigned)at[1] & 15 : group;
    }
    packet[0] = (uint8_t)(hash >> 24 == 0 ? 1 : hash >> 24);
    packet[1] = up->sequence;
    if (group != 0 && up->in_group == group) {
        size = qres_uplink_parity_(up, packet, coder.room);
    }
    if (size == 0) {
        packet[1] = up->sequence;
        size = qres_uplink_data_(up, &coder, group != 0 ? 3 : 2, hash);
        if (size != 0 && group != 0) {
            qres_uplink_protect_(up, packet, size, hash);
        }
    }
    if (up->row_count == 0) {
        up->is_hurried = 0;
    }
    return (uint16_t)size;
}

static inline void qres_uplink_hurry(qres_uplink *up) {
    up->is_hurried = 1;
}

static inline uint16_t qres_uplink_dropped(const qres_uplink *up) {
    return up->dropped;
}
