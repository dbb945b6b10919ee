/*
 * message_time.h: finds the timestamp among the members of a message.
 *
 * Module: protocol/ingest.
 */
#ifndef QRES_MESSAGE_TIME_H
#define QRES_MESSAGE_TIME_H

#include "message_members.h"

/*
 * Returns the member that holds the row's timestamp and sets `time_ns`, or
 * returns NULL. The members' `is_tag` must be set.
 */
const struct message_member *message_time_find(struct message_parser *parser,
                                               int64_t now_ns,
                                               int64_t *time_ns);

#endif
