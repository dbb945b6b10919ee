/*
 * notify_history.c: the recent events of subjects and groups, by their keys.
 *
 * Module: recorder/notify. Spec: spec/notification-grouping.md 6.
 */
#include "notify_queue.h"

static struct qres_cell history_key_cell(const uint64_t *key) {
    return (struct qres_cell){(const uint8_t *)key, sizeof *key};
}

static struct qres_cell history_key_at(const void *owner, uint32_t number) {
    const struct notify_histories *histories = owner;

    return history_key_cell(&histories->items[number].key);
}

static struct hash_keys history_keys(const struct notify_queue *queue) {
    return (struct hash_keys){history_key_at, &queue->histories,
                              (uint32_t)queue->histories.count};
}

const struct notify_history *
notify_history_find(const struct notify_queue *queue, uint64_t key) {
    uint32_t number = hash_table_find(
        &queue->history_index, history_keys(queue), history_key_cell(&key));

    return number != HASH_NONE ? &queue->histories.items[number] : NULL;
}

bool notify_history_put(struct notify_queue *queue,
                        const struct notify_history *history) {
    struct notify_histories *histories = &queue->histories;
    uint32_t *slot = hash_table_slot(&queue->history_index, history_keys(queue),
                                     history_key_cell(&history->key));

    if (slot != NULL && *slot != 0) {
        histories->items[*slot - 1] = *history;
        return true;
    }
    if (slot == NULL || histories->count >= NOTIFY_HISTORIES_MAX ||
        ARRAY_PUSH(histories, *history) != QRES_OK) {
        return false;
    }
    *slot = (uint32_t)histories->count;
    return true;
}

void notify_history_expire(struct notify_queue *queue, int64_t now_ms) {
    struct notify_histories *histories = &queue->histories;
    size_t count = 0;

    for (size_t i = 0; i < histories->count; i++) {
        if (histories->items[i].expiry_ms >= now_ms) {
            histories->items[count++] = histories->items[i];
        }
    }
    if (count == 0) {
        ARRAY_FREE(histories);
        hash_table_free(&queue->history_index);
    } else if (count != histories->count) {
        histories->count = count;
        hash_table_refill(&queue->history_index, history_keys(queue));
    }
}
