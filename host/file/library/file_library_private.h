/*
 * file_library_private.h: declarations that only this module uses.
 *
 * Module: file/library.
 */
#ifndef QRES_HOST_FILE_LIBRARY_PRIVATE_H
#define QRES_HOST_FILE_LIBRARY_PRIVATE_H

#include "dialect_survey.h"
#include "c_locale.h"
#include "column_numbers.h"
#include "compress_job.h"
#include "file_wal.h"
#include "format_table.h"

struct files_details;
struct files_hints;
struct files_preamble;
struct qres_file;
struct qres_rows;
struct qres_threads;
struct scan_plan;
struct table_encoding;

/* ==== Files hints (files_open.c) ========================================== */

/* The result points into `hints`, or has the encoding known of `text`. */
struct input_choice files_hints_choice(const struct files_hints *hints,
                                       const struct input *text);

/* ==== Files preamble (files_preamble.c) =================================== */

/* Fills a zeroed preamble; returns 0 or an error code. Free it in any case. */
int files_preamble_read(struct files_preamble *preamble, const struct input *in,
                        const struct source_format *source,
                        struct table_encoding *encoding);
/* The unit of a column in the units row, or "". */
const char *files_preamble_unit(const struct files_preamble *preamble,
                                uint32_t column);
void files_preamble_free(struct files_preamble *preamble);

/* ==== Appended JSON keys (files_json.c) =================================== */

/* Whether a file that was compressed from JSON has keys without a column. */
bool files_json_lacks_columns(const struct qres_file *file);

struct json_notes {
    struct pack_kept kept;
    char types[QRES_TABLE_COLUMNS_MAX + 1];
    double bounds[QRES_TABLE_COLUMNS_MAX + 1];
};

/*
 * Gives the timestamp columns, types and error bounds of such a file to the job
 * that converts its text. The caller frees *notes after the job.
 */
int files_json_keep_notes(struct json_notes **notes,
                          const struct qres_file *file, struct pack_job *job,
                          struct fault *fault);

/* ==== Open files ========================================================== */

/* files_details.c */
void files_details_free(struct files_details *own);
/* NULL until qres_file_details has run. */
const struct files_preamble *
files_details_preamble(const struct qres_file *file);

/* files_statistics.c: whether the page directory rules out malformed rows. */
bool files_group_is_well_formed(const struct indexed_group *group);

/* files_fields.c: fills in file->info from file->printer. */
int files_fields(struct qres_file *file, struct fault *fault);

/* The kind that a column of a selection is handed out as. */
uint64_t files_kind(const struct qres_field *field, uint64_t as);

/* ==== Appender (appender.c) =============================================== */

/*
 * What the functions of qres-files.h that write share. A new file whose plan
 * has fields is encoded as the batches come. All other rows wait in memory
 * until they are worth a row group, and in PATH-tail once they are synced: as
 * batches for a typed table, else as text.
 */

/* How pushed rows are printed for a text table. */
struct text_layout {
    struct format_writer writer;    /* with the plan's fields */
    struct qres_logical *plain;     /* [writer.count] zeroed types */
    struct printed_column *printed; /* [writer.count] */
    struct qres_buffer head;        /* names, and units if there are any */
    uint32_t head_lines;
    uint32_t *sources; /* [width] a field or LAYOUT_ABSENT; NULL: in order */
    uint32_t width;    /* cells of a row */
    size_t row_max;    /* bytes, with the line ending */
};
#define LAYOUT_ABSENT UINT32_MAX

/* Short pushes that will be one line after those in the appender's text. */
struct gathered_rows {
    struct batch_columns columns;
    size_t count;
    bool is_allowed; /* the table stores the plan's values as they are */
    bool is_full;
};

enum appender_target { TARGET_NONE, TARGET_TYPED, TARGET_OTHER };

struct qres_appender {
    char *path;
    char *target; /* `path`, or what will get that name */
    char *max_error;
    struct qres_buffer bounds; /* max_error, with text columns exempted */
    char *time;
    char *time_format;
    uint64_t mode;
    struct dialect_scope scope;
    struct pack_job wish;
    struct qres_threads *threads;
    bool has_level;             /* the plan names one */
    struct batch_schema plan;   /* without columns if the plan has none */
    uint64_t pushed;            /* rows so far; messages count from the first */
    struct typed_packer packer; /* of a new file whose plan has fields */
    struct fault broken;        /* what stopped that packer */
    enum appender_target found; /* see appender_find_target */
    struct batch_schema table;  /* of the batches that wait */
    struct batch_columns converted;
    struct gathered_rows gathered;
    struct text_layout layout;
    struct output out;       /* of NEW and REPLACE: the target */
    struct row_tail tail;    /* of APPEND */
    struct qres_buffer text; /* what waits */
    uint8_t kind;            /* of it: enum row_kind */
    uint8_t head_lines;      /* of it */
    uint64_t rows;           /* in it, about */
    bool fits;               /* it was held against the file */
    bool is_pushed;          /* it is in the layout of appender_align */
    bool is_revocable; /* a failed copy truncates the file, so it must stay */
    bool converts;     /* see appender_convert_rows */
    bool is_finished;
    bool is_new; /* the file did not exist, or is being replaced */
    void (*notice)(void *context, const struct qres_error *what); /* or NULL */
    double kept_bounds[QRES_COLUMNS_MAX]; /* see appender_keep_bound */
    struct c_locale locale;
};

/* Of timestamps whose field has none, until logical types are declared. */
extern const char appender_default_zone[];

/*
 * Each function of the door begins with appender_enter and returns what
 * appender_leave makes of the fault.
 */
void appender_enter(struct qres_appender *appender, struct fault *fault);
int appender_leave(struct qres_appender *appender, const struct fault *fault,
                   struct qres_error *error);

/* Text of another kind follows: what waits goes into the file first. */
int appender_begin(struct qres_appender *appender, uint8_t kind,
                   uint8_t head_lines, struct fault *fault);
/*
 * Rows by name follow, below this head; it is written if nothing waits. On an
 * error the caller cuts the text to *before.
 */
int appender_head(struct qres_appender *appender, struct qres_cell head,
                  uint32_t lines, size_t *before, struct fault *fault);
/* appender_layout.c: prints pushed rows as the target's text table has them. */
int appender_put_text(struct qres_appender *appender,
                      const struct qres_batch *batch, struct fault *fault);
void appender_layout_free(struct text_layout *layout);

/* appender_batches.c */
static inline bool appender_is_direct(const struct qres_appender *appender) {
    return appender->mode != QRES_APPEND && appender->plan.count != 0;
}
/* Sets `found`, and `table` for a typed table. Nothing may wait. */
int appender_find_target(struct qres_appender *appender, struct fault *fault);
/*
 * Adds rows of the schema `given` to a typed table, all or none. `found` must
 * be up to date and not TARGET_OTHER. A check adds nothing, but gives decimals
 * the digits that the rows require.
 */
int appender_put_batch(struct qres_appender *appender,
                       const struct batch_schema *given,
                       const struct qres_batch *batch, bool is_check,
                       struct fault *fault);
/* Moves the gathered rows to the text, which must precede any use of it. */
int appender_log_gathered(struct qres_appender *appender, struct fault *fault);
int appender_finish_direct(struct qres_appender *appender, struct fault *fault);

/* appender_rewrite.c; `columns` is as in struct typed_retry. */
int appender_refine(struct qres_appender *appender,
                    const struct batch_schema *columns, struct fault *fault);
/* Whether it has removed the cause of `fault`, so that the rows now fit. */
bool appender_refine_for_text(struct qres_appender *appender,
                              const struct row_text *rows, struct fault *fault);

/* So many rows were added; on an error the caller takes them back. */
int appender_settle(struct qres_appender *appender, uint64_t row_count,
                    struct fault *fault);
/* Puts the whole rows, or with `all` everything, into the file. */
int appender_fold(struct qres_appender *appender, bool all,
                  struct fault *fault);

/* ==== Files dates (files_dates.c) ========================================= */

/* The `ask` of file->dialect. */
uint8_t files_ask_dialect(void *context, enum dialect_question question,
                          uint32_t header);

/* ==== Files rows (files_rows.c) =========================================== */

/* files_scan.c. rows->scan stays NULL if the selection gains nothing by it. */
int files_scan_open(struct qres_rows *rows,
                    const struct qres_selection *selection);
/* Like printer_next. */
int files_scan_next(struct qres_rows *rows);
void files_scan_close(struct qres_rows *rows);

/* Whether the range is known to have no malformed rows. */
bool files_rows_are_well_formed(const struct qres_rows *rows,
                                const struct qres_row_group *part);

/* files_numbers.c. Whether the stored numbers of a column are unusable. */
bool files_rows_needs_texts(const struct qres_rows *rows, uint32_t index);
/*
 * Describes a chosen column of a text table for "Column numbers" in
 * column_numbers.h.
 */
struct column_numbers files_rows_numbers(struct qres_rows *rows,
                                         uint32_t index);

/* Appends the rows that printer_next selected to `columns`. */
int files_rows_take_group(struct qres_rows *rows);

/* ==== Group cache (group_cache.c) ========================================= */

/*
 * Reads the next rows without the printer, if they are a part of the row group
 * that the file keeps. Otherwise returns QRES_E_FOUND, and changes no row.
 */
int group_cache_read(struct qres_rows *rows);
/* Frees what is kept of a file that is being closed. */
void group_cache_drop(struct qres_file *file);

/* ==== Files types (files_types.c) ========================================= */

struct time_span;

/*
 * Makes a time of day or a duration of a timestamp field whose cells have no
 * date. `span` is NULL if the column has no time format.
 */
void files_types_find_clock(struct qres_file *file, uint32_t index,
                            const struct time_span *span);
/* Whether cells would become null although no option asks for that type. */
bool files_types_lose_times(const struct qres_file *file, uint32_t index,
                            const struct time_span *span);
/* Whether the cells of a timestamp field have no date. */
bool files_types_lacks_date(const struct qres_file *file, uint32_t index);
/* Nanoseconds in the unit of such a type; INT64_MIN if they do not fit. */
int64_t files_types_count(const struct qres_logical *type, int64_t time_ns);

/* ==== Group scan (group_scan.c) =========================================== */

/* ---- scan_plan.c -------------------------------------------------------- */

/* Finds a field by name, trying `guess` first. Returns `count` if none. */
uint32_t scan_find_field(const struct qres_field *fields, uint32_t count,
                         const char *name, uint32_t guess);
/* `statistics` [column_count] must be set for the tested columns. */
bool scan_plan_may_match(const struct scan_plan *plan,
                         const struct qres_statistics *statistics);
void scan_plan_free(struct scan_plan *plan);

#endif
