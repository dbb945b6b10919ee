/*
 * measurement_input.h: passes line protocol to the streams of its measurements.
 *
 * Module: recorder/source. HTTP, standard input and UDP do so. The last two
 * list the stored names in STATE/archive/NAME/measurements, one per line.
 */
#ifndef QRESD_MEASUREMENT_INPUT_H
#define QRESD_MEASUREMENT_INPUT_H

#include "stream.h"

/* Zeroed, with the first three filled in. */
struct measurement_input {
    struct source_set *set;
    struct source *origin; /* NULL for HTTP */
    int64_t now_s;
    const char *protocol;     /* for HTTP, as the status names it */
    uint32_t writer;          /* from database_routes_select(), or 0 */
    struct stream *last;      /* of the last row; NULL if it has none */
    struct u32_array targets; /* the other sources that got rows, by number */
    ARRAY(bool) is_target;    /* numbered like the sources */
    uint64_t row_count;       /* that those got */
    size_t saved_count;       /* targets in the list */
    bool has_logged_failure;
};

/*
 * Returns 0, QRES_E_IO if the stream is unwritable, or an error of
 * source_set_stream() or stream_put_series().
 */
int measurement_input_put(struct measurement_input *input,
                          struct qres_cell measurement,
                          const struct series_row *row, struct row_memo *memo,
                          struct fault *fault);
/* Counts the rows that wait in the targets towards the source's own stream. */
void measurement_input_update(struct source *source);
/* The stream of a measurement was flushed: resumes the sources that feed it. */
void measurement_input_resume(struct source *measurement);
/* Once a second: saves the list if it has new names. */
void measurement_input_tick(struct source *source);
/* Adds the streams that the source fed in any run, as far as they are known. */
void measurement_input_list(const struct source *source,
                            struct name_table *names);
void measurement_input_free(struct measurement_input *input);

#endif
