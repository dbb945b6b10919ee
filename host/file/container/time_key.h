/*
 * time_key.h: columns and format of times, as said and as remembered.
 *
 * Module: file/container. Spec: spec/table.md 7.
 */
#ifndef QRES_FILE_TIME_KEY_H
#define QRES_FILE_TIME_KEY_H

#include "source_format.h"
#include "output.h"
#include "time_rows.h"

/* What is known beforehand; NULL: to be found. */
struct time_choice {
    const char *columns; /* "time", "date,hour"; names or numbers */
    const char *format;
    uint8_t date_order; /* for ambiguous dates; see date_order.h */
};

/*
 * Applies --time and --time-format to a key. Other columns also discard its
 * format. QRES_E_ARG for an unknown column or an invalid format.
 */
int time_key_parse(struct time_key *key, const struct time_choice *choice,
                   const struct qres_schema *schema, uint32_t column_count,
                   struct fault *fault);
/* "date, time" */
void time_key_name(const struct time_key *key, const struct qres_schema *schema,
                   char *out, size_t size);

/* ---- in the file -------------------------------------------------------- */

#define TIME_NOTE_SIZE 192

/* The payload of META. */
size_t time_note_pack(const struct time_key *key, uint8_t out[TIME_NOTE_SIZE]);
/* Whether a META chunk is one of qres, and not of another host. */
bool time_note_is_own(const struct input *in, uint64_t offset);
/* No columns, no format: the file says nothing of them. Offset 0: no META. */
int time_note_read(struct time_key *key, const struct input *in,
                   uint64_t offset, struct fault *fault);

#endif
