/*
 * decoder_zone.h: the zone behind a time.
 *
 * Bindings: wasm, decoder.
 */
#ifndef QRES_DECODER_ZONE_H
#define QRES_DECODER_ZONE_H

#include "text_table.h"

/*
 * Seconds east of Greenwich of what all times of a column end with: nothing,
 * Z, UTC, +02:00, +0200 or +02, behind a space or not, and a quote. False if it
 * is none of these: moment.c knows more zones.
 */
bool decoder_zone_read(const struct qres_affix *suffix, int64_t *offset_s);

#endif
