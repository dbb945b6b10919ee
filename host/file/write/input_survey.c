/*
 * input_survey.c: what an input of compress, append, join or merge is.
 *
 * Module: file/write.
 */
#include "input_survey.h"

#include <string.h>
#include <strings.h>

#include "base_platform.h"
#include "fault.h"
#include "format_table.h"
#include "qres/file.h"
#include "text_csv.h"

int input_open_rows(struct input *in, const char *path, struct fault *fault) {
    int result;

    RETURN_IF_ERROR(input_open(in, path, fault));
    result = input_unpack(in, fault);
    foreign_advise_csv(fault);
    return result;
}

struct input_survey input_survey_bytes(struct qres_cell first) {
    struct input_survey survey = {.kind =
                                      source_detect(first.text, first.size)};

    survey.is_stored = first.size >= QRES_MAGIC_SIZE &&
                       qres_magic_check(first.text) != QRES_E_DATA;
    if (survey.kind == SOURCE_TYPED) {
        survey.imported = format_of_content(first.text, first.size);
    }
    return survey;
}

int input_survey_read(struct input_survey *survey, struct input_start *start,
                      struct text_encoding *encoding, struct fault *fault) {
    struct qres_cell first = {start->bytes, 0};

    RETURN_IF_ERROR(input_read(start->in, start->bytes, INPUT_START_SIZE,
                               &first.size, fault));
    start->size = first.size;
    *survey = input_survey_bytes(first);
    /* Small 16-bit numbers resemble UTF-16. */
    if (encoding == NULL || survey->imported != NULL) {
        return QRES_OK;
    }
    RETURN_IF_ERROR(text_encoding_find_utf16(encoding, first, fault));
    if (encoding->kind >= ENCODING_UTF16) {
        *survey = (struct input_survey){.kind = SOURCE_CSV};
    }
    return QRES_OK;
}

struct input_survey input_survey_path(const char *path) {
    const char *dot = strrchr(path, '.');
    const struct format_entry *packed =
        dot != NULL && strcasecmp(dot, ".gz") == 0
            ? format_of_name(path, (size_t)(dot - path))
            : NULL;
    uint8_t bytes[FORMAT_DETECT_SIZE];
    struct qres_cell first = {bytes, 0};
    struct input_survey survey = {0};
    struct platform_status status;
    struct fault ignored = {0};
    struct input in;

    if (strcmp(path, "-") == 0 || platform_stat(path, &status) != 0 ||
        status.kind != PLATFORM_REGULAR ||
        input_open(&in, path, &ignored) != QRES_OK) {
        return survey;
    }
    if (packed != NULL && packed->read != NULL) {
        survey =
            (struct input_survey){.kind = SOURCE_TYPED, .imported = packed};
    } else if (input_read(&in, bytes, sizeof bytes, &first.size, &ignored) ==
               QRES_OK) {
        survey = input_survey_bytes(first);
    }
    input_close(&in);
    return survey;
}

const char *input_survey_noun(enum source_kind kind) {
    static const char *const nouns[] = {
        "raw samples", "a NumPy array",
        "CSV", [SOURCE_TYPED] = "a binary table"};

    return nouns[kind];
}
