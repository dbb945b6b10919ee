/*
 * arrow_source.h: reads one column of an Arrow stream as cells.
 *
 * Module: table/format. Functions return 0, or a fault that names the column.
 */
#ifndef QRES_ARROW_SOURCE_H
#define QRES_ARROW_SOURCE_H

#include "arrow_abi.h"
#include "arrow_type.h"
#include "arrow_values.h"
#include "fault.h"

struct arrow_source {
    const char *name;
    struct arrow_type type;  /* of the values */
    struct arrow_type index; /* if has_dictionary */
    bool has_dictionary;
    struct arrow_dictionary categories;
    struct batch_column rows; /* converted and not yet written */
};

/* Rows of one column of a record batch. */
struct arrow_slice {
    const struct ArrowArray *array;
    const uint8_t *parent_present; /* validity of the batch; or NULL */
    uint64_t first;                /* includes the offset of the batch */
    uint64_t count;
    uint64_t row; /* of `first` in the stream, for messages */
};

/* Checks the lengths and buffers. It must precede the other functions. */
int arrow_source_check(const struct arrow_source *source,
                       const struct arrow_slice *slice, struct fault *fault);
/* Adds the values of a dictionary to source->categories. */
int arrow_source_list(struct arrow_source *source,
                      const struct ArrowArray *dictionary, struct fault *fault);
/* Points `cells` into the array, and returns false if that is not possible. */
bool arrow_source_borrow(const struct arrow_source *source,
                         const struct arrow_slice *slice,
                         struct qres_cells *cells);
/* Appends the rows to source->rows. */
int arrow_source_convert(struct arrow_source *source,
                         const struct arrow_slice *slice, struct fault *fault);

#endif
