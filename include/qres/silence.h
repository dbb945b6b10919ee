/*
 * qres/silence.h: predictive suppression, which omits predictable rows.
 *
 * Module: stream (layer 6). Spec: spec/stream.md.
 *
 * The sender and the receiver run a shared model of every column. Both copies
 * learn only from data that both ends have, so they stay bit-identical. A row
 * that the model predicts within the error bounds is suppressed (`silent` in
 * names). A key frame lets a receiver start without earlier frames.
 *
 * Both ends are state machines: push an event, then pull effects until none
 * remain. Nothing happens between calls, and time is counted in rows. No
 * function allocates. Threads must not share a sender or a receiver.
 */
#ifndef QRES_SILENCE_H
#define QRES_SILENCE_H

#include "qres/gene.h"
#include "qres/packet.h"
#include "qres/regime.h"
#include "qres/still.h"

#ifdef __cplusplus
extern "C" {
#endif

/* Limits of a stream. QRES_STREAM_BOUND_MAX is the largest error bound. */
#define QRES_STREAM_COLUMNS_MAX 24   /* so that any row fits in a frame */
#define QRES_STREAM_FRAME_MAX   1200 /* bytes of a frame */
#define QRES_STREAM_BOUND_MAX   ((uint64_t)1 << 40)
#define QRES_STREAM_JUMP_MAX    ((uint64_t)1 << 31) /* rows skipped at once */
#define QRES_STREAM_WINDOW      64 /* rows over which models are compared */

/*
 * The configuration that both ends hold in advance. Error bounds apply to model
 * integers, the results of a column's transform (qres/front.h).
 */
struct qres_stream_link {
    const struct qres_link *link; /* of level 0: schema and starts */
    const uint64_t *bounds;       /* [column_count] error bounds; 0: exact */
    uint32_t heartbeat; /* maximum rows without a frame when calm, 1..2^20 */
    uint32_t wait;      /* maximum delay for batching, in rows, 0..2^20 */
    uint32_t genes;     /* bit i: column i may run a gene */
    uint16_t digest;    /* CRC-16 of the packed link */
};

/*
 * A link is steady if the note of its schema is this text, without the NUL. It
 * then has one heartbeat interval for all regimes, and reports the start of a
 * storm at once. `qres stream` creates steady links.
 */
#define QRES_STREAM_STEADY "steady"

/*
 * Returns the heartbeat interval of a regime in rows, at least 1. This is
 * stream->heartbeat on a steady link. Other links shorten it in the ratio given
 * by qres_regime_policy.
 */
QRES_API uint32_t qres_stream_pace(const struct qres_stream_link *stream,
                                   enum qres_regime regime);

/*
 * Serialises a stream link into `*written` bytes of `payload`, which holds
 * `size` bytes, and sets its digest.
 *
 * Returns 0, QRES_E_DATA if the link is invalid for a stream, or an error of
 * qres_link_pack.
 */
QRES_MUST_CHECK QRES_API int
qres_stream_link_pack(struct qres_stream_link *stream, uint8_t *payload,
                      size_t size, size_t *written);
/*
 * Parses a stream link and sets its digest. `stream` then points to `link` and
 * `bounds`, and `link` points into `space` and `payload`.
 *
 *   bounds   out  [space->columns.column_max]
 *   payload  in   [size]
 *
 * Returns 0, QRES_E_DATA if the link is invalid for a stream, or an error of
 * qres_link_unpack.
 */
QRES_MUST_CHECK QRES_API int
qres_stream_link_unpack(struct qres_stream_link *stream, struct qres_link *link,
                        uint64_t *bounds, const struct qres_link_space *space,
                        const uint8_t *payload, size_t size);
/*
 * Points `*inner` at the packed qres_link within a packed stream link, and sets
 * `*inner_size`. Returns 0, or QRES_E_END if `payload` is truncated.
 */
QRES_MUST_CHECK QRES_API int qres_stream_link_inner(const uint8_t *payload,
                                                    size_t size,
                                                    const uint8_t **inner,
                                                    size_t *inner_size);

/* The status of a sample at the receiver. */
enum qres_status {
    QRES_STATUS_UNKNOWN,     /* affected by a loss */
    QRES_STATUS_PROVISIONAL, /* predicted; a frame may still correct it */
    QRES_STATUS_CONFIRMED,   /* within the error bound */
    QRES_STATUS_EXACT        /* bit-identical to the sender's sample */
};

/* ---- the shared model ("twin" in names) --------------------------------- */

/* One column of the shared model. The fields are private. */
struct qres_stream_channel {
    struct qres_model model;
    struct qres_front_map map;
    uint64_t bound;
    uint8_t begun;
    uint8_t absent;    /* the last cell was missing */
    uint8_t specials;  /* bits: last two cells were special; newest lowest */
    uint8_t runs_gene; /* 1: the gene predicts, instead of `model` */
    uint8_t machine;   /* index, or QRES_STREAM_COLUMNS_MAX for none */
    uint8_t reserved[3];
};

/* The entropy coder of one column. The fields are private. */
struct qres_stream_coder {
    struct qres_residual_coder residual;
    struct qres_bit_model special[4];
    struct qres_bit_model escape;
    uint32_t reserved;
};

/*
 * Bit models for the length of a suppressed run, whether more rows follow, and
 * the sender's regime given the previous one. The fields are private.
 */
struct qres_stream_marks {
    struct qres_bit_model length[24];
    struct qres_bit_model more;
    struct qres_bit_model regimes[QRES_REGIME_COUNT][3];
    uint8_t regime;     /* enum qres_regime, as last transmitted */
    uint8_t was_silent; /* 1: a suppressed row precedes the transmitted one */
    uint8_t reserved[2];
};

/* The shared model of all columns. The fields are private. */
struct qres_stream_twin {
    const struct qres_stream_link *stream;
    struct qres_stream_channel *channels; /* [column_count] */
    struct qres_vm_neuron *machines;      /* of columns that may run a gene */
    struct qres_stream_coder *coders;     /* [column_count] */
    struct qres_stream_marks marks;
    size_t row_size;
};

/* ---- sender ------------------------------------------------------------- */

/* A cell and, if it has one, its model integer `x`. */
struct qres_stream_cell {
    int64_t cell;
    int64_t x;
    uint8_t kind; /* normal, missing, escape */
    uint8_t reserved[7];
};

/*
 * The sender's local model (`shadow`) of one column. It learns every sample,
 * and is compared with the shared model. The fields are private.
 */
struct qres_stream_shadow {
    struct qres_model model;
    struct qres_detector detector;
    struct qres_stream_cell cell; /* of the current row */
    uint8_t begun;                /* 1 after the first sample */
    uint8_t misses[3]; /* in the window: shared, local, constant predictor */
    uint8_t reserved[4];
    struct qres_still still;
};

/* A gene for one column. Its bytes must stay valid while the sender uses it. */
struct qres_stream_gene {
    const uint8_t *bytes;         /* [size], NULL: none */
    uint8_t id[QRES_BLAKE3_SIZE]; /* from qres_gene_id */
    uint16_t size;                /* in bytes */
    uint8_t is_held; /* 1: the receiver has confirmed that it has the gene */
    uint8_t is_due;  /* this and the following fields are private */
    uint8_t number;  /* of the INSTALL frame that carried its bytes */
    uint8_t reserved[7];
};

/* Settings for a sender. */
struct qres_stream_sender_config {
    uint32_t epoch;       /* greater than at any earlier start, < 2^32 - 1 */
    uint64_t row;         /* index of the first row, < 2^63 */
    uint32_t buffer_size; /* bytes for resending, >= QRES_STREAM_BUFFER_MIN */
    uint8_t one_way;      /* 1: no return channel; heartbeats are key frames */
    uint8_t no_install;   /* 1: the shared model learns only transmitted rows */
};

/* The sending end of a stream. The fields are private. */
struct qres_stream_sender {
    struct qres_stream_sender_config config;
    struct qres_stream_twin twin;
    struct qres_stream_shadow *shadows; /* [column_count] */
    struct qres_stream_gene *genes;     /* of columns that may run one */
    struct qres_range_encoder range;
    uint8_t *frame; /* the frame being built */
    size_t frame_max;
    size_t payload;    /* offset of its payload; 0: no frame is being built */
    uint8_t *buffer;   /* frames, oldest first */
    uint32_t used;     /* bytes of `buffer` in use */
    uint32_t unsent;   /* offset of the first unsent frame */
    uint32_t again_at; /* offset of the next frame to resend */
    uint32_t again_left;
    uint64_t row;      /* index of the next row */
    uint64_t key_row;  /* row at which a key frame was requested */
    uint32_t run;      /* suppressed rows not yet reported */
    uint32_t since;    /* rows since the last digest or key frame */
    uint32_t quiet;    /* rows since the last frame */
    uint32_t waiting;  /* rows since the current frame began */
    uint32_t window;   /* rows compared */
    uint64_t expected; /* statistics from here on: predicted samples */
    uint64_t silent;   /* suppressed rows */
    uint32_t keys;     /* key frames */
    uint32_t installs; /* INSTALL frames */
    uint32_t digests;  /* frames with a digest */
    uint32_t again;    /* resend requests served; the last statistic */
    uint16_t chain;
    uint8_t next;
    uint8_t kind; /* of the current frame */
    uint8_t is_warm;
    uint8_t digest_due;
    uint8_t is_empty; /* 1: the current frame has no row */
    uint8_t doubt;    /* 1: the receiver accepted a frame that was never sent */
    uint8_t again_from;  /* number of the frame last requested */
    uint8_t again_count; /* frames resent for that request */
    uint8_t regime;      /* the most severe regime of any column */
    uint8_t genes_due;   /* a gene is to be installed */
    uint8_t key_count;   /* rows to send as key frames for the last request */
    uint8_t keys_left;   /* how many of them remain */
    uint8_t reserved[2];
};

/*
 * Sizes in bytes: the smallest resend buffer, one shared model, and the working
 * memory of a sender.
 */
#define QRES_STREAM_BUFFER_MIN(columns) (192u + 150u * (size_t)(columns))
#define QRES_STREAM_TWIN_SIZE(columns)                                         \
    ((size_t)(columns) *                                                       \
     (sizeof(struct qres_stream_channel) + sizeof(struct qres_stream_coder)))
#define QRES_STREAM_SENDER_MEMORY(columns, buffer_size)                        \
    (QRES_STREAM_TWIN_SIZE(columns) +                                          \
     (size_t)(columns) * sizeof(struct qres_stream_shadow) +                   \
     QRES_STREAM_FRAME_MAX + (buffer_size))

/* Additional bytes if `count` columns may run a gene. */
#define QRES_STREAM_SENDER_GENES(count)                                        \
    ((size_t)(count) *                                                         \
     (sizeof(struct qres_vm_neuron) + sizeof(struct qres_stream_gene)))

/*
 * Initialises a sender. Its first frame is a key frame. `config` is copied;
 * `stream` and `memory` must outlive the sender.
 *
 *   memory  out  [size]  QRES_STREAM_SENDER_MEMORY + QRES_STREAM_SENDER_GENES
 *                bytes, aligned to 8
 *
 * Returns 0, or QRES_E_ARG if `stream` or `config` is invalid or `size` is too
 * small.
 */
QRES_MUST_CHECK QRES_API int qres_stream_sender_init(
    struct qres_stream_sender *sender, const struct qres_stream_link *stream,
    const struct qres_stream_sender_config *config, void *memory, size_t size);

/*
 * Adds a row of little-endian samples in column order. Frames that have not
 * been pulled may be discarded, as if the link had lost them.
 */
QRES_API void qres_stream_sender_push(struct qres_stream_sender *sender,
                                      const uint8_t *row);
/*
 * Makes both ends predict a column with a gene, starting after the next row.
 * The gene runs until another replaces it, or until weights that perform better
 * are installed.
 *
 *   gene  in  set bytes, id, size and is_held; the struct is copied, but the
 *             bytes are not
 *
 * Returns 0 or, with the sender unchanged, an error of qres_gene_unpack or:
 *
 *   QRES_E_ARG      the column may not run a gene
 *   QRES_E_VERSION  the gene is not a predictor
 *   QRES_E_SPACE    the gene does not fit in a frame, which is limited to
 *                   buffer_size / 3 - 16 bytes
 */
QRES_MUST_CHECK QRES_API int
qres_stream_sender_gene(struct qres_stream_sender *sender, uint32_t column,
                        const struct qres_stream_gene *gene);
/*
 * Returns a column's stuck-sensor detector, which the sender owns. Read its
 * alarm, `is_still`, after a push. It does not affect the frames. Its saved
 * state may be restored after another qres_stream_sender_init.
 */
QRES_API struct qres_still *
qres_stream_sender_still(struct qres_stream_sender *sender, uint32_t column);
/*
 * Processes a frame of `size` bytes from qres_stream_receiver_ask.
 *
 * Returns 0, QRES_E_VERSION if it is not an ASK frame, QRES_E_CHECKSUM if it is
 * corrupt, or a parsing error such as QRES_E_DATA or QRES_E_END. On error the
 * sender is unchanged.
 */
QRES_MUST_CHECK QRES_API int
qres_stream_sender_hear(struct qres_stream_sender *sender, const uint8_t *frame,
                        size_t size);
/*
 * Queues frames for all rows pushed so far, and a digest that marks their end.
 */
QRES_API void qres_stream_sender_flush(struct qres_stream_sender *sender);
/*
 * Writes the next frame to send into `frame`, which holds QRES_STREAM_FRAME_MAX
 * bytes. Returns its size, or 0 if there is none.
 */
QRES_API size_t qres_stream_sender_pull(struct qres_stream_sender *sender,
                                        uint8_t *frame);

/* ---- receiver ----------------------------------------------------------- */

/* A received gene and its id. */
struct qres_stream_held {
    uint8_t id[QRES_BLAKE3_SIZE];
    uint8_t bytes[QRES_GENE_SIZE_MAX];
    uint16_t size; /* 0: none */
    uint8_t reserved[6];
};

/* The receiving end of a stream. The fields are private. */
struct qres_stream_receiver {
    struct qres_stream_twin twin;
    struct qres_stream_twin trial; /* validates a frame before it is applied */
    struct qres_stream_twin ahead; /* predicts provisional rows */
    struct qres_stream_held *held; /* [columns that may run a gene] */
    struct qres_blake3 *hash;      /* scratch */
    struct qres_range_decoder range; /* of the current frame */
    uint8_t *frame;
    size_t frame_size;
    uint64_t row;       /* the first row that is not final */
    uint64_t shown;     /* rows before it were pulled, with any status */
    uint64_t due;       /* rows before it should have arrived */
    uint64_t checked;   /* rows before it were verified by a digest */
    uint64_t heard_due; /* `due` when `heard` was set */
    uint64_t lost_from; /* first row to report as unknown */
    uint64_t lost_count;
    uint32_t epoch;
    uint32_t run; /* suppressed rows before the next transmitted one */
    uint16_t chain;
    uint8_t next;
    uint8_t begun;   /* 1 after the first key frame */
    uint8_t is_lost; /* 1: frames are missing, so nothing is predicted */
    uint8_t wants_key;
    uint8_t phase; /* the next kind of effect to pull */
    uint8_t ask;
    uint8_t heard; /* 1 + the highest frame number received */
    uint8_t holds; /* 1: a received gene is to be acknowledged */
    uint8_t reserved[5];
};

/*
 * Bytes of working memory for a receiver, and the additional bytes if `count`
 * columns may run a gene.
 */
#define QRES_STREAM_RECEIVER_MEMORY(columns)                                   \
    (2 * QRES_STREAM_TWIN_SIZE(columns) +                                      \
     (size_t)(columns) * sizeof(struct qres_stream_channel) +                  \
     QRES_STREAM_FRAME_MAX)

#define QRES_STREAM_RECEIVER_GENES(count)                                      \
    ((size_t)(count) * (3 * sizeof(struct qres_vm_neuron) +                    \
                        sizeof(struct qres_stream_held)) +                     \
     ((count) != 0 ? sizeof(struct qres_blake3) : 0))

/*
 * Initialises a receiver. `stream` and `memory` must outlive it.
 *
 *   memory  out  [size]  QRES_STREAM_RECEIVER_MEMORY +
 *                QRES_STREAM_RECEIVER_GENES bytes, aligned to 8
 *
 * Returns 0, or QRES_E_ARG if `stream` is invalid or `size` is too small.
 */
QRES_MUST_CHECK QRES_API int
qres_stream_receiver_init(struct qres_stream_receiver *receiver,
                          const struct qres_stream_link *stream, void *memory,
                          size_t size);

/*
 * Processes a frame of `size` bytes from the sender.
 *
 * Returns 0; QRES_E_DATA, QRES_E_END or QRES_E_VERSION if it is malformed; or:
 *
 *   QRES_E_GAP        earlier frames are missing
 *   QRES_E_DUPLICATE  already received
 *   QRES_E_LATE       older than a frame already received
 *   QRES_E_CHECKSUM   corrupt or from another stream; for a DIGEST frame, the
 *                     two ends differ
 *   QRES_E_LIMIT      skips more than QRES_STREAM_JUMP_MAX rows
 *   QRES_E_FOUND      installs by id a gene that the receiver does not have
 *   QRES_E_STATE      rows must be pulled first
 *
 * On error the shared model is unchanged. After a gap or a digest mismatch,
 * nothing is predicted until the frames are resent or a key frame arrives.
 */
QRES_MUST_CHECK QRES_API int
qres_stream_receiver_push(struct qres_stream_receiver *receiver,
                          const uint8_t *frame, size_t size);
/* Reports that all rows before index `row` are due by the caller's clock. */
QRES_API void qres_stream_receiver_tick(struct qres_stream_receiver *receiver,
                                        uint64_t row);

/* The position of a pulled row, or of a run of unknown rows. */
struct qres_stream_row {
    uint64_t index; /* of the first row */
    uint64_t count; /* 1, or any number of unknown rows */
    uint32_t epoch; /* the sender's epoch */
};
/*
 * Pulls the next row. A row is delivered again when more is known about it.
 *
 *   what      out  the position of the row
 *   samples   out  the row, with nulls for unknown samples
 *   statuses  out  [column_count]  enum qres_status
 *
 * Returns 1, or 0 if there is nothing left to pull.
 */
QRES_API int qres_stream_receiver_pull(struct qres_stream_receiver *receiver,
                                       struct qres_stream_row *what,
                                       uint8_t *samples, uint8_t *statuses);
/* The maximum size of a frame to the sender, in bytes. */
#define QRES_STREAM_ASK_MAX 32
/*
 * Writes a pending request or acknowledgement for the sender into `frame`,
 * which holds QRES_STREAM_ASK_MAX bytes. Returns its size, or 0 if there is
 * none.
 */
QRES_API size_t qres_stream_receiver_ask(struct qres_stream_receiver *receiver,
                                         uint8_t *frame);

/*
 * Returns the digest of a shared model whose rows before `row` are final. Ends
 * that are in step have equal digests.
 */
QRES_API uint16_t qres_stream_digest(const struct qres_stream_twin *twin,
                                     uint64_t row);

#ifdef __cplusplus
}
#endif

#endif
