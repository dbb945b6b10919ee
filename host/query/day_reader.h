/*
 * day_reader.h: reads the rows of a day file as lines of CSV.
 *
 * Module: query. Cells keep the text in which they were stored.
 */
#ifndef QRES_DAY_READER_H
#define QRES_DAY_READER_H

#include "printer.h"

/* It must not move while it is open. */
struct day_reader {
    struct input in;
    struct output text; /* of the current row group */
    size_t at;          /* of its next row */
    struct print_job job;
    struct qres_counts counts;
    struct printer printer;
    struct qres_buffer line; /* a row that had another delimiter */
    struct fault fault;      /* of all functions */
};

/*
 * `job` has the format, and the columns and rows to read. With another format
 * than CSV, the reader only infers what the columns mean. Close it in any case.
 */
int day_reader_open(struct day_reader *reader, const struct input *file,
                    struct print_job job);
/* Decodes the next row group, or sets `*has_more` to false. */
int day_reader_group(struct day_reader *reader, bool *has_more);
/* The group's next row without its ending; false at its end or on an error. */
bool day_reader_line(struct day_reader *reader, struct qres_cell *line);
/* The header row in the same form; false if the file has none. */
bool day_reader_header(struct day_reader *reader, struct qres_cell *line);
void day_reader_close(struct day_reader *reader);

#endif
