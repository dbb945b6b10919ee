/*
 * plan_history.c: passes plans from earlier to later files of one command.
 *
 * Program: qres. Spec: spec/inference.md, "Plans of similar files".
 *
 * Similar files form runs. The first file of a run is searched, and file n
 * receives the plan that file (n - 1) / 2 left. So the choice depends only on
 * the list, the files of a run soon proceed in parallel, and a file with
 * unusual data passes its plan to only two others.
 */
#include "plan_history.h"

#include <stdlib.h>

#include "base_platform.h"
#include "qres/hash.h"
#include "thread_pool.h"

#define RUN_COUNT   32 /* similar files from one search to the next */
#define SIZE_FACTOR 3 /* between similar files; plans depend on the row count */

/* A larger file gains too little from a plan to wait for one. */
#define FILE_SIZE_MAX ((uint64_t)8 << 20)

/* Plans stay within a block of the list, which bounds their memory. */
#define BLOCK_COUNT   256
#define RECORD_COUNT  (BLOCK_COUNT + QRES_PIPELINE_SLOTS_MAX)
#define PLAN_SIZE_MAX ((size_t)256 << 10)

struct plan_record {
    size_t number;
    uint64_t key;
    uint64_t size;   /* of the file */
    uint64_t serial; /* differs for each plan; 0: there is none */
    bool is_done;
    struct table_plan plan;
};

struct plan_history {
    struct platform_mutex lock; /* of all below */
    struct platform_condition changed;
    uint64_t serial;
    struct plan_record records[RECORD_COUNT]; /* a ring, by number */
};

struct plan_history *plan_history_open(void) {
    struct plan_history *history = calloc(1, sizeof *history);

    if (history != NULL) {
        platform_mutex_init(&history->lock);
        platform_condition_init(&history->changed);
    }
    return history;
}

void plan_history_close(struct plan_history *history) {
    if (history == NULL) {
        return;
    }
    for (size_t i = 0; i < RECORD_COUNT; i++) {
        table_plan_free(&history->records[i].plan);
    }
    platform_condition_destroy(&history->changed);
    platform_mutex_destroy(&history->lock);
    free(history);
}

/* Identifies the column names. Never 0. */
static uint64_t key_of(const struct qres_dialect *dialect) {
    uint32_t sum = dialect->columns;

    for (uint32_t i = 0; i < dialect->names.count; i++) {
        size_t name_size;
        const uint8_t *name = qres_dialect_name(dialect, i, &name_size);

        sum = qres_crc32c(sum + 1, name, name_size);
    }
    return (uint64_t)sum << 1 | 1;
}

static const struct plan_record *await_record(struct plan_history *history,
                                              size_t number, bool needs_plan) {
    const struct plan_record *record = &history->records[number % RECORD_COUNT];

    while (record->number != number || (needs_plan && !record->is_done)) {
        platform_condition_wait(&history->changed, &history->lock);
    }
    return record;
}

/* Returns NULL if the file starts a run. */
static const struct plan_record *find_source(struct plan_history *history,
                                             const struct plan_use *use) {
    size_t number = use->item->number;
    uint64_t size = use->item->size;
    size_t run[RUN_COUNT];
    size_t count = 0;

    for (size_t i = number - (number - 1) % BLOCK_COUNT; i < number; i++) {
        const struct plan_record *record = await_record(history, i, false);

        if (record->key == use->key && record->size <= SIZE_FACTOR * size &&
            size <= SIZE_FACTOR * record->size) {
            run[count] = i;
            count = (count + 1) % RUN_COUNT;
        }
    }
    return count != 0 ? await_record(history, run[(count - 1) / 2], true)
                      : NULL;
}

static void set_record(struct plan_history *history, struct plan_record made) {
    struct plan_record *record = &history->records[made.number % RECORD_COUNT];

    table_plan_free(&record->plan);
    *record = made;
    platform_condition_broadcast(&history->changed);
}

static void put_plan(struct plan_use *use) {
    struct plan_history *history = use->history;
    struct plan_record made = {
        use->item->number, use->key, use->item->size, 0, true, use->plan};

    platform_mutex_lock(&history->lock);
    made.serial = made.plan.packed.size != 0 ? ++history->serial : 0;
    set_record(history, made);
    platform_mutex_unlock(&history->lock);
    use->plan = (struct table_plan){0};
}

void plan_use_begin(struct plan_use *use, struct plan_history *history,
                    const struct work_item *item) {
    *use = (struct plan_use){.history = history, .item = item};
    if (history != NULL && (item->size == 0 || item->size > FILE_SIZE_MAX)) {
        put_plan(use);
        use->history = NULL;
    }
}

int plan_use_take(struct plan_use *use, struct pack_job *job) {
    struct plan_history *history = use->history;
    const struct plan_record *source;
    int result = QRES_OK;

    /* To resume, lossy and imported files are made again and compared. */
    if (history == NULL || job->start == NULL || job->imported != NULL ||
        bound_is_chosen(&job->choice)) {
        return QRES_OK;
    }
    job->plan = &use->plan;
    use->key = key_of(job->start->dialect);
    platform_mutex_lock(&history->lock);
    set_record(history, (struct plan_record){.number = use->item->number,
                                             .key = use->key,
                                             .size = use->item->size});
    source = find_source(history, use);
    if (source != NULL) {
        use->source = source->serial;
        result = table_plan_copy(&use->plan, &source->plan);
    }
    platform_mutex_unlock(&history->lock);
    return result;
}

void plan_use_end(struct plan_use *use, bool is_packed) {
    if (!is_packed ||
        use->plan.packed.size + use->plan.dialect.head.size > PLAN_SIZE_MAX) {
        table_plan_free(&use->plan);
    }
    if (use->history != NULL) {
        put_plan(use);
    }
}

bool plan_use_confirm(const struct plan_use *use) {
    const struct plan_record *source;
    bool is_same;

    if (use->key == 0) {
        return true;
    }
    platform_mutex_lock(&use->history->lock);
    source = find_source(use->history, use);
    is_same = use->source == (source != NULL ? source->serial : 0);
    platform_mutex_unlock(&use->history->lock);
    return is_same;
}
