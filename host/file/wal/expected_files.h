/*
 * expected_files.h: witnesses, which reveal the loss of single state files.
 *
 * Module: file/wal. Spec: spec/damage.md 2.1. A witness is written after its
 * file is durable, without a sync, and is durably removed before that file. A
 * crash can therefore lose a witness, but never leaves a wrong one.
 */
#ifndef QRES_HOST_EXPECTED_FILES_H
#define QRES_HOST_EXPECTED_FILES_H

#include "base_collections.h"

#define WITNESS_DIRECTORY "manifest/files"
#define WITNESS_PATH      "%s/" WITNESS_DIRECTORY "/%s"
#define WITNESS_LOST      "~" /* follows the name once the loss is final */

/* With EXPECTED_NONE, the functions below do nothing and succeed. */
enum expected_kind {
    EXPECTED_NONE,
    EXPECTED_LOG,
    EXPECTED_POSITION,
    EXPECTED_TAIL,
    EXPECTED_ROLLUP
};

/* `name` is a path below the state directory. */
enum expected_kind expected_kind_of(const char *name);

/* Gives a durable file a witness, if possible and unless it has one. */
void expected_add(enum expected_kind kind, const char *path);
/* Notes the durable size of a log. */
void expected_grow_log(const char *path, uint64_t size);
/* Notes durable rows at that offset of a tail's text. */
void expected_grow_tail(const char *path, uint64_t offset,
                        struct qres_cell rows);
/* After a checkpoint has synced the tail of a day file: notes all its rows. */
void expected_confirm_tail(const char *day_path, uint64_t link);

/* Whether the file lacks what its witness describes. It needs no lock. */
bool expected_is_missed(enum expected_kind kind, const char *path);
/* Whether a tail was begun beside a day file, whose rows it therefore lacks. */
bool expected_follows_day(const char *tail);
/* Makes a loss final. Precedes anything that could hide it. */
void expected_settle(enum expected_kind kind, const char *path);
/* Precedes removing or emptying the file. Sets errno if it returns false. */
bool expected_remove(enum expected_kind kind, const char *path);
/* The same for a directory below `state`, including its final losses. */
bool expected_remove_all(const char *state, const char *directory);

#endif
