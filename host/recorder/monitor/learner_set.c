/*
 * learner_set.c: the columns of a recorder that have a learner.
 *
 * Module: recorder/monitor.
 */
#include "recorder_monitor_private.h"

#include <stdlib.h>
#include <string.h>

#include "analysis_hourly.h"
#include "base_json.h"
#include "column_learner.h"
#include "settings.h"
#include "text_csv.h"

#define SERIES_PATIENCE_S 600 /* other devices may report first */
#define SAVE_INTERVAL_MS  900000
#define SAVE_RETRY_MS     10000

static bool has_name(const struct learner *learner, struct qres_cell name) {
    return strlen(learner->column) == name.size &&
           memcmp(learner->column, name.text, name.size) == 0;
}

/* The first learner of the stream in a list, or NULL. */
static struct learner *next_in(struct learner *list, const char *stream) {
    while (list != NULL && strcmp(list->stream, stream) != 0) {
        list = list->next;
    }
    return list;
}

static struct learner *find_learner(const struct learner_set *set,
                                    const char *stream, struct qres_cell name) {
    struct learner *learner = next_in(set->first, stream);

    while (learner != NULL && !has_name(learner, name)) {
        learner = next_in(learner->next, stream);
    }
    return learner;
}

/* Takes over `file`. Returns NULL after logging that memory ran out. */
static struct learner *add_learner(struct learner_set *set, const char *stream,
                                   struct qres_cell name,
                                   struct predictor_file *file) {
    struct learner *learner = calloc(1, sizeof *learner);
    struct learner **end = &set->first;

    if (set->desk == NULL) {
        set->desk = calloc(1, sizeof *set->desk);
    }
    if (learner == NULL) {
        predictor_file_close(file);
        news("out of memory");
        return NULL;
    }
    (void)snprintf(learner->stream, sizeof learner->stream, "%s", stream);
    learner->column = strndup((const char *)name.text, name.size);
    learner->file = *file;
    learner->desk = set->desk;
    /* The seed only has to differ between nodes. */
    if (learner->column == NULL || set->desk == NULL ||
        learner_begin(learner, uv_hrtime()) != QRES_OK) {
        learner_free(learner);
        news("out of memory");
        return NULL;
    }
    if (set->state != NULL) {
        learner_store_load(learner, set->state);
    }
    while (*end != NULL) {
        end = &(*end)->next;
    }
    *end = learner;
    return learner;
}

static bool open_predictor(struct predictor_file *file, const char *path) {
    struct fault fault = {0};

    if (predictor_file_open(file, path, &fault) != QRES_OK) {
        news("%s: %s", path, fault.reason);
        predictor_file_close(file);
        return false;
    }
    return true;
}

bool learner_set_open(struct learner_set *set) {
    set->has_saved_state =
        set->state != NULL && learner_store_exists(set->state);
    for (size_t i = 0; i < set->settings->predictor_count; i++) {
        const struct predictor_setting *own = &set->settings->predictors[i];
        char stream[STREAM_NAME_SIZE] = "";
        struct predictor_file file;

        (void)settings_target_stream(set->settings, own->target, stream);
        if (!open_predictor(&file, own->path) ||
            add_learner(set, stream, qres_cell_of(strchr(own->target, ':') + 1),
                        &file) == NULL) {
            return false;
        }
    }
    return true;
}

bool learner_set_check(const struct settings *settings) {
    for (size_t i = 0; i < settings->predictor_count; i++) {
        struct predictor_file file;

        if (!open_predictor(&file, settings->predictors[i].path)) {
            return false;
        }
        predictor_file_close(&file);
    }
    return true;
}

/* ---- the node ----------------------------------------------------------- */

static void choose_trained(struct learner_set *set, struct qres_cell name) {
    struct predictor_file none = {0};

    set->trained = find_learner(set, set->trained_stream, name);
    if (set->trained == NULL) {
        set->trained = add_learner(set, set->trained_stream, name, &none);
    }
    if (set->trained == NULL) {
        return;
    }
    set->trained->is_trained = true;
    /* Then the node has learned another column, whose errors are no measure. */
    if (set->trained->is_blank && set->has_saved_state) {
        learner_take_weights(set->trained, set->node.mind);
    }
    if (set->trained->file.neuron != NULL) {
        news("%s: the predictor of column %s is a library, which cannot be "
             "shared, so the node neither trains the built-in model nor "
             "exchanges genes; to do so, select another column with `speaks`",
             set->trained_stream, set->trained->column);
    }
    learner_move(set->trained, set->node.mind != NULL ? &set->node : NULL);
}

void learner_set_attach(struct learner_set *set,
                        const struct learner_node *node) {
    const char *column;

    if (set->trained != NULL) {
        learner_move(set->trained, NULL);
    }
    set->node = node != NULL ? *node : (struct learner_node){0};
    if (node == NULL ||
        !settings_speaker_name(set->settings, set->trained_stream)) {
        return;
    }
    (void)settings_speaker(set->settings, &column);
    if (set->trained != NULL) {
        learner_move(set->trained, &set->node);
    } else if (column != NULL) {
        choose_trained(set, qres_cell_of(column));
    }
}

/* ---- columns ------------------------------------------------------------ */

bool learner_set_covers(const struct learner_set *set, const char *stream) {
    return (set->trained_stream[0] != '\0' &&
            strcmp(set->trained_stream, stream) == 0) ||
           next_in(set->first, stream) != NULL;
}

struct learner *learner_set_bind(struct learner_set *set, const char *stream,
                                 struct qres_cell name, bool is_series) {
    struct learner *learner;
    char label[SERIES_LABEL_SIZE];

    if (set->trained == NULL && strcmp(set->trained_stream, stream) == 0 &&
        memchr(name.text, '\0', name.size) == NULL) {
        choose_trained(set, name);
        if (is_series) {
            (void)series_name_label(name, (struct qres_cell){NULL, 0}, label);
            news("the node trains on series %s, which reported first; select "
                 "one with the `speaks` setting",
                 label);
        }
    }
    learner = find_learner(set, stream, name);
    if (learner == NULL || learner->is_bound) {
        return NULL;
    }
    learner->is_bound = true;
    return learner;
}

static bool is_in_header(const struct learner *learner,
                         struct qres_cell header) {
    struct qres_cell name;

    (void)qres_row_next_cell(&header, ',', &name); /* the time */
    while (qres_row_next_cell(&header, ',', &name)) {
        if (has_name(learner, name)) {
            return true;
        }
    }
    return false;
}

bool learner_set_note_header(struct learner_set *set, const char *stream,
                             struct qres_cell header) {
    bool was_reported = false;

    for (struct learner *each = next_in(set->first, stream); each != NULL;
         each = next_in(each->next, stream)) {
        if (each->has_logged_absence || each->is_bound ||
            is_in_header(each, header)) {
            continue;
        }
        was_reported |= each->is_reported;
        learner_unbind(each);
        each->has_logged_absence = true;
        if (each->is_trained) {
            news("the input has no column %s, so the node has no data to train "
                 "on; check the `speaks` setting",
                 each->column);
        }
        if (each->file.path != NULL) {
            news("%s: the input has no column %s, so %s is not used; check the "
                 "`predictor` setting",
                 stream, each->column, each->file.path);
        }
    }
    return was_reported;
}

void learner_set_note_series(struct learner_set *set, const char *stream,
                             int64_t now_s) {
    for (struct learner *each = next_in(set->first, stream); each != NULL;
         each = next_in(each->next, stream)) {
        each->awaited_s = each->awaited_s != 0 ? each->awaited_s : now_s;
        if (each->has_logged_absence || each->samples != 0 ||
            now_s - each->awaited_s <= SERIES_PATIENCE_S) {
            continue;
        }
        learner_unbind(each);
        each->has_logged_absence = true;
        if (each->is_trained) {
            news("series %s has not reported yet, so the node has no data to "
                 "train on; check the `speaks` setting, and sort its tags by "
                 "name",
                 each->column);
        }
        if (each->file.path != NULL) {
            news("%s: series %s has not reported yet, so %s is not used; check "
                 "the `predictor` setting, and sort its tags by name",
                 stream, each->column, each->file.path);
        }
    }
}

/* ---- status ------------------------------------------------------------- */

bool learner_set_is_storm(const struct learner_set *set, const char *stream) {
    for (const struct learner *each = next_in(set->first, stream); each != NULL;
         each = next_in(each->next, stream)) {
        if (learner_regime(each) == QRES_REGIME_STORM) {
            return true;
        }
    }
    return false;
}

void learner_set_write(const struct learner_set *set, const char *stream,
                       struct json *json) {
    json_open(json, "predictors", '[');
    for (const struct learner *each = next_in(set->first, stream); each != NULL;
         each = next_in(each->next, stream)) {
        json_open(json, NULL, '{');
        json_text(json, "column", each->column);
        json_text(json, "kind",
                  each->file.neuron != NULL ? "neuron"
                  : each->file.gene != NULL ? "gene"
                                            : "built-in");
        json_text(json, "file", each->file.path);
        json_text(json, "regime",
                  qres_regime_policy(learner_regime(each))->name);
        json_count(json, "samples", each->samples);
        json_bool(json, "trains_node",
                  each->node != NULL && each->file.neuron == NULL);
        json_close(json, '}');
    }
    json_close(json, ']');
}

/* ---- saving ------------------------------------------------------------- */

static void log_failure(const struct learner_set *set) {
    news("%s/learners: cannot save what was learned, so a restart may repeat "
         "or omit an anomaly event; check the free space and permissions",
         set->state);
}

static void on_save(uv_work_t *work) {
    struct learner_set *set = work->data;

    set->save_result = learner_snapshot_write(&set->snapshot, set->state);
}

static void on_saved(uv_work_t *work, int status) {
    struct learner_set *set = work->data;

    if (status == 0 && set->save_result == QRES_OK) {
        set->retry_ms = 0;
    } else {
        if (set->retry_ms == 0) {
            log_failure(set);
        }
        set->retry_ms = uv_now(work->loop) + SAVE_RETRY_MS;
        set->saving->is_unsaved = true;
    }
    set->saving = NULL;
}

static bool is_due(const struct learner *learner, uint64_t now_ms) {
    return learner->is_unsaved ||
           (learner->samples != learner->saved_samples &&
            now_ms - learner->saved_ms >= SAVE_INTERVAL_MS);
}

void learner_set_tick(struct learner_set *set, uv_loop_t *loop) {
    uint64_t now_ms = uv_now(loop);

    for (struct learner *each = set->first; each != NULL; each = each->next) {
        each->saved_ms = each->saved_ms != 0 ? each->saved_ms : now_ms;
        if (set->state == NULL || set->saving != NULL ||
            now_ms < set->retry_ms || !is_due(each, now_ms)) {
            continue;
        }
        learner_snapshot_take(&set->snapshot, each);
        set->work.data = set;
        if (uv_queue_work(loop, &set->work, on_save, on_saved) == 0) {
            set->saving = each;
            each->is_unsaved = false;
            each->saved_samples = each->samples;
            each->saved_ms = now_ms;
        }
    }
}

void learner_set_close(struct learner_set *set) {
    bool has_failed = false;

    while (set->first != NULL) {
        struct learner *each = set->first;

        if (set->state != NULL && (each->is_unsaved || each->samples != 0)) {
            learner_snapshot_take(&set->snapshot, each);
            has_failed |=
                learner_snapshot_write(&set->snapshot, set->state) != QRES_OK;
        }
        set->first = each->next;
        learner_free(each);
    }
    if (has_failed) {
        log_failure(set);
    }
    free(set->desk);
}
