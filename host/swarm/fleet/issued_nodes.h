/*
 * issued_nodes.h: the node numbers that an authority has issued.
 *
 * Module: swarm/fleet. Join files leave the authority's directory, so the file
 * DIRECTORY/.issued lists their numbers, one a line. Directories of release 0.3
 * lack that list; their join files are used instead.
 */
#ifndef ISSUED_NODES_H
#define ISSUED_NODES_H

#include <stdio.h>

#include "fault.h"
#include "join_file.h"
#include "typed_array.h"

#define ISSUED_NODES_NAME ".issued"

/* Serial numbers, ascending. */
ARRAY_STRUCT(issued_nodes, uint64_t);

/*
 * Collects the numbers in the list, and those that follow from the join files
 * that `authority` signed. Finding none is not an error. Returns 0, or an error
 * with `fault`; either way `nodes` must be freed.
 */
QRES_MUST_CHECK int issued_nodes_read(struct issued_nodes *nodes,
                                      const char *directory,
                                      const uint8_t authority[QRES_KEY_SIZE],
                                      struct fault *fault);

/* Returns 0, or an error with `fault`; then the old list remains. */
QRES_MUST_CHECK int issued_nodes_write(const struct issued_nodes *nodes,
                                       const char *directory,
                                       struct fault *fault);

/* Sets `fault` if memory runs out. */
void issued_nodes_add(struct issued_nodes *nodes, uint64_t serial,
                      struct fault *fault);
bool issued_nodes_has(const struct issued_nodes *nodes, uint64_t serial);
/* As ranges: "1 to 8, 16". */
void issued_nodes_print(const struct issued_nodes *nodes, FILE *out);
void issued_nodes_free(struct issued_nodes *nodes);

#endif
