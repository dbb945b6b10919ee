/*
 * verify.h: verifies the checksums, pages and indexes of a file.
 *
 * Module: file/read.
 */
#ifndef QRES_HOST_VERIFY_H
#define QRES_HOST_VERIFY_H

#include <stddef.h>
#include <stdint.h>

#include "base_platform.h"
#include "fault.h"
#include "page_directory.h"
#include "source_format.h"
#include "table_restorer.h"
#include "typed_table.h"

struct progress;

#define FAULTS_MAX 20

#define SEEN_MAX 256 /* groups that an INDEX may name */

/* What an INDEX must say of a group. */
struct seen_group {
    struct qres_index_group place;
    ARRAY(struct qres_index_column) columns;
};

/*
 * Several checks of one file can divide its listed row groups. Together they
 * tell only whether the file has a fault, and they all stop at the first.
 */
struct shared_groups {
    struct platform_mutex lock;
    uint64_t next_offset; /* earlier row groups are taken */
    bool has_fault;
};

struct check {
    struct shared_groups *shared; /* or NULL */
    struct qres_crew crew;        /* decodes pages; zeroed: no threads */
    struct file_reader reader;
    struct page_directory directory;
    struct file_chunk chunk;
    struct fault faults[FAULTS_MAX];
    size_t fault_count;
    struct seen_group groups[SEEN_MAX]; /* the last ones, in turn */
    size_t group_count;                 /* since the last INDEX */
    uint64_t index_offset;              /* of the last INDEX */
    ARRAY(int64_t) cells;
    struct source_format source;
    struct table_restorer table; /* SOURCE_CSV */
    struct typed_table typed;    /* SOURCE_TYPED */
    struct qres_table_decoder *text;
    uint64_t rows;
    uint64_t group_total;
    uint64_t page_total;
};

/*
 * Reads the whole file; faults gather in `check`. `prior` is for a file that
 * names it, or NULL.
 */
void check_all(struct check *check, struct input *in,
               const struct qres_prior *prior, const struct progress *progress);
void check_note(struct check *check, const struct fault *fault);
void check_close(struct check *check);

#endif
