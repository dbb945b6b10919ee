/*
 * forward_rows.c: rows on their way to a target, and their `site` tag.
 *
 * Module: forward/wire. Spec: spec/forwarding.md 1.2.
 */
#include "forward_rows.h"

#include "archive.h"
#include "shared_log.h"

#define SITE_TAG "site"

/* The rules for streams also make a site safe in paths and topics. */
bool forward_site_is_valid(struct qres_cell site) {
    char text[FORWARD_SITE_SIZE] = "";

    if (site.size == 0 || site.size >= sizeof text) {
        return false;
    }
    memcpy(text, site.text, site.size);
    return strlen(text) == site.size && archive_is_name(text);
}

/* The value is in `reader`, and empty if the key has no such tag. */
static struct qres_cell find_site_tag(struct qres_cell key,
                                      struct series_key_reader *reader) {
    struct series_tag tag;

    reader->rest = key;
    while (series_key_next(reader, &tag)) {
        if (qres_cell_compare(tag.name, qres_cell_of(SITE_TAG)) == 0) {
            return tag.value;
        }
    }
    return qres_cell_of("");
}

unsigned forward_site_count(struct qres_cell key, const char *site) {
    struct series_key_reader reader;
    const struct qres_cell path = find_site_tag(key, &reader);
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
    const struct qres_cell previous = find_site_tag(key, &reader);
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

int forward_rows_record(const struct forward_rows *rows, const char *site,
                        struct qres_cell note, struct forward_record *record,
                        struct fault *fault) {
    struct series_builder builder = {0};
    int result = series_record_put_note(&record->payload, note);

    for (size_t i = 0; i < rows->set.rows.count && result == QRES_OK; i++) {
        struct series_row row;

        result = forward_rows_tagged(rows, i, site, &builder, &row, fault);
        if (result == QRES_OK) {
            result = series_record_put(&record->writer, &record->payload, &row);
        }
        if (record->payload.size > SHARED_LOG_PAYLOAD_MAX) {
            result = fault_set(fault, QRES_E_LIMIT,
                               "the rows of a batch exceed %zu bytes",
                               SHARED_LOG_PAYLOAD_MAX);
        }
    }
    series_builder_free(&builder);
    return fault_code(fault, result);
}

void forward_rows_free(struct forward_rows *rows) {
    row_set_free(&rows->set);
    name_table_free(&rows->fields);
}
