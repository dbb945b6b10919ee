/*
 * schema_record.h: the stored schema of a text table.
 *
 * Module: file/read. Spec: spec/table.md 7.2. The record is a cache: a file
 * without a current one gives the same results by inference.
 */
#ifndef QRES_HOST_SCHEMA_RECORD_H
#define QRES_HOST_SCHEMA_RECORD_H

#include <stdbool.h>
#include <stdint.h>

#include "meaning.h"
#include "time_columns.h"

struct file_meanings;
struct table_restorer;

/* Bytes of text from which a new file gets a record. */
#define SCHEMA_RECORD_TEXT_MIN ((uint64_t)4 << 20)
/* So does one from this much text, in all and per column. */
#define SCHEMA_RECORD_SIZE_MIN   65536
#define SCHEMA_RECORD_COLUMN_MIN 512
/* At levels fast and edge, the compressed size counts instead of the text. */
#define SCHEMA_RECORD_DEVICE_COLUMN_MIN 8192
/*
 * Raise it when inference gives other results or keeps other counts. Records
 * of earlier revisions keep their readings, unless their counts show that a
 * value would be lost. Those of later revisions are read, but neither verified
 * nor continued.
 */
#define SCHEMA_RECORD_REVISION 4
/* The last revision whose numbers are read even if their mark is a guess. */
#define SCHEMA_RECORD_GUESSING 3

struct recorded_column {
    struct qres_meaning meaning;
    char time_format[QRES_MOMENT_FORMAT_SIZE]; /* "": no timestamps */
    int32_t zone;                              /* as of time_span_zone */
    bool is_far; /* a timestamp is outside the range of nanoseconds */
    bool has_digit_strings; /* JSON strings that look like numbers */
    /* With has_counts: */
    struct qres_meaning_counts counts;
    struct time_span span;
};

struct schema_record {
    struct recorded_column *columns; /* [column_count]; NULL: no record */
    uint32_t column_count;
    uint64_t row_count;
    uint64_t offset; /* of its chunk, if it was read */
    struct time_columns times;
    uint8_t revision;
    /* The file stores an extended key, which `times` and the formats ignore. */
    bool ignores_key;
    bool has_types;   /* the file has a chunk of column_types.c */
    bool has_state;   /* inference can continue with further rows */
    bool has_counts;  /* release 0.5 stored them only with has_state */
    bool is_optional; /* so it may be packed in the short form */
};

/* An empty record of this revision. Returns 0 or QRES_E_MEMORY. */
int schema_record_open(struct schema_record *record, uint32_t column_count);
void schema_record_close(struct schema_record *record);

/* Puts the META chunk into an empty buffer. Returns 0 or an error code. */
int schema_record_pack(struct schema_record *record, struct qres_buffer *out);

/*
 * Reads the record of a table that has `column_count` columns. Returns
 * QRES_E_FOUND unless an intact record of a usable revision precedes the
 * last END of a seekable input, and QRES_E_DATA if it is malformed or does not
 * cover all rows. After an error record->columns is NULL.
 */
int schema_record_read(struct schema_record *record, const struct input *in,
                       uint32_t column_count);

/* The same, but only for a record with the counts of this revision. */
bool schema_record_read_current(struct schema_record *record,
                                const struct input *in, uint32_t column_count);

/* Whether there are recorded times, and the user does not override them. */
bool schema_record_has_times(const struct schema_record *record,
                             const struct time_choice *choice);
/* Fills in zeroed meanings. Returns 0 or QRES_E_MEMORY. */
int schema_record_meanings(const struct schema_record *record,
                           const struct table_restorer *table, bool is_json,
                           struct file_meanings *meanings);

/*
 * Compares the record of a file, if it has one, with inference on all rows.
 * Returns QRES_E_DATA if they differ.
 */
int schema_record_verify(const struct input *in, const struct qres_prior *prior,
                         struct fault *fault);

#endif
