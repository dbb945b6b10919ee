/*
 * decoder_json.c: json_rows.c without its JSON parser.
 *
 * Bindings: wasm, decoder. decoder_columns.c refuses the objects that the full
 * module would parse.
 */
#include "json_table.h"
#include "text_table.h"

int qres_json_row_cut(const struct qres_dialect *dialect, struct qres_cell row,
                      struct qres_buffer *text, struct qres_span *spans) {
    (void)dialect;
    (void)row;
    (void)text;
    (void)spans;
    return QRES_E_RANGE;
}
