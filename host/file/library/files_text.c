/*
 * files_text.c: how the text that a file was made from is written.
 *
 * Module: file/library.
 */
#include "files_rows.h"

#include <stdio.h>

#include "native_only.h"
#include "open_file.h"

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

/* ---- names in an unknown encoding --------------------------------------- */

void files_check_encoding(const struct qres_file *file,
                          const struct table_encoding *encoding) {
    struct qres_file *self = file->self;
    char problem[ENCODING_PROBLEM_SIZE];

    /* The first warning stays, so that it can be read without the lock. */
    if (NATIVE_ONLY(encoding->suspects.count != 0) &&
        !atomic_exchange(&self->claims_warning, true)) {
        text_converter_problem(&encoding->converter, problem);
        (void)snprintf(self->encoding_warning, sizeof self->encoding_warning,
                       "the name of column %u %s",
                       (unsigned)encoding->suspects.items[0], problem);
        atomic_store(&self->has_warning, true);
        files_notice_options(file, file->encoding_warning);
    }
}

const char *qres_file_encoding_warning(const struct qres_file *file) {
    return atomic_load(&file->self->has_warning) ? file->encoding_warning
                                                 : NULL;
}
