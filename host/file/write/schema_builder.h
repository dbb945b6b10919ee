/*
 * schema_builder.h: infers the schema of a text table while it is written.
 *
 * Module: file/write. Spec: spec/table.md 7.2. The result equals inference on
 * the finished file. No function reports an error: after one the builder is
 * closed, the file gets no record, and readers infer the schema.
 */
#ifndef QRES_FILE_SCHEMA_BUILDER_H
#define QRES_FILE_SCHEMA_BUILDER_H

#include "group_spool.h"
#include "schema_record.h"

struct column_guess;

/* Zeroed or closed: ignores row groups and produces no record. */
struct schema_builder {
    struct schema_record record;
    struct qres_meanings meanings;
    struct table_groups groups;   /* owns nothing */
    struct column_guess *guesses; /* [columns] */
    struct group_spool spool;     /* open if a time format is ambiguous */
};

/*
 * Starts with the first row group of a new file. `names` has the column names,
 * and `given` is as in time_columns_guess. `dialect` must outlive the builder.
 */
void schema_builder_begin(struct schema_builder *builder,
                          const struct qres_dialect *dialect,
                          const struct qres_schema *names,
                          const struct time_key *given,
                          const struct qres_table_group *first);
/* Starts from the record of a file that is appended to, if it has state. */
void schema_builder_resume(struct schema_builder *builder,
                           const struct qres_dialect *dialect,
                           const struct input *file);
/* Adds each row group as it is stored, the first one included. */
void schema_builder_add(struct schema_builder *builder,
                        const struct qres_table_group *group);
/* Whether a record would be a negligible part of a file of this size. */
bool schema_builder_fits(uint64_t stored_size, uint32_t column_count);
/* Whether a table below SCHEMA_RECORD_TEXT_MIN still gets a record. */
bool schema_builder_is_worthwhile(const struct schema_builder *builder,
                                  uint64_t text_size, uint64_t stored_size);
/* Puts the META chunk, or nothing, into an empty buffer. */
void schema_builder_finish(struct schema_builder *builder,
                           struct qres_buffer *out);
void schema_builder_close(struct schema_builder *builder);

#endif
