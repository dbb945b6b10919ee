/*
 * device_attributes.c: remembers the names and units that devices send.
 *
 * Module: recorder/config. Spec: spec/display_names.md 1 and 4.
 */
#include "display_names.h"

#include <stdlib.h>
#include <string.h>

#include "series_settings.h"
#include "state_file.h"
#include "utf8.h"
#include "wall_clock.h"

#define NAMES_PATH       "%s/names"
#define DEVICE_COUNT_MAX 20000
#define DEVICE_ID_SIZE   512
#define SAVE_WAIT_MAX_S  3600

/* A line without this mark has only the attributes of release 0.6. */
#define LONG_LINE_MARK "*"

#define ATTRIBUTE_FIELD(name, attribute, needs_entity)                         \
    { {(const uint8_t *)(name), sizeof(name) - 1}, attribute, needs_entity }

static const struct attribute_field {
    struct qres_cell name;
    enum device_attribute attribute;
    bool needs_entity;
} attribute_fields[] = {
    /* Home Assistant's InfluxDB integration */
    ATTRIBUTE_FIELD("friendly_name_str", ATTRIBUTE_NAME, false),
    ATTRIBUTE_FIELD("unit_of_measurement_str", ATTRIBUTE_UNIT, false),
    ATTRIBUTE_FIELD("device_class_str", ATTRIBUTE_CLASS, false),
    /* Its MQTT statestream */
    ATTRIBUTE_FIELD("friendly_name", ATTRIBUTE_NAME, true),
    ATTRIBUTE_FIELD("unit_of_measurement", ATTRIBUTE_UNIT, true),
    ATTRIBUTE_FIELD("device_class", ATTRIBUTE_CLASS, true),
    /* Tasmota */
    ATTRIBUTE_FIELD("TempUnit", ATTRIBUTE_TEMPERATURE_UNIT, false),
    ATTRIBUTE_FIELD("PressureUnit", ATTRIBUTE_PRESSURE_UNIT, false)};

/* What a row or a line of the file states. Absent texts are NULL. */
struct statement {
    struct qres_cell texts[ATTRIBUTE_COUNT];
    const struct series_value *value;
    struct qres_cell state;
    bool has_attributes;
    bool has_field_units;
    bool suits_any_device;
};

bool display_key_is_entity(struct qres_cell key) {
    struct series_key_reader reader;

    return series_key_value(&reader, key, qres_cell_of("domain")).size != 0 &&
           series_key_value(&reader, key, qres_cell_of("entity_id")).size != 0;
}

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

/* The same, followed by a tab and a field. */
static struct qres_cell join_field_id(const char *stream, struct qres_cell key,
                                      struct qres_cell field,
                                      uint8_t out[DEVICE_ID_SIZE]) {
    size_t size = join_id(stream, key, out).size;

    if (size == 0 || size + 1 + field.size > DEVICE_ID_SIZE) {
        return qres_cell_of("");
    }
    out[size] = '\t';
    memcpy(out + size + 1, field.text, field.size);
    return (struct qres_cell){out, size + 1 + field.size};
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

/* An older statement only adds the name and the states that are missing. */
static void merge_attributes(struct display_names *names,
                             struct device_attributes *device,
                             const struct qres_cell texts[ATTRIBUTE_COUNT],
                             bool is_older) {
    for (size_t i = 0; i < ATTRIBUTE_COUNT; i++) {
        if (texts[i].text != NULL &&
            (!is_older || (device->texts[i] == NULL &&
                           (i == ATTRIBUTE_NAME || i >= ATTRIBUTE_STATE_0))) &&
            set_attribute(&device->texts[i], texts[i])) {
            names->has_changed = true;
            names->class_changes += i == ATTRIBUTE_CLASS;
            names->unit_changes += i == ATTRIBUTE_UNIT;
        }
    }
}

/* ---- rows --------------------------------------------------------------- */

/* The X of X_unit_str, or of statestream's X_unit; otherwise empty. */
static struct qres_cell find_measured_field(struct qres_cell name) {
    if (name.size > 4 && memcmp(name.text + name.size - 4, "_str", 4) == 0) {
        name.size -= 4;
    }
    name.size =
        name.size > 5 && memcmp(name.text + name.size - 5, "_unit", 5) == 0
            ? name.size - 5
            : 0;
    return name;
}

static void read_text_field(const struct series_field *field,
                            struct statement *out) {
    for (size_t i = 0; i < sizeof attribute_fields / sizeof *attribute_fields;
         i++) {
        const struct attribute_field *known = &attribute_fields[i];

        if (qres_cell_same(field->name, known->name)) {
            out->texts[known->attribute] = field->value.text;
            out->has_attributes = true;
            out->suits_any_device |= !known->needs_entity;
            return;
        }
    }
    if (qres_cell_same(field->name, qres_cell_of("state"))) {
        out->state = field->value.text;
    } else if (find_measured_field(field->name).size != 0) {
        out->has_field_units = true;
    }
}

static void read_statement(const struct series_row *row,
                           struct statement *out) {
    for (size_t i = 0; i < row->field_count; i++) {
        const struct series_field *field = &row->fields[i];

        if (field->value.type == SERIES_STRING) {
            read_text_field(field, out);
        } else if (qres_cell_same(field->name, qres_cell_of("value"))) {
            out->value = &field->value;
        }
    }
}

/*
 * Home Assistant sends the unit as a field unless it is the measurement. Its
 * `default_measurement` instead collects the entities without a unit, most of
 * which have a word for their state. So may a sensor, when it fails.
 */
static const char *find_role(const struct statement *statement,
                             struct qres_cell key) {
    struct series_key_reader reader;

    if (statement->texts[ATTRIBUTE_UNIT].size != 0 ||
        (statement->state.size != 0 &&
         !qres_cell_is(series_key_value(&reader, key, qres_cell_of("domain")),
                       "sensor"))) {
        return ROLE_NAME;
    }
    return statement->value != NULL && statement->state.size == 0 ? ROLE_UNIT
                                                                  : NULL;
}

/* In place of a timestamp, a rank makes one counterexample final. */
static void note_role(struct display_names *names, const char *stream,
                      const char *role) {
    const int64_t rank = strcmp(role, ROLE_NAME) == 0 ? 2 : 1;
    uint8_t id[DEVICE_ID_SIZE];
    struct device_attributes *entry =
        claim_attributes(names, join_id(stream, qres_cell_of(""), id));

    if (entry != NULL && entry->time_s < rank) {
        entry->time_s = rank;
        names->has_changed |=
            set_attribute(&entry->texts[ATTRIBUTE_ROLE], qres_cell_of(role));
    }
}

static void note_field_units(struct display_names *names, const char *stream,
                             const struct series_row *row) {
    for (size_t i = 0; i < row->field_count; i++) {
        const struct series_value *unit = &row->fields[i].value;
        struct qres_cell field = find_measured_field(row->fields[i].name);
        uint8_t id[DEVICE_ID_SIZE];
        struct device_attributes *entry =
            unit->type == SERIES_STRING && field.size != 0
                ? claim_attributes(names,
                                   join_field_id(stream, row->key, field, id))
                : NULL;

        if (entry != NULL) {
            entry->time_s = series_seconds(row->time_ns);
            names->has_changed |=
                set_attribute(&entry->texts[ATTRIBUTE_UNIT], unit->text);
        }
    }
}

/* A lock sends 1 for both `locked` and `open`, and a counter for neither. */
static void read_state_word(struct statement *statement) {
    const struct series_value *value = statement->value;

    if (value != NULL && value->type == SERIES_FLOAT &&
        (value->real == 0 || value->real == 1)) {
        statement->texts[ATTRIBUTE_STATE_0 + (value->real == 1)] =
            statement->state.size != 0 ? statement->state : qres_cell_of("");
        statement->has_attributes |= statement->state.size != 0;
    }
}

/* The InfluxDB integration sends all attributes with each state. */
static void read_removals(struct statement *statement) {
    if (statement->suits_any_device &&
        statement->texts[ATTRIBUTE_NAME].size != 0 &&
        (statement->value != NULL || statement->state.size != 0)) {
        for (size_t i = ATTRIBUTE_UNIT; i <= ATTRIBUTE_CLASS; i++) {
            if (statement->texts[i].text == NULL) {
                statement->texts[i] = qres_cell_of("");
            }
        }
    }
}

void display_names_note(struct display_names *names, const char *stream,
                        const struct series_row *row) {
    const int64_t time_s = series_seconds(row->time_ns);
    struct statement statement = {0};
    struct device_attributes *device;
    uint8_t id[DEVICE_ID_SIZE];
    const char *role = NULL;
    bool is_older;

    read_statement(row, &statement);
    if (!(statement.suits_any_device ||
          ((statement.has_attributes || statement.has_field_units ||
            statement.value != NULL || statement.state.size != 0) &&
           display_key_is_entity(row->key))) ||
        (device = claim_attributes(names, join_id(stream, row->key, id))) ==
            NULL) {
        return;
    }
    device->is_entity = device->is_entity || display_key_is_entity(row->key);
    if (device->is_entity) {
        read_state_word(&statement);
        read_removals(&statement);
        role = device->has_shown_role ? NULL : find_role(&statement, row->key);
        device->has_shown_role |= role != NULL;
    }
    /* Importing old rows must not bring back an old name. */
    is_older = time_s < device->time_s && device->time_s <= wall_clock_s();
    if (!is_older && (statement.has_attributes || statement.has_field_units)) {
        device->time_s = time_s;
    }
    merge_attributes(names, device, statement.texts, is_older);
    if (statement.has_field_units && device->is_entity && !is_older) {
        note_field_units(names, stream, row); /* this moves `device` */
    }
    if (role != NULL) {
        note_role(names, stream, role);
    }
}

/* ---- look-ups ----------------------------------------------------------- */

static struct qres_cell find_text(const struct display_names *names,
                                  struct qres_cell id,
                                  enum device_attribute attribute) {
    uint32_t number = name_table_find(&names->ids, id);
    const char *text = number != NAME_NONE
                           ? names->devices.items[number].texts[attribute]
                           : NULL;

    return qres_cell_of(text != NULL ? text : "");
}

struct qres_cell display_names_attribute(const struct display_names *names,
                                         const char *stream,
                                         struct qres_cell key,
                                         enum device_attribute attribute) {
    uint8_t id[DEVICE_ID_SIZE];

    return find_text(names, join_id(stream, key, id), attribute);
}

struct qres_cell display_names_field_unit(const struct display_names *names,
                                          const char *stream,
                                          struct qres_cell key,
                                          struct qres_cell field) {
    uint8_t id[DEVICE_ID_SIZE];

    return find_text(names, join_field_id(stream, key, field, id),
                     ATTRIBUTE_UNIT);
}

/* With `measurement_attr: domain__device_class`, no field has the class. */
struct qres_cell display_names_class(const struct display_names *names,
                                     const char *stream, struct qres_cell key) {
    const char *joint = strstr(stream, "__");
    struct series_key_reader reader;

    if (joint != NULL &&
        qres_cell_same(series_key_value(&reader, key, qres_cell_of("domain")),
                       (struct qres_cell){(const uint8_t *)stream,
                                          (size_t)(joint - stream)})) {
        return (struct qres_cell){(const uint8_t *)joint + 2,
                                  strcspn(joint + 2, "@")};
    }
    return names != NULL
               ? display_names_attribute(names, stream, key, ATTRIBUTE_CLASS)
               : qres_cell_of("");
}

bool display_names_lost_class(const struct display_names *names,
                              const char *stream, struct qres_cell key) {
    uint8_t id[DEVICE_ID_SIZE];
    uint32_t number = name_table_find(&names->ids, join_id(stream, key, id));
    const char *text = number != NAME_NONE
                           ? names->devices.items[number].texts[ATTRIBUTE_CLASS]
                           : NULL;

    return text != NULL && text[0] == '\0';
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
    key->size = strcspn((const char *)key->text, "\t"); /* without a field */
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
    const bool is_long = line[0] == LONG_LINE_MARK[0];
    struct qres_cell texts[ATTRIBUTE_COUNT] = {{0}};
    struct device_attributes *device;
    char *at;
    int64_t time_s = strtoll(line + is_long, &at, 10);

    for (size_t i = 0; i < (is_long ? ATTRIBUTE_COUNT : ATTRIBUTE_STATE_0);
         i++) {
        if (*at++ != '\t') {
            return;
        }
        texts[i].size = strcspn(at, "\t");
        texts[i].text = texts[i].size != 0 ? (const uint8_t *)at : NULL;
        at += texts[i].size;
    }
    device = *at == '\t' ? claim_attributes(names, qres_cell_of(at + 1)) : NULL;
    if (device != NULL && time_s > 0) {
        merge_attributes(names, device, texts, time_s <= device->time_s);
        device->time_s = time_s > device->time_s ? time_s : device->time_s;
    }
}

void display_names_open(struct display_names *names,
                        const struct settings *settings, const char *state) {
    struct qres_buffer text = {0};
    const char *line;
    size_t at = 0;

    *names = (struct display_names){.settings = settings, .state = state};
    if (settings != NULL) {
        series_settings_use_names(settings, names);
    }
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
        const bool is_long = device->texts[ATTRIBUTE_STATE_0] != NULL ||
                             device->texts[ATTRIBUTE_STATE_1] != NULL ||
                             device->texts[ATTRIBUTE_ROLE] != NULL;

        if (device->time_s == 0) {
            continue; /* dropped */
        }
        RETURN_IF_ERROR(state_file_print(&names->file, "%s%s%lld\t", prefix,
                                         is_long ? LONG_LINE_MARK : "",
                                         (long long)device->time_s));
        for (size_t k = 0; k < (is_long ? ATTRIBUTE_COUNT : ATTRIBUTE_STATE_0);
             k++) {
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
