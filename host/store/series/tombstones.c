/*
 * tombstones.c: the deletions of a stream whose rows may still be on the disk.
 *
 * Module: store/series. Spec: spec/deletion.md 2.
 */
#include "store_series_private.h"

#include "qres/fix.h"
#include "state_file.h"
#include "store_row.h"
#include "tombstones.h"

#define TOMBSTONES_MAGIC "QRESDEL\1"

int tombstone_names_put(struct qres_buffer *out,
                        const struct name_table *names) {
    RETURN_IF_ERROR(qres_buffer_varint(out, names->count));
    for (uint32_t i = 0; i < names->count; i++) {
        struct qres_cell name = name_table_at(names, i);

        RETURN_IF_ERROR(qres_buffer_varint(out, name.size));
        RETURN_IF_ERROR(qres_buffer_put(out, name.text, name.size));
    }
    return QRES_OK;
}

int tombstone_names_take(struct qres_reader *in, struct name_table *names) {
    for (size_t left = qres_reader_size(in, in->size); left != 0; left--) {
        struct qres_cell name = numbered_text(in);

        if (in->error != QRES_OK || name.size > SERIES_KEY_MAX) {
            return QRES_E_DATA;
        }
        if (name_table_add(names, name) == NAME_NONE) {
            return QRES_E_MEMORY;
        }
    }
    return in->error == QRES_OK ? QRES_OK : QRES_E_DATA;
}

int tombstones_parse(struct tombstones *all, struct qres_cell payload) {
    struct qres_reader in = {.data = payload.text, .size = payload.size};

    all->serial = qres_reader_varint(&in);
    all->floor = qres_reader_varint(&in);
    while (in.error == QRES_OK && in.position < in.size) {
        struct tombstone *next;

        RETURN_IF_ERROR(ARRAY_PAD(&all->pending, all->pending.count + 1));
        next = &all->pending.items[all->pending.count - 1];
        next->serial = qres_reader_varint(&in);
        next->bound = qres_reader_varint(&in);
        next->range.first = qres_unzigzag(qres_reader_varint(&in));
        next->range.last = qres_unzigzag(qres_reader_varint(&in));
        RETURN_IF_ERROR(tombstone_names_take(&in, &next->keys));
        if (next->serial > all->serial || next->bound > all->floor ||
            ns_range_is_empty(next->range)) {
            return QRES_E_DATA;
        }
    }
    return in.error == QRES_OK && all->floor <= INT64_MAX ? QRES_OK
                                                          : QRES_E_DATA;
}

int tombstones_read(struct tombstones *all, const char *state,
                    const char *stream, struct fault *fault) {
    struct qres_buffer payload = {0};
    int result = checked_file_read(STATE_PATH(TOMBSTONES_PATH, state, stream),
                                   TOMBSTONES_MAGIC, &payload, fault);

    tombstones_free(all);
    if (result == QRES_OK && payload.data != NULL) {
        result = tombstones_parse(all, qres_buffer_view(&payload));
    }
    qres_buffer_free(&payload);
    if (result != QRES_E_DATA) {
        return fault_code(fault, result);
    }
    tombstones_free(all);
    (void)fault_set(&all->damage, result,
                    "deletes/%.80s is damaged, so deleted rows may reappear; "
                    "run `qres check --repair` and repeat recent deletions",
                    stream);
    return QRES_OK;
}

int tombstones_verify(const struct tombstones *all, const char *state,
                      const char *stream, struct fault *fault) {
    struct tombstones now = {0};
    int result = tombstones_read(&now, state, stream, fault);

    if (result == QRES_OK && now.serial != all->serial) {
        result = QRES_E_FOUND;
    }
    tombstones_free(&now);
    return result;
}

static int format_tombstones(const struct tombstones *all,
                             struct qres_buffer *out) {
    RETURN_IF_ERROR(qres_buffer_varint(out, all->serial));
    RETURN_IF_ERROR(qres_buffer_varint(out, all->floor));
    for (size_t i = 0; i < all->pending.count; i++) {
        const struct tombstone *each = &all->pending.items[i];
        const uint64_t numbers[] = {each->serial, each->bound,
                                    qres_zigzag(each->range.first),
                                    qres_zigzag(each->range.last)};

        for (size_t k = 0; k < sizeof numbers / sizeof *numbers; k++) {
            RETURN_IF_ERROR(qres_buffer_varint(out, numbers[k]));
        }
        RETURN_IF_ERROR(tombstone_names_put(out, &each->keys));
    }
    return QRES_OK;
}

int tombstones_write(struct tombstones *all, const char *state,
                     const char *stream, struct fault *fault) {
    struct qres_buffer payload = {0};
    int result;

    all->serial++;
    result = format_tombstones(all, &payload);
    if (result == QRES_OK) {
        result = checked_file_write(STATE_PATH(TOMBSTONES_PATH, state, stream),
                                    TOMBSTONES_MAGIC,
                                    qres_buffer_view(&payload), fault);
    }
    qres_buffer_free(&payload);
    return fault_code(fault, result);
}

int tombstones_note_deletion(const char *state, const char *stream,
                             bool *is_noted, struct fault *fault) {
    struct tombstones all = {0};
    int result;

    if (*is_noted) {
        return QRES_OK;
    }
    result = tombstones_read(&all, state, stream, fault);
    /* A damaged file must stay until it is repaired. */
    if (result == QRES_OK && all.damage.result == QRES_OK) {
        result = tombstones_write(&all, state, stream, fault);
    }
    tombstones_free(&all);
    *is_noted = result == QRES_OK;
    return result;
}

void tombstones_free(struct tombstones *all) {
    for (size_t i = 0; i < all->pending.count; i++) {
        name_table_free(&all->pending.items[i].keys);
    }
    ARRAY_FREE(&all->pending);
    *all = (struct tombstones){0};
}

void tombstones_find(const struct tombstones *all, uint64_t end_sequence,
                     struct qres_cell key, struct time_ranges *deleted) {
    for (size_t i = 0; i < all->pending.count; i++) {
        const struct tombstone *each = &all->pending.items[i];

        if (end_sequence <= each->bound &&
            (each->keys.count == 0 ||
             name_table_find(&each->keys, key) != NAME_NONE)) {
            time_ranges_add(deleted, each->range);
        }
    }
}
