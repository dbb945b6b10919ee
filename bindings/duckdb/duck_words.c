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

static void create_importer(struct duck_call call,
                            duck_arrow_importer *importer) {
    struct ArrowSchema words = {
        .format = "U", .name = "", .release = on_schema_release};
    struct ArrowSchema codes = {.format = "I",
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

    duck.arrow_importer_create(call.context, &table, 0, importer, call.error);
}

/* The vector may outlive the batch, so the array owns copies. */
static int make_coded_array(const struct duck_slice *slice,
                            struct ArrowArray *out) {
    const struct batch_column *words = slice->words;
    const uint8_t *present = slice->cells->present;
    const struct qres_cells strings = {words->values.data, NULL,
                                       words->ends.items};
    const struct qres_cells codes = {
        (const uint32_t *)slice->cells->values + slice->first,
        present != NULL ? present + slice->first / 8 : NULL, NULL};
    struct ArrowArray dictionary = {0};
    struct arrow_type index;
    struct arrow_type text;
    int result;

    (void)arrow_type_parse("I", &index);
    (void)arrow_type_parse("U", &text);
    RETURN_IF_ERROR(arrow_array_make_batch(slice->count, 1, out));
    RETURN_IF_ERROR(
        arrow_array_make(&index, &codes, slice->count, out->children[0]));
    result = arrow_array_make(&text, &strings, batch_column_rows(words),
                              &dictionary);
    if (result == QRES_OK) {
        result = arrow_array_attach(out->children[0], &dictionary);
    }
    arrow_array_release(&dictionary);
    return result;
}

bool duck_words_pass(struct duck_call call, const struct duck_slice *slice,
                     duck_vector vector, duck_arrow_importer *importer) {
    struct ArrowArray array = {0};
    duck_data_chunk chunk = NULL;
    duck_vector imported = NULL;

    if (*importer == NULL) {
        create_importer(call, importer);
    }
    if (make_coded_array(slice, &array) != QRES_OK) {
        duck_fail(call, DUCK_ERROR_RESOURCE_OUT_OF_MEMORY,
                  "qres: out of memory");
    } else if (!duck_has_failed(call) &&
               duck.arrow_importer_append(*importer, &array, true, true,
                                          call.error) == 0 &&
               duck.arrow_importer_next_chunk(*importer, &chunk, call.error) ==
                   0 &&
               duck.data_chunk_get_vector(chunk, 0, &imported, call.error) ==
                   0) {
        duck.vector_reference(vector, imported, call.error);
    }
    duck.data_chunk_destroy(&chunk);
    arrow_array_release(&array);
    return !duck_has_failed(call);
}
