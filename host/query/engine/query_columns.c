/*
 * query_columns.c: matches columns by name, and selects those of the output.
 *
 * Module: query/engine.
 */
#include "query_engine_private.h"

#include <stdio.h>
#include <stdlib.h>

#include "column_list.h"
#include "utf8.h"

static bool append(struct query_columns *columns, struct qres_cell heading) {
    struct query_column column = {.position = QUERY_NO_COLUMN};

    if (qres_buffer_put(&column.heading, heading.text, heading.size) !=
            QRES_OK ||
        qres_buffer_put(&columns->memory, &column, sizeof column) != QRES_OK) {
        qres_buffer_free(&column.heading);
        columns->lacks_memory = true;
        return false;
    }
    columns->of = (struct query_column *)(void *)columns->memory.data;
    columns->count++;
    return true;
}

int query_columns_open(struct query_columns *columns) {
    *columns = (struct query_columns){0};
    if (!append(columns, (struct qres_cell){0})) {
        return QRES_E_MEMORY;
    }
    columns->of[0].types = QUERY_TIME_TYPE;
    return QRES_OK;
}

uint32_t query_columns_add(struct query_columns *columns, struct qres_cell name,
                           struct qres_cell heading, enum query_role role,
                           unsigned types) {
    uint32_t at;

    if (columns->lacks_memory) {
        return 0;
    }
    do { /* COLUMN_NONE + 1 is 0 */
        at = column_union_take(&columns->names, name, NAMES_EXACT) + 1;
    } while (role == QUERY_FIELD && (columns->of[at].roles & QUERY_TAG) != 0);
    if (at == 0) {
        at = columns->count;
        if (!append(columns, heading) ||
            column_union_add(&columns->names, name) != QRES_OK) {
            columns->lacks_memory = true;
            return 0;
        }
    }
    columns->of[at].roles |= (uint8_t)role;
    columns->of[at].types |= (uint8_t)types;
    return at;
}

void query_columns_name_time(struct query_columns *columns,
                             struct qres_cell name, struct qres_cell heading) {
    struct query_column *column = &columns->of[0];

    if (columns->has_time_name) {
        if (qres_cell_same(name, qres_buffer_view(&columns->time_name))) {
            return;
        }
        name = qres_cell_of("time");
        heading.size = column->heading.size = columns->time_name.size = 0;
    }
    columns->has_time_name = true;
    columns->lacks_memory |=
        qres_buffer_put(&columns->time_name, name.text, name.size) != QRES_OK ||
        qres_buffer_put(&column->heading, heading.text, heading.size) !=
            QRES_OK;
}

void query_columns_add_day(struct query_columns *columns,
                           struct day_file *file) {
    for (size_t i = 0; i < file->columns.count; i++) {
        struct day_column *own = &file->columns.items[i];
        struct qres_cell name = qres_buffer_view(&own->name);

        if (i == 0) {
            query_columns_name_time(columns, name, own->heading);
        } else {
            own->column =
                query_columns_add(columns, name, own->heading, QUERY_STORED,
                                  query_cell_types(&own->format));
        }
    }
}

uint32_t query_columns_find(const struct query_columns *columns,
                            struct qres_cell name) {
    uint32_t found = column_union_find(&columns->names, name, NAMES_EXACT);

    return found == COLUMN_NONE ? QUERY_NO_COLUMN : found + 1;
}

/* ---- titles ------------------------------------------------------------- */

/* A byte that is not UTF-8 becomes U+FFFD, and an empty name cINDEX. */
static int put_valid(struct qres_buffer *out, struct qres_cell name,
                     uint32_t index) {
    char unnamed[16];
    int result = QRES_OK;

    if (name.size == 0) {
        (void)snprintf(unnamed, sizeof unnamed, "c%u", (unsigned)index);
        name = qres_cell_of(unnamed);
    }
    for (size_t at = 0; at < name.size && result == QRES_OK;) {
        size_t size = utf8_sequence_size(name.text + at, name.size - at);

        result = size == 0 ? qres_buffer_put(out, "\xef\xbf\xbd", 3)
                           : qres_buffer_put(out, name.text + at, size);
        at += size == 0 ? 1 : size;
    }
    return result;
}

/* Gives a column its name with that number, unless another column has it. */
static int claim_title(struct query_columns *columns, uint32_t index,
                       unsigned number) {
    struct qres_buffer *title = &columns->of[index].title;
    size_t size = title->size;
    uint32_t count = columns->titles.count;
    char suffix[16] = "";
    uint32_t found;

    if (number != 1) {
        (void)snprintf(suffix, sizeof suffix, "_%u", number);
    }
    if (qres_buffer_put(title, suffix, strlen(suffix) + 1) != QRES_OK) {
        return QRES_E_MEMORY;
    }
    title->size--;
    found = name_table_add(&columns->titles, qres_buffer_view(title));
    if (found == count) {
        columns->of[index].has_title = true;
    } else {
        title->size = size;
    }
    return found == NAME_NONE ? QRES_E_MEMORY : QRES_OK;
}

/* A name that repeats becomes NAME_2, or the next number that is free. */
static int make_titles(struct query_columns *columns) {
    int result = QRES_OK;

    for (uint32_t i = 0; i < columns->count && result == QRES_OK; i++) {
        result = put_valid(&columns->of[i].title,
                           i != 0 ? column_union_name(&columns->names, i - 1)
                                  : qres_buffer_view(&columns->time_name),
                           i);
        result = result == QRES_OK ? claim_title(columns, i, 1) : result;
    }
    for (uint32_t i = 0; i < columns->count; i++) {
        for (unsigned number = 2;
             result == QRES_OK && !columns->of[i].has_title; number++) {
            columns->of[i].heading.size = 0;
            result = claim_title(columns, i, number);
        }
    }
    return result;
}

/* ---- the output --------------------------------------------------------- */

static const char *title_of_column(const void *all, uint32_t column) {
    return (const char *)((const struct query_column *)all)[column].title.data;
}

static void select_column(struct query_columns *columns, uint32_t column) {
    columns->of[column].position = columns->output_count;
    columns->of[column].is_needed = true;
    columns->has_values |=
        column != 0 && (columns->of[column].roles & QUERY_TAG) == 0;
    columns->output[columns->output_count++] = column;
}

static bool lists_time(const char *list) {
    for (;; list++) {
        struct qres_cell item = {(const uint8_t *)list, strcspn(list, ",")};

        if (qres_cell_same(qres_cell_trim(item, " ", " "),
                           qres_cell_of("time"))) {
            return true;
        }
        list += item.size;
        if (*list == '\0') {
            return false;
        }
    }
}

/* `time` selects the row's time, unless a column has that name. */
static int add_time_alias(struct query_columns *columns) {
    struct query_column *alias;

    if (name_table_find(&columns->titles, qres_cell_of("time")) != NAME_NONE) {
        return QRES_OK;
    }
    if (!append(columns, qres_cell_of(""))) {
        return QRES_E_MEMORY;
    }
    columns->time_alias = columns->count - 1;
    alias = &columns->of[columns->time_alias];
    alias->types = QUERY_TIME_TYPE;
    alias->roles = QUERY_TAG; /* it is not a value either */
    RETURN_IF_ERROR(put_valid(&alias->title, qres_cell_of("time"), 0));
    return claim_title(columns, columns->time_alias, 1);
}

int query_columns_finish(struct query_columns *columns, const char *list,
                         const char *option, struct fault *fault) {
    uint32_t count = columns->count;

    if (!columns->has_time_name) {
        query_columns_name_time(columns, qres_cell_of("time"),
                                qres_cell_of(""));
    }
    columns->output = calloc(columns->count + 1u, sizeof *columns->output);
    if (columns->lacks_memory || columns->output == NULL ||
        make_titles(columns) != QRES_OK ||
        (list != NULL && lists_time(list) &&
         add_time_alias(columns) != QRES_OK)) {
        return fault_code(fault, QRES_E_MEMORY);
    }
    columns->is_selection = list != NULL;
    if (list != NULL) {
        const struct column_list titles = {list, columns->count,
                                           title_of_column, columns->of};

        RETURN_IF_ERROR(
            column_list_parse(titles, option, columns->output, &count, fault));
    }
    for (uint32_t i = 0; i < count; i++) {
        select_column(columns, list != NULL ? columns->output[i] : i);
    }
    return QRES_OK;
}

void query_columns_free(struct query_columns *columns) {
    for (uint32_t i = 0; i < columns->count; i++) {
        qres_buffer_free(&columns->of[i].heading);
        qres_buffer_free(&columns->of[i].title);
    }
    qres_buffer_free(&columns->memory);
    qres_buffer_free(&columns->time_name);
    column_union_free(&columns->names);
    name_table_free(&columns->titles);
    free(columns->output);
    *columns = (struct query_columns){0};
}
