/*
 * recorded.h: a .qres file as a reader wants it, with the rows in its -tail.
 *
 * Module: file/wal. Spec: spec/table.md 9. The rows that still wait beside the
 * file are coded in memory, as they would be on the disk, and stand behind its
 * last byte: whoever reads .qres files need not know of them.
 */
#ifndef QRES_FILE_RECORDED_H
#define QRES_FILE_RECORDED_H

#include "input.h"

/* As input_open; to be closed with recorded_close. */
int recorded_open(struct input *input, const char *path, struct fault *fault);
/* Closes inputs of input_open as well. */
void recorded_close(struct input *input);

#endif
