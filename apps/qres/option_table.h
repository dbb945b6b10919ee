/*
 * option_table.h: shared by the files that define the options.
 *
 * Program: qres.
 */
#ifndef QRES_OPTION_TABLE_H
#define QRES_OPTION_TABLE_H

#include "options.h"

#define KNOWN_BY(command) (1u << COMMAND_##command)
#define FIELD(name)       offsetof(struct options, name)

extern const struct cli_option_group swarm_options;

#endif
