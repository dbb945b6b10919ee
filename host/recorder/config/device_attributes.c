/*
 * device_attributes.c: remembers the names and units that devices send.
 *
 * Module: recorder/config. Spec: spec/display_names.md 1 and 4.
 */
#include "display_names.h"

#include <stdlib.h>
#include <string.h>

#include "state_file.h"
#include "utf8.h"
#include "wall_clock.h"

#define NAMES_PATH       "%s/names"
#define DEVICE_COUNT_MAX 20000
#define DEVICE_ID_SIZE   512
#define SAVE_WAIT_MAX_S  3600

#define ATTRIBUTE_FIELD(name, attribute)                                       \
    { {(const uint8_t *)(name), sizeof(name) - 1}, attribute }

static const struct {
    struct qres_cell name;
    enum device_attribute attribute;
} attribute_fields[] = {
    /* Home Assistant */
    ATTRIBUTE_FIELD("friendly_name_str", ATTRIBUTE_NAME),
    ATTRIBUTE_FIELD("unit_of_measurement_str", ATTRIBUTE_UNIT),
    ATTRIBUTE_FIELD("device_class_str", ATTRIBUTE_CLASS),
    /* Tasmota */
    ATTRIBUTE_FIELD("TempUnit", ATTRIBUTE_TEMPERATURE_UNIT),
    ATTRIBUTE_FIELD("PressureUnit", ATTRIBUTE_PRESSURE_UNIT)};

/* Empty if it is too long. */
static struct qres_cell join_id(const char *stream, struct qres_cell key,
                                uint8_t out[DEVICE_ID_SIZE]) {
    struct qres_cell name = qres_cell_of(stream);

    if (name.size + 1 + key.size > DEVICE_ID_SIZE) {
        return qres_cell_of("");
    }
    memcpy(out, name.text, name.size);
    out[name.size] = '\t';
    if (key.size != 0) {
        memcpy(out + name.size + 1, key.text, key.size);
    }
    return (struct qres_cell){out, name.size + 1 + key.size};
}

/* NULL beyond the limits. */
static struct device_attributes *claim_attributes(struct display_names *names,
                                                  struct qres_cell id) {
    uint32_t number = name_table_find(&names->ids, id);

    if (number == NAME_NONE && id.size != 0 && !qres_cell_has(id, '\n') &&
        names->ids.count < DEVICE_COUNT_MAX &&
        ARRAY_PAD(&names->devices, (size_t)names->ids.count + 1) == QRES_OK) {
        number = name_table_add(&names->ids, id);
    }
    return number != NAME_NONE ? &names->devices.items[number] : NULL;
}

/* Returns whether the text has changed. */
static bool set_attribute(char **known, struct qres_cell text) {
    const char *old = *known != NULL ? *known : "";
    char copy[DISPLAY_TEXT_SIZE];
    size_t size;

    if (qres_cell_is(text, old)) {
        return false;
    }
    size = utf8_prefix_size(text.text, text.size, sizeof copy - 1);
    for (size_t i = 0; i < size; i++) {
        copy[i] = (char)(text.text[i] < ' ' ? ' ' : text.text[i]);
    }
    copy[size] = '\0';
    if (strcmp(copy, old) == 0) {
        return false;
    }
    free(*known);
    *known = strdup(copy);
    return true;
}

static void clear_attributes(struct device_attributes *device) {
    for (size_t i = 0; i < ATTRIBUTE_COUNT; i++) {
        free(device->texts[i]);
    }
    *device = (struct device_attributes){0};
}

/* ATTRIBUTE_COUNT for an ordinary field. */
static enum device_attribute find_attribute(const struct series_field *field) {
    for (size_t i = 0; field->value.type == SERIES_STRING &&
                       i < sizeof attribute_fields / sizeof *attribute_fields;
         i++) {
        if (qres_cell_same(field->name, attribute_fields[i].name)) {
            return attribute_fields[i].attribute;
        }
    }
    return ATTRIBUTE_COUNT;
}

void display_names_note(struct display_names *names, const char *stream,
                        const struct series_row *row) {
    struct device_attributes *device = NULL;

    for (size_t i = 0; i < row->field_count; i++) {
        enum device_attribute attribute = find_attribute(&row->fields[i]);
        uint8_t id[DEVICE_ID_SIZE];

        if (attribute == ATTRIBUTE_COUNT) {
            continue;
        }
        if (device == NULL) {
            device = claim_attributes(names, join_id(stream, row->key, id));
            /* Importing old rows must not bring back an old name. */
            if (device == NULL ||
                (series_seconds(row->time_ns) < device->time_s &&
                 device->time_s <= wall_clock_s())) {
                return;
            }
            device->time_s = series_seconds(row->time_ns);
        }
        names->has_changed |=
            set_attribute(&device->texts[attribute], row->fields[i].value.text);
    }
}

struct qres_cell display_names_attribute(const struct display_names *names,
                                         const char *stream,
                                         struct qres_cell key,
                                         enum device_attribute attribute) {
    uint8_t id[DEVICE_ID_SIZE];
    uint32_t number = name_table_find(&names->ids, join_id(stream, key, id));
    const char *text = number != NAME_NONE
                           ? names->devices.items[number].texts[attribute]
                           : NULL;

    return qres_cell_of(text != NULL ? text : "");
}

/* False if the device belongs to another stream. */
static bool find_key_in(const struct display_names *names, uint32_t number,
                        const char *stream, struct qres_cell *key) {
    struct qres_cell id = name_table_at(&names->ids, number);
    size_t size = strlen(stream);

    if (qres_cell_byte(id, size) != '\t' ||
        memcmp(id.text, stream, size) != 0) {
        return false;
    }
    *key = qres_cell_after(id, size + 1);
    return true;
}

struct qres_cell display_names_sole_key(const struct display_names *names,
                                        const char *stream) {
    struct qres_cell key = {0};
    unsigned count = 0;

    for (uint32_t i = 0; i < names->ids.count && count < 2; i++) {
        count += names->devices.items[i].texts[ATTRIBUTE_NAME] != NULL &&
                 find_key_in(names, i, stream, &key);
    }
    return count == 1 ? key : qres_cell_of("");
}

void display_names_drop(struct display_names *names, const char *stream,
                        const struct name_table *keys) {
    memset(names->recent, 0, sizeof names->recent);
    for (uint32_t i = 0; i < names->ids.count; i++) {
        struct qres_cell key;

        if (find_key_in(names, i, stream, &key) &&
            (keys->count == 0 || name_table_find(keys, key) != NAME_NONE)) {
            clear_attributes(&names->devices.items[i]);
            names->has_changed = true;
            names->wait_s = 0;
        }
    }
}

/* ---- the file ----------------------------------------------------------- */

void display_names_restore(struct display_names *names, const char *line) {
    struct qres_cell texts[ATTRIBUTE_COUNT];
    struct device_attributes *device;
    char *at;
    int64_t time_s = strtoll(line, &at, 10);

    for (size_t i = 0; i < ATTRIBUTE_COUNT; i++) {
        if (*at++ != '\t') {
            return;
        }
        texts[i] = (struct qres_cell){(const uint8_t *)at, strcspn(at, "\t")};
        at += texts[i].size;
    }
    device = *at == '\t' ? claim_attributes(names, qres_cell_of(at + 1)) : NULL;
    if (device == NULL || device->time_s >= time_s) {
        return;
    }
    device->time_s = time_s;
    for (size_t i = 0; i < ATTRIBUTE_COUNT; i++) {
        names->has_changed |= set_attribute(&device->texts[i], texts[i]);
    }
}

void display_names_open(struct display_names *names,
                        const struct settings *settings, const char *state) {
    struct qres_buffer text = {0};
    const char *line;
    size_t at = 0;

    *names = (struct display_names){.settings = settings, .state = state};
    (void)state_file_read(STATE_PATH(NAMES_PATH, state), &text,
                          &(struct fault){0});
    while ((line = state_file_line(&text, &at)) != NULL && at <= text.size) {
        display_names_restore(names, line);
    }
    names->has_changed = false;
    qres_buffer_free(&text);
}

int display_names_format(struct display_names *names, const char *prefix) {
    names->file.size = 0;
    for (uint32_t i = 0; i < names->ids.count; i++) {
        const struct device_attributes *device = &names->devices.items[i];

        if (device->time_s == 0) {
            continue; /* dropped */
        }
        RETURN_IF_ERROR(state_file_print(&names->file, "%s%lld\t", prefix,
                                         (long long)device->time_s));
        for (size_t k = 0; k < ATTRIBUTE_COUNT; k++) {
            const char *text = device->texts[k];

            RETURN_IF_ERROR(state_file_print(&names->file, "%s\t",
                                             text != NULL ? text : ""));
        }
        RETURN_IF_ERROR(
            state_file_print(&names->file, "%s\n",
                             (const char *)name_table_at(&names->ids, i).text));
    }
    return QRES_OK;
}

static void write_attributes(struct display_names *names) {
    names->result =
        state_file_cache(STATE_PATH(NAMES_PATH, names->state),
                         qres_buffer_view(&names->file), 0, &(struct fault){0});
}

static void on_names_work(uv_work_t *work) {
    write_attributes(work->data);
}

static void on_names_saved(uv_work_t *work, int status) {
    struct display_names *names = work->data;

    (void)status; /* never cancelled */
    qres_buffer_free(&names->file);
    names->has_changed |= names->result != QRES_OK;
    names->is_saving = false;
}

void display_names_tick(struct display_names *names, uv_loop_t *loop) {
    if (names->wait_s != 0) {
        names->wait_s--;
    } else if (names->has_changed && !names->is_saving &&
               display_names_format(names, "") == QRES_OK) {
        /* A name that changes with every row must not wear out the flash. */
        names->wait_s = names->save_count * names->save_count;
        names->save_count += names->wait_s < SAVE_WAIT_MAX_S;
        names->has_changed = false;
        names->is_saving = true;
        names->work.data = names;
        (void)uv_queue_work(loop, &names->work, on_names_work, on_names_saved);
    }
}

void display_names_close(struct display_names *names) {
    if (names->has_changed && names->state != NULL &&
        display_names_format(names, "") == QRES_OK) {
        write_attributes(names);
    }
    for (size_t i = 0; i < names->devices.count; i++) {
        clear_attributes(&names->devices.items[i]);
    }
    ARRAY_FREE(&names->devices);
    name_table_free(&names->ids);
    qres_buffer_free(&names->file);
    *names = (struct display_names){0};
}
