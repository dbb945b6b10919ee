/*
 * merge_directory.h: one change to the files of a directory.
 *
 * Module: file/dataset. Private to this module. Spec: spec/inference.md 10.4.
 */
#ifndef QRES_HOST_MERGE_DIRECTORY_H
#define QRES_HOST_MERGE_DIRECTORY_H

#include "merge_journal.h"
#include "merge_routes_private.h"

/* A notice that the merges of several files may give. */
struct file_notice {
    const char *path; /* of the first one */
    size_t count;
};

struct directory_merge {
    struct merge_job *merge;
    struct qres_dataset *dataset;
    struct routes routes;
    struct journal journal;
    size_t model; /* the file whose columns and format a new one gets */
    ARRAY(const char *) paths; /* of the inputs of the next merge */
    ARRAY(struct merge_member *) members;
    struct name_table identities; /* of the stored files and the inputs */
    struct time_span deleted;
    struct name_table texts;
    ARRAY(struct file_notice) notices; /* [texts.count] */
};

/* ---- merge_directory.c -------------------------------------------------- */

/* Applies the request to the directory `root`. */
int merge_directory(struct merge_job *merge);
/* These add inputs for the next directory_open_part. */
int directory_add_member(struct directory_merge *task,
                         struct merge_member *member);
int directory_add_pieces(struct directory_merge *task,
                         const struct routed_file *file);
/* Merges the members that were added, and removes them. */
int directory_open_part(struct directory_merge *task, struct merge_share *share,
                        struct qres_merge_plan plan, struct merge_job **part);
/* Refuses a file that the journal cannot replace, or create if it `is_new`. */
int directory_check_place(struct merge_job *merge, const char *path,
                          bool is_new);

/* ---- merge_duplicates.c ------------------------------------------------- */

/* Fills in the `duplicates` of the files and pieces that repeat each other. */
int directory_find_duplicates(struct directory_merge *task);

/* ---- merge_compaction.c ------------------------------------------------- */

/* Equal for files that can be joined as they are; 0 for one that cannot. */
uint32_t merge_checksum_dialect(const struct qres_file *file);
/* Prepares the joined files, and adds them and their parts to the journal. */
int directory_compact(struct directory_merge *task);

#endif
