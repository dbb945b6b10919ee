/*
 * files_hints.c: a file's own copy of the caller's struct qres_text_hints.
 *
 * Module: file/library.
 */
#include "files_hints.h"

#include "files_door.h"
#include "foreign_format.h"

#include <stdlib.h>
#include <string.h>

#include "native_only.h"

static bool copy_hint(const char *text, char **copy) {
    *copy = text != NULL ? strdup(text) : NULL;
    return text == NULL || *copy != NULL;
}

int files_hints_copy(struct files_hints *hints,
                     const struct qres_text_hints *given, struct fault *fault) {
    struct text_encoding encoding;
    uint64_t later = 0;

    if (!NATIVE_ONLY(given != NULL)) {
        return QRES_OK;
    }
    for (size_t i = 0; i < sizeof given->later / sizeof given->later[0]; i++) {
        later |= given->later[i];
    }
    if (later != 0 || given->skip > UINT32_MAX) {
        return fault_set(
            fault, QRES_E_ARG,
            "hints: later must be 0, and skip must fit in 32 bits");
    }
    if (text_encoding_choose(&encoding, given->encoding, fault) != QRES_OK) {
        return fault->result;
    }
    hints->skip = (uint32_t)given->skip;
    return copy_hint(given->header, &hints->header) &&
                   copy_hint(given->encoding, &hints->encoding) &&
                   copy_hint(given->column_types, &hints->column_types)
               ? QRES_OK
               : fault_set(fault, QRES_E_MEMORY, "out of memory");
}

bool files_hints_place_rows(const struct files_hints *hints) {
    return hints->header != NULL || hints->skip != 0;
}

struct input_choice files_hints_choice(const struct files_hints *hints,
                                       const struct input *text) {
    return (struct input_choice){
        .header = hints->header,
        .skip = hints->skip,
        .encoding = hints->encoding != NULL ? hints->encoding : text->encoding};
}

void files_hints_free(struct files_hints *hints) {
    free(hints->header);
    free(hints->encoding);
    free(hints->column_types);
}

void files_notice_markup(const struct qres_file *file) {
    const char *advice = foreign_markup_advice(&file->in);
    char named[400];

    if (advice != NULL) {
        files_notice(file, foreign_name_files(advice, file->name, NULL, named,
                                              sizeof named));
    }
}
