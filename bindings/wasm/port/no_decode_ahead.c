/*
 * no_decode_ahead.c: decode_ahead.c for one thread, which decodes on demand.
 *
 * Bindings: wasm.
 */
#include "file_reader.h"

int decode_ahead_is_full(const struct decode_ahead *ahead) {
    (void)ahead;
    return 1;
}
void decode_ahead_clear(struct decode_ahead *ahead) {
    (void)ahead;
}
int decode_ahead_add(struct decode_ahead *ahead,
                     const struct qres_schema *schema,
                     const struct qres_group_view *group, uint64_t offset) {
    (void)ahead;
    (void)schema;
    (void)group;
    (void)offset;
    return 0;
}
void decode_ahead_run(struct decode_ahead *ahead, const uint8_t *bytes,
                      uint64_t offset) {
    (void)ahead;
    (void)bytes;
    (void)offset;
}
const struct decoded_page *decode_ahead_find(struct decode_ahead *ahead,
                                             uint64_t offset) {
    (void)ahead;
    (void)offset;
    return NULL;
}
void decode_ahead_close(struct decode_ahead *ahead) {
    (void)ahead;
}
