/*
 * wildcards.h: expands * and ? in operands where the shell does not.
 *
 * Program: qres.
 */
#ifndef QRES_APP_WILDCARDS_H
#define QRES_APP_WILDCARDS_H

#include "base_collections.h"
#include "options.h"

/*
 * Replaces each pattern among the operands by its sorted matches, which `paths`
 * owns. A pattern without a match stays, so that the command reports it as a
 * missing file. Prints a message on failure.
 */
enum exit_code wildcards_expand(struct options *options,
                                enum command_id command,
                                struct string_array *paths);

#endif
