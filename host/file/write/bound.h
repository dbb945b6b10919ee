/*
 * bound.h: bounds of the error: what was asked for, and that it is kept.
 *
 * Module: file/write. Values are rounded before they are coded (quantum.h), and
 * only to such as are within the bound; the encoder checks that they come back.
 */
#ifndef QRES_FILE_BOUND_H
#define QRES_FILE_BOUND_H

#include "meaning.h"
#include "source_format.h"
#include "qres-files.h"
#include "quantum.h"
#include "output.h"
#include "table.h"

/* "0.01", "temp=0.01,hum=0.5", both with commas; NULL: none. */
struct bound_choice {
    const char *absolute;
    const char *relative; /* of the range that 99 % of the values have */
    /* The types of the values before they became text, by name; or NULL. */
    const struct qres_field *fields;
    uint32_t field_count;
};
static inline bool bound_is_chosen(const struct bound_choice *choice) {
    return choice->absolute != NULL || choice->relative != NULL;
}

/* Per column of a file; 0: none. */
struct bounds {
    double *absolute;
    double *relative;
    bool *is_named; /* the bound was given as NAME=E */
    uint32_t count;
    const struct qres_table_start *start; /* of a table; NULL: to be found */
};
/* `columns` by name; the schema lives as long as the call. */
int bounds_read(struct bounds *bounds, const struct bound_choice *choice,
                const struct qres_schema *columns, struct fault *fault);
void bounds_close(struct bounds *bounds);

/* Column names for a message, separated by commas. Zeroed: none. */
struct bound_names {
    char text[400];
    uint32_t count;
    uint32_t listed; /* of them; the others did not fit */
};

/* The 0.5th and 99.5th percentile, of a million values spread evenly. */
struct spread {
    double *values;
    size_t count;
    uint64_t seen;
    uint64_t stride;
};
int spread_add(struct spread *spread, double value, struct fault *fault);
double spread_range(struct spread *spread);
void spread_close(struct spread *spread);
/* Makes relative bounds absolute, from all rows of the file. */
int bounds_measure_samples(struct bounds *bounds, const struct input *in,
                           uint64_t offset, enum qres_type type,
                           struct fault *fault);
/* The same, and what the columns mean, if the input can be read twice. */
int bounds_measure_table(struct bounds *bounds, const struct input *in,
                         struct qres_meanings *meanings, struct fault *fault);

/* A bound as the note of a column of samples; 0: there is none. */
#define BOUND_NOTE_SIZE 8
void bound_note_pack(double bound, uint8_t note[BOUND_NOTE_SIZE]);
double bound_note_read(const struct qres_column *column);

#endif
