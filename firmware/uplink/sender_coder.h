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

/* Returns a row of the probability table (spec/uplink.md 3.2). */
static inline const uint8_t *qres_uplink_table_(unsigned row) {
    static const uint8_t table[28][10] QRES_UPLINK_FLASH_ = {TABLE_OF_THE_SPEC};

    return table[row];
}

struct qres_uplink_coder_ {
    uint32_t low;
    uint32_t high;
    uint8_t *out;
    uint16_t size; /* may exceed `room`; those bytes are not written */
    uint16_t room;
};

struct qres_uplink_model_ {
    uint8_t count; /* of its values in this frame */
    uint8_t was_missing;
    uint32_t prior[7]; /* as in the schema; [0] becomes the last value */
    uint32_t mean;
    uint32_t changes[2];
    uint32_t value; /* in the row that is being encoded */
};

static inline uint32_t qres_uplink_mix_(uint32_t hash, uint8_t byte) {
    return ((hash ^ (hash >> 15)) + byte + 1) * 0x9e3779b1u;
}

static inline uint32_t qres_uplink_hash_(uint32_t hash, const uint8_t *at,
                                         const uint8_t *end) {
    while (at != end) {
        hash = qres_uplink_mix_(hash, *at++);
    }
    return hash;
}

static inline uint32_t qres_uplink_zigzag_(uint32_t value) {
    return (value << 1) ^ (0 - (value >> 31));
}

/* ---- schema ------------------------------------------------------------- */

/* Returns 0 if there are too many. */
static inline unsigned qres_uplink_columns_(const char *at) {
    unsigned count = 0;

    for (; *at != '\0'; at++) {
        count += *at == ' ';
    }
    return count <= QRES_UPLINK_COLUMNS ? count : 0;
}

/* Resets a model for each column. The receiver validates the text. */
static inline void qres_uplink_parse_(const char *at,
                                      struct qres_uplink_model_ *next) {
    struct qres_uplink_model_ *model = next;
    unsigned index = 7;

    while (*at != '\0') {
        char mark = *at++;
        uint32_t number = 0;
        uint32_t sign = 1;

        if (mark == ' ') {
            model = next++;
            model->count = model->was_missing = 0;
            model->changes[0] = model->changes[1] = 0;
            for (index = 7; index != 0;) {
                model->prior[--index] = 0;
            }
            model->prior[1] = 26;
            model->prior[2] = 12;
        } else if ((mark == '=' || mark == ',') && index < 7) {
            if (*at == '-') {
                sign = 0xffffffffu;
                at++;
            }
            while (*at >= '0' && *at <= '9') {
                number = number * 10 + (uint32_t)(*at++ - '0');
            }
            model->prior[index++] = number * sign;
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

/* `chance` is the probability of a set bit, in 4096ths. */
static inline void qres_uplink_bit_(struct qres_uplink_coder_ *coder, int bit,
                                    unsigned chance) {
    uint32_t middle = coder->low + ((coder->high - coder->low) >> 12) * chance;

    if (bit) {
        coder->high = middle;
    } else {
        coder->low = middle + 1;
    }
    while ((coder->low ^ coder->high) >> 24 == 0) {
        qres_uplink_byte_(coder, coder->low >> 24);
        coder->low <<= 8;
        coder->high = coder->high << 8 | 255;
    }
}

static inline void qres_uplink_number_(struct qres_uplink_coder_ *coder,
                                       uint32_t number, unsigned row,
                                       unsigned width) {
    const uint8_t *chances = qres_uplink_table_(row);

    for (unsigned bucket = 0;; bucket++) {
        int is_inside = number >> width == 0;

        qres_uplink_bit_(coder, is_inside, 16u * QRES_UPLINK_LOAD_(chances));
        if (is_inside) {
            break;
        }
        number -= (uint32_t)1 << width;
        width += bucket >= 5;
        chances += bucket < 9;
    }
    for (; width != 0; width--, number >>= 1) {
        qres_uplink_bit_(coder, (int)(number & 1), 2048);
    }
}

/* Encodes a residual, and adapts the model's mean to it. */
static inline void qres_uplink_residual_(struct qres_uplink_coder_ *coder,
                                         struct qres_uplink_model_ *model,
                                         uint32_t code) {
    unsigned count = model->count;
    unsigned scale = (unsigned)model->prior[count == 0 ? 1 : 2];
    unsigned rate = count < 6 ? (0x445680u >> 4 * count) & 15 : 3;
    uint32_t mean = model->mean;
    unsigned width = 0;

    if (count < 2) {
        mean = (uint32_t)(5 + 2 * (scale & 1)) << (scale >> 1 & 31) >> 2;
    } else {
        uint32_t top = mean;

        for (scale = 2; top > 3; top >>= 1) {
            scale += 2;
        }
        scale += top == 3;
    }
    for (; scale > 11 && width < 23; scale -= 2) {
        width++;
    }
    scale = scale < 3 ? 0 : scale > 11 ? 8 : scale - 3;
    qres_uplink_number_(coder, code, 9 * (count < 2 ? count : 2) + scale,
                        width);
    model->mean = (mean * (16 - rate) >> 4) +
                  (code >> 24 != 0 ? (uint32_t)1 << 24 : code) * rate;
}

static inline void qres_uplink_cell_(struct qres_uplink_coder_ *coder,
                                     struct qres_uplink_model_ *models,
                                     unsigned column) {
    struct qres_uplink_model_ *model = &models[column];
    uint32_t *prior = model->prior;
    uint32_t change = model->value - prior[0];
    uint32_t sum = 512 + prior[4] * model->changes[1];
    unsigned chance = model->was_missing ? 3840 : 8;
    uint32_t residual;

    model->was_missing = model->value == 0x80000000u;
    qres_uplink_bit_(coder, model->was_missing, chance);
    if (model->was_missing) {
        return;
    }
    if (model->count > 1) {
        sum += prior[3] * model->changes[0];
        model->changes[1] = model->changes[0];
    }
    if (prior[5] < column && models[prior[5]].count == model->count + 1) {
        sum += prior[6] * models[prior[5]].changes[0];
    }
    /* An arithmetic shift by 10, on unsigned numbers. */
    residual = change - ((sum ^ 0x80000000u) >> 10) + 0x200000;
    qres_uplink_residual_(
        coder, model,
        qres_uplink_zigzag_((sum & 512) != 0 ? 0 - residual : residual));
    model->changes[0] = change;
    prior[0] = model->value;
    model->count++;
}
