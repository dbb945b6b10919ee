/*
 * qres/packet.h: compresses rows into packets for unreliable transports.
 *
 * Module: packet (layer 5). Spec: spec/format.md 8.
 *
 * A link is the configuration that both ends hold in advance: a schema and a
 * start (initial state) for each column. A cold packet is decoded from the link
 * alone; a warm packet also requires the previous packet. Rows hold one
 * little-endian sample per column, without padding. Working memory belongs to
 * the caller and must be aligned to 8 bytes. It and the link must outlive the
 * encoder or decoder, which needs no cleanup. Sizes are in bytes.
 *
 * A function that can fail returns 0 on success. Its description ends with its
 * error codes and their causes.
 *
 * No function allocates. Threads must not share an encoder or a decoder.
 */
#ifndef QRES_PACKET_H
#define QRES_PACKET_H

#include "qres/codec.h"
#include "qres/grid.h"
#include "qres/series.h"

#ifdef __cplusplus
extern "C" {
#endif

/* ---- links --------------------------------------------------------------- */

/* The maximum overhead of a packet over its raw rows, then the working memory
 * per column. qres_link_memory computes the total. */
#define QRES_PACKET_EXTRA        5
#define QRES_PACKET_CHANNEL_SIZE 192u  /* always */
#define QRES_PACKET_CODER_SIZE   1272u /* added at level 1 */
#define QRES_PACKET_SMOOTH_SIZE  448u  /* added if top != 0 */
#define QRES_PACKET_TAPS_SIZE    72u   /* added for references if top == 0 */
#define QRES_PACKET_SERIES_SIZE  2976u /* added if series.length != 0 */
#define QRES_PACKET_MEMORY(columns, level)                                     \
    ((size_t)(columns) * (QRES_PACKET_CHANNEL_SIZE +                           \
                          ((level) != 0 ? QRES_PACKET_CODER_SIZE : 0u)))

/* A column's initial state, from qres_link_learn or qres_link_unpack. Q4 values
 * have four fractional bits. The fields from `taps` on apply to level 1. */
struct qres_start {
    int64_t center;  /* prediction of the first sample */
    uint64_t reach;  /* residual scale of the first sample, Q4 */
    uint64_t spread; /* residual scale of later samples, Q4 */
    int32_t weights[QRES_LAG_COUNT]; /* of the NLMS predictor, Q16.16 */
    const uint8_t *odds; /* [odds_size] packed probabilities, or NULL */
    uint32_t odds_size;
    uint8_t scale;                    /* of the predictor, 0..QRES_SCALE_MAX */
    int32_t taps[QRES_TAP_COUNT_MAX]; /* cross-column weights, Q16.16 */
    uint64_t power;                   /* initial energy of struct qres_cross */
    uint8_t order;  /* of linear prediction for floats, 1..8; 0: not used */
    uint8_t levels; /* 1: a jump moves the level; see qres_forward_plan */
    uint8_t shift;  /* fractional bits of `coefficients` */
    uint16_t top;   /* largest float exponent field; 0: treat as integers */
    uint64_t step;  /* residual scale until `order` samples are known */
    int64_t coefficients[QRES_LAG_COUNT]; /* of linear prediction */
    struct qres_series_form series;       /* for separately normalised series */
};

/* Optional code that firmware includes only on request. A level 1 link requires
 * it as `ears` if its schema has references or series. */
struct qres_ears;

// Returns the code for cross-column prediction, as a static object.
QRES_API const struct qres_ears *qres_packet_ears(void);

/* Like qres_packet_ears, but also supports separately normalised series. */
QRES_API const struct qres_ears *qres_packet_series(void);

/* The configuration that an encoder and its decoder share. */
struct qres_link {
    const struct qres_schema *schema;
    /* One start per column, then one more for each column with series. */
    const struct qres_start *starts;
    const struct qres_ears *ears; /* from either function above, or NULL */
    uint32_t rows;                /* usual rows per packet, 1..QRES_ROWS_MAX */
    uint16_t digest;              /* CRC-16 of the packed link */
    uint8_t level; /* QRES_LEVEL_FAST (0) or QRES_LEVEL_EDGE (1) */
    uint8_t bare;  /* 1: no checksums; the transport authenticates packets */
};

/* Returns the size of the working memory for one encoder or decoder. */
QRES_API size_t qres_link_memory(const struct qres_link *link);

/* Serialises a link into `*written` bytes of `payload` and sets its digest.
 * QRES_E_SPACE: `size` is too small. Also fails like qres_schema_pack. */
QRES_MUST_CHECK QRES_API int qres_link_pack(struct qres_link *link,
                                            uint8_t *payload, size_t size,
                                            size_t *written);

/* Counts the columns and dictionary entries of a packed link, to size a
 * qres_link_space. Fails like qres_link_unpack. */
QRES_MUST_CHECK QRES_API int qres_link_measure(const uint8_t *payload,
                                               size_t size,
                                               size_t *column_count,
                                               size_t *alphabet_count);

/* Storage for an unpacked link, supplied by the caller. */
struct qres_link_space {
    struct qres_schema *schema;
    struct qres_schema_space columns;
    struct qres_start *starts; /* [columns.column_max]; twice that for series */
    const struct qres_ears *ears; /* copied to the link */
};

/* Parses a packed link and sets its digest. The link points into `payload` and
 * the storage in `space`. QRES_E_DATA, QRES_E_END: malformed; QRES_E_LIMIT:
 * above a limit, or too little storage; QRES_E_VERSION: unsupported, or has
 * series but `ears` is not qres_packet_series(). */
QRES_MUST_CHECK QRES_API int
qres_link_unpack(struct qres_link *link, const struct qres_link_space *space,
                 const uint8_t *payload, size_t size);

/* ---- training ------------------------------------------------------------ */

/* Buffer sizes for qres_packet_encoder_seek and qres_link_learn; `rows` is that
 * of the link. */
#define QRES_SEEK_SIZE(columns, rows)                                          \
    (8 * (size_t)(rows) + QRES_SEGMENTS_WORK_SIZE + 64 +                       \
     (size_t)(columns) *                                                       \
         (8 * (size_t)(rows) +                                                 \
          QRES_SEGMENTS_MAX((size_t)(rows)) * sizeof(struct qres_stretch)))
#define QRES_ODD_COUNT 419 /* probabilities per column */
#define QRES_ODDS_MAX  560 /* their maximum packed size */
#define QRES_LEARN_SIZE(columns)                                               \
    (QRES_PACKET_MEMORY(columns, 1) +                                          \
     (size_t)(columns) * (2800 + QRES_PACKET_SMOOTH_SIZE) + 32768)
#define QRES_LEARN_SERIES_SIZE(columns, rows)                                  \
    (QRES_SEEK_SIZE(columns, rows) +                                           \
     (size_t)(columns) * (2800 + QRES_PACKET_SERIES_SIZE))

/*
 * The caller's storage for qres_link_learn. If the link's `ears` is
 * qres_packet_series(), double `starts` and `odds`, and add
 * QRES_LEARN_SERIES_SIZE to `work`.
 */
struct qres_learn_space {
    struct qres_start *starts; /* [column_count] */
    uint8_t *odds;             /* [column_count * QRES_ODDS_MAX] at level 1 */
    void *work;                /* [QRES_LEARN_SIZE(column_count)] */
};

/* Trains space->starts, which point into space->odds, on `count` rows
 * (1..QRES_ROWS_MAX). Afterwards, set link->starts to them and call
 * qres_link_pack to set the digest. QRES_E_ARG: invalid link or count. */
QRES_MUST_CHECK QRES_API int
qres_link_learn(const struct qres_link *link, const uint8_t *samples,
                size_t count, const struct qres_learn_space *space);

/* ---- frames -------------------------------------------------------------- */

/* A frame has a header, a sequence number, a payload and a checksum. The first
 * three kinds are packets; the rest serve predictive suppression. */
enum qres_frame_kind {
    QRES_FRAME_COLD,    /* rows encoded from the link's starts */
    QRES_FRAME_WARM,    /* rows encoded from the previous frame's state */
    QRES_FRAME_RAW,     /* uncompressed rows; resets the state to the starts */
    QRES_FRAME_SILENT,  /* a count of suppressed rows */
    QRES_FRAME_INSTALL, /* new weights or genes, effective from the next row */
    QRES_FRAME_DIGEST,  /* digest of the state after frame `sequence` */
    QRES_FRAME_ASK,     /* request to resend from frame `sequence` */
    QRES_FRAME_COUNT
};

/* The fields of a frame. It does not own its payload. */
struct qres_frame {
    uint8_t kind;     /* enum qres_frame_kind */
    uint8_t sequence; /* frame number modulo 256 */
    uint8_t version;  /* COLD, RAW: schema version modulo 256 */
    uint32_t rows;    /* COLD, WARM: row count; 0: that of the link */
    const uint8_t *payload;
    size_t payload_size;
};

/* Parses a frame without verifying its checksum, which is absent if `bare` is
 * 1. The payload points into `bytes`. QRES_E_DATA: malformed; QRES_E_END:
 * truncated; QRES_E_VERSION: unsupported. */
QRES_MUST_CHECK QRES_API int qres_frame_unpack(struct qres_frame *frame,
                                               const uint8_t *bytes,
                                               size_t size, int bare);

/* Verifies a frame's checksum. `seed` is the link's digest for COLD, RAW,
 * DIGEST and ASK, and otherwise the previous frame's checksum. QRES_E_CHECKSUM:
 * mismatch; QRES_E_END: too short. */
QRES_MUST_CHECK QRES_API int
qres_frame_check(uint16_t seed, const uint8_t *bytes, size_t size);

/* Appends a frame to `out`, without a checksum if `seed` is NULL. QRES_E_ARG:
 * invalid kind or rows; QRES_E_SPACE: `out` is too small. */
QRES_MUST_CHECK QRES_API int qres_frame_pack(const struct qres_frame *frame,
                                             const uint16_t *seed,
                                             struct qres_writer *out);

/* The content of a struct qres_install. */
enum qres_install_form {
    QRES_INSTALL_WEIGHTS, /* predictor weights: 17 bytes of BFP-16 */
    QRES_INSTALL_ID,      /* a gene's identifier: 32 bytes */
    QRES_INSTALL_GENE,    /* a complete gene */
    QRES_INSTALL_COUNT
};

/* One entry in an INSTALL payload: a new predictor for a column. */
struct qres_install {
    const uint8_t *content; /* [size] */
    uint32_t column;
    uint16_t size;
    uint8_t form; /* enum qres_install_form */
};

/* The maximum packed size of an entry with `size` bytes of content. */
#define QRES_INSTALL_SIZE(size) ((size_t)(size) + 5)

/* Appends an entry to `out`. Sets out->error if it does not fit. */
QRES_API void qres_install_pack(const struct qres_install *entry,
                                struct qres_writer *out);

/* Reads the next entry, whose content points into the input; repeat until `in`
 * is exhausted. QRES_E_DATA, QRES_E_END, QRES_E_LIMIT: malformed;
 * QRES_E_VERSION: unknown form. */
QRES_MUST_CHECK QRES_API int qres_install_unpack(struct qres_install *entry,
                                                 struct qres_reader *in);

/* The payload of a SILENT frame. */
struct qres_silent {
    uint32_t rows;   /* suppressed rows, at least 1 */
    uint16_t digest; /* of the state after them */
    uint8_t regime;  /* the sender's enum qres_regime */
};

// Appends a SILENT payload to `out`. Sets out->error if it does not fit.
QRES_API void qres_silent_pack(const struct qres_silent *silent,
                               struct qres_writer *out);

/* Parses the payload of a SILENT frame. QRES_E_ARG: another kind of frame;
 * QRES_E_DATA, QRES_E_END, QRES_E_LIMIT: malformed. */
QRES_MUST_CHECK QRES_API int qres_silent_unpack(const struct qres_frame *frame,
                                                struct qres_silent *silent);

/* Parses the payload of a DIGEST frame. QRES_E_ARG: another kind of frame;
 * QRES_E_DATA, QRES_E_END: malformed. */
QRES_MUST_CHECK QRES_API int qres_digest_unpack(const struct qres_frame *frame,
                                                uint16_t *digest);

/* ---- encoding ------------------------------------------------------------ */

struct qres_packet_channel;
struct qres_packet_coder;

/* The state that both ends keep in step. Maintained by the library. */
struct qres_packet_state {
    const struct qres_link *link;
    struct qres_packet_channel *channels; /* [column_count] */
    struct qres_packet_coder *coders;     /* [column_count] at level 1 */
    size_t row_size;
    uint32_t first;  /* the column that is encoded first */
    uint16_t chain;  /* checksum seed of the next warm packet */
    uint8_t next;    /* sequence number of the next packet */
    uint8_t is_warm; /* 0: the next packet must be cold */
};

/* Returns a CRC-16 of the predictors' state, as sent in DIGEST frames. */
QRES_API uint16_t qres_packet_digest(const struct qres_packet_state *state);

struct qres_packet_seeker;

/* An encoder. The caller allocates it; the library maintains the fields. */
struct qres_packet_encoder {
    struct qres_packet_state state;
    struct qres_packet_seeker *seeker; /* series detection, or NULL */
    struct qres_range_encoder range;
    struct qres_bit_writer bits;
    uint8_t *packet; /* [size] the current packet */
    size_t size;
    size_t payload; /* offset of its payload */
    uint32_t rows;  /* in the current packet */
    uint32_t resync;
    uint32_t since; /* packets since the last cold one */
    uint8_t kind;   /* of the current packet */
};

/* Initialises an encoder in `memory` of qres_link_memory(link) bytes. The first
 * packet is cold, and so is one in every `resync` (1: all; 0: no others).
 * QRES_E_ARG: invalid link, or `size` is too small. */
QRES_MUST_CHECK QRES_API int
qres_packet_encoder_init(struct qres_packet_encoder *encoder,
                         const struct qres_link *link, uint32_t resync,
                         void *memory, size_t size);

/* Enables series detection in qres_packet_encode for packets of at most
 * link->rows rows; otherwise such columns are encoded as ordinary floats.
 * `memory` needs QRES_SEEK_SIZE(columns with series, link->rows) bytes, or none
 * if there are no such columns. QRES_E_ARG: `size` is too small. */
QRES_MUST_CHECK QRES_API int
qres_packet_encoder_seek(struct qres_packet_encoder *encoder, void *memory,
                         size_t size);

/* Sets the next sequence number, initially 0. After a restart, continue from
 * the last number or choose one at random, because the decoder rejects the 32
 * numbers before the one it expects. */
QRES_API void qres_packet_encoder_number(struct qres_packet_encoder *encoder,
                                         uint8_t number);

/* Makes the next packet cold, for example at the receiver's request. */
QRES_API void qres_packet_encoder_cool(struct qres_packet_encoder *encoder);

/* Encodes `count` rows (1..QRES_ROWS_MAX) as one packet of `*written` bytes. A
 * `size` of the raw rows plus QRES_PACKET_EXTRA always suffices. QRES_E_ARG:
 * invalid count; QRES_E_SPACE: `size` is too small, and the next packet will be
 * cold. */
QRES_MUST_CHECK QRES_API int
qres_packet_encode(struct qres_packet_encoder *encoder, const uint8_t *rows,
                   uint32_t count, uint8_t *packet, size_t size,
                   size_t *written);

/* Begins encoding row by row into `packet`, which must stay valid until finish.
 * This needs no row buffer, but cannot fall back to a RAW packet, so the
 * QRES_PACKET_EXTRA bound does not apply. */
QRES_API void qres_packet_encoder_begin(struct qres_packet_encoder *encoder,
                                        uint8_t *packet, size_t size);

// Adds one row to the packet. qres_packet_encoder_finish reports errors.
QRES_API void qres_packet_encoder_push(struct qres_packet_encoder *encoder,
                                       const uint8_t *row);

/* Completes the packet and sets `*written` to its size. QRES_E_ARG: no rows or
 * more than QRES_ROWS_MAX; QRES_E_SPACE: the buffer is too small. After an
 * error, the rows are discarded and the next packet is cold. */
QRES_MUST_CHECK QRES_API int
qres_packet_encoder_finish(struct qres_packet_encoder *encoder,
                           size_t *written);

/* ---- decoding ------------------------------------------------------------ */

/* A decoder. The caller allocates it; the library maintains the fields. */
struct qres_packet_decoder {
    struct qres_packet_state state;
    uint64_t seen; /* bit i: packet state.next - 1 - i was decoded */
    uint8_t begun; /* 1 after the first packet */
};

/* Initialises a decoder in `memory` of qres_link_memory(link) bytes.
 * QRES_E_ARG: invalid link, or `size` is too small. */
QRES_MUST_CHECK QRES_API int
qres_packet_decoder_init(struct qres_packet_decoder *decoder,
                         const struct qres_link *link, void *memory,
                         size_t size);

/* Rejects warm packets until a cold one arrives. On a bare link, call this when
 * the transport detects a loss: sequence numbers alone cannot reveal the loss
 * of a multiple of 256 packets. */
QRES_API void qres_packet_decoder_cool(struct qres_packet_decoder *decoder);

/* The description of a decoded packet. */
struct qres_packet_info {
    uint32_t rows; /* rows decoded */
    uint32_t lost; /* sequence numbers skipped before this packet */
    uint8_t sequence;
    uint8_t kind; /* enum qres_frame_kind */
};

/*
 * Decodes one packet into `rows`, a buffer of `room` bytes, and describes it in
 * `info`. Errors leave the decoder unchanged, except that a malformed payload
 * may overwrite `rows` and requires a cold packet next.
 *
 *   QRES_E_GAP        warm packet after a loss; wait for a cold one
 *   QRES_E_DUPLICATE  already decoded
 *   QRES_E_LATE       older than a packet that was decoded
 *   QRES_E_CHECKSUM   corrupt, or encoded for another link
 *   QRES_E_SPACE      `room` is too small
 *   QRES_E_DATA, QRES_E_END  malformed or truncated
 *   QRES_E_VERSION    not a packet, or another schema version
 */
QRES_MUST_CHECK QRES_API int
qres_packet_decode(struct qres_packet_decoder *decoder, const uint8_t *packet,
                   size_t size, uint8_t *rows, size_t room,
                   struct qres_packet_info *info);

#ifdef __cplusplus
}
#endif

#endif
