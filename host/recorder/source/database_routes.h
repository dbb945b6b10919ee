/*
 * database_routes.h: remembers which stream gets the rows of a database.
 *
 * Module: recorder/source. Spec: spec/database_catalog.md 1. A *writer* is the
 * number of a database and policy in this run; 0 stands for no database.
 */
#ifndef QRESD_DATABASE_ROUTES_H
#define QRESD_DATABASE_ROUTES_H

#include "databases.h"
#include "name_table.h"

struct source;
struct source_set;

struct database_writer {
    struct stream_owner name;
    bool is_separate; /* otherwise its rows go to shared streams */
};

/* Zeroed is empty. */
struct database_routes {
    struct database_catalog catalog;
    int file; /* of the catalog; while it is open, its inode is not reused */
    bool has_file;
    bool is_loaded;
    bool must_separate;                    /* this could not be recorded yet */
    ARRAY(struct database_writer) writers; /* from writer 1 on */
    struct name_table keys;                /* a writer and a measurement */
    struct u32_array sources;              /* numbered like the keys */
};

/* Who wrote the series of a stream in a single namespace. Zeroed is empty. */
struct series_writers {
    struct u32_array writers; /* by series */
    uint64_t generation;      /* of the stream's numbering */
    bool has_warned;
};

/*
 * Records whether the databases are separate. Call it before anything else is
 * written to a new state directory.
 */
void database_routes_open(struct database_routes *routes, const char *state,
                          bool should_separate);
/* Logs the configured streams that will take a name over from a database. */
void database_routes_warn(const struct source_set *set);
/* Finds the writer of a request. Returns as database_begin_write(). */
int database_routes_select(struct database_routes *routes, const char *database,
                           const char *policy, uint32_t *writer,
                           struct fault *fault);
/* The source that was remembered, by number, or NAME_NONE. */
uint32_t database_routes_find(const struct database_routes *routes,
                              uint32_t writer, struct qres_cell measurement);
void database_routes_add(struct database_routes *routes, uint32_t writer,
                         struct qres_cell measurement, uint32_t source);
/* Forgets all remembered sources. */
void database_routes_clear(struct database_routes *routes);
const struct stream_owner *
database_routes_owner(const struct database_routes *routes, uint32_t writer);
/* Warns if another writer wrote one of the series of the stream's last row. */
void database_routes_note_row(struct source *source, uint32_t writer,
                              size_t field_count);
void database_routes_free(struct database_routes *routes);

#endif
