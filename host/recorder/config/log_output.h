/*
 * log_output.h: writes the log to standard error without waiting for a reader.
 *
 * Module: recorder/config. Spec: spec/recorder.md 9. Any thread may call these
 * functions.
 */
#ifndef QRES_HOST_LOG_OUTPUT_H
#define QRES_HOST_LOG_OUTPUT_H

#include <stddef.h>

/* Writes a whole line, or keeps it for later, or drops and counts it. */
void log_output_put(const char *line, size_t size);
/* The number of lines that this thread has put. */
size_t log_output_count(void);
/* Once a second: writes the kept lines for which there is room by now. */
void log_output_tick(void);
/* Before the program ends: writes them, as long as the reader keeps reading. */
void log_output_drain(void);

#endif
