/*
 * forward_group.c: a compressed row group without the framing of a file.
 *
 * Module: replica/forward. Spec: spec/forwarding.md 3.
 */
#include "replica_forward_private.h"

#include <stdbool.h>
#include <stdlib.h>

#include "qres/codec.h"

/* A receiver decodes on its event loop, so slower levels are excluded. */
#define LEVEL           QRES_LEVEL_EDGE
#define LINKED_ROWS_MIN 64 /* fewer rows do not pay for references */
#define COLUMN_SIZE_MAX 96 /* bytes of a schema entry without its alphabet */

_Static_assert(QRES_PAGE_WORK_SIZE_AT(1, LEVEL) >= QRES_DETECT_WORK_SIZE &&
                   QRES_PAGE_WORK_SIZE_AT(1, LEVEL) >= QRES_LINK_WORK_SIZE,
               "all steps share the working memory");

struct qres_cell forward_take_text(struct qres_reader *in) {
    size_t size = qres_reader_size(in, in->size);
    const uint8_t *text = qres_reader_bytes(in, size);

    return text != NULL ? (struct qres_cell){text, size}
                        : (struct qres_cell){(const uint8_t *)"", 0};
}

int forward_group_init(struct forward_group *group, size_t row_count,
                       uint32_t column_count) {
    size_t count = row_count * column_count;

    *group = (struct forward_group){row_count, column_count, .work = NULL};
    if (count == 0) {
        return QRES_E_ARG;
    }
    group->columns = calloc(column_count, sizeof *group->columns);
    group->cells = calloc(count, sizeof *group->cells);
    group->alphabets = malloc((count + QRES_ALPHABET_MAX) * sizeof(int64_t));
    group->signals = calloc(count, sizeof *group->signals);
    group->work = malloc(QRES_PAGE_WORK_SIZE_AT(row_count, LEVEL));
    if (group->columns == NULL || group->cells == NULL ||
        group->alphabets == NULL || group->signals == NULL ||
        group->work == NULL) {
        return QRES_E_MEMORY;
    }
    for (uint32_t i = 0; i < column_count; i++) {
        group->columns[i].type = QRES_TYPE_I64;
    }
    return QRES_OK;
}

void forward_group_free(struct forward_group *group) {
    free(group->columns);
    free(group->cells);
    free(group->alphabets);
    free(group->signals);
    free(group->work);
}

static int16_t *signal_of(const struct forward_group *group, uint32_t index) {
    return group->signals + index * group->row_count;
}

static struct qres_page_links links_of(const struct forward_group *group,
                                       uint32_t index) {
    const struct qres_column *column = &group->columns[index];
    struct qres_page_links links = {.signal = signal_of(group, index)};

    for (unsigned i = 0; i < column->reference_count; i++) {
        links.references[i] = signal_of(group, column->references[i]);
    }
    return links;
}

/* ---- writing ------------------------------------------------------------ */

static struct qres_page_input input_of(const struct forward_group *group,
                                       uint32_t index) {
    return (struct qres_page_input){.column = &group->columns[index],
                                    .cells = forward_group_cells(group, index),
                                    .count = group->row_count,
                                    .level = LEVEL,
                                    .links = links_of(group, index)};
}

/* Leaves the page in `scratch`, and returns its size; 0 on an error. */
static size_t encode_page(const struct forward_group *group, uint32_t index,
                          const struct qres_buffer *scratch) {
    const struct qres_page_input input = input_of(group, index);
    struct qres_page_summary summary;

    return qres_page_encode(&input, group->work, scratch->data, scratch->size,
                            &summary) == QRES_OK
               ? summary.size
               : 0;
}

/* In a small group, an alphabet often costs more than it saves. */
static int choose_front(struct forward_group *group, uint32_t index,
                        const struct qres_buffer *scratch) {
    struct qres_column *column = &group->columns[index];
    struct qres_front *front = &column->front;
    const struct qres_page_input input = input_of(group, index);

    qres_front_detect((enum qres_type)column->type, input.cells, input.count,
                      front, group->alphabets + index * group->row_count,
                      group->work);
    if (front->alphabet_count != 0) {
        uint32_t count = front->alphabet_count;
        size_t size = encode_page(group, index, scratch);
        struct qres_writer out;

        qres_writer_init(&out, scratch->data, scratch->size);
        qres_alphabet_pack(front->alphabet, count, &out);
        front->alphabet_count = 0;
        if (encode_page(group, index, scratch) > size + out.position) {
            front->alphabet_count = count;
        }
    }
    return qres_page_signal(&input, group->work, signal_of(group, index));
}

/* Keeps the references of a run of columns that make their pages smaller. */
static void link_columns(struct forward_group *group, uint32_t first,
                         const struct qres_buffer *scratch) {
    struct qres_link_input input = {.rows = group->row_count, .first = first};

    for (; input.count < QRES_LINK_COLUMNS &&
           first + input.count < group->column_count;
         input.count++) {
        input.signals[input.count] = signal_of(group, first + input.count);
    }
    qres_columns_link(group->columns + first, &input, group->work);
    for (uint32_t i = first; i < first + input.count; i++) {
        uint8_t count = group->columns[i].reference_count;
        size_t size = count == 0 ? 0 : encode_page(group, i, scratch);

        group->columns[i].reference_count = 0;
        if (size != 0 && encode_page(group, i, scratch) > size + count + 1) {
            group->columns[i].reference_count = count;
        }
    }
}

/* A signal depends on the form of its page, so references are encoded first. */
static int write_pages(const struct forward_group *group,
                       const struct qres_schema *schema,
                       const struct qres_buffer *scratch,
                       struct qres_buffer *out) {
    for (unsigned depth = 0; depth <= QRES_DEPTH_MAX; depth++) {
        for (uint32_t i = 0; i < schema->column_count; i++) {
            size_t size;

            if (qres_schema_depth(schema, i) != depth) {
                continue;
            }
            size = encode_page(group, i, scratch);
            RETURN_IF_ERROR(
                size == 0 ? QRES_E_ARG
                          : qres_buffer_put_sized(out, scratch->data, size));
        }
    }
    return QRES_OK;
}

int forward_group_write(struct forward_group *group, struct qres_buffer *out) {
    const struct qres_schema schema = {.column_count = group->column_count,
                                       .columns = group->columns};
    struct qres_buffer scratch = {0};
    size_t size = 0;
    int result =
        qres_buffer_put(&scratch, NULL,
                        (group->row_count * sizeof(int64_t) + COLUMN_SIZE_MAX) *
                            group->column_count);

    for (uint32_t i = 0; i < group->column_count && result == QRES_OK; i++) {
        result = choose_front(group, i, &scratch);
    }
    for (uint32_t i = 0; i < group->column_count && result == QRES_OK &&
                         group->row_count >= LINKED_ROWS_MIN;
         i += QRES_LINK_COLUMNS) {
        link_columns(group, i, &scratch);
    }
    if (result == QRES_OK) {
        result = qres_schema_pack(&schema, scratch.data, scratch.size, &size);
    }
    if (result == QRES_OK) {
        result = qres_buffer_put_sized(out, scratch.data, size);
    }
    if (result == QRES_OK) {
        result = write_pages(group, &schema, &scratch, out);
    }
    qres_buffer_free(&scratch);
    return result;
}

/* ---- reading ------------------------------------------------------------ */

static int decode_page(struct forward_group *group, uint32_t index,
                       struct qres_cell page) {
    const struct qres_column *column = &group->columns[index];
    const struct qres_page_output output = {
        .column = column,
        .cells = forward_group_cells(group, index),
        .count = group->row_count,
        .level_end = LEVEL + 1,
        .links = links_of(group, index)};

    return column->type == QRES_TYPE_I64 || column->type == QRES_TYPE_F64
               ? qres_page_decode_linked(&output, page.text, page.size,
                                         group->work)
               : QRES_E_DATA;
}

int forward_group_read(struct forward_group *group, struct qres_reader *in) {
    const struct qres_schema_space space = {
        group->columns, group->column_count, group->alphabets,
        group->row_count * group->column_count};
    const struct qres_cell packed = forward_take_text(in);
    struct qres_schema schema;
    uint32_t count = 0;
    int result = qres_schema_unpack(&schema, &space, packed.text, packed.size);

    for (unsigned depth = 0; depth <= QRES_DEPTH_MAX; depth++) {
        for (uint32_t i = 0; result == QRES_OK && i < schema.column_count;
             i++) {
            if (qres_schema_depth(&schema, i) == depth) {
                result = decode_page(group, i, forward_take_text(in));
                count++;
            }
        }
    }
    return result == QRES_OK && count != group->column_count ? QRES_E_DATA
                                                             : result;
}
