/*
 * forward_rows.c: rows on their way to a target, and their `site` tag.
 *
 * Module: replica/forward. Spec: spec/forwarding.md 1.2.
 */
#include "replica_forward_private.h"

#include "day_files.h"
#include "file_wal.h"
#include "qres/fix.h"
#include "row_batch.h"

#define SITE_TAG           "site"
#define PLAIN_RECEIPT_SIZE 34
#define PLAIN_HEAD_MAX     13 /* flags, time and the size of the key */

/* The rules for streams also make a site safe in paths and topics. */
bool forward_site_is_valid(struct qres_cell site) {
    char text[FORWARD_SITE_SIZE] = "";

    if (site.size == 0 || site.size >= sizeof text) {
        return false;
    }
    memcpy(text, site.text, site.size);
    return strlen(text) == site.size && archive_is_name(text);
}

unsigned forward_site_count(struct qres_cell key, const char *site) {
    struct series_key_reader reader;
    const struct qres_cell path =
        series_key_value(&reader, key, qres_cell_of(SITE_TAG));
    unsigned count = 0;

    for (size_t start = 0, end = 0; start < path.size; start = ++end) {
        while (end < path.size && path.text[end] != '/') {
            end++;
        }
        count += end != start && end - start == strlen(site) &&
                 memcmp(path.text + start, site, end - start) == 0;
    }
    return count;
}

int forward_rows_add_value(struct forward_rows *rows, struct qres_cell name,
                           const struct series_value *value) {
    uint32_t field;

    if (value->type == SERIES_NULL) {
        return QRES_OK;
    }
    field = name_table_add(&rows->fields, name);
    return field == NAME_NONE ? QRES_E_MEMORY
                              : row_set_add_value(&rows->set, field, value);
}

int forward_rows_add(struct forward_rows *rows, const struct series_row *row) {
    int result = row_set_add(&rows->set, row);

    for (size_t i = 0; i < row->field_count && result == QRES_OK; i++) {
        result = forward_rows_add_value(rows, row->fields[i].name,
                                        &row->fields[i].value);
    }
    return result;
}

static void add_site_tag(struct series_builder *builder, struct qres_cell key,
                         struct qres_cell site) {
    struct series_key_reader reader;
    const struct qres_cell previous =
        series_key_value(&reader, key, qres_cell_of(SITE_TAG));
    uint8_t path[FORWARD_SITE_SIZE + SERIES_KEY_MAX];
    size_t size = site.size;

    QRES_ASSERT(site.size < FORWARD_SITE_SIZE);
    memcpy(path, site.text, size);
    if (previous.size != 0) {
        path[size++] = '/';
        memcpy(path + size, previous.text, previous.size);
        size += previous.size;
    }
    series_builder_tag(builder, qres_cell_of(SITE_TAG),
                       (struct qres_cell){path, size});
}

int forward_rows_tagged(const struct forward_rows *rows, size_t index,
                        const char *site, struct series_builder *builder,
                        struct series_row *row, struct fault *fault) {
    const struct row_set *set = &rows->set;
    const struct set_row *stored = &set->rows.items[index];

    QRES_ASSERT(index < set->rows.count);
    *row = row_set_head(set, stored);
    row->has_own_time = series_row_can_merge(row);
    series_builder_reset(builder);
    series_builder_key(builder, row->key);
    add_site_tag(builder, row->key, qres_cell_of(site));
    for (uint32_t i = 0; i < stored->value_count; i++) {
        struct series_field field = forward_rows_field(
            rows, &set->values.items[stored->first_value + i]);

        series_builder_field(builder, field.name, field.value);
    }
    return series_builder_finish(builder, row, fault);
}

int forward_rows_batch(const struct forward_rows *rows, const char *site,
                       struct row_batch *batch, struct fault *fault) {
    struct series_builder builder = {0};
    int result = QRES_OK;

    for (size_t i = 0; i < rows->set.rows.count && result == QRES_OK; i++) {
        struct series_row row;

        result = forward_rows_tagged(rows, i, site, &builder, &row, fault);
        if (result == QRES_OK) {
            result = numbered_block_size(&batch->block) > SHARED_LOG_PAYLOAD_MAX
                         ? QRES_E_SPACE
                         : row_batch_put(batch, &row, fault);
        }
    }
    series_builder_free(&builder);
    return fault_code(fault, result);
}

/* An upper bound, from spec/series.md 2.2. */
static size_t bound_plain_fields(const struct forward_rows *rows,
                                 size_t index) {
    const struct set_row *row = &rows->set.rows.items[index];
    const struct packed_value *values = rows->set.values.items;
    bool is_repeated = index != 0 && row[-1].value_count == row->value_count;
    size_t names_size = 2;
    size_t size = 0;

    for (uint32_t i = 0; i < row->value_count; i++) {
        const struct packed_value *value = &values[row->first_value + i];
        const struct series_field field = forward_rows_field(rows, value);
        bool is_long = value->type != SERIES_FLOAT &&
                       qres_zigzag(field.value.integer) >> 56 != 0;

        is_repeated = is_repeated &&
                      values[row[-1].first_value + i].field == value->field &&
                      values[row[-1].first_value + i].type == value->type;
        names_size += 2 + field.name.size;
        size += value->type == SERIES_STRING ? 4 + field.value.text.size
                                             : 9u + 2u * is_long;
    }
    return is_repeated ? size : size + names_size;
}

bool forward_rows_fit(const struct forward_rows *rows, const char *site) {
    const struct row_set *set = &rows->set;
    size_t size = PLAIN_RECEIPT_SIZE;

    for (size_t i = 0; i < set->rows.count; i++) {
        size += PLAIN_HEAD_MAX + strlen("," SITE_TAG "=") + strlen(site) +
                name_table_at(&set->keys, set->rows.items[i].key).size +
                bound_plain_fields(rows, i);
    }
    return size <= SHARED_LOG_PAYLOAD_MAX;
}

void forward_rows_free(struct forward_rows *rows) {
    row_set_free(&rows->set);
    name_table_free(&rows->fields);
}
