/*
 * analysis_training.h: trains, traces and stores priors and genes.
 *
 * Module: analysis/training. A prior is the initial state of the predictor for
 * a fleet. A gene is a model that nodes can store and exchange.
 */
#ifndef QRES_HOST_ANALYSIS_TRAINING_H
#define QRES_HOST_ANALYSIS_TRAINING_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base_collections.h"
#include "base_io.h"
#include "file_write.h"
#include "qres-files.h"
#include "qres/codec.h"
#include "qres/gene.h"
#include "qres/neuron.h"
#include "qres/regime.h"
#include "qres/reputation.h"
#include "qres/still.h"
#include "qres/store.h"
#include "qres/summary.h"
#include "qres/vm.h"

/* ==== Assembler =========================================================== */

/* Byte code of predictors as text, and back. Spec: spec/gene.md 4. */

/* What is wrong with a text, and in which line, counted from 1. */
struct qres_assembly_fault {
    size_t line;
    char reason[128];
};

/*
 * Assembles a text; what comes out has passed the verifier.
 *
 *   text       in   [size]
 *   body       out  [QRES_PROGRAM_SIZE_MAX]
 *   body_size  out
 *   fault      out  on an error
 *
 * Returns 0, or QRES_E_DATA, _RANGE or _LIMIT.
 */
QRES_MUST_CHECK int qres_assemble(const char *text, size_t size, uint8_t *body,
                                  size_t *body_size,
                                  struct qres_assembly_fault *fault);

/* Longest text of a program. */
#define QRES_DISASSEMBLY_MAX 32768

/*
 * The text of a program, with a NUL; assembled it gives the same bytes.
 * Returns its length.
 *
 *   text  out  [QRES_DISASSEMBLY_MAX]
 */
size_t qres_disassemble(const struct qres_program *program, char *text);

/* ==== Bottleneck blocks (bottleneck_blocks.c) ============================= */

/*
 * Cuts a vector into blocks that share a bottleneck gene. Spec:
 * spec/first_estimate.md 1.
 */

/* Most bytes of the codes of one block. */
#define BOTTLENECK_CODES_SIZE_MAX (2 * QRES_BOTTLENECK_CODES_MAX)

/* Blocks of a vector of `length` values, at least 1. */
static inline size_t bottleneck_block_count(size_t length) {
    return (length - 1) / QRES_BOTTLENECK_INPUTS_MAX + 1;
}

/* Values per block, which is the number of inputs of the gene. */
static inline unsigned bottleneck_block_width(size_t length) {
    return (unsigned)((length - 1) / bottleneck_block_count(length) + 1);
}

/*
 * Copies block `index` of a vector, rounded to Q16.16 and padded with zeros.
 *
 *   vector    in   [length]
 *   fraction  in             the vector is in units of 2^-fraction, 16 to 62
 *   block     out  [bottleneck_block_width(length)]
 */
void bottleneck_block_get(const int32_t *vector, size_t length,
                          unsigned fraction, size_t index, int32_t *block);

/* Stores block `index`, without its padding, in vector[length]. */
void bottleneck_block_put(const int32_t *block, size_t index, int32_t *vector,
                          size_t length);

/* ==== Bottleneck gene (bottleneck_gene.c) ================================= */

/* A model of vectors as a gene, and what it is worth. Spec: spec/gene.md 10. */

#define BOTTLENECK_GENE_MAX (QRES_BOTTLENECK_BODY_MAX + QRES_GENE_EXTRA)

/* Of the vectors that were held back. */
struct bottleneck_figures {
    size_t held;
    double error;         /* of codes alone: root mean square, in deviations */
    uint64_t lossy_bytes; /* codes alone */
    uint64_t exact_bytes;
    uint64_t delta_bytes; /* differences to the vector before */
};

/* The training data of a gene. */
struct bottleneck_vectors {
    const int32_t *values; /* [count][length] */
    size_t count;
    size_t length; /* at least 1; see bottleneck_blocks.c */
    bool is_model; /* use wider hidden layers, and a fixed training effort */
};

/*
 * Trains on two vectors of three and measures on the others.
 *
 *   gene       out  [BOTTLENECK_GENE_MAX]
 *   gene_size  out
 *
 * Returns 0, QRES_E_ARG, QRES_E_DATA for fewer than 6 vectors, QRES_E_MEMORY,
 * or QRES_E_STATE if one did not come back.
 */
QRES_MUST_CHECK int
bottleneck_gene_train(const struct bottleneck_vectors *vectors, uint8_t *gene,
                      size_t *gene_size, struct bottleneck_figures *figures);

/* ==== Store directory (store_folder.c) ==================================== */

/* A store of core/store as two files of a folder. Spec: spec/store.md 3. */

#define STORE_FOLDER_DEFAULT  "swarms_memory"
#define STORE_FOLDER_SLOT_MAX (16u << 20)
#define STORE_FOLDER_CLOSED                                                    \
    {                                                                          \
        .slots = { -1, -1 }                                                    \
    }

struct store_folder {
    char *path;
    int slots[QRES_STORE_SLOTS];
    bool has_unsynced[QRES_STORE_SLOTS];
    uint32_t unsynced_from[QRES_STORE_SLOTS]; /* lowest such offset */
};

/*
 * Opens or makes <path>/<name>.0 and .1 and gives the port to them; only its
 * owner may read them. One process at a time has them.
 *
 *   path  in  NULL: STORE_FOLDER_DEFAULT, made if it is not there
 *   name  in  letters, digits, '-', '_', and '.' but not in front
 *
 * Returns 0, or QRES_E_ARG (the name), QRES_E_STATE (another process has it),
 * QRES_E_IO with errno; nothing is open then.
 */
QRES_MUST_CHECK int store_folder_open(struct store_folder *folder,
                                      const char *path, const char *name,
                                      struct qres_storage *storage);
void store_folder_close(struct store_folder *folder);

/* ==== Gene lookup (gene_shelf.c) ========================================== */

/* Where `qres gene` finds genes: files, and a store by id. */

#define GENE_HEX_SIZE (2 * QRES_BLAKE3_SIZE + 1)

/* The store of genes of a folder, open. */
struct gene_shelf {
    struct store_folder folder;
    struct qres_storage port;
    struct qres_store store;
    struct qres_gene_storage genes;
    uint8_t *image;
    bool is_open;
};

/* Whether there is a folder: who only looks makes none. */
bool gene_shelf_is_there(const char *store);
int gene_shelf_open(struct gene_shelf *shelf, const char *store,
                    struct fault *fault);
/* Writes what was changed. */
int gene_shelf_commit(struct gene_shelf *shelf, struct fault *fault);
void gene_shelf_close(struct gene_shelf *shelf);

/* A gene, of a file or, if there is none of that name, of the store. */
struct gene_copy {
    uint8_t *bytes;
    size_t size;
    struct qres_gene gene;
    char id[GENE_HEX_SIZE];
};
int gene_copy_load(struct gene_copy *copy, const char *name, const char *store,
                   struct fault *fault);
void gene_copy_free(struct gene_copy *copy);

const char *gene_kind_name(unsigned kind);

/* ==== Reputation file (reputation_file.c) ================================= */

/* What a member thinks of others, as a text for people. */

/*
 * Writes JSON: for each author its points, whether it is trusted and, if not,
 * after how many windows it is again (spec/mind.md 8.2). The file is made if it
 * is missing, else replaced as a whole; nobody reads it back.
 *
 * Returns 0, or QRES_E_IO or QRES_E_MEMORY with `fault`; the old file stays.
 */
QRES_MUST_CHECK int reputation_write(const struct qres_reputation *reputation,
                                     const char *path, struct fault *fault);

/* ==== Trainer (trainer.c) ================================================= */

/*
 * The prior by which given pages are smallest. Spec: spec/format.md 5.11.
 *
 * A trainer keeps the bits of pages of 256 rows as level 1 predicts them. Each
 * bit's chance is the mean of a slow and a quick estimate. With the quick ones
 * held, what a slow one costs is a matter of its own byte alone: all 256 are
 * tried on all pages and the cheapest is taken; then the other way round, and
 * so on until nothing changes.
 */

#define QRES_TRAINER_ROWS 256 /* of a page */

struct qres_trainer;

/*
 * Above `bits_max` bits, of 6 bytes, only every second page is kept, then every
 * fourth, and so on. Returns 0 or QRES_E_MEMORY.
 */
QRES_MUST_CHECK int qres_trainer_open(struct qres_trainer **trainer,
                                      size_t bits_max);
void qres_trainer_close(struct qres_trainer *trainer);

/*
 * Learns from a group, those of its columns that are numbers.
 *
 *   columns  in  [count] of the schema, with front ends and references
 *   cells    in  [count] each [rows]; NULL for a column of bytes
 *
 * Returns 0, QRES_E_ARG or QRES_E_MEMORY.
 */
QRES_MUST_CHECK int qres_trainer_learn(struct qres_trainer *trainer,
                                       const struct qres_column *columns,
                                       const int64_t *const *cells,
                                       uint32_t count, size_t rows);

/* Residuals that it saw, those of pages that are not kept too. */
uint64_t qres_trainer_residuals(const struct qres_trainer *trainer);

/* Trainers whose pages a prior is for. */
struct qres_trainer_choice {
    const struct qres_trainer *const *trainers; /* NULL: one left out */
    uint32_t count;
    uint8_t even;           /* 1: all count the same, 0: by their bits */
    const uint8_t *shipped; /* [QRES_PRIOR_SIZE] estimates without a bit */
    uint32_t worth; /* bits that a byte must save to differ from `shipped`:
                       what little data says by chance saves less */
};
/* Returns 0 or QRES_E_MEMORY. */
QRES_MUST_CHECK int qres_trainer_fit(const struct qres_trainer_choice *choice,
                                     uint8_t prior[QRES_PRIOR_SIZE]);

/* ==== Training state (fit.c) ============================================== */

/* What a trainer keeps. */

/* A bit, and the estimates that its chance is the mean of. */
struct seen_bit {
    uint16_t slow;
    uint16_t quick; /* QRES_RESIDUAL_NONE: the slow one alone */
    uint8_t bit;
    uint8_t is_first; /* of a page */
};

struct qres_trainer {
    ARRAY(struct seen_bit) bits;
    size_t bits_max;
    uint64_t residuals;
    uint64_t pages;
    uint64_t stride; /* one page of so many is kept */
    uint8_t is_first;
    uint8_t is_kept;
    ARRAY(int16_t) signals; /* of a page of each column */
    uint64_t work[QRES_PAGE_WORK_SIZE(QRES_TRAINER_ROWS) / 8 + 1];
};

/* ==== Fleet priors (fleet.c) ============================================== */

/*
 * The prior of a fleet, from the files of its devices. Spec: spec/format.md
 * 5.11.
 */

/* Filled in are `known` and `input`; the rest is 0. */
struct fleet {
    const struct qres_prior *known; /* of .qres files that name it, or NULL */
    struct input_choice input;      /* how other files are read */
    struct qres_trainer *trainer;
    uint64_t rows;                 /* learned from */
    ARRAY(int64_t) cells;          /* of a group, column after column */
    ARRAY(const int64_t *) starts; /* of the columns */
};

/*
 * Learns from a file. One that is not a .qres file yet is coded into a scratch
 * file first.
 */
int fleet_learn(struct fleet *fleet, const char *path, struct fault *fault);
/* QRES_E_DATA: it saw too little to know more than the shipped prior. */
int fleet_fit(const struct fleet *fleet, uint8_t prior[QRES_PRIOR_SIZE],
              struct fault *fault);
void fleet_free(struct fleet *fleet);

/* ==== Sample set (sample_set.c) =========================================== */

/* A file as interleaved samples of one type. */

/* Bytes and seconds of one coder. */
struct figures {
    uint64_t raw;
    uint64_t coded;
    double encode_s;
    double decode_s;
};
void figures_add(struct figures *sum, const struct figures *more);
double figures_ratio(const struct figures *figures);
double figures_encode_rate(const struct figures *figures); /* MB/s */
double figures_decode_rate(const struct figures *figures);

struct series {
    char *name;
    uint32_t own_width;   /* bytes that the sensor's integers need */
    struct figures alone; /* coded as a table of one column */
    uint64_t page_bytes;  /* its part of the table */
};

/* A file as interleaved samples. */
struct sample_set {
    const char *path;
    uint8_t *samples; /* [rows * series_count * width] */
    struct series *series;
    uint32_t series_count;
    uint32_t left_out; /* columns that hold no numbers */
    uint64_t rows;
    uint64_t malformed_rows; /* omitted: they lack the table's columns */
    enum qres_type type;
    bool is_text; /* the bytes of a CSV file, as one series of u8 */
};
/* How a file is read. */
enum sample_view { VIEW_F32, VIEW_F64, VIEW_TEXT }; /* of a table */
struct sample_choice {
    uint32_t type;     /* of raw samples: enum qres_type + 1; 0: by content */
    uint32_t channels; /* of raw samples; 0: one */
    uint32_t view;     /* enum sample_view */
    struct qres_options reading; /* of a table */
};
/* Raw samples, or any file that qres_open accepts. "-" is standard input. */
int sample_set_load(struct sample_set *set, const char *path,
                    const struct sample_choice *choice, struct fault *fault);
/* Column `index` as numbers, NaN where none is; into values[rows]. */
void sample_set_values(const struct sample_set *set, uint32_t index,
                       double *values);
void sample_set_close(struct sample_set *set);

/* Keeps the one column of that name. */
int sample_set_pick(struct sample_set *set, const char *column,
                    struct fault *fault);
/* A set of float64 as float32; `to` owns its samples and borrows the rest. */
int sample_set_single(const struct sample_set *from, struct sample_set *to,
                      struct fault *fault);
/*
 * values[column->rows] times `scale` into the samples of `column`, a set of
 * one series, as integers of `width` bytes; false if they are none.
 */
bool sample_set_integers(const double *values, double scale, uint32_t width,
                         struct sample_set *column);

/*
 * Smallest integer that holds all values times `scale`, a power of ten; if
 * none does, `otherwise` and a scale of 0.
 */
uint32_t own_width(const double *values, size_t count, uint32_t otherwise,
                   double *scale);

/* ==== Trace (trace.c) ===================================================== */

/* What the model of a column did, sample by sample. */

/* Predictors whose coded bits are compared. */
enum trace_coder {
    TRACE_NEURON, /* the model: neuron, line and last, the best of them */
    TRACE_LAST,   /* last value */
    TRACE_LINE,   /* second difference */
    TRACE_CODERS
};

struct trace_row {
    double value;      /* NaN: none, and then the model sees nothing */
    double prediction; /* NaN: none, or no number of the column's type */
    uint16_t surprise; /* Q8.8 bits */
    uint8_t regime;    /* enum qres_regime */
    uint8_t cause;     /* enum qres_gauge_kind, of what is not calm */
    int8_t trend;      /* see qres_trend_step */
    uint8_t is_spike;
    uint8_t is_still; /* see qres_still_step */
    uint32_t alarm;   /* Q8.8, see qres_detector_alarm */
};

/* The regime to show: a trend is a warning too (spec/anomaly.md 8). */
static inline enum qres_regime trace_regime(const struct trace_row *row) {
    return row->trend != 0 && row->regime != QRES_REGIME_STORM
               ? QRES_REGIME_PRESTORM
               : (enum qres_regime)row->regime;
}

/* What a row looks like in a timeline: its regime, or that it stands still. */
enum { TRACE_STILL = QRES_REGIME_COUNT, TRACE_SHADES };

static inline unsigned trace_shade(const struct trace_row *row) {
    return row->is_still ? (unsigned)TRACE_STILL : (unsigned)trace_regime(row);
}

struct trace {
    const char *name; /* of the column */
    struct trace_row *rows;
    size_t count;
    size_t seen;                  /* rows with a sample */
    uint64_t surprise;            /* sum, Q8.8 bits */
    uint64_t coded[TRACE_CODERS]; /* bytes by the range coder of level 1 */
    uint64_t regimes[QRES_REGIME_COUNT]; /* samples in each */
    uint64_t still; /* samples at which the column stood still too long */
    uint32_t spikes;
    uint8_t gene[QRES_WEIGHTS_SIZE]; /* the neuron's at the end */
};

/*
 * Sees the linear model before the sample of a row, and what each candidate
 * (enum qres_candidate) expects of it, as a number of the column.
 */
typedef void trace_look(void *context, size_t row,
                        const struct qres_model *model,
                        const double guesses[QRES_CANDIDATE_COUNT]);

/* How: by the linear neuron, or by the program of a gene. */
struct trace_plan {
    const struct qres_program *program; /* NULL: none */
    trace_look *look;                   /* NULL: nobody; not with a program */
    void *context;
};

/* Runs the model of one column; to be freed. */
int trace_make(struct trace *trace, const struct sample_set *set,
               uint32_t index, const struct trace_plan *plan,
               struct fault *fault);
void trace_free(struct trace *trace);
double trace_bits(const struct trace *trace, enum trace_coder coder);
const char *trace_cause(unsigned cause);

/* ==== Vector file (vector_file.c) ========================================= */

/* Reads lists of numbers, such as the weights of models. */

struct vector_file {
    int32_t *values; /* [count][length] */
    size_t count;
    size_t length;
    uint64_t malformed_rows; /* omitted from a table */
    bool is_raw;             /* the values were 32-bit integers already */
};

/*
 * Reads a table with one vector per row, or a sequence of JSON objects that
 * each have an array "weights". Numbers are rounded to Q16.16; arrays of 32-bit
 * integers are kept as they are. "-" is standard input.
 *
 * Returns 0 or an error code, with the reason in `fault`. Call
 * vector_file_free() in either case.
 */
int vector_file_read(struct vector_file *file, const char *path,
                     const struct sample_choice *choice, struct fault *fault);
void vector_file_free(struct vector_file *file);

/*
 * Reads 1 to `max` numbers, row by row, from a NumPy array or from text with
 * white space, commas or semicolons between them. A missing number is an error.
 *
 * With `is_model`, the numbers must be finite. They may then also be in a JSON
 * array, nested or not, in such an array under the key "weights", or in
 * comma-separated lines of any length.
 */
int number_list_read(const char *path, bool is_model, double *numbers,
                     size_t max, size_t *count, struct fault *fault);

#endif
