/*
 * store_archive_private.h: declarations that only this module uses.
 *
 * Module: store/archive.
 */
#ifndef QRES_HOST_STORE_ARCHIVE_PRIVATE_H
#define QRES_HOST_STORE_ARCHIVE_PRIVATE_H

#include "databases.h"

struct continuous_list;

/* ==== Continuous list (continuous_list.c) ================================= */

/* The step of both after state_file_read(). It splits the text into lines. */
int continuous_list_parse(struct continuous_list *list,
                          const struct qres_buffer *text, bool is_runs);

/* ==== Stream name (stream_name.c) ========================================= */

/* The stored name for what a user typed: itself if valid, else its escape. */
bool stream_name_resolve(const char *typed, char out[STREAM_NAME_SIZE]);

/* ==== Database files ====================================================== */

/*
 * What the files behind databases.h share. Spec: spec/database_catalog.md.
 */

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

/* ==== Day manifest (day_manifest.c) ======================================= */

/* Updates the manifest for a new STATE/archive/STREAM/FILE, if possible. */
void day_manifest_add(const char *path);

/* ==== Stream catalog (stream_catalog.c) =================================== */

#define ARRIVALS_DIRECTORY "%s/arrivals/%s"
#define ARRIVAL_NAME       "/%.10s_%.10s"

#endif
