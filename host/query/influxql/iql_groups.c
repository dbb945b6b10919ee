/*
 * iql_groups.c: assigns keys to the groups of GROUP BY, and times to buckets.
 *
 * Module: query/influxql.
 */
#include "query_influxql_private.h"

#include <stdlib.h>

/* ---- keys --------------------------------------------------------------- */

uint32_t *iql_order_series(const struct iql_plan *plan,
                           const struct name_table *keys) {
    struct iql_query *query = plan->query;
    struct name_table labels = {0};
    struct qres_buffer label = {0};
    struct series_key_reader reader;
    uint32_t *order;

    /* The key at the end of a label keeps labels distinct. */
    for (uint32_t i = 0; i < keys->count && iql_is_ok(query); i++) {
        struct qres_cell key = name_table_at(keys, i);

        label.size = 0;
        for (uint32_t k = 0; k <= plan->dimensions.count; k++) {
            struct qres_cell part =
                k == plan->dimensions.count
                    ? key
                    : series_key_value(&reader, key,
                                       name_table_at(&plan->dimensions, k));

            (void)iql_check(query,
                            qres_buffer_put(&label, part.text, part.size));
            (void)iql_append_zeros(query, &label, 1);
        }
        (void)iql_add_points(query, label.size / IQL_POINT_SIZE);
        (void)iql_add_name(query, &labels, iql_buffer_text(&label));
    }
    order = iql_order_names(query, &labels);
    for (uint32_t i = 0;
         order != NULL && plan->is_descending && i < labels.count / 2; i++) {
        uint32_t first = order[i];

        order[i] = order[labels.count - 1 - i];
        order[labels.count - 1 - i] = first;
    }
    name_table_free(&labels);
    qres_buffer_free(&label);
    return order;
}

/* A subquery also groups by the tags of the queries around it. */
static bool is_dimension(const struct iql_plan *plan, struct qres_cell name) {
    while (plan != NULL &&
           name_table_find(&plan->dimensions, name) == NAME_NONE) {
        plan = plan->parent;
    }
    return plan != NULL;
}

static struct qres_cell project_key(const struct iql_plan *plan,
                                    struct qres_cell key,
                                    uint8_t out[SERIES_KEY_MAX]) {
    struct series_key_reader reader;
    const uint8_t *start = key.text;
    struct series_tag tag;
    bool has_comma = false;
    size_t size = 0;

    QRES_ASSERT(key.size <= SERIES_KEY_MAX);
    for (reader.rest = key; series_key_next(&reader, &tag);
         start = reader.rest.text) {
        if (is_dimension(plan, tag.name)) {
            memcpy(out + size, start, (size_t)(reader.rest.text - start));
            size += (size_t)(reader.rest.text - start);
            has_comma = reader.rest.size != 0;
        }
    }
    return (struct qres_cell){out, size - has_comma};
}

static void *allocate_counted(struct iql_query *query, size_t size) {
    return iql_add_points(query, size / IQL_POINT_SIZE + 1)
               ? iql_allocate(query, size, NULL)
               : NULL;
}

static size_t count_histories(const struct iql_call *call) {
    return call->transform_count +
           (call->aggregate != NULL &&
            call->aggregate->function->id == FN_INTEGRAL);
}

static struct iql_group *find_group(struct iql_groups *groups,
                                    struct qres_cell key) {
    const struct iql_plan *plan = groups->plan;
    uint32_t number = name_table_find(&groups->group_keys, key);
    struct iql_key entry = {0};

    if (number != NAME_NONE) {
        return iql_group_at(groups, number);
    }
    entry.group = allocate_counted(
        plan->query, sizeof *entry.group +
                         iql_call_count(plan) * sizeof(struct iql_progress));
    if (entry.group == NULL) {
        return NULL;
    }
    entry.group->key = iql_copy(plan->query, key);
    for (size_t i = 0; i < iql_call_count(plan); i++) {
        size_t count = count_histories(&iql_calls(plan)[i]);

        entry.group->calls[i].histories =
            count == 0 ? NULL
                       : allocate_counted(plan->query,
                                          count * sizeof(struct iql_history));
    }
    return iql_check(plan->query, ARRAY_PUSH(&groups->group_list, entry)) &&
                   iql_add_name(plan->query, &groups->group_keys, key) !=
                       NAME_NONE
               ? entry.group
               : NULL;
}

static struct series_value *read_tags(const struct iql_plan *plan,
                                      struct qres_cell key) {
    struct series_value *tags = allocate_counted(
        plan->query, plan->tags.count * sizeof *tags + key.size);
    struct series_key_reader reader;
    size_t size = 0;

    for (uint32_t i = 0; tags != NULL && i < plan->tags.count; i++) {
        struct qres_cell value =
            series_key_value(&reader, key, name_table_at(&plan->tags, i));

        value.text = memcpy((uint8_t *)(tags + plan->tags.count) + size,
                            value.text, value.size);
        tags[i] = value_of_text(value);
        size += value.size;
    }
    return tags;
}

struct iql_key iql_groups_find(struct iql_groups *groups,
                               struct qres_cell key) {
    const struct iql_plan *plan = groups->plan;
    uint32_t number = name_table_find(&groups->keys, key);
    uint8_t projected[SERIES_KEY_MAX];
    struct iql_key entry = {0};

    if (number != NAME_NONE) {
        return groups->key_list.items[number];
    }
    entry.tags = read_tags(plan, key);
    if (entry.tags != NULL &&
        iql_holds((struct iql_scope){.query = plan->query, .tags = entry.tags},
                  plan->key_condition)) {
        entry.group = find_group(groups, project_key(plan, key, projected));
    }
    if (iql_check(plan->query, ARRAY_PUSH(&groups->key_list, entry))) {
        (void)iql_add_name(plan->query, &groups->keys, key);
    }
    return entry;
}

/* ---- buckets ------------------------------------------------------------ */

static int compare_buckets(const void *a, const void *b) {
    return (iql_bucket_time(a) > iql_bucket_time(b)) -
           (iql_bucket_time(a) < iql_bucket_time(b));
}

/* The index of a bucket. A new one gets the index after the last. */
static size_t place_bucket(const struct iql_plan *plan, struct iql_group *group,
                           int64_t start_ns) {
    size_t count = group->bucket_count;
    const uint8_t *found;

    for (size_t i = group->current; i < group->current + 2 && i < count; i++) {
        if (iql_bucket_time(iql_bucket_at(plan, group, i)) == start_ns) {
            return i;
        }
    }
    if (count == 0 ||
        (count == group->sorted_count &&
         start_ns > iql_bucket_time(iql_bucket_at(plan, group, count - 1)))) {
        return group->sorted_count++;
    }
    found = bsearch(&start_ns, group->buckets.data, group->sorted_count,
                    plan->bucket_size, compare_buckets);
    return found != NULL
               ? (size_t)(found - group->buckets.data) / plan->bucket_size
               : group->sorted_count +
                     iql_add_name(plan->query, &group->unsorted,
                                  (struct qres_cell){(const uint8_t *)&start_ns,
                                                     sizeof start_ns});
}

uint8_t *iql_group_bucket(const struct iql_plan *plan, struct iql_group *group,
                          struct ns_range range) {
    uint8_t *added;

    group->current = place_bucket(plan, group, range.first);
    if (group->current < group->bucket_count) {
        return iql_bucket_at(plan, group, group->current);
    }
    added =
        iql_add_points(plan->query, iql_call_count(plan))
            ? iql_append_zeros(plan->query, &group->buckets, plan->bucket_size)
            : NULL;
    if (added != NULL) {
        memcpy(added, &range, sizeof range);
        group->bucket_count++;
    }
    return added;
}

void iql_group_sort(const struct iql_plan *plan, struct iql_group *group) {
    if (group->sorted_count < group->bucket_count) {
        qsort(group->buckets.data, group->bucket_count, plan->bucket_size,
              compare_buckets);
    }
}

static void free_group(const struct iql_plan *plan, struct iql_group *group) {
    for (size_t i = 0; i < iql_call_count(plan); i++) {
        const struct iql_input input = {.plan = plan,
                                        .call = &iql_calls(plan)[i]};

        for (size_t k = 0; k < group->bucket_count; k++) {
            iql_aggregate_free(&input, iql_bucket_at(plan, group, k) +
                                           input.call->offset);
        }
        for (size_t k = 0; k < count_histories(input.call); k++) {
            ARRAY_FREE(&group->calls[i].histories[k].areas);
            ARRAY_FREE(&group->calls[i].histories[k].window);
        }
    }
    iql_row_free(plan->query, group->previous);
    qres_buffer_free(&group->buckets);
    name_table_free(&group->unsorted);
}

void iql_groups_free(struct iql_groups *groups) {
    for (uint32_t i = 0; i < groups->group_keys.count; i++) {
        free_group(groups->plan, iql_group_at(groups, i));
    }
    name_table_free(&groups->keys);
    ARRAY_FREE(&groups->key_list);
    name_table_free(&groups->group_keys);
    ARRAY_FREE(&groups->group_list);
}
