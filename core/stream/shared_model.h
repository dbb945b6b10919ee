/*
 * shared_model.h: what sender and receiver of a stream do alike.
 *
 * Room: stream. Spec: spec/stream.md 3, 4.
 */
#ifndef QRES_SHARED_MODEL_H
#define QRES_SHARED_MODEL_H

#include "qres/residual.h"
#include "qres/silence.h"

#define RUN_BITS  20 /* silent rows before a spoken one: a heartbeat at most */
#define EPOCH_MAX (UINT32_MAX - 1) /* of a key */

#define SHARED_ALIGN _Alignof(struct qres_stream_channel)
_Static_assert(sizeof(struct qres_stream_coder) % SHARED_ALIGN == 0 &&
                   sizeof(struct qres_stream_shadow) % SHARED_ALIGN == 0 &&
                   sizeof(struct qres_vm_neuron) % SHARED_ALIGN == 0 &&
                   sizeof(struct qres_stream_gene) % SHARED_ALIGN == 0 &&
                   sizeof(struct qres_stream_held) % SHARED_ALIGN == 0 &&
                   sizeof(struct qres_blake3) % SHARED_ALIGN == 0,
               "one behind another, all are aligned");

enum stream_kind { KIND_NORMAL, KIND_MISSING, KIND_ESCAPE };
/* What an ASK is for: spec/stream.md 5. */
enum wants { WANTS_FRAMES, WANTS_KEY, WANTS_NOTHING };

/* Carves `memory`; returns what is behind it, or NULL if the link is wrong. */
uint8_t *qres_shared_init(struct qres_stream_twin *shared,
                          const struct qres_stream_link *stream,
                          uint8_t *memory);
/* Every column as its start says. */
void qres_shared_start(struct qres_stream_twin *shared);
/* All but the link: both have memory of their own. */
void qres_shared_copy(struct qres_stream_twin *to,
                      const struct qres_stream_twin *from);
/* Of that only what is expected, not how it is told. */
void qres_shared_copy_models(struct qres_stream_twin *to,
                             const struct qres_stream_twin *from);

uint32_t qres_shared_count(const struct qres_stream_twin *shared);
/* Columns that may run a gene. */
uint32_t qres_stream_gene_count(const struct qres_stream_link *stream);

/* ---- a column: stream_channel.c ----------------------------------------- */

/* The cell that a model integer stands for, within the type. */
int64_t qres_channel_cell(const struct qres_stream_channel *channel,
                          const struct qres_column *column, int64_t x);
/* Whether y does for x. */
int qres_channel_is_near(const struct qres_stream_channel *channel,
                         const struct qres_column *column, int64_t x,
                         int64_t y);
/* Whether a receiver can take y for a sample that is not missing. */
int qres_channel_is_sample(const struct qres_stream_channel *channel,
                           const struct qres_column *column, int64_t y);

/* What the column's next sample is expected to be, how far off, which way. */
struct forecast {
    int64_t expected;
    uint64_t spread;
    int64_t lean; /* expected less the last sample */
};
struct forecast qres_shared_forecast(const struct qres_stream_twin *shared,
                                     uint32_t index);
/* What both ends know of a sample. */
void qres_shared_take(struct qres_stream_twin *shared, uint32_t index,
                      int64_t x);
/* A silent instant of a column, and so many of all. */
void qres_shared_tick_one(struct qres_stream_twin *shared, uint32_t index);
void qres_shared_tick(struct qres_stream_twin *shared, uint32_t rows);

/* Weights, and the choice of them until they prove wrong. */
void qres_shared_install(struct qres_stream_twin *shared, uint32_t index,
                         const int32_t weights[QRES_LAG_COUNT]);
/* A gene, which qres_gene_unpack has found good and which predicts. */
void qres_shared_install_gene(struct qres_stream_twin *shared, uint32_t index,
                              const uint8_t *bytes, size_t size);

/* ---- spoken rows: stream_cell.c ----------------------------------------- */

void qres_cell_classify(const struct qres_stream_channel *channel,
                        const struct qres_column *column,
                        struct qres_stream_cell *cell);
/* One cell of a spoken row. */
void qres_cell_put(struct qres_stream_twin *shared, uint32_t index,
                   const struct qres_stream_cell *cell,
                   struct qres_range_encoder *out);
/* 0 or QRES_E_DATA; *status is that of the sample. */
int qres_cell_get(struct qres_stream_twin *shared, uint32_t index,
                  struct qres_range_decoder *in, int64_t *cell,
                  enum qres_status *status);

/* The number of silent rows before a spoken one. */
void qres_run_put(struct qres_stream_marks *marks,
                  struct qres_range_encoder *out, uint32_t run);
uint32_t qres_run_get(struct qres_stream_marks *marks,
                      struct qres_range_decoder *in);

/* Behind a row: another, or the sender's regime. */
void qres_more_put(struct qres_stream_marks *marks,
                   struct qres_range_encoder *out);
void qres_end_put(struct qres_stream_marks *marks,
                  struct qres_range_encoder *out, unsigned regime);
int qres_more_get(struct qres_stream_marks *marks,
                  struct qres_range_decoder *in);

/* Whether the link has the note QRES_STREAM_STEADY. */
int qres_stream_is_steady(const struct qres_stream_link *stream);

#endif
