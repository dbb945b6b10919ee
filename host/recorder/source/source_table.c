/*
 * source_table.c: the kinds of source that a stream can have.
 *
 * Module: recorder/source.
 */
#include "recorder_source_private.h"

const struct source_type *const source_table[] = {
    &stdin_source,  /* a pipe, terminal or file on standard input */
    &follow_source, /* a growing file, a FIFO or a serial port */
    &udp_source,    /* datagrams of lines */
    &post_source,   /* bodies of HTTP requests */
    &topic_source,  /* messages from an MQTT broker */
    &parts_source,  /* the rows of other sources, joined by time */
    NULL};
