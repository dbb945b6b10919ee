/*
 * assembler.h: converts genes between text and byte code.
 *
 * Module: analysis/training. Spec: spec/gene.md 4.
 */
#ifndef QRES_HOST_ASSEMBLER_H
#define QRES_HOST_ASSEMBLER_H

#include <stddef.h>
#include <stdint.h>

#include "qres/vm.h"

/* What is wrong with a text, and in which line, counted from 1. */
struct qres_assembly_fault {
    size_t line;
    char reason[128];
};

/*
 * Assembles a text; what comes out has passed the verifier.
 *
 *   text       in   [size]
 *   body       out  [QRES_PROGRAM_SIZE_MAX]
 *   body_size  out
 *   fault      out  on an error
 *
 * Returns 0, or QRES_E_DATA, _RANGE or _LIMIT.
 */
QRES_MUST_CHECK int qres_assemble(const char *text, size_t size, uint8_t *body,
                                  size_t *body_size,
                                  struct qres_assembly_fault *fault);

/* Longest text of a program. */
#define QRES_DISASSEMBLY_MAX 32768

/*
 * The text of a program, with a NUL; assembled it gives the same bytes.
 * Returns its length.
 *
 *   text  out  [QRES_DISASSEMBLY_MAX]
 */
size_t qres_disassemble(const struct qres_program *program, char *text);

#endif
