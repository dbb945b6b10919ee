/*
 * fuzz_encoding.c: any bytes as text in each character encoding.
 *
 * Tests: fuzz of text/encoding. Every layer is reversible wherever the text is
 * split, and conversion always gives valid UTF-8.
 */
#include <string.h>

#include "fuzz.h"
#include "text_encoding.h"

typedef int layer_step(struct text_layer_state *layer, struct qres_cell text,
                       bool is_last, struct qres_buffer *out);

static struct qres_buffer run(layer_step *step, uint8_t kind,
                              struct qres_cell text, size_t piece) {
    struct text_layer_state layer = {.kind = kind};
    struct qres_buffer out = {0};

    for (; text.size > piece; text.text += piece, text.size -= piece) {
        FUZZ_REQUIRE(step(&layer, (struct qres_cell){text.text, piece}, false,
                          &out) == QRES_OK);
    }
    FUZZ_REQUIRE(step(&layer, text, true, &out) == QRES_OK);
    return out;
}

static void check_layer(uint8_t kind, struct qres_cell text) {
    struct qres_buffer stored =
        run(text_layer_apply, kind, text, 1 + text.size % 7);
    struct qres_buffer restored =
        run(text_layer_remove, kind,
            (struct qres_cell){stored.data, stored.size}, 1 + text.size % 5);
    struct qres_buffer corrupt = run(text_layer_remove, kind, text, 3);

    FUZZ_REQUIRE(restored.size == text.size);
    FUZZ_REQUIRE(text.size == 0 ||
                 memcmp(restored.data, text.text, text.size) == 0);
    qres_buffer_free(&stored);
    qres_buffer_free(&restored);
    qres_buffer_free(&corrupt);
}

static void check_conversion(struct text_encoding encoding,
                             struct qres_cell text) {
    struct text_converter converter = {.encoding = encoding};
    struct qres_buffer out = {0};

    FUZZ_REQUIRE(text_to_utf8(&converter, text, &out) == QRES_OK);
    FUZZ_REQUIRE(text_is_utf8((struct qres_cell){out.data, out.size}));
    text_converter_close(&converter);
    qres_buffer_free(&out);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size) {
    static const uint8_t kinds[] = {ENCODING_UTF8, ENCODING_WINDOWS_1252,
                                    ENCODING_SHIFT_JIS, ENCODING_UTF16LE};
    const struct qres_cell text = {data, size};
    struct encoding_survey survey = {0};

    for (uint8_t kind = 0; kind < TEXT_LAYER_COUNT; kind++) {
        check_layer(kind, text);
    }
    for (size_t i = 0; i < sizeof kinds; i++) {
        check_conversion(
            (struct text_encoding){.kind = kinds[i], .is_given = true}, text);
    }
    encoding_survey_add(&survey, text);
    FUZZ_REQUIRE((survey.legacy == 0) == text_is_utf8(text));
    check_conversion(encoding_guess(&survey), text);
    (void)encoding_guess_utf16(text);
    return 0;
}
