/*
 * column_role.h: the role that a column's name suggests.
 *
 * Module: text/codec. A meter reading, a serial number and a Unix time can have
 * the same digits, so only the name tells them apart.
 */
#ifndef QRES_HOST_COLUMN_ROLE_H
#define QRES_HOST_COLUMN_ROLE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base_collections.h"

struct qres_dialect;

enum qres_column_role {
    QRES_ROLE_NEUTRAL, /* no name, or one that says nothing */
    QRES_ROLE_TIME,
    QRES_ROLE_QUANTITY, /* a counter, a duration or another measurement */
    QRES_ROLE_CODE,     /* an identifier or a status */
    QRES_ROLE_COORDINATE
};

/*
 * `counts_seconds`: as Unix times, the numbers would be seconds. Below a name
 * such as "time_ms" they are then an uptime of some weeks.
 */
enum qres_column_role qres_column_role(struct qres_cell name,
                                       bool counts_seconds);
/* The same for a column of a table. */
enum qres_column_role qres_column_role_in(const struct qres_dialect *dialect,
                                          uint32_t column, bool counts_seconds);

/* Whether the name is surely that of an identifier, such as "site_no". */
bool qres_column_is_identifier(struct qres_cell name);

/* Whether numbers with leading zeros would be labels, as below "sensor". */
bool qres_column_may_be_label(struct qres_cell name);

/* Writes "rx_time" and "rxTime" as " rx time ". Returns the length. */
#define QRES_COLUMN_WORDS_SIZE 256
size_t qres_column_words(struct qres_cell name,
                         char words[QRES_COLUMN_WORDS_SIZE]);

#endif
