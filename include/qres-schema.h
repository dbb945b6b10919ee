/*
 * qres-schema.h: logical types of columns: Booleans, dates, categories.
 *
 * Module: file (host/file/library); link libqres-files. Spec: spec/table.md 10.
 *
 * The `kind` of a field is the memory layout of its values. A logical type adds
 * what those values mean, so a program that ignores this header still reads
 * every column. The conventions and general error codes of qres-files.h apply.
 */
#ifndef QRES_SCHEMA_H
#define QRES_SCHEMA_H

#include "qres-files.h"

#ifdef __cplusplus
extern "C" {
#endif
#ifdef __GNUC__
#pragma GCC visibility push(default)
#endif

/* Each type requires the kind that is named beside it. */
enum qres_logical_type {
    QRES_LOGICAL_PLAIN,    /* any kind, with its usual meaning */
    QRES_LOGICAL_BOOLEAN,  /* QRES_U8: 0 or 1 */
    QRES_LOGICAL_DATE,     /* QRES_TIME or QRES_TIME_US: midnight UTC */
    QRES_LOGICAL_DURATION, /* QRES_I64: a count of `time_unit` */
    QRES_LOGICAL_CLOCK,    /* QRES_I64: `time_unit` since midnight */
    QRES_LOGICAL_DECIMAL,  /* QRES_I64: the value times 10^scale */
    QRES_LOGICAL_BINARY,   /* QRES_TEXT: bytes, not characters */
    QRES_LOGICAL_FLOAT16   /* QRES_F32: widened from binary16 */
};

/* Seconds, milliseconds, microseconds or nanoseconds. */
enum qres_time_unit {
    QRES_TIME_UNIT_NONE,
    QRES_TIME_UNIT_S,
    QRES_TIME_UNIT_MS,
    QRES_TIME_UNIT_US,
    QRES_TIME_UNIT_NS
};

/* The logical type of one column. Zeroed: plain. */
struct qres_logical {
    uint64_t type; /* enum qres_logical_type */
    /*
     * enum qres_time_unit; required for durations and times of day. For
     * timestamps it is the resolution of the source, while `kind` determines
     * the unit of the values.
     */
    uint64_t time_unit;
    uint64_t precision; /* total digits of a decimal, up to 76 */
    uint64_t scale;     /* fractional digits of a decimal, up to 18 */
    uint64_t has_nan;   /* 1: NaN is a value, and only `present` marks nulls */
    /*
     * Categories in their order, as values of the field's kind without nulls;
     * NULL: the column is not categorical. Rows hold values, not indices, and
     * appended rows may hold values that are not listed.
     */
    const struct qres_cells *categories;
    uint64_t category_count;
    uint64_t is_ordered; /* 1: the order of the categories is a ranking */
    /* How the source library declared the column, kept verbatim; or NULL. */
    const char *origin;
    uint64_t later[4]; /* reserved */
};

/*
 * Returns one logical type for each field of qres_file_info, valid until
 * qres_file_close, or NULL if the file cannot be read. Columns of text files
 * and arrays are plain, except times of day and durations. Thread-safe.
 */
const struct qres_logical *qres_file_logical(const struct qres_file *file);

/*
 * Declares the logical types of the plan's fields. Call it before the first
 * row is added. After it, timestamps whose field has no zone are naive (local
 * time of an unknown zone); without it they are UTC.
 *
 *   types  in  [field_count of the plan]  copied
 *
 * Returns 0, QRES_E_ARG if a type does not fit its field, QRES_E_LIMIT if the
 * categories and the note exceed 16 MiB, or QRES_E_STATE if the plan has no
 * fields or rows were added. On error the appender is unchanged.
 */
int qres_appender_logical(struct qres_appender *appender,
                          const struct qres_logical *types,
                          struct qres_error *error);

/*
 * Writes an Arrow stream to a .qres file, from which qres_file_arrow returns
 * the same schema and values, with structs and fixed-size lists flattened. See
 * docs/reference/data-types.md for the types.
 *
 *   stream   in  record batches, or arrays of one column; always released
 *   plan     in  mode, level and max_error, without fields or a note; or NULL
 *   options  in  as for qres_appender_open; or NULL
 *
 * Returns 0, QRES_E_ARG for an unsupported type, QRES_E_RANGE for a value that
 * cannot be stored, QRES_E_DATA for a malformed array, QRES_E_IO if the stream
 * fails, or an error of the appender. Writes all rows or none, so rows for an
 * existing file are collected in memory first.
 */
int qres_arrow_write(const char *path, struct ArrowArrayStream *stream,
                     const struct qres_plan *plan,
                     const struct qres_options *options,
                     struct qres_error *error);

/*
 * Returns the character encoding of the text that a table was made from:
 * "UTF-8" (also for ASCII), "UTF-16LE", "UTF-16BE", "Windows-1252", "Shift-JIS"
 * or the `encoding` of struct qres_text_hints in upper case. Names, strings and
 * exports other than QRES_ORIGINAL are converted from it to UTF-8.
 *
 * Returns NULL for a typed table, an array or an unreadable file. The file owns
 * the string. Calls qres_file_details.
 */
const char *qres_file_encoding(const struct qres_file *file);

/*
 * Returns the number of row groups that `coded_as`, `pages` and `forward_pages`
 * of qres_file_details describe; 0 if that fails.
 */
uint64_t qres_file_sampled_groups(const struct qres_file *file);

/*
 * After qres_file_info or qres_file_details, returns NULL, or a warning if a
 * column name may be wrong: the encoding is doubtful, or bytes are invalid in
 * it. Reading such a name or cell fails without the option `partial`. The
 * `notice` callback receives the same warning once. The file owns the string.
 */
const char *qres_file_encoding_warning(const struct qres_file *file);

/* A line of a preamble such as "Model,DS1" or "# rate = 10 Hz". */
struct qres_setting {
    const char *key;
    const char *value;
};

/* The metadata lines at the start of a text table. */
struct qres_preamble {
    /* The lines above the data except the header row, each ending in LF. */
    const char *text;
    /* [setting_count] in file order; keys may repeat. */
    const struct qres_setting *settings;
    uint64_t setting_count;
};

/*
 * Gets the titles, comments, settings and units rows of a text table, in UTF-8.
 * For other files the preamble is empty. The file owns `*preamble`, which is
 * valid until qres_file_close. Returns 0, or the error of opening the table and
 * an empty preamble. Thread-safe.
 */
int qres_file_preamble(const struct qres_file *file,
                       const struct qres_preamble **preamble,
                       struct qres_error *error);

#ifdef __GNUC__
#pragma GCC visibility pop
#endif
#ifdef __cplusplus
}
#endif

#endif
