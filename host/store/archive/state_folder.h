/*
 * state_folder.h: where a recorder keeps all it has.
 *
 * Module: store/archive.
 */
#ifndef QRES_STATE_FOLDER_H
#define QRES_STATE_FOLDER_H

/*
 * `given`, or $QRES_STATE, or /var/lib/qres for root and else
 * ~/.local/state/qres; allocated. NULL without memory.
 */
char *state_folder(const char *given);

#endif
