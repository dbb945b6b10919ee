/*
 * database_files.h: what the files behind databases.h share.
 *
 * Module: store/archive. Spec: spec/database_catalog.md.
 */
#ifndef QRES_DATABASE_FILES_H
#define QRES_DATABASE_FILES_H

#include "checked_file.h"
#include "databases.h"

/* False unless `word` is the escaped form of a name. */
bool database_name_decode(const char *word, char name[DATABASE_NAME_SIZE]);
void database_name_copy(char out[DATABASE_NAME_SIZE], const char *name);

/* As database_find(), but it also finds a dropped database. */
struct database *database_find_entry(const struct database_catalog *catalog,
                                     const char *name);
/*
 * Adds a policy unless it exists, and its database if that is missing. The
 * first policy of a database is its default. Returns 0 or QRES_E_MEMORY.
 */
int database_catalog_add(struct database_catalog *catalog, const char *database,
                         const struct policy *policy);
/* The policy that a write creates. */
struct policy database_unlimited_policy(const char *name);

/* Fills an empty catalog. Returns 0, QRES_E_DATA or QRES_E_MEMORY. */
int database_catalog_parse(struct database_catalog *catalog,
                           struct qres_cell text);
/* Returns 0 or QRES_E_MEMORY. */
int database_catalog_print(const struct database_catalog *catalog,
                           struct qres_buffer *text);
/* Stores that text. The caller holds the lock. */
int database_catalog_save(const struct database_catalog *catalog,
                          struct qres_cell text, struct fault *fault);
/* False if the text of an owner file is damaged. */
bool stream_owner_parse(struct qres_cell text, struct stream_owner *owner);

#endif
