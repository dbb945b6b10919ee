/*
 * channel.h: what the parts of packets share.
 *
 * Room: packet. Spec: spec/format.md 8.
 */
#ifndef QRES_CHANNEL_H
#define QRES_CHANNEL_H

#include "qres/packet.h"
#include "qres/residual.h"

/* A column between two samples. */
struct qres_packet_channel {
    struct qres_model model;
    struct qres_front_map map;
    struct qres_packet_smooth *smooth; /* or NULL */
    void *extra;      /* struct qres_packet_taps or _series, or NULL */
    uint32_t offset;  /* of the sample in a row */
    uint32_t next;    /* column that comes after it in a row, or their number */
    uint8_t begun;    /* a sample came since the cold start */
    uint8_t specials; /* newest lowest: was the cell missing or an escape */
    uint8_t inside;   /* was the sample in a series, of a column with series */
};

#define SPECIAL_ESCAPE 4 /* behind those by the last two cells */

/* Its adaptive probabilities at level 1. */
struct qres_packet_coder {
    struct qres_residual_coder residual;
    /* Is the cell special, by the last two cells; is it an escape. */
    struct qres_bit_model special[5];
};

/* A cell whose model integer is known enters its channel. */
typedef void packet_taker(struct qres_packet_channel *channel,
                          const struct qres_start *start, int64_t x);

/* A column that is predicted from its references, at level 1. */
struct qres_packet_taps {
    struct qres_cross cross;
    int32_t sums[QRES_TAP_COUNT_MAX]; /* of their signals since its sample */
};

/* A column of real numbers. */
struct qres_packet_smooth {
    struct qres_grid grid;
    struct qres_forward forward; /* if the order is not 0 */
};

_Static_assert(sizeof(struct qres_packet_smooth) <= QRES_PACKET_SMOOTH_SIZE,
               "what a column of real numbers adds");
/* A column of series that were normalised one by one. */
struct qres_packet_series {
    struct qres_packet_channel channel; /* of their k */
    const struct qres_start *start;     /* of the k as well */
    struct qres_segment segment;        /* the series in force */
    int64_t first;                      /* what the model had as k = 0 */
    uint64_t spreads[QRES_CORRECTION_OCTAVES];
    const struct qres_stretch *stretches; /* of an encoder: those to come */
    const int64_t *values;                /* and their k */
    uint32_t stretch_count;
    uint32_t left; /* rows of the stretch */
    uint32_t age;  /* samples since a series began or could have */
    struct qres_bit_model other; /* is the length that of most series */
    struct qres_bit_model exact;
    struct qres_packet_coder coder;
    struct qres_residual_coder corrections;
};

_Static_assert(sizeof(struct qres_packet_series) <= QRES_PACKET_SERIES_SIZE &&
                   QRES_PACKET_SERIES_SIZE % 8 == 0,
               "what a column of series adds");

/* Looks ahead for series, in rows that are about to be coded. */
struct qres_packet_seeker {
    void (*seek)(const struct qres_packet_seeker *seeker,
                 struct qres_packet_state *state, const uint8_t *rows,
                 uint32_t count);
    uint32_t rows;    /* at most */
    void *work;       /* [QRES_SEGMENTS_WORK_SIZE] */
    int64_t *scratch; /* [rows] */
    int64_t *values;  /* [columns * rows] */
    struct qres_stretch *stretches;
};
/* NULL without series; QRES_E_ARG if the memory is too small. */
int qres_packet_seeker_open(struct qres_packet_seeker **opened,
                            const struct qres_link *link, void *memory,
                            size_t size);

/*
 * What a column does before a cell: x is NULL for a special one, else the
 * integer of the cell or room for it. Returns 1 if that is all there is to
 * code, 0, or an error.
 */
typedef int packet_before(struct qres_packet_state *state, uint32_t index,
                          int64_t *x, void *coder);

/*
 * The code for columns that have more than their own past: references
 * (packet_references.c) or series (packet_series.c). The released name of the
 * table is `ears`.
 */
struct qres_ears {
    /* Carves `memory`; returns what is behind it, NULL: refused. */
    void *(*open)(struct qres_packet_state *state, void *memory);
    void (*start)(struct qres_packet_state *state, uint32_t index);
    packet_before *put; /* to a struct qres_range_encoder */
    packet_before *get; /* from a struct qres_range_decoder */
    /* qres_packet_take of such a column. */
    packet_taker *take;
    /* Whether a column may have the series of its start; NULL: none may. */
    int (*fits)(const struct qres_link *link, uint32_t index);
};

static inline int qres_packet_knows_series(const struct qres_link *link) {
    return link->ears != NULL && link->ears->fits != NULL;
}

_Static_assert(sizeof(struct qres_packet_taps) <= QRES_PACKET_TAPS_SIZE,
               "what a column with references adds");
_Static_assert(sizeof(struct qres_packet_channel) <= QRES_PACKET_CHANNEL_SIZE,
               "level 0: 256 bytes per channel");
_Static_assert(sizeof(struct qres_packet_coder) <= QRES_PACKET_CODER_SIZE,
               "level 1: 1.5 KB per channel");

/* What a cell is, and the integer that the model sees of it. */
enum packet_cell { CELL_NORMAL, CELL_MISSING, CELL_ESCAPE };

enum packet_cell qres_packet_classify(const struct qres_packet_channel *channel,
                                      const struct qres_column *column,
                                      int64_t cell, int64_t *x);
/* The cell of a model integer; QRES_E_DATA if it is no rank. */
int qres_packet_restore(const struct qres_packet_channel *channel,
                        const struct qres_column *column, int64_t x,
                        int64_t *cell);

/*
 * What the channel expects and how sure it is, also of a first sample: model
 * integers, or sample units of real numbers.
 */
struct qres_grid_hint
qres_packet_foresee(const struct qres_packet_channel *channel,
                    const struct qres_start *start);
packet_taker qres_packet_take;
packet_taker qres_packet_take_real; /* the same where order != 0 */
/* qres_grid_sample, once for all files. */
int64_t qres_packet_sample(const struct qres_grid *grid, int64_t x);
/* A model integer as what is foreseen. */
static inline int64_t
qres_packet_unit(const struct qres_packet_channel *channel, int64_t x) {
    return channel->smooth != NULL
               ? qres_packet_sample(&channel->smooth->grid, x)
               : x;
}

/* Whether a start is as the format has it. */
int qres_packet_start_fits(const struct qres_link *link, uint32_t index);

/* The grid of a column that has a top; 0 if that fits no finite float. */
int qres_packet_grid(struct qres_grid *grid, const struct qres_column *column,
                     const struct qres_start *start);

/* Whether a float is finite and not above the top. */
int qres_packet_grid_has(const struct qres_grid *grid, int64_t x);

/* One cell through the range coder (level 1) or the bits (level 0). */
void qres_packet_range_put(struct qres_packet_state *state, uint32_t index,
                           int64_t cell, struct qres_range_encoder *out);
int qres_packet_range_get(struct qres_packet_state *state, uint32_t index,
                          struct qres_range_decoder *in, int64_t *cell);
void qres_packet_rice_put(struct qres_packet_state *state, uint32_t index,
                          int64_t cell, struct qres_bit_writer *out);
int qres_packet_rice_get(struct qres_packet_state *state, uint32_t index,
                         struct qres_bit_reader *in, int64_t *cell);

/*
 * Probabilities of a coder in the order of the format: noted from a coder
 * (0: not in use yet), packed as means, and unpacked into a coder, or only
 * checked if that is NULL.
 */
uint32_t qres_odds_note(struct qres_packet_coder *coder, unsigned index);
void qres_odds_pack(const uint16_t *means, struct qres_bit_writer *out);
int qres_odds_unpack(struct qres_packet_coder *coder, const uint8_t *odds,
                     size_t size);

/* How a coder starts: as the start says, as in a page where it does not. */
static inline void qres_packet_coder_start(struct qres_packet_coder *coder,
                                           const uint8_t *prior,
                                           const struct qres_start *start) {
    int error = QRES_OK;

    qres_residual_init(&coder->residual, prior);
    for (unsigned i = 0; i <= SPECIAL_ESCAPE; i++) {
        qres_bit_model_init(&coder->special[i]);
    }
    if (start->odds_size != 0) {
        error = qres_odds_unpack(coder, start->odds, start->odds_size);
    }
    /* They were looked at when the link was unpacked. */
    QRES_ASSERT(error == QRES_OK);
    (void)error;
}

/* Carves the caller's memory; QRES_E_ARG if link or memory do not fit. */
int qres_packet_state_init(struct qres_packet_state *state,
                           const struct qres_link *link, void *memory,
                           size_t memory_size);
/* A channel as its start says. */
void qres_packet_channel_start(struct qres_packet_state *state, uint32_t index);
/* Every channel as the link's starts say. */
void qres_packet_state_start(struct qres_packet_state *state);

#define SPREAD_CODE_MAX  239
#define SPREAD_START_MAX 223 /* of the spread that a model starts with */

/* A spread as a byte, four steps an octave, and back. */
unsigned qres_spread_pack(uint64_t spread);
uint64_t qres_spread_unpack(unsigned code);

/* Head, number and version; returns where the payload begins. */
size_t qres_frame_begin(const struct qres_frame *frame,
                        struct qres_writer *out);
/* Rows and checksum, behind a payload that stands; `head` is the first byte. */
int qres_frame_end(const struct qres_frame *frame, const uint16_t *seed,
                   uint8_t *head, struct qres_writer *out);

#endif
