/*
 * nmea_log.h: recognises NMEA 0183 logs with several types of sentence.
 *
 * Module: text/csv.
 */
#ifndef QRES_NMEA_LOG_H
#define QRES_NMEA_LOG_H

#include "table.h"

/* Such a log has no columns, because each type has its own fields. */
bool qres_nmea_is_mixed(const uint8_t *text, size_t size);

#endif
