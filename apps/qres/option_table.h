/*
 * option_table.h: shared by the files that define the options.
 *
 * Program: qres.
 */
#ifndef QRES_OPTION_TABLE_H
#define QRES_OPTION_TABLE_H

#include "options.h"

#define KNOWN_BY(command) (1u << COMMAND_##command)
#define ACTION(action)    (1u << ACTION_##action)
#define FIELD(name)       offsetof(struct options, name)

enum swarm_action {
    ACTION_CREATE,
    ACTION_RUN,
    ACTION_AVERAGE,
    ACTION_MODEL,
    ACTION_HISTORY,
    ACTION_ADD,
    ACTION_REPLACE,
    ACTION_INIT,
    ACTION_ROSTER,
    ACTION_COUNT
};

extern const struct cli_option_group swarm_options;
extern const struct cli_program swarm_program;

#endif
