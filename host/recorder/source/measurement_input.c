/*
 * measurement_input.c: stores the line protocol that a source has read.
 *
 * Module: recorder/source.
 */
#include "measurement_input.h"

#include <stdlib.h>
#include <string.h>

#include "source_set.h"
#include "source_table.h"
#include "state_file.h"
#include "text_input.h"

#define LIST_PATH(config)                                                      \
    STATE_PATH("%s/archive/%s/measurements", (config)->state, (config)->name)

/* What a source knows about the stream of one measurement. */
struct target {
    size_t waiting_size; /* its share of the source's `upstream_size` */
    bool is_fed;
};

struct measurement_input {
    struct series_builder builder;
    ARRAY(struct target) targets; /* numbered like the sources */
    struct name_table unsaved;    /* streams that the list may lack */
    uint64_t row_count;
    bool has_logged_failure;
};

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

static int extend_list(const char *path, const struct name_table *added,
                       struct fault *fault) {
    struct name_table names = {0};
    struct qres_buffer text = {0};
    int result = read_list(path, &names, fault);
    uint32_t old_count = names.count;

    for (uint32_t i = 0; i < added->count && result == QRES_OK; i++) {
        if (name_table_add(&names, name_table_at(added, i)) == NAME_NONE) {
            result = fault_code(fault, QRES_E_MEMORY);
        }
    }
    if (result == QRES_OK && names.count != old_count) {
        for (uint32_t i = 0; i < names.count; i++) {
            (void)fault_code(
                fault,
                state_file_print(&text, "%s\n", name_table_at(&names, i).text));
        }
        result =
            fault->result != QRES_OK
                ? fault->result
                : state_file_write(path, 0, qres_buffer_view(&text), fault);
    }
    qres_buffer_free(&text);
    name_table_free(&names);
    return result;
}

void measurement_input_list(const struct source *source,
                            struct name_table *names) {
    (void)read_list(LIST_PATH(&source->stream.config), names,
                    &(struct fault){0});
}

/* This syncs on the event loop, but only after a new measurement appeared. */
void measurement_input_tick(struct source *source) {
    struct measurement_input *input = source->measurements;
    const struct stream_config *config = &source->stream.config;
    struct fault fault = {0};

    if (input == NULL || input->unsaved.count == 0) {
        return;
    }
    if (extend_list(LIST_PATH(config), &input->unsaved, &fault) == QRES_OK) {
        name_table_free(&input->unsaved);
    }
    if (fault.result != QRES_OK && !input->has_logged_failure) {
        news("%s: cannot update its list of measurements, will retry: %s",
             config->name, fault.reason);
    }
    input->has_logged_failure = fault.result != QRES_OK;
}

/* ---- backpressure ------------------------------------------------------- */

static size_t count_targets(const struct measurement_input *input) {
    return input == NULL ? 0 : input->targets.count;
}

static struct target *target_at(const struct source *source, size_t number) {
    return source->measurements->targets.items + number;
}

static void update_waiting(struct source *source, size_t number) {
    const struct stream *stream = &source->set->sources[number].stream;
    struct target *target = target_at(source, number);

    source->stream.upstream_size -= target->waiting_size;
    target->waiting_size = stream->pending_size + stream->writing_size;
    source->stream.upstream_size += target->waiting_size;
}

static void flush_targets(struct source *source) {
    measurement_input_tick(source);
    for (size_t i = 0; i < count_targets(source->measurements); i++) {
        if (target_at(source, i)->waiting_size != 0) {
            stream_flush(&source->set->sources[i].stream);
        }
    }
}

void measurement_input_resume(struct source *measurement) {
    struct source_set *set = measurement->set;
    size_t number = (size_t)(measurement - set->sources);

    for (size_t i = 0; i < set->settings->count; i++) {
        struct source *source = &set->sources[i];
        struct stream *stream = &source->stream;

        if (number >= count_targets(source->measurements) ||
            !target_at(source, number)->is_fed) {
            continue;
        }
        update_waiting(source, number);
        if (stream_is_full(stream)) {
            stream_flush(&measurement->stream);
        }
        stream->config.on_flushed(stream->config.context);
    }
}

/* ---- rows --------------------------------------------------------------- */

static int add_target(struct source *source, size_t number) {
    struct measurement_input *input = source->measurements;
    const char *name = source->set->sources[number].stream.config.name;

    RETURN_IF_ERROR(ARRAY_PAD(&input->targets, number + 1));
    if (!target_at(source, number)->is_fed &&
        name_table_add(&input->unsaved, qres_cell_of(name)) == NAME_NONE) {
        return QRES_E_MEMORY;
    }
    target_at(source, number)->is_fed = true;
    return QRES_OK;
}

static int put_in_measurement(struct source *source,
                              struct qres_cell measurement,
                              const struct series_row *row,
                              struct fault *fault) {
    struct source_set *set = source->set;
    bool was_full = stream_is_full(&source->stream);
    struct stream *into = source_set_stream(set, source, measurement, fault);
    size_t number;

    /* Its rows would fill the buffer that all measurements share. */
    if (into != NULL && into->writer.unstored != NULL &&
        source->stream.config.is_lossy) {
        return fault_set(fault, QRES_E_IO, "%s", into->writer.unstored->reason);
    }
    if (into == NULL) {
        return fault->result;
    }
    stream_note_input(into);
    if (into == &source->stream) {
        return stream_put_series(into, row, fault);
    }
    stream_note_time(&source->stream, series_seconds(row->time_ns));
    RETURN_IF_ERROR(stream_put_series(into, row, fault));
    number = (size_t)((struct source *)into->config.context - set->sources);
    if (add_target(source, number) != QRES_OK) {
        return fault_code(fault, QRES_E_MEMORY);
    }
    source->measurements->row_count++;
    update_waiting(source, number);
    if (!was_full && stream_is_full(&source->stream)) {
        flush_targets(source);
    }
    return QRES_OK;
}

static int put_with_tag(struct source *source, struct qres_cell measurement,
                        const struct series_row *row, struct fault *fault) {
    struct series_builder *builder = &source->measurements->builder;
    struct series_row tagged = *row;

    series_builder_reset(builder);
    series_builder_key(builder, row->key);
    series_builder_tag(builder, qres_cell_of("measurement"), measurement);
    for (size_t i = 0; i < row->field_count; i++) {
        series_builder_field(builder, row->fields[i].name,
                             row->fields[i].value);
    }
    RETURN_IF_ERROR(series_builder_finish(builder, &tagged, fault));
    source_time_check_row(source, &tagged, true);
    return text_input_put_series(source, &tagged, fault);
}

static bool feeds_measurements(const struct source *source) {
    return (source->type == &stdin_source || source->type == &udp_source) &&
           source->part == NULL && source->set != NULL &&
           !source->stream.config.is_test;
}

int measurement_input_put(struct source *source, struct qres_cell measurement,
                          const struct series_row *row, struct fault *fault) {
    int result;

    if (source->measurements == NULL) {
        source->measurements = calloc(1, sizeof *source->measurements);
    }
    if (source->measurements == NULL) {
        result = fault_code(fault, QRES_E_MEMORY);
    } else if (feeds_measurements(source)) {
        result = put_in_measurement(source, measurement, row, fault);
    } else {
        result = put_with_tag(source, measurement, row, fault);
    }
    if (result != QRES_OK) {
        stream_reject(&source->stream, fault->reason);
    }
    return result;
}

uint64_t measurement_input_row_count(const struct source *source) {
    return source->measurements == NULL ? 0 : source->measurements->row_count;
}

void measurement_input_free(struct source *source) {
    struct measurement_input *input = source->measurements;

    if (input != NULL) {
        measurement_input_tick(source);
        series_builder_free(&input->builder);
        ARRAY_FREE(&input->targets);
        name_table_free(&input->unsaved);
        free(input);
        source->measurements = NULL;
    }
}
