/*
 * sender_coder.h: the schema's models and the entropy coder.
 *
 * A part of qres_uplink.h; see tools/make_uplink_header.py.
 */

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

/* The table's rows for repeated values, and for ages and row numbers. */
enum { QRES_UPLINK_REPEAT_ROW_ = 18, QRES_UPLINK_PLAIN_ROW_ = 19 };

/* Returns a row of the probability table (spec/uplink.md 3.2). */
static inline const uint8_t *qres_uplink_table_(unsigned row) {
    static const uint8_t table[20][10] QRES_UPLINK_FLASH_ = {TABLE_OF_THE_SPEC};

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
    uint8_t repeats; /* in a row, up to 9 */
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
#if QRES_UPLINK_SPLIT
        /* No other option or unit before the columns has this letter. */
        if (*at == 'p' && count == 0) {
            up->splits = 1;
        }
#endif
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
            model->count = model->was_missing = model->repeats = 0;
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

/* Encodes a repeat, or a residual to which the model's mean then adapts. */
static inline void qres_uplink_residual_(struct qres_uplink_coder_ *coder,
                                         struct qres_uplink_model_ *model,
                                         uint32_t code) {
    uint32_t *mean = &model->numbers[QRES_UPLINK_MEAN_];
    uint8_t count = model->count;
    /* 10, 7, 6, 5, 4, 4 and then 3 sixteenths; the first value is ignored. */
    uint8_t rate = (uint8_t)(count < 2   ? 10
                             : count < 6 ? 9 - count
                                         : 4 - (count > 6));
    unsigned width = 0;
    unsigned scale;

    if (count < 2) {
        /* The mask only matters for an invalid prior. */
        scale = (unsigned)model->numbers[QRES_UPLINK_MEAN_ + count] & 63;
        model->numbers[QRES_UPLINK_MEAN_ + count] = 0;
        *mean = (uint32_t)(5 + 2 * (scale & 1)) << (scale >> 1) >> 2;
    } else {
        uint32_t top = *mean;

        for (scale = 2; top > 3; top >>= 1) {
            scale += 2;
        }
        scale += top == 3;
    }
    if (count != 0 && scale >= 16) {
        const uint8_t *chance =
            qres_uplink_table_(QRES_UPLINK_REPEAT_ROW_) + model->repeats;
        uint8_t is_repeat = model->change == 0;

        qres_uplink_bit_(coder, is_repeat, 16u * QRES_UPLINK_LOAD_(chance));
        if (is_repeat) {

            if (model->repeats < 9) {
                model->repeats++;
            }
            return;
        }
    }
    model->repeats = 0;
    *mean = (*mean * (uint8_t)(16 - rate) >> 4) +
            (code > 0xffffffu ? (uint32_t)1 << 24 : code) * rate;
    for (; scale > 11; scale -= 2) {
        width++;
    }
    scale = scale < 3 ? 0 : scale - 3;
    qres_uplink_number_(coder, code, count < 2 ? scale : 9 + scale, width);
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
