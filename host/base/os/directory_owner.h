/*
 * directory_owner.h: keeps root from leaving its files in a service's state.
 *
 * Module: base/os. It changes the whole process, so only programs call it.
 */
#ifndef QRES_DIRECTORY_OWNER_H
#define QRES_DIRECTORY_OWNER_H

#include "fault.h"

/*
 * If the process is root and another user owns the state directory, the process
 * becomes that user for good. Otherwise, or if it is missing, nothing changes.
 *
 * The owner may be unable to search a parent, as with systemd's DynamicUser.
 * The process then enters the directory, and `state` is overwritten with ".".
 * After an error, the caller must not write.
 */
int directory_owner_adopt(char *state, struct fault *fault);

#endif
