/*
 * forward_child.h: the process that sends to one target.
 *
 * Module: recorder/source. Its standard input is a socket to the recorder.
 * It writes each struct forward_report there. A byte from the recorder asks for
 * a last round, and the end of the input stops it, also if the recorder
 * crashed.
 */
#ifndef QRESD_FORWARD_CHILD_H
#define QRESD_FORWARD_CHILD_H

#include "forward_target.h"

/* STATE, SITE, and each enum forward_option or "". */
#define FORWARD_CHILD_OPTION         "--forward-archive"
#define FORWARD_CHILD_ARGUMENT_COUNT (2 + FORWARD_OPTION_COUNT)

/* Returns the exit code. The process must ignore SIGPIPE. */
int forward_child_run(char **arguments);

#endif
