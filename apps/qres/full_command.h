/*
 * full_command.h: hands a command to another installation of qres.
 *
 * Program: qres. A wheel with only the file tools precedes a complete qres on
 * the PATH. Installing the Python package must not remove commands.
 */
#ifndef QRES_FULL_COMMAND_H
#define QRES_FULL_COMMAND_H

/*
 * If this program was found through the PATH, replaces the process by the next
 * program of that name. Otherwise, or if there is none, returns.
 */
void full_command_run(const char **argv);

#endif
