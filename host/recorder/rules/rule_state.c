/*
 * rule_state.c: the state of each rule and series.
 *
 * Module: recorder/rules. Spec: spec/alerts.md 7.3.
 */
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <unistd.h>

#include "base_collections.h"
#include "rule_late_private.h"
#include "settings.h"
#include "state_file.h"

#define COMPACTION_SIZE    262144
#define REMOVED_RECORD_MAX 16 /* each costs a reader one pass over all series */

/* ---- indexes ------------------------------------------------------------ */

void item_index_add(struct item_index *index, struct qres_cell key,
                    size_t item) {
    const uint32_t number = name_table_add(&index->keys, key);

    if (number != NAME_NONE &&
        ARRAY_PAD(&index->lists, index->keys.count) == QRES_OK &&
        ARRAY_RESERVE(&index->links, 1) == QRES_OK) {
        struct item_list *list = &index->lists.items[number];

        index->links.items[index->links.count++] =
            (struct item_link){(uint32_t)item, list->newest};
        *list =
            (struct item_list){list->count + 1, (uint32_t)index->links.count};
    }
}

struct item_list item_index_find(const struct item_index *index,
                                 struct qres_cell key) {
    const uint32_t number = name_table_find(&index->keys, key);

    return number < index->lists.count ? index->lists.items[number]
                                       : (struct item_list){0};
}

bool item_index_next(const struct item_index *index, struct item_list *list,
                     uint32_t *item) {
    if (list->newest == 0) {
        return false;
    }
    *item = index->links.items[list->newest - 1].item;
    list->newest = index->links.items[list->newest - 1].previous;
    return true;
}

void item_index_free(struct item_index *index) {
    name_table_free(&index->keys);
    ARRAY_FREE(&index->lists);
    ARRAY_FREE(&index->links);
}

/* ---- series ------------------------------------------------------------- */

struct qres_cell rule_subject_pack(const struct rule_subject *subject,
                                   uint8_t packed[ALERT_RECORD_SIZE]) {
    const char *const texts[] = {subject->rule, subject->stream,
                                 subject->series};
    struct qres_cell name = {packed, sizeof subject->fingerprint};

    memcpy(packed, &subject->fingerprint, name.size);
    for (size_t i = 0; i < 3; i++) {
        size_t size = strnlen(texts[i], ALERT_TEXT_SIZE - 1);

        memcpy(packed + name.size, texts[i], size);
        name.size += size;
        packed[name.size++] = 0;
    }
    return name;
}

struct rule_series *rule_state_find(struct rule_state *state,
                                    const struct rule_subject *subject) {
    uint8_t packed[ALERT_RECORD_SIZE];
    uint32_t number =
        name_table_find(&state->subjects, rule_subject_pack(subject, packed));

    return number != NAME_NONE ? &state->series.items[number] : NULL;
}

struct rule_series *rule_state_claim(struct rule_state *state,
                                     const struct rule_subject *subject) {
    uint8_t packed[ALERT_RECORD_SIZE];
    struct qres_cell name = rule_subject_pack(subject, packed);
    uint32_t number = name_table_find(&state->subjects, name);

    if (number == NAME_NONE &&
        ARRAY_PAD(&state->series, state->series.count + 1) == QRES_OK) {
        number = name_table_add(&state->subjects, name);
        state->series.count = state->subjects.count;
    }
    return number != NAME_NONE ? &state->series.items[number] : NULL;
}

struct rule_subject rule_subject_unpack(struct qres_cell name) {
    struct rule_subject subject;

    memcpy(&subject.fingerprint, name.text, sizeof subject.fingerprint);
    subject.rule = (const char *)name.text + sizeof subject.fingerprint;
    subject.stream = subject.rule + strlen(subject.rule) + 1;
    subject.series = subject.stream + strlen(subject.stream) + 1;
    return subject;
}

struct rule_subject rule_state_subject(const struct rule_state *state,
                                       const struct rule_series *series) {
    return rule_subject_unpack(name_table_at(
        &state->subjects, (uint32_t)(series - state->series.items)));
}

void rule_state_touch(struct rule_state *state, struct rule_series *series) {
    if (!series->is_changed) {
        series->is_changed =
            ARRAY_PUSH(&state->changed,
                       (uint32_t)(series - state->series.items)) == QRES_OK;
        state->needs_rewrite |= !series->is_changed;
    }
}

static void renumber_samples(const struct rule_state *state,
                             const struct name_table *kept,
                             struct kept_samples *samples) {
    for (size_t i = 0; i < samples->count; i++) {
        uint32_t *number = &samples->items[i].series;

        if (*number != NAME_NONE) {
            *number =
                name_table_find(kept, name_table_at(&state->subjects, *number));
        }
    }
}

void rule_state_remove(struct rule_state *state, const uint64_t *removed) {
    struct name_table kept = {0};

    state->changed.count = state->paired_count = state->entity_count = 0;
    for (uint32_t i = 0; i < state->series.count; i++) {
        struct rule_series *series = &state->series.items[i];
        const bool was_changed = series->is_changed;
        const bool is_kept =
            removed != NULL
                ? rule_state_subject(state, series).fingerprint != *removed
                : series->rule != NULL || series->is_foreign;

        if (!is_kept || name_table_add(&kept, name_table_at(&state->subjects,
                                                            i)) == NAME_NONE) {
            free(series->late);
            rule_gate_free(state, series);
            continue;
        }
        series->is_changed = false;
        state->series.items[kept.count - 1] = *series;
        if (was_changed) {
            rule_state_touch(state, &state->series.items[kept.count - 1]);
        }
    }
    renumber_samples(state, &kept, &state->batch);
    renumber_samples(state, &kept, &state->deferred);
    item_index_free(&state->entities);
    name_table_free(&state->subjects);
    state->subjects = kept;
    state->series.count = kept.count;
}

void rule_state_sweep(struct rule_state *state) {
    rule_state_remove(state, NULL);
    for (size_t i = 0; i < state->changed.count; i++) {
        state->series.items[state->changed.items[i]].is_changed = false;
    }
    state->changed.count = 0;
    rule_state_rewrite(state);
}

void rule_state_note_removed(struct rule_state *state, uint64_t fingerprint) {
    state->removed_count++;
    state->needs_rewrite |=
        state_file_print(&state->records, "removed\t%" PRIu64 "\n",
                         fingerprint) != QRES_OK;
}

void rule_state_sweep_removed(struct rule_state *state) {
    if (state->removed_count > REMOVED_RECORD_MAX || state->needs_rewrite) {
        rule_state_sweep(state);
    } else {
        rule_state_remove(state, NULL);
        rule_state_flush(state);
    }
}

/* ---- the file ----------------------------------------------------------- */

static int open_state(const char *directory) {
    return open(STATE_PATH(RULE_STATE_PATH, directory),
                O_WRONLY | O_APPEND | O_CLOEXEC);
}

void rule_state_flush(struct rule_state *state) {
    struct qres_buffer *records = &state->records;

    for (size_t i = 0; i < state->changed.count; i++) {
        struct rule_series *series =
            &state->series.items[state->changed.items[i]];

        rule_state_print(state, series, false);
        series->is_changed = false;
    }
    state->changed.count = 0;
    if (records->size != 0 && !state->needs_rewrite &&
        state->directory != NULL) {
        int file = open_state(state->directory);

        state->needs_rewrite =
            file < 0 ||
            write(file, records->data, records->size) != (ssize_t)records->size;
        if (file >= 0) {
            (void)close(file);
        }
        state->needs_sync = true;
        state->size += records->size;
        if (state->size > COMPACTION_SIZE + 4 * state->compacted_size) {
            rule_state_rewrite(state);
        }
    }
    qres_buffer_free(records);
}

void rule_state_rewrite(struct rule_state *state) {
    struct fault fault = {0};

    if (state->directory == NULL) {
        return;
    }
    /* The notifications that this state calls sent must be durable first. */
    (void)hook_sync_file(state->hook->queue_path);
    state->records.size = state->removed_count = 0;
    state->needs_rewrite =
        state_file_print(&state->records, "confirmed\n") != QRES_OK;
    rule_state_note_running(state);
    for (size_t i = 0; i < state->series.count; i++) {
        rule_state_print(state, &state->series.items[i], true);
    }
    if (state->needs_rewrite) {
        (void)fault_code(&fault, QRES_E_MEMORY);
    } else {
        (void)state_file_write(STATE_PATH(RULE_STATE_PATH, state->directory), 0,
                               qres_buffer_view(&state->records), &fault);
    }
    if (fault.result != QRES_OK && !state->is_failing) {
        news("cannot save the state of the rules, will retry: %s",
             fault.reason);
    }
    state->is_failing = state->needs_rewrite = fault.result != QRES_OK;
    state->size = state->compacted_size = state->records.size;
    qres_buffer_free(&state->records);
}

void rule_state_free(struct rule_state *state) {
    for (size_t i = 0; i < state->series.count; i++) {
        free(state->series.items[i].late);
        rule_gate_free(state, &state->series.items[i]);
    }
    name_table_free(&state->subjects);
    ARRAY_FREE(&state->series);
    ARRAY_FREE(&state->changed);
    ARRAY_FREE(&state->batch);
    ARRAY_FREE(&state->deferred);
    item_index_free(&state->entities);
    qres_buffer_free(&state->records);
    *state = (struct rule_state){0};
}
