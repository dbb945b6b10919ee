/*
 * recorded_names.h: which directory entries are tables, and in which order.
 *
 * Module: file/wal. Spec: spec/table.md 9. Every reader that lists the files of
 * a stream follows this rule, so that all return the same rows.
 */
#ifndef QRES_FILE_RECORDED_NAMES_H
#define QRES_FILE_RECORDED_NAMES_H

#include <stdbool.h>
#include <stddef.h>

/*
 * The length of the prefix of `path` that names its table: "a.qres-tail" is
 * the write-ahead log of "a.qres", which may not exist yet.
 */
size_t recorded_name_size(const char *path);
/*
 * Orders the paths of tables like strcmp, except that the parts of a day
 * follow by number: 2026-12-20.qres, 2026-12-20.2.qres, 2026-12-20.10.qres.
 */
int recorded_name_compare(const char *left, const char *right);
/*
 * Whether a listed table has nothing to read: it has been deleted, or it is
 * only a write-ahead log without rows. False if that cannot be determined, so
 * that opening the table reports the cause.
 */
bool recorded_is_absent(const char *path);

#endif
