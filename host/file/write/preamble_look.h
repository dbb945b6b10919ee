/*
 * preamble_look.h: reads past a long preamble, and reports doubts about it.
 *
 * Module: file/write. Spec: spec/table.md 2.
 */
#ifndef QRES_FILE_PREAMBLE_LOOK_H
#define QRES_FILE_PREAMBLE_LOOK_H

#include "packer.h"

/* QRES_E_ARG if `format` (0: any) cannot store the dialect's preamble. */
int preamble_check_format(const struct qres_dialect *dialect, uint16_t format,
                          struct fault *fault);

/* Writes a warning; false if the header row is certain or was specified. */
#define PREAMBLE_DOUBT_SIZE 240
bool preamble_describe_doubt(const struct qres_dialect *dialect,
                             const struct qres_head_choice *choice,
                             char out[PREAMBLE_DOUBT_SIZE]);

#endif
