/*
 * measurement_input.c: passes line protocol to the streams of its measurements.
 *
 * Module: recorder/source.
 */
#include "recorder_source_private.h"

#include "rule_set.h"
#include "scope.h"

#define LIST_PATH(config)                                                      \
    STATE_PATH("%s/archive/%s/measurements", (config)->state, (config)->name)

static struct stream *target_at(const struct source *source, size_t index) {
    return &source->set->sources[source->measurements.targets.items[index]]
                .stream;
}

/* ---- the list of measurements ------------------------------------------- */

static int read_list(const char *path, struct name_table *names,
                     struct fault *fault) {
    struct qres_buffer text = {0};
    const char *line;

    (void)state_file_read(path, &text, fault);
    for (size_t at = 0; (line = state_file_line(&text, &at)) != NULL;) {
        if (stream_name_is_stored(line) &&
            name_table_add(names, qres_cell_of(line)) == NAME_NONE) {
            (void)fault_code(fault, QRES_E_MEMORY);
        }
    }
    qres_buffer_free(&text);
    return fault->result;
}

static int extend_list(const struct source *source, struct name_table *names,
                       struct fault *fault) {
    const char *path = LIST_PATH(&source->stream.config);
    uint32_t old_count;

    RETURN_IF_ERROR(read_list(path, names, fault));
    old_count = names->count;
    for (size_t i = 0; i < source->measurements.targets.count; i++) {
        if (name_table_add(names,
                           qres_cell_of(target_at(source, i)->config.name)) ==
            NAME_NONE) {
            return fault_memory(fault);
        }
    }
    for (uint32_t i = 0; i < names->count; i++) {
        names->text.data[names->ends.items[i] - 1] = '\n';
    }
    return names->count == old_count
               ? QRES_OK
               : state_file_write(path, 0, qres_buffer_view(&names->text),
                                  fault);
}

void measurement_input_list(const struct source *source,
                            struct name_table *names) {
    (void)read_list(LIST_PATH(&source->stream.config), names,
                    &(struct fault){0});
}

/* This syncs on the event loop, but only after a new measurement appeared. */
void measurement_input_tick(struct source *source) {
    struct measurement_input *input = &source->measurements;
    struct name_table names = {0};
    struct fault fault = {0};

    if (input->saved_count == input->targets.count ||
        extend_list(source, &names, &fault) == QRES_OK) {
        input->saved_count = input->targets.count;
    } else if (!input->has_logged_failure) {
        news("%s: cannot update its list of measurements, will retry: %s",
             source->stream.config.name, fault.reason);
    }
    input->has_logged_failure = fault.result != QRES_OK;
    name_table_free(&names);
}

/* ---- backpressure ------------------------------------------------------- */

void measurement_input_update(struct source *source) {
    size_t count = source->measurements.targets.count;

    if (count == 0) {
        return;
    }
    source->stream.upstream_size = 0;
    for (size_t i = 0; i < count; i++) {
        source->stream.upstream_size += target_at(source, i)->pending_size +
                                        target_at(source, i)->writing_size;
    }
    if (!stream_is_full(&source->stream)) {
        return;
    }
    measurement_input_tick(source);
    for (size_t i = 0; i < count; i++) {
        if (!target_at(source, i)->is_failing) {
            stream_flush(target_at(source, i));
        }
    }
}

static bool is_target(const struct measurement_input *input, size_t number) {
    return number < input->is_target.count && input->is_target.items[number];
}

void measurement_input_resume(struct source *measurement) {
    struct source_set *set = measurement->set;

    for (size_t i = 0; i < set->settings->count; i++) {
        struct source *source = &set->sources[i];

        if (is_target(&source->measurements,
                      (size_t)(measurement - set->sources))) {
            measurement_input_update(source);
            source->stream.config.on_flushed(source);
        }
    }
}

/* ---- rows --------------------------------------------------------------- */

static int add_target(struct measurement_input *input,
                      const struct source *target) {
    size_t number = (size_t)(target - input->set->sources);

    if (!is_target(input, number)) {
        RETURN_IF_ERROR(ARRAY_PAD(&input->is_target, number + 1));
        RETURN_IF_ERROR(ARRAY_PUSH(&input->targets, (uint32_t)number));
        input->is_target.items[number] = true;
    }
    input->row_count++;
    return QRES_OK;
}

/* A freezer also gets warm while the disk is full. */
static int refuse_unwritable(const struct measurement_input *input,
                             const struct series_row *row,
                             const struct fault *cause, struct fault *fault) {
    const struct stream_config *config = &input->last->config;
    const struct rule_row origin = {config->name, row->time_ns / 1000000,
                                    input->now_s,
                                    .has_own_time = row->has_own_time};

    if (config->hook->rules != NULL && !input->is_import) {
        rule_set_put_series(config->hook->rules, &origin, row);
    }
    return fault_set(fault, QRES_E_IO, "%s", cause->reason);
}

/* The streams that already got rows of this input have passed the check. */
static bool is_in_scope(const struct measurement_input *input,
                        struct qres_cell measurement,
                        const struct row_memo *memo) {
    const struct stream *known = memo->stream;

    if (known != NULL) {
        const struct source *source = known->config.context;

        if (is_target(input, (size_t)(source - input->set->sources))) {
            return true;
        }
    }
    return scope_has_measurement(input->scope, measurement);
}

int measurement_input_put(struct measurement_input *input,
                          struct qres_cell measurement,
                          const struct series_row *row, struct row_memo *memo,
                          struct fault *fault) {
    struct stream *own = input->origin != NULL ? &input->origin->stream : NULL;
    struct stream *into;

    /* Dropping a measurement starts a new generation. */
    into = memo->stream;
    if (memo->writer != input->writer ||
        (into != NULL && memo->generation != into->numbering.generation + 1)) {
        *memo = (struct row_memo){.writer = input->writer};
    }
    if (input->scope != NULL && !is_in_scope(input, measurement, memo)) {
        return fault_set(fault, QRES_E_DATA, SCOPE_REFUSAL);
    }
    if (memo->stream == NULL || input->set->is_closed) {
        input->set->row_width = (uint32_t)row->field_count;
        memo->stream = source_set_stream(input->set, input->origin,
                                         input->writer, measurement, fault);
    }
    input->last = into = memo->stream;
    if (into == NULL) {
        if (!input->is_import) {
            (void)source_set_check_refused(input->set, row, fault);
        }
        return fault->result;
    }
    /* Every retry of a request would buffer the same rows again. */
    if (own == NULL && (into->is_failing || input->is_refused)) {
        input->is_refused = true;
        return refuse_unwritable(input, row, &into->failure, fault);
    }
    /* Its rows would fill the buffer that all measurements share. */
    if (own != NULL && own->config.is_lossy && into->writer.unstored != NULL) {
        return refuse_unwritable(input, row, into->writer.unstored, fault);
    }
    if (input->is_import) {
        into->config.hook->imported_s = input->now_s;
        return stream_put_imported(into, row, memo) == QRES_OK &&
                       add_target(input, into->config.context) == QRES_OK
                   ? QRES_OK
                   : fault_memory(fault);
    }
    if (into->stats.last_input_s != input->now_s || into->stats.is_silent) {
        stream_note_input(into);
        input->now_s = into->stats.last_input_s;
    }
    ((struct source *)into->config.context)->last_input =
        own != NULL ? input->origin->type->key : input->protocol;
    if (own != NULL && own != into) {
        stream_note_time(own, series_seconds(row->time_ns));
    }
    RETURN_IF_ERROR(stream_put_memoized(into, row, memo, input->now_s, fault));
    return into == own || add_target(input, into->config.context) == QRES_OK
               ? QRES_OK
               : fault_memory(fault);
}

void measurement_input_free(struct measurement_input *input) {
    ARRAY_FREE(&input->targets);
    ARRAY_FREE(&input->is_target);
}
