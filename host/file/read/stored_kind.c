/*
 * stored_kind.c: the list of stored kinds.
 *
 * Module: file/read.
 */
#include "stored_kind.h"

#include "qres/file.h"

const struct stored_kind *stored_kind_of(enum source_kind kind) {
    static const struct stored_kind *const kinds[] = {
        &stored_raw, &stored_npy, &stored_text, [SOURCE_TYPED] = &stored_typed};

    QRES_ASSERT((size_t)kind < sizeof kinds / sizeof kinds[0] &&
                kinds[kind] != NULL);
    return kinds[kind];
}

double stored_kind_bound(enum source_kind kind,
                         const struct qres_column *column) {
    double bound = 0;

    return column->note_size != 0 &&
                   stored_kind_of(kind)->read_bound(column, &bound) ==
                       QRES_OK &&
                   bound > 0
               ? bound
               : 0;
}
