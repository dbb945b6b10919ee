/*
 * iql_columns.c: expands wildcards, and names the columns as InfluxDB does.
 *
 * Module: query/influxql.
 */
#include <stdio.h>

#include "query_influxql_private.h"

struct select_list {
    struct iql_plan *plan;
    struct iql_query *query;
    struct iql_node **link;
    struct name_table names; /* of the sources' fields and tags, sorted */
    bool groups_by_pattern;
    struct qres_buffer text;
};

static bool is_pattern(const struct iql_node *node) {
    return node->kind == IQL_WILDCARD || node->kind == IQL_REGEX;
}

static void expand_dimensions(struct select_list *list) {
    struct iql_plan *plan = list->plan;
    const struct name_table *tags = &plan->schema.tags;

    for (const struct iql_node *node = plan->statement->dimensions;
         node != NULL; node = node->next) {
        list->groups_by_pattern |= is_pattern(node);
        if (node->kind == IQL_NAME) {
            (void)iql_add_name(list->query, &plan->dimensions, node->name);
        }
        for (uint32_t i = 0; is_pattern(node) && i < tags->count; i++) {
            if (iql_selects(list->query, node, name_table_at(tags, i))) {
                (void)iql_add_name(list->query, &plan->dimensions,
                                   name_table_at(tags, i));
            }
        }
    }
    iql_sort_names(list->query, &plan->dimensions);
}

static void add_column(struct select_list *list, struct iql_node *node) {
    if (list->plan->column_count == IQL_COLUMN_MAX) {
        iql_fail(list->query, "the statement exceeds the limit of %d columns",
                 IQL_COLUMN_MAX);
    } else if (node != NULL) {
        node->next = NULL;
        *list->link = node;
        list->link = &node->next;
        list->plan->column_count++;
    }
}

/* Wildcards multiply nodes, so these count as points. */
static struct iql_node *copy_node(struct select_list *list,
                                  struct iql_node node) {
    return iql_add_points(list->query, sizeof node / IQL_POINT_SIZE)
               ? iql_make_node(list->query, node)
               : NULL;
}

static void add_reference(struct select_list *list, struct qres_cell name,
                          unsigned cast) {
    add_column(list, copy_node(list, (struct iql_node){.kind = IQL_NAME,
                                                       .name = name,
                                                       .cast = cast}));
}

/* Appends a part of a name, after an underscore unless it is the first. */
static void put_part(struct select_list *list, struct qres_cell part) {
    (void)iql_check(list->query,
                    qres_buffer_put(&list->text, "_", list->text.size != 0));
    (void)iql_check(list->query,
                    qres_buffer_put(&list->text, part.text, part.size));
}

static struct qres_cell keep_name(struct select_list *list) {
    return iql_add_points(list->query, list->text.size / IQL_POINT_SIZE)
               ? iql_copy(list->query, iql_buffer_text(&list->text))
               : qres_cell_of("");
}

/* NOLINTBEGIN(misc-no-recursion): bounded by IQL_HEIGHT_MAX */

/* Copies an expression with a field in place of `pattern`. */
static struct iql_node *substitute(struct select_list *list,
                                   const struct iql_node *node,
                                   const struct iql_node *pattern,
                                   struct qres_cell field) {
    struct iql_node copy =
        node == pattern ? (struct iql_node){.kind = IQL_NAME, .name = field}
                        : *node;
    struct iql_node **link = &copy.left;

    copy.next = NULL;
    copy.right = node->right == NULL
                     ? NULL
                     : substitute(list, node->right, pattern, field);
    for (const struct iql_node *child = node->left; child != NULL;
         child = child->next) {
        *link = substitute(list, child, pattern, field);
        if (*link == NULL) {
            return NULL;
        }
        link = &(*link)->next;
    }
    return copy_node(list, copy);
}

static void put_default_name(struct select_list *list,
                             const struct iql_node *node) {
    if (node->kind == IQL_BINARY) {
        put_default_name(list, node->left);
        put_default_name(list, node->right);
    } else if (node->kind == IQL_NAME || node->kind == IQL_CALL) {
        put_part(list, node->name);
    }
}

/* NOLINTEND(misc-no-recursion) */

/* `call` is the one whose argument is a pattern, or NULL if `node` is one. */
static void expand(struct select_list *list, const struct iql_node *node,
                   const struct iql_node *call) {
    const struct iql_plan *plan = list->plan;
    const struct iql_node *pattern = call == NULL ? node : call->left;

    for (uint32_t i = 0; i < list->names.count && iql_is_ok(list->query); i++) {
        struct qres_cell name = name_table_at(&list->names, i);
        enum series_type type = iql_field_type(&plan->schema, name);
        uint32_t field = name_table_find(&plan->schema.fields, name);
        uint32_t tag = name_table_find(&plan->schema.tags, name);

        if (!iql_selects(list->query, pattern, name) ||
            (iql_is_time_name(name) && plan->statement->target == NULL)) {
            continue;
        }
        if (type != SERIES_NULL && pattern->cast != IQL_CAST_TAG &&
            (call == NULL || iql_accepts(call->function, type))) {
            struct iql_node *column =
                substitute(list, node, pattern,
                           name_table_at(&plan->schema.fields, field));

            if (column != NULL && call != NULL) {
                list->text.size = 0;
                put_part(list,
                         node->alias.size != 0 ? node->alias : node->name);
                put_part(list, name);
                column->alias = keep_name(list);
            }
            add_column(list, column);
        }
        if (tag != NAME_NONE && call == NULL &&
            pattern->cast != IQL_CAST_FIELD && !list->groups_by_pattern &&
            name_table_find(&plan->dimensions, name) == NAME_NONE) {
            add_reference(list, name_table_at(&plan->schema.tags, tag),
                          IQL_CAST_TAG);
        }
    }
}

static void add_field(struct select_list *list, struct iql_node *node) {
    const struct iql_node *call = NULL;
    const struct iql_node *inner = node;

    for (; inner->kind == IQL_CALL; inner = inner->left) {
        call = inner;
    }
    if (is_pattern(inner)) {
        expand(list, node, call);
        return;
    }
    add_column(list, node);
    if (node->kind == IQL_CALL &&
        node->function->parameter == PARAMETER_TAGS_AND_COUNT) {
        for (inner = node->left->next; inner->next != NULL;
             inner = inner->next) {
            add_reference(list, inner->name, inner->cast);
        }
    }
}

/* A name that repeats becomes NAME_1, then NAME_2. Aliases are not changed. */
static void name_columns(struct select_list *list) {
    struct name_table used = {0};

    for (const struct iql_node *node = list->plan->columns; node != NULL;
         node = node->next) {
        if (node->alias.size != 0) {
            (void)iql_add_name(list->query, &used, node->alias);
        }
    }
    for (struct iql_node *node = list->plan->columns; node != NULL;
         node = node->next) {
        size_t size;

        if (node->alias.size != 0) {
            continue;
        }
        list->text.size = 0;
        put_default_name(list, node);
        size = list->text.size;
        for (unsigned number = 1;
             name_table_find(&used, iql_buffer_text(&list->text)) !=
                 NAME_NONE &&
             iql_check(list->query, query_control_step(&list->query->control));
             number++) {
            char suffix[16];

            (void)snprintf(suffix, sizeof suffix, "%u", number);
            list->text.size = size;
            put_part(list, qres_cell_of(suffix));
        }
        node->alias = keep_name(list);
        (void)iql_add_name(list->query, &used, node->alias);
    }
    name_table_free(&used);
}

void iql_plan_columns(struct iql_plan *plan) {
    struct select_list list = {
        .plan = plan, .query = plan->query, .link = &plan->columns};
    bool has_field = false;

    expand_dimensions(&list);
    iql_add_names(list.query, &list.names, &plan->schema.fields);
    iql_add_names(list.query, &list.names, &plan->schema.tags);
    iql_sort_names(list.query, &list.names);
    plan->time_name = qres_cell_of("time");
    for (struct iql_node *node = plan->statement->fields, *next; node != NULL;
         node = next) {
        next = node->next;
        if (node->kind != IQL_NAME || node->cast != 0 ||
            !iql_is_time_name(node->name)) {
            has_field = true;
            add_field(&list, node);
        } else if (node->alias.size != 0) {
            plan->time_name = node->alias;
        }
    }
    if (!has_field) {
        iql_fail(list.query, "SELECT requires a field besides time");
    }
    name_columns(&list);
    name_table_free(&list.names);
    qres_buffer_free(&list.text);
}
