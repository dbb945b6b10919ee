/*
 * files_encoding.c: warnings about the character encoding of a file.
 *
 * Module: library.
 */
#include <stdio.h>
#include <string.h>

#include "files_door.h"

/* Callers of the library know the option without its dashes. */
static void notify(const struct qres_file *file, const char *warning) {
    const char *option = strstr(warning, "--encoding");
    int size = option != NULL ? (int)(option - warning) : ENCODING_WARNING_SIZE;
    char text[ENCODING_WARNING_SIZE];

    (void)snprintf(text, sizeof text, "%.*s%s", size, warning,
                   option != NULL ? option + 2 : "");
    files_notice(file, text);
}

void files_warn_of_encoding(const struct qres_file *file, const char *text) {
    struct qres_file *self = file->self;

    /* The first warning stays, so that it can be read without the lock. */
    if (text[0] != '\0' && !atomic_exchange(&self->claims_warning, true)) {
        memcpy(self->encoding_warning, text, strlen(text) + 1);
        atomic_store(&self->has_warning, true);
        notify(file, text);
    }
}

void files_check_encoding(const struct qres_file *file,
                          const struct text_converter *converter) {
    char text[ENCODING_WARNING_SIZE];

    if (text_converter_warning(converter, text)) {
        files_warn_of_encoding(file, text);
    }
}

const char *qres_file_encoding_warning(const struct qres_file *file) {
    return atomic_load(&file->self->has_warning) ? file->encoding_warning
                                                 : NULL;
}
