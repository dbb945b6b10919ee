/*
 * notify_history.c: the recent events of subjects and groups, by their keys.
 *
 * Module: recorder/notify. Spec: spec/notification-grouping.md 6.
 */
#include "notify_queue.h"

static struct qres_cell history_key_cell(const uint64_t *key) {
    return (struct qres_cell){(const uint8_t *)key, sizeof *key};
}

const struct notify_history *
notify_history_find(const struct notify_queue *queue, uint64_t key) {
    uint32_t number =
        name_table_find(&queue->history_keys, history_key_cell(&key));

    return number != NAME_NONE ? &queue->histories.items[number] : NULL;
}

bool notify_history_put(struct notify_queue *queue,
                        const struct notify_history *history) {
    const struct qres_cell key = history_key_cell(&history->key);
    const uint32_t number =
        queue->histories.count < NOTIFY_HISTORIES_MAX &&
                ARRAY_RESERVE(&queue->histories, 1) == QRES_OK
            ? name_table_add(&queue->history_keys, key)
            : name_table_find(&queue->history_keys, key);

    if (number != NAME_NONE) {
        queue->histories.items[number] = *history;
        queue->histories.count = queue->history_keys.count;
    }
    return number != NAME_NONE;
}

void notify_history_expire(struct notify_queue *queue, int64_t now_ms) {
    const size_t count = queue->histories.count;

    name_table_free(&queue->history_keys);
    queue->histories.count = 0;
    for (size_t i = 0; i < count; i++) {
        if (queue->histories.items[i].expiry_ms >= now_ms) {
            (void)notify_history_put(queue, &queue->histories.items[i]);
        }
    }
    if (queue->histories.count == 0) {
        ARRAY_FREE(&queue->histories);
    }
}
