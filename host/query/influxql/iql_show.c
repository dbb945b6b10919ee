/*
 * iql_show.c: executes the SHOW statements.
 *
 * Module: query/influxql.
 */
#include "databases.h"
#include "hour_rollup.h"
#include "query_influxql_private.h"
#include "stream_snapshot.h"

#include <stdio.h>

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
    const struct iql_node *value_condition; /* if it uses `value`; or NULL */
    uint32_t value_slot;
    bool has_value_tag; /* which `value` then refers to */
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

static void write_cardinality(struct listing *listing) {
    const struct iql_statement *statement = listing->statement;
    const struct series_value count = value_of_integer(listing->rows.count);
    bool is_total = statement->cardinality == CARDINALITY_TOTAL;

    begin_table(
        listing,
        is_total || statement->kind == IQL_SHOW_MEASUREMENTS
            ? qres_cell_of("")
            : listing->measurement,
        (const char *[]){is_total ? "cardinality estimation" : "count", NULL});
    if ((is_total || listing->rows.count != 0) &&
        iql_limit_has(statement->rows, 0)) {
        write_row(listing, &count);
    }
    name_table_free(&listing->rows);
}

/* Writes the collected rows in sorted order. `second` may be NULL. */
static void write_rows(struct listing *listing, struct qres_cell name,
                       const char *first, const char *second) {
    if (listing->statement->cardinality != CARDINALITY_NONE) {
        write_cardinality(listing);
        return;
    }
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

static bool is_wanted_value(struct listing *listing, struct qres_cell key,
                            struct qres_cell value) {
    struct series_key_reader reader;
    struct series_value *tags;

    if (listing->value_condition == NULL || !iql_is_ok(listing->query)) {
        return true;
    }
    tags = iql_groups_find(&listing->groups, key).tags;
    tags[listing->value_slot] = value_of_text(
        listing->has_value_tag
            ? series_key_value(&reader, key, qres_cell_of("value"))
            : value);
    return iql_holds((struct iql_scope){.query = listing->query, .tags = tags},
                     listing->value_condition);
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
                   is_listed_key(listing, tag.name) &&
                   is_wanted_value(listing, key, tag.value)) {
            /* InfluxDB counts a value of several tags once. */
            add_pair(listing,
                     listing->statement->cardinality != CARDINALITY_NONE
                         ? qres_cell_of("")
                         : tag.name,
                     tag.value);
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

static void read_keys(struct listing *listing, const struct iql_plan *plan) {
    const struct iql_snapshots snapshots = iql_catalog_open(
        listing->query, plan->statement, listing->measurement, plan->range);
    const struct row_request request = {.sink = &listing->sink,
                                        .control = &listing->query->control,
                                        .fields = &plan->fields,
                                        .tags = plan->tag_hints,
                                        .tag_count = plan->tag_hint_count,
                                        .rollup_parts = 1u << ROLLUP_COUNT};
    struct iql_plan of_keys = *plan;

    listing->value_slot = name_table_find(&plan->tags, IQL_LISTED_VALUE);
    if (listing->value_slot != NAME_NONE) {
        listing->value_condition = plan->key_condition;
        of_keys.key_condition = NULL;
    }
    listing->has_value_tag = false;
    for (size_t i = 0; i < snapshots.count; i++) {
        listing->has_value_tag |=
            name_table_find(&snapshots.items[i].schema.tags,
                            qres_cell_of("value")) != NAME_NONE;
    }
    listing->groups = (struct iql_groups){.plan = &of_keys};
    (void)stream_snapshot_read_all(snapshots.items, snapshots.count,
                                   plan->range, ROWS_UNORDERED, &request);
    iql_groups_free(&listing->groups);
    listing->groups.plan = NULL;
}

/* ---- statements --------------------------------------------------------- */

static void add_measurement(struct listing *listing,
                            const struct iql_plan *plan) {
    enum iql_statement_kind kind = listing->statement->kind;
    struct segment_summary schema = {0};

    if (kind == IQL_SHOW_MEASUREMENTS && plan->key_condition == NULL &&
        iql_catalog_has_files(listing->query, plan->statement,
                              listing->measurement)) {
        add_key(listing, qres_cell_of(""));
    } else if (kind == IQL_SHOW_FIELD_KEYS) {
        iql_add_schema(plan, listing->measurement, &schema);
        for (uint32_t i = 0; i < schema.fields.count; i++) {
            struct qres_cell name = name_table_at(&schema.fields, i);
            enum series_type type = iql_field_type(&schema, name);

            if (type != SERIES_NULL && !iql_is_time_name(name)) {
                add_pair(listing, name, qres_cell_of(iql_type_name(type)));
            }
        }
    } else if (kind == IQL_SHOW_TAG_KEYS && plan->key_condition == NULL) {
        iql_add_schema(plan, listing->measurement, &schema);
        iql_add_names(listing->query, &listing->rows, &schema.tags);
    } else {
        read_keys(listing, plan);
    }
    summary_free(&schema);
}

static void show_schema(struct listing *listing, const struct iql_plan *plan) {
    enum iql_statement_kind kind = listing->statement->kind;
    bool counts_series = kind == IQL_SHOW_SERIES &&
                         listing->statement->cardinality == CARDINALITY_EXACT;

    listing->has_many_tables = (kind > IQL_SHOW_SERIES || counts_series) &&
                               iql_has_many_measurements(plan);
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
        } else if (counts_series) {
            write_cardinality(listing);
        }
    }
    if (kind == IQL_SHOW_MEASUREMENTS) {
        write_rows(listing, qres_cell_of("measurements"), "name", NULL);
    } else if (kind == IQL_SHOW_SERIES && !counts_series) {
        write_rows(listing, qres_cell_of(""), "key", NULL);
    }
}

/* ---- databases ---------------------------------------------------------- */

static void write_database(struct listing *listing, const char *name) {
    const struct series_value cell = value_of_text(qres_cell_of(name));

    write_row(listing, &cell);
}

/* Clients need a database to reach shared streams. */
static void show_databases(struct listing *listing,
                           const struct database_catalog *catalog) {
    bool by_streams = scope_is_limited(catalog->scope) &&
                      !scope_limits(catalog->scope, SCOPE_DATABASE);
    struct string_array streams = {0};
    struct name_table owners = {0};
    size_t count = 0;

    begin_table(listing, qres_cell_of("databases"),
                (const char *[]){"name", NULL});
    if (catalog->databases.count == 0 || by_streams) {
        (void)database_list_streams(catalog, "", NULL, qres_cell_of(""),
                                    &streams, &listing->query->control.fault);
    }
    /* A token that is limited to streams alone sees the owners of those. */
    for (size_t i = 0; by_streams && i < streams.count; i++) {
        struct stream_owner owner;

        (void)stream_owner_read(catalog->state, streams.items[i], &owner,
                                &(struct fault){0});
        (void)iql_add_name(listing->query, &owners,
                           qres_cell_of(owner.database));
    }
    for (size_t i = 0; i < catalog->databases.count; i++) {
        const char *name = catalog->databases.items[i].name;

        if (!catalog->databases.items[i].is_dropped &&
            (by_streams
                 ? name_table_find(&owners, qres_cell_of(name)) != NAME_NONE
                 : scope_has_database(catalog->scope, name))) {
            write_database(listing, name);
            count++;
        }
    }
    if (count == 0 && streams.count != 0) {
        write_database(listing, DATABASE_DEFAULT);
    }
    iql_output_keep_table(listing->output);
    name_table_free(&owners);
    string_array_free(&streams);
}

/* As Go prints 0 or at least an hour, such as 1h30m0.5s. */
static struct series_value show_duration(struct iql_query *query,
                                         int64_t duration_ns) {
    long long seconds = duration_ns / SERIES_SECOND_NS;
    char text[64];

    (void)snprintf(text, sizeof text, "%lldh%lldm%lld.%09lld", seconds / 3600,
                   seconds / 60 % 60, seconds % 60,
                   (long long)(duration_ns % SERIES_SECOND_NS));
    for (size_t size = strlen(text); size-- > 0;) {
        if (text[size] != '0') {
            memcpy(text + size + (text[size] != '.'), "s", sizeof "s");
            break;
        }
    }
    return value_of_text(
        iql_copy(query, qres_cell_of(duration_ns == 0 ? "0s" : text)));
}

static void write_policy(struct listing *listing, const struct policy *policy,
                         bool is_default) {
    const struct series_value row[] = {
        value_of_text(qres_cell_of(policy->name)),
        show_duration(listing->query, policy->duration_ns),
        show_duration(listing->query, policy->shard_duration_ns),
        value_of_integer(policy->replication), value_of_boolean(is_default)};

    write_row(listing, row);
}

/* Grafana tests a data source with this, and any name has shared streams. */
static void show_policies(struct listing *listing,
                          const struct database_catalog *catalog) {
    static const struct policy unlimited = {POLICY_AUTOGEN, 0, 7 * DAY_NS, 1};
    const char *name = iql_catalog_database(listing->query, listing->statement);
    const struct database *database = database_find(catalog, name);

    begin_table(listing, qres_cell_of(""),
                (const char *[]){"name", "duration", "shardGroupDuration",
                                 "replicaN", "default", NULL});
    if (iql_catalog_is_dropped(catalog, name)) {
        iql_fail(listing->query, "database not found: %s", name);
    } else if (database == NULL) {
        write_policy(listing, &unlimited, true);
    }
    for (size_t i = 0; database != NULL && i < database->policies.count; i++) {
        const struct policy *policy = &database->policies.items[i];

        write_policy(listing, policy,
                     strcmp(policy->name, database->default_policy) == 0);
    }
    iql_output_keep_table(listing->output);
}

void iql_show(struct iql_query *query, struct iql_statement *statement,
              struct iql_output *output) {
    struct listing listing = {.sink.select_key = select_key,
                              .query = query,
                              .statement = statement,
                              .output = output};
    const struct database_catalog *catalog = iql_catalog_databases(query);
    const struct iql_block *mark = query->blocks;
    const struct iql_plan *plan;

    if (catalog == NULL) {
        return;
    }
    if (statement->kind == IQL_SHOW_DATABASES) {
        show_databases(&listing, catalog);
    } else if (statement->kind == IQL_SHOW_RETENTION_POLICIES) {
        show_policies(&listing, catalog);
    } else if ((plan = iql_plan(query, statement)) != NULL) {
        show_schema(&listing, plan);
    }
    qres_buffer_free(&listing.text);
    iql_release(query, mark);
}
