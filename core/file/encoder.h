/*
 * encoder.h: the encoder's state, shared by its parts.
 *
 * Room: file. Spec: spec/format.md 3.
 *
 * Groups gather in a ring, one for a caller without threads. When it is
 * full, all their pages are coded (encoder_code.c); then they are written
 * one after the other, as they are pulled (encoder_emit.c).
 */
#ifndef QRES_ENCODER_H
#define QRES_ENCODER_H

#include "tasks.h"
#include "index.h"

#include "internal/pipeline.h"
#include "internal/task_graph.h"
#include "internal/transform_search.h"

/* A column and what the encoder knows of it. */
struct stream_column {
    struct qres_column column; /* with the front end in force */
    int64_t *alphabet;         /* [alphabet_max] of one found in another ring */
    const uint8_t *blob;       /* of QRES_TYPE_BYTES, the caller's */
    size_t blob_size;
    uint32_t escapes_q16; /* share of cells that escaped when last chosen */
    uint8_t known;        /* there is a front end */
    uint8_t given;        /* by the caller: it stays */
    uint8_t fresh;        /* in the group that is coded now */
    uint8_t is_source;    /* another column refers to it */
    uint8_t is_text;      /* see qres_encoder_mark_text */
    uint8_t is_searched_in_vain; /* no tree has clearly beaten the pipeline */
};

/* A column in one group of the ring. */
struct slot {
    int64_t *cells;      /* [rows] */
    uint8_t *memory;     /* [page_max] */
    int64_t *alphabet;   /* [alphabet_max] of a front end found here */
    int16_t *signal;     /* [rows] of the page, for columns that refer to it */
    const uint8_t *page; /* in `memory`, or a blob */
    size_t size;
    struct qres_front front;                  /* of the page */
    uint16_t references[QRES_REFERENCES_MAX]; /* likewise */
    uint8_t reference_count;
    struct qres_index_column measured;
    uint32_t escapes;
    int error;
    uint8_t coded;   /* with the front end in force */
    uint8_t changed; /* a front end was found here */
    uint8_t settled; /* coded, or coded again, while its group was settled */
    uint8_t mended;  /* the decoder gave other cells: it is plain now */
};

struct gathered {
    struct slot *slots; /* [column_count] */
    uint8_t *blobs;     /* [blob_max] */
    uint32_t row_count;
    uint8_t schema_due; /* SCHEMA must precede it */
};

#define PAGE_TRIAL_SIZE 1024

/* What a thread needs to code a page. */
struct workbench {
    void *work;
    int64_t *spare;  /* [QRES_ALPHABET_MAX] of a front end that is tried */
    uint8_t *trial;  /* [trial_max] its page, and what its schema costs */
    int16_t *signal; /* [rows] of a page that is checked */
    uint8_t *transform_work; /* [QRES_TRANSFORM_ENCODE_SIZE] */
    void *page_trial;        /* [PAGE_TRIAL_SIZE] */
    struct key_order order;  /* for pipeline pages */
};

struct qres_encoder {
    struct stream_column *streams;
    struct qres_transform_plan *plans; /* [column_count]; NULL: no transforms */
    struct effort *effort;
    struct gathered *ring;
    struct workbench *benches; /* [crew_size] */
    struct qres_schema schema; /* columns gathered for packing */
    struct index_writer index;
    size_t *page_sizes;
    uint8_t *text;    /* names and notes */
    size_t text_size; /* in use */
    size_t text_max;
    uint8_t *out; /* what stands before and behind the pages of a group */
    size_t out_size;
    size_t out_start; /* not yet pulled */
    size_t out_split; /* where the pages go in between */
    size_t out_end;
    const struct slot *slots; /* pages that wait: [page..column_count) */
    size_t page_start;        /* of its bytes, not yet pulled */
    size_t page_max;
    size_t trial_max;
    size_t blob_max;
    uint64_t offset; /* file offset of what comes next */
    uint64_t schema_offset;
    uint64_t index_offset; /* of the last INDEX, 0 = none */
    struct qres_crew crew;
    task_graph_run *run_graph; /* or NULL */
    struct qres_prior prior;   /* of all columns */
    uint32_t rows;
    uint32_t row_count;    /* pushed of the next group */
    uint32_t related_rows; /* of the row group that showed the references */
    uint32_t row_bytes_q8; /* the least since they were found */
    uint16_t row_size;     /* of the samples */
    uint16_t page;         /* the column that is pulled */
    uint16_t gathered;     /* groups */
    uint16_t emitted;      /* of them */
    uint16_t mended;       /* pages; so many and more */
    uint16_t format;       /* that the magic tells */
    uint8_t level;
    uint8_t ring_size; /* at most 2 * QRES_WORKERS_MAX */
    /* Bits, because qres_encoder_size has this struct on the stack. */
    unsigned group_count : 2; /* that were written: 0, 1, or 2 for more */
    unsigned finished : 2;    /* enum encoder_end */
    _Bool no_cross : 1;       /* no column refers to another */
    _Bool linked : 1;     /* references were looked for, or are not wanted */
    _Bool checks : 1;     /* what it wrote */
    _Bool schema_due : 1; /* columns were changed */
    _Bool is_append : 1;
    _Bool magic_due : 1;   /* nothing was written yet */
    _Bool is_relinked : 1; /* the references are new in this row group */
    _Bool is_pipeline : 1; /* see encoder_pipeline.c */
    _Bool is_swift : 1;    /* there may be swift pages */
};

static inline uint32_t escape_share(const struct slot *slot,
                                    uint32_t row_count) {
    QRES_ASSERT(row_count != 0);
    return (uint32_t)(((uint64_t)slot->escapes << 16) / row_count);
}

enum encoder_end {
    ENCODER_OPEN,
    ENCODER_END_DUE,
    ENCODER_ENDED /* END was written, or is not to be */
};

/* Codes the pages of all groups in the ring; at an error those before it. */
int qres_encoder_code(struct qres_encoder *encoder);
/* Finds what columns refer to, by a group whose front ends are known. */
int qres_encoder_link(struct qres_encoder *encoder,
                      const struct gathered *group);
/* Adds keys and formulas to the references in encoder->schema; for pipeline
 * pages, it finds all references. */
void qres_encoder_relate(struct qres_encoder *encoder,
                         const struct gathered *group);
/* Describes a column of a row group to the page encoders. */
void qres_encoder_page_input(const struct qres_encoder *encoder,
                             const struct gathered *group, uint32_t index,
                             struct qres_page_input *input);
/* Completes an input that has its page. */
void qres_encoder_transform_input(const struct qres_encoder *encoder,
                                  const struct gathered *group, uint32_t index,
                                  const struct workbench *bench,
                                  struct qres_transform_input *input);
/* Records a column's transform, references and statistics beside its page. */
void qres_encoder_finish_slot(const struct qres_encoder *encoder,
                              const struct gathered *group, uint32_t index);
/* Encodes the pages of one row group, if the encoder is_pipeline. */
void qres_encoder_code_pipeline(struct qres_encoder *encoder,
                                const struct gathered *group);
/* Replaces a column's page and signal, and returns 1, if another page is
 * better. It may be larger by the bytes that are `saved` in the schema. */
int qres_encoder_transform(const struct qres_encoder *encoder,
                           const struct gathered *group, uint32_t index,
                           const struct qres_page_input *page, size_t saved,
                           const struct workbench *bench);
/* The page of a slot as a reader gets it; plain if that is not its cells. */
void qres_encoder_check_slot(const struct qres_encoder *encoder,
                             struct stream_column *stream, struct slot *slot,
                             const struct qres_page_input *input,
                             const struct workbench *bench);
/* Columns as they are now, for the schema. */
void qres_encoder_gather(struct qres_encoder *encoder);
/* Puts the next group, or what ends the file, where it is pulled from. */
void qres_encoder_emit(struct qres_encoder *encoder);

#endif
