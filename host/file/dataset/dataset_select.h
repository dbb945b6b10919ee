/*
 * dataset_select.h: recognises tables and their copies in a directory.
 *
 * Module: file/dataset. Spec: spec/inference.md 9.
 */
#ifndef QRES_HOST_DATASET_SELECT_H
#define QRES_HOST_DATASET_SELECT_H

#include <stdbool.h>

/* False for the base names of documents, scripts and temporary files. */
bool dataset_may_name_table(const char *name);

enum dataset_match {
    DATASET_DIFFERENT, /* or one of the files is unreadable */
    DATASET_PREFIX,    /* more rows or damage follow the source's bytes */
    DATASET_IDENTICAL
};

/* Compares the bytes that a .qres file restores with an unpacked `source`. */
enum dataset_match dataset_match_source(const char *compressed,
                                        const char *source, const char *prior);

#endif
