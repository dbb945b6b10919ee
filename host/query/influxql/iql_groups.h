/*
 * iql_groups.h: assigns keys to the groups of GROUP BY, and times to buckets.
 *
 * Module: query/influxql.
 */
#ifndef QRES_IQL_GROUPS_H
#define QRES_IQL_GROUPS_H

#include "iql_transform.h"

/* The state of one call in one group. */
struct iql_progress {
    uint64_t result_count;
    struct series_value previous; /* for fill(previous) */
    struct iql_history
        *histories; /* one per transformation, then the integral */
};

struct iql_group {
    struct qres_cell key; /* with the tags of GROUP BY */
    uint64_t row_count;
    struct iql_row *previous; /* for fill(previous) */
    struct qres_buffer
        buckets; /* each has its range, then the states of the calls */
    size_t bucket_count;
    size_t sorted_count;        /* the first buckets, which are in time order */
    struct name_table unsorted; /* the times of the others */
    size_t current;
    struct ns_range needed; /* set once the buckets suffice for LIMIT */
    struct iql_progress calls[];
};

struct iql_key {
    struct iql_group *group; /* NULL: the condition excludes the key */
    const struct series_value *tags;
};

/* Zeroed but for the plan. Part of its memory is allocated from the query. */
struct iql_groups {
    const struct iql_plan *plan;
    struct name_table keys;
    ARRAY(struct iql_key) key_list;
    struct name_table group_keys;
    ARRAY(struct iql_key) group_list; /* the first key of each group */
};

static inline struct iql_group *iql_group_at(const struct iql_groups *groups,
                                             size_t index) {
    return groups->group_list.items[index].group;
}

static inline uint8_t *iql_bucket_at(const struct iql_plan *plan,
                                     const struct iql_group *group,
                                     size_t index) {
    return group->buckets.data + index * plan->bucket_size;
}

static inline struct ns_range iql_bucket_range(const void *bucket) {
    return *(const struct ns_range *)bucket;
}

static inline int64_t iql_bucket_time(const void *bucket) {
    return *(const int64_t *)bucket;
}

/* The group is NULL also after an error. */
struct iql_key iql_groups_find(struct iql_groups *groups, struct qres_cell key);
/* Finds or adds a bucket, which is valid until the next call; or NULL. */
uint8_t *iql_group_bucket(const struct iql_plan *plan, struct iql_group *group,
                          struct ns_range range);
/* Sorts the buckets by time. No more can be added. */
void iql_group_sort(const struct iql_plan *plan, struct iql_group *group);
void iql_groups_free(struct iql_groups *groups);

/* The numbers of some keys in the order of the result's series; or NULL. */
uint32_t *iql_order_series(const struct iql_plan *plan,
                           const struct name_table *keys);

#endif
