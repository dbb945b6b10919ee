/*
 * measurement_input.h: stores the line protocol that a source has read.
 *
 * Module: recorder/source. Standard input and UDP feed the streams of the
 * measurements, and list their stored names in STATE/archive/NAME/measurements,
 * one per line. Other sources keep the rows, with the tag `measurement`.
 */
#ifndef QRESD_MEASUREMENT_INPUT_H
#define QRESD_MEASUREMENT_INPUT_H

#include "source.h"

/*
 * Returns 0, or QRES_E_DATA, QRES_E_LIMIT, QRES_E_STATE or QRES_E_MEMORY after
 * counting the row with stream_reject(). Rows that wait in the streams of
 * measurements count towards stream_is_full() of the source's own stream.
 */
int measurement_input_put(struct source *source, struct qres_cell measurement,
                          const struct series_row *row, struct fault *fault);
/* The rows that the source has passed to other streams in this run. */
uint64_t measurement_input_row_count(const struct source *source);
/* Once a second: saves the list if it has new names. */
void measurement_input_tick(struct source *source);
/* The stream of a measurement was flushed: resumes the sources that feed it. */
void measurement_input_resume(struct source *measurement);
/* Saves the list and frees the state. */
void measurement_input_free(struct source *source);
/* Adds the streams that the source fed in any run, as far as they are known. */
void measurement_input_list(const struct source *source,
                            struct name_table *names);

#endif
