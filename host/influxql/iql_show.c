/*
 * iql_show.c: executes the SHOW statements.
 *
 * Module: influxql.
 */
#include "iql_show.h"

#include "iql_catalog.h"
#include "iql_groups.h"

#define DATABASE_DEFAULT "qres"
#define COLUMN_COUNT_MAX 5

/*
 * Collects the distinct rows of a result, with NUL bytes between their cells.
 */
struct listing {
    struct row_sink sink;
    struct iql_query *query;
    const struct iql_statement *statement;
    struct iql_output *output;
    struct iql_groups groups; /* evaluates the condition once per key */
    struct qres_cell measurement;
    bool has_many_tables;
    struct name_table rows;
    struct qres_buffer text;
    struct iql_node columns[COLUMN_COUNT_MAX];
};

/* `columns` ends with NULL. */
static void begin_table(struct listing *listing, struct qres_cell name,
                        const char *const *columns) {
    for (size_t i = 0; columns[i] != NULL; i++) {
        listing->columns[i].alias = qres_cell_of(columns[i]);
        listing->columns[i].next =
            columns[i + 1] == NULL ? NULL : &listing->columns[i + 1];
    }
    iql_output_begin_table(
        listing->output,
        (struct iql_table){.name = name,
                           .columns = listing->columns,
                           .is_one_of_many = listing->has_many_tables});
}

static void write_row(struct listing *listing,
                      const struct series_value *values) {
    (void)listing->output->sink.put_row(&listing->output->sink, 0, values);
}

/* Writes the collected rows in sorted order. `second` may be NULL. */
static void write_rows(struct listing *listing, struct qres_cell name,
                       const char *first, const char *second) {
    iql_sort_names(listing->query, &listing->rows);
    begin_table(listing, name, (const char *[]){first, second, NULL});
    for (uint32_t i = 0; i < listing->rows.count && iql_is_ok(listing->query);
         i++) {
        const char *row = (const char *)name_table_at(&listing->rows, i).text;
        const struct series_value cells[] = {
            value_of_text(qres_cell_of(row)),
            value_of_text(
                qres_cell_of(second == NULL ? "" : row + strlen(row) + 1))};

        if (iql_limit_has(listing->statement->rows, i)) {
            write_row(listing, cells);
        }
    }
    name_table_free(&listing->rows);
}

/* Appends text with a backslash before each special byte. */
static void put_text(struct listing *listing, struct qres_cell text,
                     const char *special) {
    for (size_t i = 0; i < text.size; i++) {
        const uint8_t pair[] = {'\\', text.text[i]};
        size_t size = pair[1] != 0 && strchr(special, pair[1]) != NULL ? 2 : 1;

        (void)iql_check(listing->query,
                        qres_buffer_put(&listing->text, pair + 2 - size, size));
    }
}

static void end_row(struct listing *listing) {
    (void)iql_add_name(listing->query, &listing->rows,
                       iql_buffer_text(&listing->text));
    listing->text.size = 0;
}

static void add_pair(struct listing *listing, struct qres_cell first,
                     struct qres_cell second) {
    put_text(listing, first, "");
    (void)iql_append_zeros(listing->query, &listing->text, 1);
    put_text(listing, second, "");
    end_row(listing);
}

/* ---- keys --------------------------------------------------------------- */

static bool is_listed_key(const struct listing *listing,
                          struct qres_cell name) {
    const struct iql_node *node = listing->statement->fields;

    while (node != NULL && !iql_selects(listing->query, node, name)) {
        node = node->next;
    }
    return (node != NULL) != listing->statement->excludes_keys;
}

static void add_key(struct listing *listing, struct qres_cell key) {
    enum iql_statement_kind kind = listing->statement->kind;
    struct series_key_reader reader;
    struct series_tag tag;

    if (kind <= IQL_SHOW_SERIES) {
        put_text(listing, listing->measurement,
                 kind == IQL_SHOW_SERIES ? ", " : "");
    }
    for (reader.rest = key; series_key_next(&reader, &tag);) {
        if (kind == IQL_SHOW_SERIES) {
            put_text(listing, qres_cell_of(","), "");
            put_text(listing, tag.name, ",= ");
            put_text(listing, qres_cell_of("="), "");
            put_text(listing, tag.value, ",= ");
        } else if (kind == IQL_SHOW_TAG_KEYS) {
            (void)iql_add_name(listing->query, &listing->rows, tag.name);
        } else if (kind == IQL_SHOW_TAG_VALUES &&
                   is_listed_key(listing, tag.name)) {
            add_pair(listing, tag.name, tag.value);
        }
    }
    if (kind <= IQL_SHOW_SERIES) {
        end_row(listing);
    }
}

static int select_key(struct row_sink *sink, struct qres_cell key,
                      bool *is_wanted) {
    struct listing *listing = (struct listing *)sink;

    if (name_table_find(&listing->groups.keys, key) == NAME_NONE &&
        iql_groups_find(&listing->groups, key).group != NULL) {
        add_key(listing, key);
    }
    *is_wanted = false;
    return iql_result(listing->query);
}

static void read_keys(struct listing *listing, const struct iql_plan *plan,
                      struct stream_snapshot *snapshot) {
    const struct row_request request = {.sink = &listing->sink,
                                        .control = &listing->query->control,
                                        .fields = &plan->fields,
                                        .tags = plan->tag_hints,
                                        .tag_count = plan->tag_hint_count,
                                        .rollup_parts = 1u << ROLLUP_COUNT};

    listing->groups = (struct iql_groups){.plan = plan};
    (void)stream_snapshot_read(snapshot, plan->range, ROWS_UNORDERED, &request);
    iql_groups_free(&listing->groups);
}

/* ---- statements --------------------------------------------------------- */

static void add_measurement(struct listing *listing,
                            const struct iql_plan *plan) {
    enum iql_statement_kind kind = listing->statement->kind;
    struct stream_snapshot *snapshot;

    if (kind == IQL_SHOW_MEASUREMENTS && plan->key_condition == NULL &&
        iql_catalog_has_files(listing->query, listing->measurement)) {
        add_key(listing, qres_cell_of(""));
        return;
    }
    snapshot =
        iql_catalog_open(listing->query, listing->measurement, plan->range);
    if (snapshot == NULL) {
        return;
    }
    if (kind == IQL_SHOW_FIELD_KEYS) {
        for (uint32_t i = 0; i < snapshot->schema.fields.count; i++) {
            struct qres_cell name = name_table_at(&snapshot->schema.fields, i);
            enum series_type type = iql_field_type(&snapshot->schema, name);

            if (type != SERIES_NULL && !iql_is_time_name(name)) {
                add_pair(listing, name, qres_cell_of(iql_type_name(type)));
            }
        }
    } else if (kind == IQL_SHOW_TAG_KEYS && plan->key_condition == NULL) {
        iql_add_names(listing->query, &listing->rows, &snapshot->schema.tags);
    } else {
        read_keys(listing, plan, snapshot);
    }
}

static void show_schema(struct listing *listing, const struct iql_plan *plan) {
    enum iql_statement_kind kind = listing->statement->kind;

    listing->has_many_tables =
        kind > IQL_SHOW_SERIES && iql_has_many_measurements(plan);
    if (plan->row_condition != NULL) {
        iql_fail(listing->query,
                 "SHOW supports conditions only on tags and time");
    }
    for (uint32_t i = 0;
         i < plan->measurements.count && iql_is_ok(listing->query); i++) {
        listing->measurement = name_table_at(&plan->measurements, i);
        add_measurement(listing, plan);
        if (kind == IQL_SHOW_FIELD_KEYS) {
            write_rows(listing, listing->measurement, "fieldKey", "fieldType");
        } else if (kind == IQL_SHOW_TAG_KEYS) {
            write_rows(listing, listing->measurement, "tagKey", NULL);
        } else if (kind == IQL_SHOW_TAG_VALUES) {
            write_rows(listing, listing->measurement, "key", "value");
        }
    }
    if (kind == IQL_SHOW_MEASUREMENTS) {
        write_rows(listing, qres_cell_of("measurements"), "name", NULL);
    } else if (kind == IQL_SHOW_SERIES) {
        write_rows(listing, qres_cell_of(""), "key", NULL);
    }
}

/* Clients expect a default policy. It does not reflect keep-days. */
static void show_policy(struct listing *listing) {
    const struct series_value row[] = {value_of_text(qres_cell_of("autogen")),
                                       value_of_text(qres_cell_of("0s")),
                                       value_of_text(qres_cell_of("168h0m0s")),
                                       value_of_integer(1),
                                       value_of_boolean(true)};

    begin_table(listing, qres_cell_of(""),
                (const char *[]){"name", "duration", "shardGroupDuration",
                                 "replicaN", "default", NULL});
    write_row(listing, row);
}

void iql_show(struct iql_query *query, struct iql_statement *statement,
              struct iql_output *output) {
    struct listing listing = {.sink.select_key = select_key,
                              .query = query,
                              .statement = statement,
                              .output = output};
    const char *database = query->request->database;
    const struct iql_block *mark = query->blocks;
    const struct iql_plan *plan;

    if (statement->kind == IQL_SHOW_DATABASES) {
        (void)iql_add_name(query, &listing.rows,
                           qres_cell_of(database != NULL && *database != '\0'
                                            ? database
                                            : DATABASE_DEFAULT));
        write_rows(&listing, qres_cell_of("databases"), "name", NULL);
    } else if (statement->kind == IQL_SHOW_RETENTION_POLICIES) {
        show_policy(&listing);
    } else if ((plan = iql_plan(query, statement)) != NULL) {
        show_schema(&listing, plan);
    }
    qres_buffer_free(&listing.text);
    iql_release(query, mark);
}
