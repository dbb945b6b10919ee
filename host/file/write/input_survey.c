/*
 * input_survey.c: what an input of compress, append, join or merge is.
 *
 * Module: file/write.
 */
#include "input_survey.h"

#include <string.h>

#include "base_platform.h"
#include "fault.h"
#include "format_table.h"
#include "qres/file.h"
#include "text_csv.h"

struct input_survey input_survey_bytes(struct qres_cell first) {
    return (struct input_survey){.kind = source_detect(first.text, first.size),
                                 .is_stored = first.size >= QRES_MAGIC_SIZE &&
                                              qres_magic_check(first.text) !=
                                                  QRES_E_DATA};
}

int input_survey_read(struct input_survey *survey, struct input_start *start,
                      struct text_encoding *encoding, struct fault *fault) {
    struct qres_cell first = {start->bytes, 0};

    RETURN_IF_ERROR(input_read(start->in, start->bytes, INPUT_START_SIZE,
                               &first.size, fault));
    start->size = first.size;
    *survey = input_survey_bytes(first);
    /* Small 16-bit numbers resemble UTF-16. */
    if (encoding == NULL || survey->kind == SOURCE_TYPED) {
        return QRES_OK;
    }
    RETURN_IF_ERROR(text_encoding_find_utf16(encoding, first, fault));
    if (encoding->kind >= ENCODING_UTF16) {
        *survey = (struct input_survey){.kind = SOURCE_CSV};
    }
    return QRES_OK;
}

struct input_survey input_survey_path(const char *path) {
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
    if (input_read(&in, bytes, sizeof bytes, &first.size, &ignored) ==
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
