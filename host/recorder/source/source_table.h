/*
 * source_table.h: the kinds of source that a stream can have.
 *
 * Module: recorder/source.
 */
#ifndef QRESD_SOURCE_TABLE_H
#define QRESD_SOURCE_TABLE_H

#include "source_type.h"

extern const struct source_type stdin_source;
extern const struct source_type follow_source;
extern const struct source_type udp_source;
extern const struct source_type post_source;
extern const struct source_type topic_source;
extern const struct source_type parts_source;

/* For settings.source_types; ends with NULL. */
extern const struct source_type *const source_table[];

#endif
