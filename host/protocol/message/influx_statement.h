/*
 * influx_statement.h: recognises the InfluxQL statements that writers send.
 *
 * Module: protocol/message.
 */
#ifndef QRES_INFLUX_STATEMENT_H
#define QRES_INFLUX_STATEMENT_H

#include "buffer.h"

enum influx_statement {
    INFLUX_END,
    INFLUX_CREATE_DATABASE,
    INFLUX_SHOW_DATABASES,
    INFLUX_UNSUPPORTED
};

/* Removes the first statement from `rest`, skipping empty ones. */
enum influx_statement influx_statement_next(struct qres_cell *rest);
/*
 * Decodes the parameter `q` of a URL-encoded form into `out`, which has room
 * for `form.size` bytes. The result is empty if there is none.
 */
struct qres_cell influx_form_query(struct qres_cell form, uint8_t *out);

#endif
