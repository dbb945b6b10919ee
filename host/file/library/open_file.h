/*
 * open_file.h: the state behind qres-files.h; prefer that header.
 *
 * Module: file/library.
 */
#ifndef QRES_HOST_OPEN_FILE_H
#define QRES_HOST_OPEN_FILE_H

#include <stdatomic.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "c_locale.h"
#include "dialect_survey.h"
#include "fault.h"
#include "output.h"
#include "page_directory.h"
#include "printer.h"
#include "prior_file.h"

struct qres_threads;

/* ==== Files hints (files_open.c) ========================================== */

/* A file's own copy of the caller's struct qres_text_hints. */

/* Zeroed: no hints. */
struct files_hints {
    char *header;
    char *encoding;
    char *column_types;
    uint32_t skip;
};

/* ==== Files preamble (files_preamble.c) =================================== */

/* The preamble of a text table as metadata. */

/* Zeroed: no preamble. All strings are UTF-8. */
struct files_preamble {
    struct qres_preamble known;
    struct qres_buffer text;
    struct qres_buffer strings; /* keys and values, each with its zero */
    ARRAY(struct qres_setting) settings;
    struct qres_buffer units; /* strings */
    ARRAY(size_t) unit_at;    /* [columns] offsets in `units` */
};

/* ==== Open files ========================================================== */

/*
 * What the functions of qres-files.h share. The door is a thin layer over "Row
 * selection" in printer.h, unpacker.h and "Packer" in packer.h: it turns names,
 * rows and texts into typed columns.
 */

#define FILES_MEMORY_DEFAULT ((uint64_t)1 << 30)
#define FILES_PARTIAL        "the result is partial" /* ends such a notice */

struct files_details;
struct header_cache;

struct qres_file {
    atomic_uint users;      /* the caller, rows and streams */
    struct qres_file *self; /* for these, who may change nothing else */
    struct qres_options options;
    struct input in;         /* what is opened */
    void *read_context;      /* for options.read */
    uint8_t *loaded;         /* all bytes of a small `in`; or NULL */
    struct output kept;      /* as .qres, if it was none; or a pipe's bytes */
    struct input qres;       /* what is read: one of both */
    struct prior_file prior; /* zeroed: the program gave none */
    char *time_texts[2];     /* copies of what the program said: */
    struct time_choice time;
    struct files_hints hints;
    struct dialect_source dialect; /* of `qres`; see files_use_directory */
    struct dialect_scope scope;
    char *absolute_path;          /* in `scope`; or NULL */
    struct table_dialect assumed; /* if the directory does not decide */
    struct platform_mutex lock;   /* of what follows, and of `qres` if a pipe */
    bool is_foreign;              /* the input is not a .qres file */
    bool has_new_rows;            /* see files_open_new_rows */
    bool is_one_of_many; /* in memory, and so keeps no decoded row group */
    bool is_converted;
    bool has_inferred_times;
    bool keeps_timestamps; /* see files_types.c */
    bool omits_rows;       /* only counts malformed ones; the caller decides */
    bool is_spent;         /* the bytes of a pipe were handed on */
    bool is_known;         /* it was tried: see files_know */
    bool has_directory;    /* see files_directory */
    bool has_printer;
    struct fault fault;            /* why it could not be */
    struct files_details *details; /* what qres_file_details found; or NULL */
    struct time_columns inferred_times; /* see typed_infer_times */
    struct page_directory directory;
    atomic_size_t cache_number; /* see group_cache.c; 0: none yet */
    struct print_job job;
    struct qres_counts counts;
    struct printer printer; /* never printed from: what is known of columns */
    struct qres_info info;
    struct files_preamble preamble;
    struct qres_field *fields;  /* [info.field_count] */
    struct qres_logical *types; /* likewise */
    struct string_array texts;  /* of the fields */
    atomic_bool has_sure_times; /* see files_check_query */
    atomic_bool claims_warning; /* a thread writes encoding_warning */
    atomic_bool has_warning;    /* and has finished */
    char encoding_warning[ENCODING_PROBLEM_SIZE + 64];
    char *name;         /* as errors say it */
    const char *blamed; /* the same of its prior's file; or NULL */
};

/* Whether it was opened by its path, rather than from memory or a callback. */
static inline bool files_is_local(const struct qres_file *file) {
    return file->options.bytes == NULL && file->options.read == NULL;
}

/* Whether a text column has numbers, as JSON strings or with few others. */
static inline bool files_spells_numbers(const struct qres_file *file,
                                        uint32_t field) {
    const struct qres_meaning *meaning =
        file_meanings_of(&file->printer.meanings, field);

    return meaning != NULL && meaning->spelled_kind != 0;
}

/* Numbers are read and written as in the C locale, whatever the program's. */
struct files_locale {
    struct c_locale scope;
};
void files_enter(struct files_locale *locale);
void files_leave(struct files_locale *locale);

/*
 * Leaves the library with a result: after an error, `error` gets its sentence,
 * where options of the command are fields of structs. Returns fault->result.
 */
int files_fail(const char *name, const struct fault *fault,
               struct qres_error *error);
/* The same with the name of the file, whose program is told of the parts. */
int files_fail_at(const struct qres_file *file, const struct fault *fault,
                  struct qres_error *error);
/* The same where there was no memory for the file. */
int files_fail_early(const struct qres_options *options,
                     struct qres_error *error);
/* For a user who should know, though all is well. */
void files_notice(const struct qres_file *file, const char *text);
/* The same for a text that names options of the command. */
void files_notice_options(const struct qres_file *file, const char *text);
/*
 * Decides about rows or values that a read cannot return: fails with `result`
 * and names the option `partial`, or notifies if that option is set. `cause`
 * states the problem in at most 170 bytes, and may name options of the command.
 */
QRES_MUST_CHECK int files_incomplete(const struct qres_file *file,
                                     struct fault *fault, int result,
                                     const char *cause);
/* The `refuse` of a job that reads rows for the user. */
static inline print_refuse *files_refusal(const struct qres_file *file) {
    return file->options.partial != 0 || file->omits_rows ? NULL
                                                          : files_incomplete;
}
/* With `partial`, notifies of the rows that such a job has omitted. */
void files_say_omitted(const struct qres_file *file,
                       const struct qres_counts *counts);
/*
 * Passes a damaged or truncated row group to files_incomplete, and clears the
 * fault if the read may continue. Returns fault->result.
 */
int files_skip_damage(const struct qres_file *file, struct fault *fault);
/* The same for the end of a file, after files_know, without reading rows. */
int files_check_end(const struct qres_file *file, struct fault *fault);
/* files_text.c: notifies once per file of names that reading would refuse. */
void files_check_encoding(const struct qres_file *file,
                          const struct table_encoding *encoding);
/* One notice per column; see unconverted_report. */
void files_say_cells(const struct qres_file *file, struct unconverted *cells,
                     const char *fate);

/*
 * The file as it is named, nothing of it read; to be closed also after a fault.
 * NULL: there is no memory.
 */
struct qres_file *files_begin(const char *path,
                              const struct qres_options *options,
                              struct fault *fault);
/* Like qres_open; the result is as for files_begin. */
struct qres_file *files_open(const char *path,
                             const struct qres_options *options,
                             struct fault *fault);
/*
 * The same for rows that are to be added to a table: text with a row beyond
 * 1 MiB fails with QRES_E_LIMIT, before that row is encoded.
 */
struct qres_file *files_open_new_rows(const char *path,
                                      const struct qres_options *options,
                                      struct fault *fault);
/*
 * files_dates.c. Lets the directory of a local file decide what the file leaves
 * open, as files_open does. `memo` may be NULL.
 */
void files_use_directory(struct qres_file *file, struct dialect_memo *memo);
/* After files_know: what a rewrite must store to keep its readings. */
struct table_dialect files_dialect(const struct qres_file *file);
/* Passes a notice if `printer` reads timestamps that have two readings. */
void files_dates_notify(const struct qres_file *file,
                        const struct printer *printer);
/* How a dataset opens one of its files. */
struct files_access {
    void *read_context;     /* replaces options->context for options->read */
    uint64_t load_size_max; /* a local file up to this is read whole */
    const struct header_cache *earlier; /* of the previous file; may be empty */
    bool selects_types;        /* hints may name columns of other files */
    bool *used_types;          /* see column_types_select */
    struct dialect_memo *memo; /* NULL: its directory is not consulted */
};
struct qres_file *files_open_member(const char *path,
                                    const struct qres_options *options,
                                    const struct files_access *access,
                                    struct fault *fault);
/*
 * Estimates the memory of a file after files_know, in bytes. UINT64_MAX if it
 * needs a file descriptor.
 */
uint64_t files_cached_size(const struct qres_file *file);
/* Reads the page directory on first use. That of a pipe is empty. */
int files_directory(const struct qres_file *file,
                    const struct page_directory **directory,
                    struct fault *fault);
/*
 * files_statistics.c, after files_know. Whether the index shows that reading
 * returns all rows that it counts, because none is malformed.
 */
bool files_are_well_formed(const struct qres_file *file);
/*
 * What the columns are: fills in info, fields and printer, once, for whoever
 * asks first. After an error they are empty.
 */
int files_know(const struct qres_file *file, struct fault *fault);
/*
 * The bytes with a position of their own. Those of a pipe are handed on once,
 * unless `whole` wants them in a temporary file, where all find them.
 */
int files_input(const struct qres_file *file, bool whole, struct input *in,
                struct fault *fault);

/* typed_inference.c; the result is kept with the file. */
print_infer_times typed_infer_times;

/*
 * A selection as a job of the printer: checks it, and finds its columns, which
 * the caller frees as job->chosen.
 */
int files_select(const struct qres_file *file,
                 const struct qres_selection *selection, struct print_job *job,
                 struct fault *fault);

/* As the `names` of a read, counts the rows without decoding a column. */
extern const char *const files_no_names[];

/* As many as the program allows, to be closed; NULL: none. */
struct qres_threads *files_threads(const struct qres_file *file);

/* The file for one more user, and for one less. */
struct qres_file *files_share(const struct qres_file *file);

#endif
