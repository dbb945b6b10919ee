/*
 * dataset_reader.h: what the language bindings need beyond qres-scan.h.
 *
 * Module: file/dataset.
 */
#ifndef QRES_DATASET_READER_H
#define QRES_DATASET_READER_H

#include "qres-scan.h"
#include "scan_reader.h"

/* Of a selection, only the members that struct qres_query also has apply. */
struct scan_source dataset_scan_source(const struct qres_dataset *dataset);

struct dataset_member {
    void *context; /* of its qres_input */
    uint64_t row_count;
    uint64_t field_count;
    uint32_t names_checksum;
    uint32_t layout; /* see dataset_checksum_layout */
};

struct dataset_member dataset_member_at(const struct qres_dataset *dataset,
                                        size_t index);

/* Whether rows may have been appended after the categories were stored. */
bool dataset_may_have_grown(const struct qres_file *file);
/*
 * A checksum of the note and the declared columns, so that a binding examines
 * only one of many similar files.
 */
uint32_t dataset_checksum_layout(const struct qres_file *file);

/*
 * Like qres_file_groups, but ignores the row range.
 *
 *   statistics  out  [group_count] for each listed row group, of the column of
 *                    the first filter; or NULL
 */
int dataset_list_groups(const struct qres_dataset *dataset,
                        const struct qres_selection *selection,
                        struct qres_row_group *groups,
                        struct qres_statistics *statistics, uint64_t *count,
                        struct qres_error *error);

#endif
