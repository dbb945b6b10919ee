/*
 * sender_frames.h: buffers rows, and fills data and parity frames.
 *
 * A part of qres_uplink.h; see tools/make_uplink_header.py.
 */

/* Confirms the ":split" of a schema (spec/uplink.md 2.3). */
#if QRES_UPLINK_SPLIT
#define QRES_UPLINK_SIGNED_(up, byte) ((byte) ^ (up)->splits)
#else
#define QRES_UPLINK_SIGNED_(up, byte) (byte)
#endif

enum {
    QRES_UPLINK_REPORTS_ = 3,   /* of each drop, in case of loss */
    QRES_UPLINK_REPORT_AT_ = 2, /* in the member `message` */
    QRES_UPLINK_FRAME_AT_ = 7,
    QRES_UPLINK_MUST_REPORT_ = 2 /* an unusable schema; in `is_hurried` */
};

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

#if QRES_UPLINK_SPLIT
/* Brings the next mark forward (spec/uplink.md 5.4). */
static inline void qres_uplink_report_drop_(qres_uplink *up) {
    unsigned cycle = up->mark_cycle;
    unsigned step = (++up->all_dropped & up->drop_mask) == 0;

    if (up->reports != QRES_UPLINK_REPORTS_) {
        step = 48;
        up->drop_mask =
            up->reports == QRES_UPLINK_REPORTS_ - 1 && cycle < 12 ? 15 : 0;
    }
    if (cycle >= 4) {
        up->mark_cycle = (uint8_t)(cycle + step < 67 ? cycle + step : 67);
    }
    up->reports = QRES_UPLINK_REPORTS_;
}
#endif

static QRES_UPLINK_NOINLINE_ void qres_uplink_drop_(qres_uplink *up) {
    qres_uplink_pop_(up, 1);
    if (up->dropped != 0xffff) {
        up->dropped++;
    }
#if QRES_UPLINK_SPLIT
    qres_uplink_report_drop_(up);
#endif
}

static QRES_UPLINK_NOINLINE_ int qres_uplink_is_full_(const qres_uplink *up) {
    return up->ring_size + 5u * up->columns > QRES_UPLINK_RING;
}

static inline int qres_uplink_is_due_(const qres_uplink *up) {
    return up->is_hurried || up->row_count > up->wait ||
           qres_uplink_is_full_(up);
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

/* Replaces a mark that does not fit (spec/uplink.md 2.1). */
static inline unsigned qres_uplink_announce_(qres_uplink *up, uint8_t *out) {
    up->mark_cycle |= 128;
    out[0] = 0;
    out[1] = (uint8_t)QRES_UPLINK_SIGNED_(up, up->hash);
    out[2] = (uint8_t)(up->hash >> 8);
    out[3] = (uint8_t)(up->hash >> 16);
    out[4] = (uint8_t)(up->hash >> 24);
    return 5;
}

/* A splitting sender raises coder->room above the payload size. */
#if QRES_UPLINK_SPLIT
#define QRES_UPLINK_PAYLOAD_    room
#define QRES_UPLINK_MAY_UNMARK_ (is_marked && !keeps_mark)
#else
#define QRES_UPLINK_PAYLOAD_    coder->room
#define QRES_UPLINK_MAY_UNMARK_ is_marked
#endif

/* Returns 0 if no data frame is due. The caller writes the first bytes. */
static inline unsigned qres_uplink_data_(qres_uplink *up,
                                         struct qres_uplink_coder_ *coder,
                                         struct qres_uplink_model_ *models) {
    uint8_t header_size = up->group != 0 ? 3 : 2;
    uint8_t needs_mark = up->mark_cycle < 4 || up->mark_cycle == 67;
    uint8_t is_marked = needs_mark;
    uint8_t *mark = coder->out + header_size;
    unsigned count = 0;
#if QRES_UPLINK_SPLIT
    unsigned room = coder->room;
    unsigned capacity = room - 4; /* of the pieces, after the checksum */
    int keeps_mark = up->reports;
#endif

    while (count == 0) {
        if (up->row_count == 0) {
            if (up->is_hurried < QRES_UPLINK_MUST_REPORT_) {
                return 0;
            }
            break;
        }
        coder->size = (uint16_t)(header_size + (is_marked ? 3 : 0));
        count = qres_uplink_fill_(up, coder, models, is_marked);
        if (count == 0 && QRES_UPLINK_MAY_UNMARK_) {
            is_marked = 0;
        } else if (!qres_uplink_is_due_(up) &&
                   (count == 0 ? QRES_UPLINK_PAYLOAD_ < up->last_room
                               : count == up->row_count)) {
            return 0;
        } else if (count == 0) {
#if QRES_UPLINK_SPLIT
            if (capacity < QRES_UPLINK_FRAME_) {
                capacity += room - 2;
                coder->room = (uint16_t)(capacity < QRES_UPLINK_FRAME_
                                             ? capacity
                                             : QRES_UPLINK_FRAME_);
                keeps_mark = is_marked = needs_mark;
                continue;
            }
#endif
            qres_uplink_drop_(up);
        }
    }
    if (count == 0 || is_marked != needs_mark) {
        return qres_uplink_announce_(up, coder->out);
    }
    mark[-1] = (uint8_t)up->number;
    qres_uplink_pop_(up, count);
    up->mark_cycle &= 127;
    up->mark_cycle = (uint8_t)(up->mark_cycle < 67 ? up->mark_cycle + 1 : 4);
    up->last_room = (uint8_t)QRES_UPLINK_PAYLOAD_;
    if (is_marked) {
        uint32_t hash = qres_uplink_hash_(up->hash, coder->out, mark);

        hash = qres_uplink_hash_(hash, mark + 3, coder->out + coder->size);
        mark[0] = 255;
        mark[1] = (uint8_t)QRES_UPLINK_SIGNED_(up, hash >> 16);
        mark[2] = (uint8_t)(hash >> 24);
#if QRES_UPLINK_SPLIT
        if (up->reports != 0) {
            up->reports--;
            up->message_at = QRES_UPLINK_REPORT_AT_;
        }
#endif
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
             at += QRES_UPLINK_FRAME_ - 2) {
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
    unsigned at = up->next_sum * (QRES_UPLINK_FRAME_ - 2u);

#if QRES_UPLINK_SPLIT
    if (up->reports != QRES_UPLINK_REPORTS_) {
        room = QRES_UPLINK_FRAME_;
    }
#endif
    for (unsigned i = 2; i < QRES_UPLINK_FRAME_; i++, at++) {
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
        if (size != 0 && up->group != 0 && packet[0] != 0) {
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

/* ---- pieces (spec/uplink.md 2.2 and 5.4) -------------------------------- */

#if QRES_UPLINK_SPLIT
/*
 * Writes the checksum and the report before the frame, which ends at `end`.
 * The report is part of the message only if `at` is its place.
 */
static inline void qres_uplink_head_(qres_uplink *up, unsigned at,
                                     unsigned end) {
    uint8_t *message = up->message;
    uint32_t word = up->all_dropped;

    message[2] = 0;
    message[3] = (uint8_t)word;
    message[4] = (uint8_t)(word >> 8);
    message[5] = (uint8_t)(word >> 16);
    message[6] = (uint8_t)(word >> 24);
    word = qres_uplink_hash_(0, message + at, message + end);
    message[at - 2] = (uint8_t)(word >> 16);
    message[at - 1] = (uint8_t)(word >> 24);
    message[end] = 0; /* may pad the last piece */
}

/* Returns the next piece, or a whole frame that needs no message. */
static QRES_UPLINK_NOINLINE_ unsigned
qres_uplink_piece_(qres_uplink *up, uint8_t *packet, uint16_t room,
                   struct qres_uplink_model_ *models) {
    unsigned at = up->message_at;
    unsigned end = up->message_end;
    unsigned flags = 0;
    unsigned header_size = 2;
    unsigned size;

    if (at >= end) {
        up->message_at = QRES_UPLINK_FRAME_AT_;
        size = qres_uplink_frame_(up, up->message + QRES_UPLINK_FRAME_AT_, room,
                                  models);
        at = up->message_at;
        end = QRES_UPLINK_FRAME_AT_ + size;
        up->message_end = (uint16_t)end;
        if (size <= room && at == QRES_UPLINK_FRAME_AT_) {
            header_size = 0;
        } else {
            qres_uplink_head_(up, at, end);
            at -= 2;
            flags = 128;
        }
    }
    size = header_size + end - at;
    if (header_size != 0) {
        /* Only a schema frame has 5 bytes. */
        if (room == 5) {
            room = 4;
        }
        if (size > room) {
            size = room;
        } else {
            size += size == 5;
            flags += 64;
        }
        packet[0] = 0;
        packet[1] = (uint8_t)(flags + (up->piece_count++ & 63u));
    }
    /* Without the second bound, GCC warns of an overflow at -O3. */
    for (unsigned i = header_size; i < size && i < QRES_UPLINK_ROOM; i++) {
        packet[i] = up->message[at++];
    }
    up->message_at = (uint16_t)at;
    return size;
}
#define QRES_UPLINK_PACKET_ qres_uplink_piece_
#else
#define QRES_UPLINK_PACKET_ qres_uplink_frame_
#endif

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
    up->row_count++;
    if (up->columns == 0) {
        qres_uplink_scan_(up);
        if (up->columns == 0) { /* spec/uplink.md 2.4 */
            up->hash ^= 2;
            if (((uint8_t)up->number & 15) == 0) {
                up->is_hurried = QRES_UPLINK_MUST_REPORT_;
            }
            qres_uplink_drop_(up);
        }
    }
    while (qres_uplink_is_full_(up)) {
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
    return (uint16_t)QRES_UPLINK_PACKET_(
        up, packet, room < QRES_UPLINK_ROOM ? room : QRES_UPLINK_ROOM, models);
}

static inline void qres_uplink_hurry(qres_uplink *up) {
    up->is_hurried |= 1;
}

static inline qres_uplink *qres_uplink_hurry_beyond(qres_uplink *up,
                                                    const uint32_t *bounds) {
    for (unsigned i = up->columns; i-- != 0;) {
        uint32_t low = up->before_ring[i];
        uint32_t distance = up->newest[i] - low;

        if ((int32_t)up->newest[i] < (int32_t)low) {
            low = up->newest[i];
            distance = 0 - distance;
        }
        if (low == (uint32_t)QRES_MISSING && distance != 0) {
            distance = QRES_UNBOUNDED;
        }
        if (distance > bounds[i] || up->mark_cycle < 4) {
            up->is_hurried = 1;
        }
    }
    return up;
}

static inline uint16_t qres_uplink_dropped(const qres_uplink *up) {
    return up->dropped;
}
