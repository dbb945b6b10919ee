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

#include "internal/task_graph.h"
#include "internal/transform_search.h"

/* A column and what the encoder knows of it. */
struct stream_column {
    struct qres_column column; /* with the front end in force */
    int64_t *alphabet;         /* [alphabet_max] of one found in another ring */
    const uint8_t *blob;       /* of QRES_TYPE_BYTES, the caller's */
    size_t blob_size;
    uint32_t escapes_q16;     /* share of cells that escaped when last chosen */
    uint8_t known;            /* there is a front end */
    uint8_t given;            /* by the caller: it stays */
    uint8_t fresh;            /* in the group that is coded now */
    uint8_t is_planned;       /* the fresh one is that of the plan */
    uint8_t is_source;        /* another column refers to it */
    uint8_t is_text;          /* see qres_encoder_mark_text */
    struct column_plan *plan; /* if the encoder has_plan */
    uint32_t slack;    /* bytes by which a page may exceed its estimate */
    uint32_t size_min; /* of a page that is worth a search */
};

/* How to encode cells of one type and scale, and the page that showed it. */
struct page_plan {
    struct step_tree tree;   /* empty: an ordinary page */
    struct page_choice page; /* of the ordinary page */
    uint8_t type;
    uint8_t scale;
    uint8_t has_operands; /* the tree reads the cells of references */
    uint8_t has_front;    /* 0: it had a dictionary, or was the caller's */
    struct qres_front front;
    uint32_t escapes_q16;
    uint32_t rows; /* 0: there is no plan */
    uint32_t size;
    uint32_t rival_size; /* of the ordinary page */
    uint32_t repeats;
    uint32_t activity; /* see encoder_plan.c */
};

/* A few long numbers change a column's type or scale, so it goes to and fro. */
#define PAGE_PLAN_COUNT 3

struct column_plan {
    struct page_plan pages[PAGE_PLAN_COUNT]; /* the newest first */
};

/* A column in one group of the ring. */
struct slot {
    int64_t *cells;      /* [rows] */
    uint8_t *memory;     /* [page_max] */
    int64_t *alphabet;   /* [alphabet_max] of a front end found here */
    int16_t *signal;     /* [rows] of the page, for columns that refer to it */
    const uint8_t *page; /* in `memory`, or a blob */
    size_t size;
    size_t planned_size;     /* by the column's plan, if it has one */
    size_t saving;           /* bytes, by a transformed page */
    struct qres_front front; /* of the page */
    uint16_t references[QRES_REFERENCES_MAX]; /* likewise */
    uint8_t reference_count;
    struct qres_index_column measured;
    struct page_choice choice; /* of the ordinary page */
    uint32_t escapes;
    uint32_t drift;  /* bytes by which it differs from the searched page */
    uint32_t excess; /* bytes above its estimate that a relation might save */
    int error;
    uint8_t is_searched; /* the column's plan was renewed here */
    uint8_t coded;       /* with the front end in force */
    uint8_t changed;     /* a front end was found here */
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
    struct step_tree *tree;  /* of the last transformed page that was kept */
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
    size_t row_size;
    struct qres_crew crew;
    task_graph_run *run_graph; /* or NULL */
    struct qres_prior prior;   /* of all columns */
    uint32_t rows;
    uint32_t row_count;    /* pushed of the next group */
    uint32_t planned_rows; /* of the row group that made the plan; 0: none */
    uint16_t page;         /* the column that is pulled */
    uint16_t gathered;     /* groups */
    uint16_t emitted;      /* of them */
    uint16_t mended;       /* pages; so many and more */
    uint16_t format;       /* that the magic tells */
    uint8_t group_count;   /* that were written: 0, 1, or 2 for more */
    uint8_t level;
    uint8_t finished;  /* enum encoder_end */
    uint8_t ring_size; /* at most 2 * QRES_WORKERS_MAX */
    /* Bits, because qres_encoder_size has this struct on the stack. */
    _Bool no_cross : 1;   /* no column refers to another */
    _Bool linked : 1;     /* references were looked for, or are not wanted */
    _Bool checks : 1;     /* what it wrote */
    _Bool schema_due : 1; /* columns were changed */
    _Bool is_append : 1;
    _Bool magic_due : 1;   /* nothing was written yet */
    _Bool is_relinked : 1; /* the references are new in this row group */
    _Bool has_plan : 1;    /* 0: every page is searched */
    _Bool is_loaded : 1;   /* the plan has not met a row group yet */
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
/* Drops the linear predictors that save too little for the pages that they make
 * a reader decode. Returns 1 if the column's page must be encoded again. */
int qres_encoder_unlink(const struct qres_encoder *encoder,
                        const struct gathered *group, uint32_t index,
                        struct qres_page_input *input,
                        const struct workbench *bench);
/* Adds keys and formulas to the references in encoder->schema. */
void qres_encoder_relate(struct qres_encoder *encoder,
                         const struct gathered *group);
/* Replaces a column's page and signal, and returns 1, if another page is
 * better. It may be larger by the bytes that are `saved` in the schema. */
int qres_encoder_transform(const struct qres_encoder *encoder,
                           const struct gathered *group, uint32_t index,
                           const struct qres_page_input *page, size_t saved,
                           const struct workbench *bench);
/* Sets a column's page and signal by the tree of its plan. Returns 0 if that
 * gives no page, or none that is smaller than one which the slot has. */
int qres_encoder_apply_tree(const struct qres_encoder *encoder,
                            const struct gathered *group, uint32_t index,
                            const struct qres_page_input *page,
                            const struct workbench *bench);
/* Chooses the settings of the search by the size of a row group. */
void qres_encoder_adapt(const struct qres_encoder *encoder,
                        const struct gathered *group);
/* The page of a slot as a reader gets it; plain if that is not its cells. */
void qres_encoder_check_slot(const struct qres_encoder *encoder,
                             struct stream_column *stream, struct slot *slot,
                             const struct qres_page_input *input,
                             const struct workbench *bench);
/* Columns as they are now, for the schema. */
void qres_encoder_gather(struct qres_encoder *encoder);
/* Puts the next group, or what ends the file, where it is pulled from. */
void qres_encoder_emit(struct qres_encoder *encoder);

/* ---- encoder_plan.c: these require has_plan ------------------------------ */

/* The plan for the present type and scale of a column, or NULL. */
struct page_plan *qres_encoder_plan_find(const struct qres_encoder *encoder,
                                         uint32_t index);
/* Whether there is a plan, and it was made for about as many rows. */
int qres_encoder_plan_suits(const struct qres_encoder *encoder,
                            const struct gathered *group);
/* Whether a slot's page is like that of its plan. Sets slot->drift. */
int qres_encoder_plan_holds(const struct qres_encoder *encoder, uint32_t index,
                            const struct qres_page_input *input,
                            struct slot *slot, const struct workbench *bench);
/* Makes a page that was just searched the plan of its column. */
void qres_encoder_plan_record(const struct qres_encoder *encoder,
                              const struct gathered *group, uint32_t index,
                              const struct qres_page_input *input,
                              const struct workbench *bench);
/* Whether a settled row group calls for a search of all its columns. */
int qres_encoder_plan_is_outgrown(const struct qres_encoder *encoder,
                                  const struct gathered *group);
/* Starts the search of all columns and relations, and ends it. */
void qres_encoder_plan_clear(struct qres_encoder *encoder);
void qres_encoder_plan_finish(struct qres_encoder *encoder,
                              const struct gathered *group);

#endif
