/*
 * duck_words.c: passes strings to DuckDB as dictionary vectors.
 *
 * Module: duckdb. DuckDB then groups and compares each word once per vector. In
 * V2, only the Arrow importer makes such vectors; their type stays VARCHAR.
 */
#include "arrow_data.h"
#include "duck_extension.h"
#include "fault.h"

static void on_schema_release(struct ArrowSchema *schema) {
    schema->release = NULL;
}

static void create_importer(struct duck_call call, size_t vector_size,
                            duck_arrow_importer *importer) {
    struct ArrowSchema words = {
        .format = "U", .name = "", .release = on_schema_release};
    struct ArrowSchema codes = {.format = "C",
                                .name = "words",
                                .flags = ARROW_FLAG_NULLABLE,
                                .dictionary = &words,
                                .release = on_schema_release};
    struct ArrowSchema *columns = &codes;
    struct ArrowSchema table = {.format = "+s",
                                .name = "",
                                .n_children = 1,
                                .children = &columns,
                                .release = on_schema_release};

    duck.arrow_importer_create(call.context, &table, vector_size, importer,
                               call.error);
}

static int make_indices(const struct duck_slice *slice,
                        struct ArrowArray *out) {
    const uint32_t *codes =
        (const uint32_t *)slice->cells->values + slice->first;
    const uint8_t *present = slice->cells->present;
    size_t count = slice->count;
    struct qres_buffer buffer = {0};
    uint8_t *indices;
    int result;

    _Static_assert(DUCK_WORDS_MAX <= UINT8_MAX, "an index is one byte");
    RETURN_IF_ERROR(qres_buffer_put(&buffer, NULL, count));
    indices = buffer.data;
    for (size_t i = 0; i < count; i++) {
        indices[i] = (uint8_t)codes[i];
    }
    result = arrow_array_adopt(
        &buffer, present != NULL ? present + slice->first / 8 : NULL, count,
        out);
    qres_buffer_free(&buffer);
    return result;
}

/* The vector may outlive the batch, so the array owns copies. */
static int make_coded_array(const struct duck_slice *slice,
                            struct ArrowArray *out) {
    static const struct arrow_type text = {.layout = ARROW_LAYOUT_OFFSETS,
                                           .width = 8,
                                           .kind = QRES_TEXT,
                                           .factor = 1};
    const struct batch_column *words = slice->words;
    const struct qres_cells strings = {words->values.data, NULL,
                                       words->ends.items};
    struct ArrowArray dictionary = {0};
    int result;

    RETURN_IF_ERROR(arrow_array_make_batch(slice->count, 1, out));
    RETURN_IF_ERROR(make_indices(slice, out->children[0]));
    result = arrow_array_make(&text, &strings, batch_column_rows(words),
                              &dictionary);
    if (result == QRES_OK) {
        result = arrow_array_attach(out->children[0], &dictionary);
    }
    arrow_array_release(&dictionary);
    return result;
}

bool duck_words_import(struct duck_call call, const struct duck_slice *batch,
                       size_t vector_size, duck_arrow_importer *importer) {
    struct ArrowArray array = {0};

    if (*importer == NULL) {
        create_importer(call, vector_size, importer);
    }
    if (duck_check_memory(call, make_coded_array(batch, &array)) &&
        !duck_has_failed(call)) {
        duck.arrow_importer_append(*importer, &array, true, true, call.error);
    }
    arrow_array_release(&array);
    return !duck_has_failed(call);
}

bool duck_words_pass(struct duck_call call, duck_arrow_importer importer,
                     duck_vector vector) {
    duck_data_chunk chunk = NULL;
    duck_vector imported = NULL;

    if (duck.arrow_importer_next_chunk(importer, &chunk, call.error) == 0 &&
        duck.data_chunk_get_vector(chunk, 0, &imported, call.error) == 0) {
        duck.vector_reference(vector, imported, call.error);
    }
    duck.data_chunk_destroy(&chunk);
    return !duck_has_failed(call);
}
