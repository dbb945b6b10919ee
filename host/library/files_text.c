/*
 * files_text.c: how the text that a file was made from is written.
 *
 * Module: library.
 */
#include "files_text.h"

#include "files_door.h"

static bool is_made_from_text(const struct qres_file *file) {
    return file->has_printer && file->printer.source.kind == SOURCE_CSV;
}

struct time_key files_text_times(const struct qres_file *file) {
    const struct printer *printer = &file->printer;
    struct time_columns inferred;
    struct fault ignored = {0}; /* reading the rows reports it */

    if (is_made_from_text(file)) {
        return printer->times.key;
    }
    return file->has_printer && printer->source.kind == SOURCE_TYPED &&
                   !printer->typed_times.is_timestamp &&
                   typed_infer_times(file, &printer->typed_times.key, &inferred,
                                     &ignored) == QRES_OK
               ? inferred.key
               : (struct time_key){0};
}

char files_text_delimiter(const struct qres_file *file) {
    uint8_t delimiter =
        is_made_from_text(file) ? file->printer.table.dialect.separator : 0;

    return (char)(delimiter != 0 ? delimiter : ',');
}

char files_text_decimal_mark(const struct qres_file *file, uint32_t field) {
    const struct qres_meaning *meaning =
        is_made_from_text(file)
            ? file_meanings_of(&file->printer.meanings, field)
            : NULL;

    return meaning != NULL && meaning->comma ? ',' : '.';
}

const struct input *files_text_source(const struct qres_file *file) {
    return &file->in;
}
