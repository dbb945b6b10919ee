/*
 * model_history.c: keeps recent models, thins older ones and saves them.
 *
 * Module: swarm/history. Spec: spec/model_history.md.
 */
#include "model_history.h"

#include <errno.h>
#include <inttypes.h>
#include <math.h>
#include <stdlib.h>
#include <string.h>

#include "base_json.h"
#include "directories.h"
#include "state_file.h"
#include "wall_clock.h"

#define HISTORY_PATH(directory) STATE_PATH("%s/history", directory)
#define ENTRY_PATH(directory, number)                                          \
    STATE_PATH("%s/history/%012" PRIu64, directory, number)

enum { ENTRY_NAME_SIZE = 12 };

/* ---- opening ------------------------------------------------------------ */

static int read_entry(const struct model_history *history, uint64_t number,
                      struct history_entry *entry, struct fault *fault) {
    struct qres_buffer file = {0};
    int result;

    RETURN_IF_ERROR(state_file_read(
        ENTRY_PATH(history->config.directory, number), &file, fault));
    result = file.data == NULL
                 ? QRES_E_FOUND
                 : history_entry_decode(entry, qres_buffer_view(&file));
    entry->number = number;
    qres_buffer_free(&file);
    return result == QRES_E_MEMORY ? fault_memory(fault) : result;
}

/* The newest model stays in memory, to be saved again if it is discarded. */
static void unload_saved(struct model_history *history) {
    for (size_t i = 0; i + 1 < history->entries.count; i++) {
        struct history_entry *entry = &history->entries.items[i];

        if (!entry->is_unsaved) {
            free(entry->coefficients);
            entry->coefficients = NULL;
        }
    }
}

static void load_entry(struct model_history *history, uint64_t number,
                       struct fault *fault) {
    struct history_entry entry = {0};
    int result = read_entry(history, number, &entry, fault);

    history->next_number = number + 1;
    if (result == QRES_E_DATA) {
        history->damaged++;
        (void)ARRAY_PUSH(&history->removed, number);
    } else if (result == QRES_OK &&
               ARRAY_PUSH(&history->entries, entry) != QRES_OK) {
        free(entry.coefficients);
        (void)fault_memory(fault);
    }
    unload_saved(history);
}

int model_history_open(struct model_history *history,
                       const struct history_config *config,
                       struct fault *fault) {
    struct dir_list files;
    const char *name;

    *history = (struct model_history){.config = *config};
    if (!dir_list_open(&files, HISTORY_PATH(config->directory))) {
        return errno == ENOENT
                   ? QRES_OK
                   : fault_system(fault, "cannot list the model history");
    }
    while ((name = dir_list_next(&files)) != NULL) {
        if (strlen(name) == ENTRY_NAME_SIZE &&
            strspn(name, "0123456789") == ENTRY_NAME_SIZE) {
            load_entry(history, strtoull(name, NULL, 10), fault);
        }
    }
    dir_list_close(&files);
    return fault->result;
}

void model_history_close(struct model_history *history) {
    for (size_t i = 0; i < history->entries.count; i++) {
        free(history->entries.items[i].coefficients);
    }
    ARRAY_FREE(&history->entries);
    ARRAY_FREE(&history->removed);
}

/* ---- adding and thinning ------------------------------------------------ */

/* Returns the oldest entry with a fate if over `share` have it, or SIZE_MAX. */
static size_t find_excess(const struct model_history *history,
                          enum model_fate fate, size_t share) {
    size_t oldest = SIZE_MAX;
    size_t count = 0;

    for (size_t i = history->entries.count; i-- > 0;) {
        if (history->entries.items[i].fate == fate) {
            oldest = i;
            count++;
        }
    }
    return count > share ? oldest : SIZE_MAX;
}

/* Returns the entry whose removal leaves the smallest gap for its age. */
static size_t find_redundant(const struct model_history *history,
                             size_t recent) {
    const struct history_entry *entries = history->entries.items;
    double smallest = INFINITY;
    size_t found = 0;

    for (size_t i = 1; i + recent < history->entries.count; i++) {
        double gap = (double)(entries[i + 1].number - entries[i - 1].number) /
                     (double)(history->next_number - entries[i].number);

        if (entries[i].fate == MODEL_CONTINUED && gap < smallest) {
            smallest = gap;
            found = i;
        }
    }
    return found;
}

static void thin_history(struct model_history *history, size_t limit) {
    while (history->entries.count > limit) {
        size_t index = find_excess(history, MODEL_UNTRACED, (limit + 7) / 8);

        if (index == SIZE_MAX) {
            index = find_excess(history, MODEL_DISCARDED, limit / 4);
        }
        if (index == SIZE_MAX) {
            index = find_redundant(history, limit / 2);
        }
        /* Without memory, the file stays until the next start. */
        (void)ARRAY_PUSH(&history->removed,
                         history->entries.items[index].number);
        free(history->entries.items[index].coefficients);
        ARRAY_REMOVE(&history->entries, index, 1);
    }
}

static size_t find_entry_limit(const struct history_config *config,
                               const struct swarm_model *model) {
    uint64_t fitting = config->size_max / history_entry_estimate(model);
    size_t limit =
        fitting < config->models_max ? (size_t)fitting : config->models_max;

    return limit < HISTORY_MODELS_MIN ? HISTORY_MODELS_MIN : limit;
}

static struct history_entry *find_entry(const struct model_history *history,
                                        const uint8_t *digest) {
    for (size_t i = history->entries.count; i-- > 0;) {
        if (memcmp(history->entries.items[i].model.digest, digest,
                   QRES_BLAKE3_SIZE) == 0) {
            return &history->entries.items[i];
        }
    }
    return NULL;
}

static void *copy_model_values(const struct swarm_model *model) {
    size_t size = swarm_model_values_size(model);
    void *copy = malloc(size + 1); /* the initial arrays may have no bytes */

    return copy == NULL || size == 0 ? copy
                                     : memcpy(copy, model->coefficients, size);
}

static int evaluate_entry(struct history_entry *entry,
                          const struct swarm_model *evaluation) {
    if (!swarm_model_evaluate(&entry->model, evaluation)) {
        return QRES_OK;
    }
    if (entry->coefficients == NULL) {
        entry->coefficients = copy_model_values(evaluation);
        entry->model.length = evaluation->length;
    }
    entry->is_unsaved = entry->coefficients != NULL;
    return entry->is_unsaved ? QRES_OK : QRES_E_MEMORY;
}

void model_history_return_to(struct model_history *history,
                             const uint8_t digest[QRES_BLAKE3_SIZE]) {
    struct history_entry *known = find_entry(history, digest);
    struct history_entry *last =
        &history->entries.items[history->entries.count - 1];

    last->fate = MODEL_DISCARDED;
    last->is_unsaved = true;
    if (known != NULL) {
        struct history_entry moved = *known;

        (void)ARRAY_PUSH(&history->removed, moved.number);
        moved.number = history->next_number++;
        moved.fate = MODEL_CONTINUED;
        moved.model.evaluation = (struct swarm_evaluation){.loss = NAN};
        memmove(known, known + 1, (size_t)(last - known) * sizeof *known);
        *last = moved;
    }
}

int model_history_add(struct model_history *history,
                      const struct swarm_model *model, int64_t time_s,
                      enum model_fate previous) {
    struct history_entry *known = find_entry(history, model->digest);
    size_t count = history->entries.count;
    struct history_entry entry;

    QRES_ASSERT(model->is_certified);
    if (known != NULL) {
        return model->is_evaluation ? evaluate_entry(known, model) : QRES_OK;
    }
    if (model->is_evaluation && model->applied_steps == 0) {
        return QRES_OK; /* the initial model has no entry */
    }
    entry = (struct history_entry){
        .model = model->is_evaluation ? swarm_model_infer(model) : *model,
        .coefficients = copy_model_values(model),
        .time_s = time_s,
        .number = history->next_number++,
        .is_unsaved = true};
    if (count != 0 && previous != MODEL_CONTINUED) {
        history->entries.items[count - 1].fate = previous;
        history->entries.items[count - 1].is_unsaved = true;
    }
    if (entry.coefficients == NULL ||
        ARRAY_PUSH(&history->entries, entry) != QRES_OK) {
        free(entry.coefficients);
        return QRES_E_MEMORY;
    }
    thin_history(history, find_entry_limit(&history->config, model));
    return QRES_OK;
}

/* ---- reading ------------------------------------------------------------ */

const struct swarm_model *
model_history_newest(const struct model_history *history) {
    size_t count = history->entries.count;

    return count == 0 ||
                   history->entries.items[count - 1].fate == MODEL_DISCARDED
               ? NULL
               : &history->entries.items[count - 1].model;
}

const struct swarm_model *
model_history_find(const struct model_history *history,
                   const uint8_t digest[QRES_BLAKE3_SIZE]) {
    const struct history_entry *entry = find_entry(history, digest);

    return entry == NULL ? NULL : &entry->model;
}

bool model_history_has_counted(const struct model_history *history,
                               uint64_t author, uint32_t applied_steps) {
    for (size_t i = 0; i < history->entries.count; i++) {
        const struct history_entry *entry = &history->entries.items[i];

        if (entry->model.applied_steps <= applied_steps ||
            entry->fate == MODEL_DISCARDED) {
            continue;
        }
        for (uint32_t k = 0; k < entry->model.members; k++) {
            if (entry->model.contributors[k] == author) {
                return true;
            }
        }
    }
    return false;
}

void model_history_write(const struct model_history *history, size_t limit,
                         struct json *json) {
    size_t count = history->entries.count;

    json_text(json, "swarm", history->config.swarm);
    json_open(json, "models", '[');
    for (size_t i = count > limit ? count - limit : 0; i < count; i++) {
        const struct history_entry *entry = &history->entries.items[i];

        json_open(json, NULL, '{');
        swarm_model_write_summary(&entry->model, json);
        json_text(json, "time", UTC_TEXT(entry->time_s, SECOND));
        if (entry->fate == MODEL_UNTRACED) {
            json_null(json, "discarded");
        } else {
            json_bool(json, "discarded", entry->fate == MODEL_DISCARDED);
        }
        json_close(json, '}');
    }
    json_close(json, ']');
}

static int read_chosen(const struct model_history *history,
                       const struct history_entry *chosen,
                       struct history_entry *entry, struct fault *fault) {
    int result = chosen->coefficients != NULL
                     ? QRES_OK
                     : read_entry(history, chosen->number, entry, fault);

    if (result == QRES_E_DATA || result == QRES_E_FOUND) {
        return fault_set(fault, QRES_E_DATA,
                         "the file of this model is damaged or missing; export "
                         "it from another member");
    }
    if (chosen->coefficients != NULL) {
        entry->model = chosen->model;
    }
    entry->model.swarm = history->config.swarm;
    entry->model.training = history->config.training;
    entry->model.coefficients = chosen->coefficients != NULL
                                    ? chosen->coefficients
                                    : entry->coefficients;
    return result;
}

static bool is_chosen_entry(const struct history_entry *entry,
                            struct model_choice choice) {
    char digest[2 * sizeof entry->model.digest + 1] = "";

    if (choice.digest == NULL) {
        return entry->model.applied_steps == choice.applied_steps &&
               entry->fate != MODEL_DISCARDED;
    }
    (void)scalar_put_hex(entry->model.digest, sizeof entry->model.digest,
                         digest);
    return strncmp(digest, choice.digest, strlen(choice.digest)) == 0;
}

int model_history_read(const struct model_history *history,
                       struct model_choice choice, struct history_entry *entry,
                       struct fault *fault) {
    const struct history_entry *chosen = NULL;

    for (size_t i = 0; i < history->entries.count; i++) {
        if (!is_chosen_entry(&history->entries.items[i], choice)) {
            continue;
        }
        if (chosen != NULL) {
            return fault_set(fault, QRES_E_FOUND,
                             "several models match; select one by the digest "
                             "that `qres swarm history` lists");
        }
        chosen = &history->entries.items[i];
    }
    if (chosen == NULL) {
        return fault_set(
            fault, QRES_E_FOUND,
            "this recorder has no such model; `qres swarm history` lists its "
            "models, and a discarded one requires its digest");
    }
    return read_chosen(history, chosen, entry, fault);
}

/* ---- saving ------------------------------------------------------------- */

static void take_unsaved(const struct model_history *history,
                         enum model_fate fate, struct history_batch *batch) {
    for (size_t i = history->entries.count;
         i-- > 0 && batch->count < HISTORY_BATCH_MAX;) {
        const struct history_entry *entry = &history->entries.items[i];
        struct history_file file = {.number = entry->number,
                                    .fate = fate,
                                    .evaluated_height =
                                        entry->model.evaluation.height};

        if (entry->is_unsaved && entry->fate == fate &&
            history_entry_encode(entry, &file.bytes) == QRES_OK) {
            batch->files[batch->count++] = file;
        }
    }
}

void model_history_take(struct model_history *history,
                        struct history_batch *batch) {
    *batch = (struct history_batch){.directory = history->config.directory,
                                    .removed = history->removed};
    history->removed = (struct u64_array){0};
    take_unsaved(history, MODEL_DISCARDED, batch);
    take_unsaved(history, MODEL_UNTRACED, batch);
    take_unsaved(history, MODEL_CONTINUED, batch);
}

/*
 * An ordinary model is not synced: its training lives on in the saved state,
 * and with short steps it is usually deleted before the system writes it back.
 */
static int save_history_file(const struct history_file *file,
                             const char *directory, struct fault *fault) {
    const char *path = ENTRY_PATH(directory, file->number);
    struct qres_cell bytes = qres_buffer_view(&file->bytes);

    if (file->fate == MODEL_CONTINUED) {
        return state_file_cache(path, bytes, 0, fault);
    }
    return state_file_write(path, 0, bytes, fault);
}

void history_batch_save(struct history_batch *batch) {
    for (size_t i = 0; i < batch->removed.count; i++) {
        (void)platform_unlink(
            ENTRY_PATH(batch->directory, batch->removed.items[i]));
    }
    while (batch->saved < batch->count &&
           save_history_file(&batch->files[batch->saved], batch->directory,
                             &batch->fault) == QRES_OK) {
        batch->saved++;
    }
}

static void mark_saved(struct model_history *history,
                       const struct history_file *file) {
    for (size_t i = 0; i < history->entries.count; i++) {
        struct history_entry *entry = &history->entries.items[i];

        if (entry->number == file->number && entry->fate == file->fate &&
            entry->model.evaluation.height == file->evaluated_height) {
            entry->is_unsaved = false;
        }
    }
}

void model_history_finish(struct model_history *history,
                          struct history_batch *batch) {
    for (size_t i = 0; i < batch->count; i++) {
        if (i < batch->saved) {
            mark_saved(history, &batch->files[i]);
        }
        qres_buffer_free(&batch->files[i].bytes);
    }
    ARRAY_FREE(&batch->removed);
    unload_saved(history);
}
