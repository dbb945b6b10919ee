/*
 * group_scan.c: distributes row groups over threads, and returns them in order.
 *
 * Module: file/library.
 */
#include "file_library_private.h"

#include <stdlib.h>
#include <string.h>

#include "group_scan.h"
#include "thread_pool.h"

#define WORKER_CELLS_MIN 32768 /* fewer do not repay starting a thread */
#define WORKER_CELL_SIZE 64 /* bytes: two batches, the decoder, and a margin */

static uint32_t count_scan_workers(const struct scan_plan *plan) {
    const struct scan_table *table = &plan->table;
    uint64_t count = table->options->threads < QRES_WORKERS_MAX
                         ? table->options->threads + 1
                         : QRES_WORKERS_MAX;
    uint64_t largest = 0;
    uint64_t total = 0;

    for (uint64_t i = 0; count > 1 && i < table->group_count; i++) {
        uint64_t cells = table->groups[i].row_count * plan->column_count;

        largest = cells > largest ? cells : largest;
        total += cells;
    }
    while (count > 1 &&
           (count > table->group_count || count > total / WORKER_CELLS_MIN ||
            count * largest * WORKER_CELL_SIZE > table->options->memory_max)) {
        count--;
    }
    return (uint32_t)count;
}

int group_scan_open(struct group_scan *scan, struct fault *fault) {
    uint32_t count = count_scan_workers(&scan->plan);

    scan->cursors = calloc(count, sizeof *scan->cursors);
    scan->slots = calloc(PREFETCH_SLOTS((size_t)count), sizeof *scan->slots);
    if (scan->cursors == NULL || scan->slots == NULL) {
        return fault_code(fault, QRES_E_MEMORY);
    }
    for (uint32_t i = 0; i < count; i++) {
        scan->cursors[i].plan = &scan->plan;
    }
    scan->worker_count = count;
    scan->end = scan->plan.table.group_count;
    return QRES_OK;
}

/*
 * A forked child has no workers, and their memory may be half written. It is
 * abandoned, and the scan continues with new threads.
 */
static void recover_from_fork(struct group_scan *scan) {
    if (scan->prefetch == NULL || scan->worker_count < 2 ||
        scan->process == platform_process_id()) {
        return;
    }
    scan->prefetch = NULL;
    for (uint32_t i = 0; i < scan->worker_count; i++) {
        scan->cursors[i] = (struct scan_cursor){.plan = &scan->plan};
    }
    for (uint32_t i = 0; i < PREFETCH_SLOTS(scan->worker_count); i++) {
        memset(&scan->slots[i], 0, sizeof *scan->slots);
    }
}

void group_scan_seek(struct group_scan *scan, uint64_t first, uint64_t end) {
    uint64_t count = scan->plan.table.group_count;

    recover_from_fork(scan);
    prefetch_close(scan->prefetch);
    scan->prefetch = NULL;
    scan->end = end < count ? end : count;
    scan->next = first < scan->end ? first : scan->end;
}

static void read_into_slot(void *context, uint64_t item, uint32_t slot,
                           uint32_t worker) {
    struct group_scan *scan = context;

    scan_cursor_read(&scan->cursors[worker], &scan->plan.table.groups[item],
                     &scan->slots[slot]);
}

static void add_scan_counts(struct qres_counts *total,
                            const struct qres_counts *part) {
    total->rows += part->rows;
    total->odd_rows += part->odd_rows;
    total->timeless_rows += part->timeless_rows;
    total->unread_rows += part->unread_rows;
    total->text_cells += part->text_cells;
    if (part->timeless_rows + part->unread_rows != 0) {
        memcpy(total->time_name, part->time_name, sizeof part->time_name);
        memcpy(total->time_format, part->time_format, sizeof part->time_format);
        memcpy(total->other_format, part->other_format,
               sizeof part->other_format);
    }
}

int group_scan_next(struct group_scan *scan, struct scan_batch **batch,
                    struct qres_counts *counts, struct unconverted *unconverted,
                    struct fault *fault) {
    const struct prefetch_job job = {read_into_slot, scan, scan->next,
                                     scan->end, scan->worker_count};
    uint32_t count = scan->plan.column_count;
    int result = QRES_OK;

    QRES_ASSERT(scan->next < scan->end);
    recover_from_fork(scan);
    scan->process = platform_process_id();
    if (scan->prefetch == NULL &&
        prefetch_open(&scan->prefetch, &job) != QRES_OK) {
        (void)fault_code(fault, QRES_E_MEMORY);
        return QRES_E_MEMORY;
    }
    *batch = &scan->slots[prefetch_take(scan->prefetch)];
    scan->next++;
    if ((*batch)->fault.result != QRES_OK) {
        *fault = (*batch)->fault;
        return fault->result;
    }
    add_scan_counts(counts, &(*batch)->counts);
    for (uint32_t i = 0; i < count && result == QRES_OK; i++) {
        result =
            unconverted_move(unconverted, count, i, &(*batch)->unconverted, i);
    }
    return fault_code(fault, result);
}

void group_scan_close(struct group_scan *scan) {
    recover_from_fork(scan);
    prefetch_close(scan->prefetch);
    for (uint32_t i = 0; i < scan->worker_count; i++) {
        scan_cursor_close(&scan->cursors[i]);
    }
    for (uint32_t i = 0;
         scan->slots != NULL && i < PREFETCH_SLOTS(scan->worker_count); i++) {
        batch_columns_free(&scan->slots[i].columns);
        unconverted_free(&scan->slots[i].unconverted);
    }
    free(scan->cursors);
    free(scan->slots);
    scan_plan_free(&scan->plan);
}
