/*
 * packer.h: any input to the bytes of a .qres file.
 *
 * Module: file/write. compress, append and bench all code through pack().
 */
#ifndef QRES_FILE_PACKER_H
#define QRES_FILE_PACKER_H

#include "bound.h"
#include "page_directory.h"
#include "source_format.h"
#include "table.h"
#include "output.h"
#include "input_encoding.h"
#include "time_key.h"
#include "progress.h"

struct qres_rewrite;
struct pack_counts;

/* Collects the bytes that are read from the input. */
struct pack_copy {
    struct qres_buffer *bytes;
    bool is_on;
};

/* Like pack_read(), for the rows of a table with a layout column. */
typedef int pack_convert(void *converter, struct pack_counts *counts, void *out,
                         size_t size, size_t *got, struct fault *fault);

/* What a text table keeps from the files that it is rewritten from. */
struct pack_kept {
    struct time_key time;         /* instead of the job's `time`; or zeroed */
    const char *types;            /* letters of column_types.h; or NULL */
    struct qres_cell fields_note; /* payload of that META chunk; or empty */
    const double *bounds; /* [columns] to record; nothing is rounded again */
};

struct pack_job {
    struct input *in;
    const struct input *spooled; /* the pipe that `in` is a copy of; or NULL */
    struct output *out;
    struct progress progress;
    enum source_kind kind; /* of the input; see source_detect */
    enum qres_type type;   /* SOURCE_RAW */
    uint32_t channels;     /* SOURCE_RAW */
    uint8_t level;
    bool no_cross;           /* no column is predicted from others */
    bool no_check;           /* bench: others do not decode what they wrote */
    bool prefers_speed;      /* no thorough search for transforms */
    bool quotes_strings;     /* of a new text table; see qres_dialect */
    bool checks_numbers;     /* append: see number_guard.h */
    uint32_t group;          /* rows; 0: the default */
    const struct tail *tail; /* append: the file so far; or NULL */
    const uint8_t *before;   /* bytes of the input read already */
    size_t before_size;
    const struct qres_table_start *start; /* SOURCE_CSV; NULL: to be found */
    const struct qres_rewrite *rewrite;   /* SOURCE_CSV; NULL: as it is read */
    struct text_encoding encoding; /* SOURCE_CSV; stored if it is given */
    struct qres_crew crew;         /* zeroed: no threads */
    struct bound_choice choice;    /* zeroed: without loss */
    struct time_choice time;       /* of a table, to be remembered; or zeroed */
    const char *column_types;      /* likewise; see column_types.h. Or NULL */
    struct qres_prior prior;       /* zeroed: the shipped one */
    uint16_t format;               /* as that of struct qres_encoder_config */
    /* Bytes of text from which a new table gets a schema record; 0: the
     * default. With PACK_NO_RECORD an append does not continue one either. */
    uint64_t record_min;
    bool watches_layout; /* the text may repeat its header; layout_packer.h */
    struct pack_copy *copy; /* or NULL */
    pack_convert *convert;  /* or NULL */
    void *converter;
    const struct pack_kept *kept; /* or NULL */
};

#define PACK_NO_RECORD UINT64_MAX

/* What an append goes on from. */
struct tail {
    const struct input *file;
    const struct qres_schema *schema; /* the last in the file */
    struct source_format source;
    uint64_t offset;
    uint64_t index_offset;
    uint64_t rows;
    uint32_t version;           /* of the schema to write */
    struct qres_cell last_row;  /* of a table; see repeat.h */
    struct qres_cell last_text; /* the end of its stored text */
};

struct pack_counts {
    uint64_t rows;
    uint64_t bytes; /* read */
    uint32_t columns;
    uint32_t mended; /* pages and groups that did not come back at first */
    struct qres_unsplit_rows unsplit;
    uint64_t repeated; /* rows up to the last that was in the file before */
    struct bound_names rounded; /* columns of a text table */
    struct bound_names spared;  /* left exact because they were not named */
    bool has_short_dates;       /* see time_warning_may_apply */
    uint64_t misplaced; /* rows below a header row that could not be matched */
    uint64_t ragged; /* rows with other cell counts, stored as malformed rows */
    /* Two names in different header rows that may be one column; or "". */
    char similar[2][64];
};

/*
 * Looks at the first bytes of job->in, into `first` [PACK_DETECT_SIZE], and
 * fills in its kind: raw samples if `type` is one (enum qres_type + 1), else by
 * content. `channels` is 0 where nobody said. See also input_encoding_detect.
 */
#define PACK_DETECT_SIZE INPUT_START_SIZE
int pack_detect(struct pack_job *job, uint32_t type, uint32_t channels,
                uint8_t *first, struct input_encoding *encoding,
                struct fault *fault);

int pack(const struct pack_job *job, struct pack_counts *counts,
         struct fault *fault);

/* The parts of pack() by kind of input. */
int pack_samples(const struct pack_job *job, struct pack_counts *counts,
                 struct fault *fault);

int pack_table(const struct pack_job *job, struct pack_counts *counts,
               struct fault *fault);

/* ---- for these parts ---------------------------------------------------- */

/* Reads `before` first. */
int pack_read(const struct pack_job *job, struct pack_counts *counts, void *out,
              size_t size, size_t *got, struct fault *fault);
/* Copies the whole input to a temporary file, which `copy` then reads. */
int pack_spool(const struct pack_job *job, struct output *spool,
               struct input *copy, struct fault *fault);
/* Returns `result`, and records it if it is an error without a reason. */
int pack_fail(struct fault *fault, int result);

struct packer {
    struct qres_encoder *encoder;
    void *memory;
    struct output *out;
    const struct bound_samples *bound; /* of samples; or NULL */
    struct qres_buffer trailer;        /* chunks to write just before END */
    struct qres_buffer pulled;         /* whole chunks from the encoder */
    struct page_directory_writer directory;
};
/* Fills in what all kinds share (level, rows, append) and begins. */
int packer_open(struct packer *packer, const struct pack_job *job,
                struct qres_encoder_config *config, struct fault *fault);
/* Writes what waits. */
int packer_drain(struct packer *packer, struct fault *fault);
/* Codes and writes what gathers for threads. */
int packer_flush(struct packer *packer, struct fault *fault);
int packer_finish(struct packer *packer, struct pack_counts *counts,
                  struct fault *fault);
void packer_close(struct packer *packer);

/* The newest format whose cell formats and text pages a job may use. */
static inline unsigned pack_text_format(const struct pack_job *job) {
    unsigned newest =
        job->level == QRES_LEVEL_FAST ? QRES_FORMAT(1, 2) : QRES_FORMAT_NEWEST;

    return job->format != 0 && job->format < newest ? job->format : newest;
}

#endif
