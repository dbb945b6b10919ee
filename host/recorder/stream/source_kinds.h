/*
 * source_kinds.h: the interface between source.c and each kind of source.
 *
 * Module: qresd. All of these run on the thread of the event loop.
 */
#ifndef QRESD_SOURCE_KINDS_H
#define QRESD_SOURCE_KINDS_H

#include "source.h"

#define SOURCE_READ_SIZE 65536

/* source.c */

/* The one read buffer, as a uv_alloc_cb: sources are read one at a time. */
void source_lend(uv_handle_t *handle, size_t size, uv_buf_t *buffer);
extern char source_buffer[SOURCE_READ_SIZE];
/* Parses bytes, cut anywhere, into rows. */
void source_take(struct source *source, const char *bytes, size_t size);
/* Ends an incomplete line and row, so that the next bytes begin new ones. */
void source_end_line(struct source *source);
/* Whether too many rows wait for the disk. */
bool source_is_full(const struct source *source);
/* Logs an error of opening or reading once, until `read_error` is cleared. */
void source_report(struct source *source, const char *action, int error);

/* follow.c: the path of --follow, and regular files there. */

/* Once a second: opens the path if it has changed, and reads what is new. */
void follow_look(struct source *source, uv_loop_t *loop);
/* Reads to the end of the file, or until too many rows wait. */
void follow_read(struct source *source);

/* device_source.c: FIFOs and serial ports at that path. */

/* Takes over a non-blocking descriptor. Errors are reported. */
void device_open(struct source *source, uv_loop_t *loop, int fd);
/* Whether the open device is the file that `facts` describes. */
bool device_is_at(const struct source *source, const struct stat *facts);
/* Continues reading after a pause, if there is room. */
void device_resume(struct source *source);
/* Reads what is pending and closes the device, if one is open. */
void device_close(struct source *source);

/* udp_source.c */

/* Returns a code of libuv. */
int udp_open(struct source *source, uv_loop_t *loop);
/* Once a second: counts and logs dropped datagrams. */
void udp_count_drops(struct source *source);
/* Before the socket is closed: reads what is queued and counts the drops. */
void udp_drain(struct source *source);

#endif
