/*
 * display_name.c: derives the name and unit of a device or series.
 *
 * Module: recorder/config. Spec: spec/display_names.md 2 and 3.
 */
#include "display_names.h"

#include <stdio.h>
#include <string.h>

#include "dashboard_file.h"
#include "series_settings.h"
#include "state_paths.h"
#include "utf8.h"
#include "settings.h"

#define ADD_WORDS(array, text) add_words(array, sizeof(array), text)

/* Tags whose value names a device without the help of its stream. */
static const char device_tags[] = " device name sensor topic ";
/* For text that only may be a unit. */
static const char unit_symbols[] =
    " A Ah B Bq C EUR F GB GBP GHz GJ GiB Gbit Hz J K KiB L MB MHz MJ MW MWh "
    "Mbit MiB N Pa TB USD V VA W Wh bar bit cm d dB dBA dBm deg degC degF ft g "
    "gal h hPa in inHg kB kHz kJ kPa kV kVA kW kWh kbit kcal kg km kn kvar l "
    "lb lm lux lx m mA mAh mL mS mV mW mbar mg mi min mm mmHg mmol mph ms ppb "
    "ppm psi rpm s ug var ";

struct naming {
    const struct display_names *names;
    const char *stream;
    char measurement[STREAM_NAME_SIZE];
    struct qres_cell field;
    struct qres_cell key;
    struct series_key_reader reader;
};

/* Appends what fits, after a space. Unprintable characters become spaces. */
static void add_words(char *out, size_t out_size, struct qres_cell text) {
    size_t length = strlen(out);
    bool needs_space = length != 0;

    for (size_t at = 0; at < text.size;) {
        const uint8_t *next = text.text + at;
        size_t size =
            *next < 0x80 ? 1 : utf8_sequence_size(next, text.size - at);

        at += size != 0 ? size : 1;
        if (size == 0 || *next <= ' ' || *next == 0x7f ||
            (*next == 0xc2 && next[1] < 0xa0)) {
            needs_space = length != 0;
            continue;
        }
        if (length + needs_space + size >= out_size) {
            break;
        }
        if (needs_space) {
            out[length++] = ' ';
        }
        memcpy(out + length, next, size);
        length += size;
        needs_space = false;
    }
    out[length] = '\0';
}

static bool is_listed_word(const char *list, struct qres_cell word) {
    char spaced[24] = " ";

    if (word.size + sizeof "  " > sizeof spaced || word.size == 0) {
        return false;
    }
    memcpy(spaced + 1, word.text, word.size);
    spaced[1 + word.size] = ' ';
    return strstr(list, spaced) != NULL;
}

/* Stricter than qres_cell_is_unit(), which also accepts "avg" and "a/b". */
static bool is_unit_symbol(const char *text) {
    static const char *const signs[] = {"%", "°", "µ", "μ", "²",
                                        "³", "Ω", "€", "£", "$"};

    for (size_t i = 0; i < sizeof signs / sizeof *signs; i++) {
        if (strstr(text, signs[i]) != NULL) {
            return strchr(text, ' ') == NULL;
        }
    }
    return is_listed_word(
        unit_symbols,
        (struct qres_cell){(const uint8_t *)text, strcspn(text, "/")});
}

/* A field may contain braces, and a shortened label lacks the closing one. */
static void split_label(const char *series, struct naming *naming) {
    const char *brace = strchr(series, '{');

    while (brace != NULL && strcmp(brace, "{}") != 0 &&
           brace[1 + strcspn(brace + 1, "={}")] != '=') {
        brace = strchr(brace + 1, '{');
    }
    naming->field = qres_cell_of(series);
    naming->key = qres_cell_of(brace != NULL ? brace + 1 : "");
    if (brace != NULL) {
        naming->field.size = (size_t)(brace - series);
        naming->key.size -= brace[naming->key.size] == '}';
    }
    if (naming->key.size > SERIES_KEY_MAX) {
        naming->key.size = SERIES_KEY_MAX;
    }
}

/* Valid until the next tag is read. */
static struct qres_cell read_tag(struct naming *naming, const char *name) {
    return series_key_value(&naming->reader, naming->key, qres_cell_of(name));
}

/* Home Assistant's `tags_attributes` sends an attribute as `tag` instead. */
static struct qres_cell read_attribute(struct naming *naming,
                                       enum device_attribute attribute,
                                       const char *tag) {
    struct qres_cell text = display_names_attribute(
        naming->names, naming->stream, naming->key, attribute);

    return text.size != 0 || tag == NULL ? text : read_tag(naming, tag);
}

/* ---- devices ------------------------------------------------------------ */

static void replace_underscores(char *text) {
    while ((text = strchr(text, '_')) != NULL) {
        *text = ' ';
    }
}

/* front_door becomes "Front door". */
static void name_by_entity(struct naming *naming, struct display_name *out) {
    ADD_WORDS(out->device, read_tag(naming, "entity_id"));
    replace_underscores(out->device);
    if (out->device[0] >= 'a' && out->device[0] <= 'z') {
        out->device[0] = (char)(out->device[0] - 'a' + 'A');
    }
}

static void add_tag_values(struct naming *naming, bool wants_names,
                           struct display_name *out) {
    struct series_tag tag;

    naming->reader.rest = naming->key;
    while (series_key_next(&naming->reader, &tag)) {
        bool is_name = is_listed_word(device_tags, tag.name) &&
                       qres_cell_trim(tag.value, "0123456789", "").size != 0;

        if (is_name == wants_names) {
            ADD_WORDS(out->device, tag.value);
        }
    }
}

/* Tells `meter@garage@autogen` from the `meter` of another database. */
static void add_database(const char *stream, struct display_name *out) {
    const char *qualifier = strchr(stream, '@');
    char database[STREAM_NAME_SIZE];
    char words[STREAM_NAME_SIZE + 2];

    if (qualifier != NULL && stream_name_is_stored(stream) &&
        stream_name_measurement(qualifier + 1, database) != 0) {
        (void)snprintf(words, sizeof words, "(%s)", database);
        ADD_WORDS(out->device, qres_cell_of(words));
    }
}

static void name_by_tags(struct naming *naming, struct display_name *out) {
    add_tag_values(naming, true, out);
    if (out->device[0] == '\0') {
        ADD_WORDS(out->device, qres_cell_of(naming->measurement));
    }
    add_tag_values(naming, false, out);
    add_database(naming->stream, out);
}

static void find_device_name(struct naming *naming, struct display_name *out) {
    ADD_WORDS(out->device,
              read_attribute(naming, ATTRIBUTE_NAME, "friendly_name"));
    if (out->device[0] == '\0' && out->is_entity) {
        name_by_entity(naming, out);
    }
    if (out->device[0] == '\0') {
        name_by_tags(naming, out);
    }
}

/* ---- units -------------------------------------------------------------- */

/* Whether an option or the lack of a unit has named it after the entity. */
static bool is_named_after_entity(struct naming *naming,
                                  const struct display_name *out) {
    const char *measurement = naming->measurement;
    struct qres_cell domain = read_tag(naming, "domain");
    const char *rest = measurement + domain.size;

    return (strncmp(measurement, (const char *)domain.text, domain.size) == 0 &&
            (rest[0] == '\0' || rest[0] == '.' ||
             strncmp(rest, "__", 2) == 0)) ||
           qres_cell_is(read_tag(naming, "entity_id"), measurement) ||
           strcmp(out->device_class, measurement) == 0 ||
           strcmp("state", measurement) == 0; /* the usual default */
}

static void find_entity_unit(struct naming *naming, struct display_name *out) {
    struct qres_cell role = display_names_attribute(
        naming->names, naming->stream, qres_cell_of(""), ATTRIBUTE_ROLE);
    struct qres_cell tag = read_tag(naming, "measurement");

    /* Line protocol in a stream of the configuration has it as a tag. */
    if (tag.size != 0) {
        naming->measurement[0] = '\0';
        ADD_WORDS(naming->measurement, tag);
    }
    ADD_WORDS(out->unit,
              read_attribute(naming, ATTRIBUTE_UNIT, "unit_of_measurement"));
    if (out->unit[0] == '\0' && !qres_cell_is(naming->field, "state") &&
        (qres_cell_is(role, ROLE_UNIT) ? !is_named_after_entity(naming, out)
                                       : is_unit_symbol(naming->measurement))) {
        ADD_WORDS(out->unit, qres_cell_of(naming->measurement));
    }
}

static void find_tasmota_unit(struct naming *naming, struct display_name *out) {
    const char *dot = strrchr(out->field, '.');
    struct qres_cell last = qres_cell_of(dot != NULL ? dot + 1 : out->field);
    struct qres_cell scale =
        read_attribute(naming, ATTRIBUTE_TEMPERATURE_UNIT, NULL);

    last = qres_cell_trim(last, "", "0123456789");
    if (is_listed_word(" Pressure SeaPressure ", last)) {
        ADD_WORDS(out->unit,
                  read_attribute(naming, ATTRIBUTE_PRESSURE_UNIT, NULL));
    } else if (is_listed_word(" Temperature DewPoint ", last) &&
               is_listed_word(" C F ", scale)) {
        (void)snprintf(out->unit, sizeof out->unit, "°%c", scale.text[0]);
    }
}

/* Moves the unit out of a field such as "T (degC)" or "flow [L/min]". */
static void find_bracketed_unit(struct display_name *out) {
    struct qres_cell field = qres_cell_of(out->field);
    uint8_t last = qres_cell_byte(field, field.size - 1);
    char *open = strrchr(out->field, last == ')' ? '(' : '[');
    struct qres_cell inside;

    if ((last != ')' && last != ']') || open == NULL || open == out->field) {
        return;
    }
    inside = qres_cell_of(open + 1);
    inside.size--;
    ADD_WORDS(out->unit, inside);
    /* These as often mean a channel, a direction or a statistic. */
    if (is_unit_symbol(out->unit) &&
        !is_listed_word(" A B C F L N d in in/out l min min/max var ",
                        inside)) {
        open[open[-1] == ' ' ? -1 : 0] = '\0';
    } else {
        out->unit[0] = '\0';
    }
}

/* ---- states ------------------------------------------------------------- */

/* As Home Assistant shows them. The last row is for any other class. */
static const struct binary_words {
    const char *classes;
    const char *words[2];
    bool is_event;
} binary_words[] = {
    {" door garage_door opening window ", {"closed", "open"}, false},
    {" carbon_monoxide gas motion occupancy smoke sound vibration ",
     {"clear", "detected"},
     true},
    {" battery ", {"normal", "low"}, false},
    {" battery_charging ", {"not charging", "charging"}, false},
    {" cold ", {"normal", "cold"}, false},
    {" connectivity ", {"disconnected", "connected"}, false},
    {" glass_break ", {"clear", "glass break detected"}, true},
    {" heat ", {"normal", "hot"}, false},
    {" light ", {"no light", "light detected"}, true},
    {" lock ", {"locked", "unlocked"}, false},
    {" moisture ", {"dry", "wet"}, false},
    {" moving ", {"not moving", "moving"}, false},
    {" plug ", {"unplugged", "plugged in"}, false},
    {" presence ", {"away", "home"}, false},
    {" problem ", {"OK", "problem"}, true},
    {" running ", {"not running", "running"}, false},
    {" safety ", {"safe", "unsafe"}, false},
    {" tamper ", {"clear", "tampering detected"}, true},
    {" update ", {"up-to-date", "update available"}, true},
    {NULL, {"off", "on"}, false}};

static void find_state_words(struct naming *naming, struct display_name *out) {
    bool is_binary = qres_cell_is(read_tag(naming, "domain"), "binary_sensor");
    const struct binary_words *row = binary_words;

    while (is_binary && row->classes != NULL &&
           !is_listed_word(row->classes, qres_cell_of(out->device_class))) {
        row++;
    }
    out->is_event = is_binary && row->is_event;
    for (unsigned i = 0; i < 2; i++) {
        if (is_binary) {
            ADD_WORDS(out->states[i], qres_cell_of(row->words[i]));
        } else if (!qres_cell_is(naming->field, "state")) {
            ADD_WORDS(out->states[i],
                      read_attribute(naming, ATTRIBUTE_STATE_0 + i, NULL));
            replace_underscores(out->states[i]);
        }
    }
}

const char *display_name_state(const struct display_name *name,
                               const char *value) {
    bool is_on = strcmp(value, "1") == 0 || strcmp(value, "on") == 0;
    bool is_off = strcmp(value, "0") == 0 || strcmp(value, "off") == 0;

    return (is_on || is_off) && name->states[is_on][0] != '\0'
               ? name->states[is_on]
               : NULL;
}

/* ---- series ------------------------------------------------------------- */

static void describe_field(struct naming *naming, struct display_name *out) {
    if (out->is_entity && (naming->field.size == 0 ||
                           is_listed_word(" value state ", naming->field))) {
        struct qres_cell sent =
            display_names_class(naming->names, naming->stream, naming->key);

        ADD_WORDS(out->device_class,
                  sent.size != 0 ? sent : read_tag(naming, "device_class"));
        find_entity_unit(naming, out);
        find_state_words(naming, out);
        return;
    }
    ADD_WORDS(out->field, naming->field);
    find_bracketed_unit(out);
    if (out->unit[0] == '\0' && out->is_entity) {
        ADD_WORDS(out->unit,
                  display_names_field_unit(naming->names, naming->stream,
                                           naming->key, naming->field));
    }
    if (out->unit[0] == '\0') {
        find_tasmota_unit(naming, out);
    }
}

static void replace_words(char *out, size_t out_size, const char *text) {
    if (text != NULL) {
        out[0] = '\0';
        add_words(out, out_size, qres_cell_of(text));
    }
}

static void apply_dashboard_names(const struct naming *naming,
                                  struct display_name *out) {
    char key[DASHBOARD_TEXT_MAX + 1];
    const struct dashboard_record wanted = {DASHBOARD_DEVICE,
                                            {naming->stream, key}};
    const struct dashboard_record *found;

    if (naming->names->dashboard == NULL || naming->key.size >= sizeof key) {
        return;
    }
    (void)snprintf(key, sizeof key, "%.*s", (int)naming->key.size,
                   (const char *)naming->key.text);
    found = dashboard_file_find(naming->names->dashboard, &wanted);
    if (found != NULL) {
        const char *name = found->values[DASHBOARD_NAME];

        replace_words(out->device, sizeof out->device,
                      name[0] != '\0' ? name : NULL);
        ADD_WORDS(out->group, qres_cell_of(found->values[DASHBOARD_GROUP]));
    }
}

static void apply_name_settings(const struct naming *naming,
                                struct display_name *out) {
    struct series_options options =
        series_options_find(naming->names->settings, naming->names->state,
                            naming->stream, naming->field, naming->key);
    bool has_field = out->field[0] != '\0';

    replace_words(out->device, sizeof out->device, options.device_name);
    replace_words(has_field ? out->field : out->device, DISPLAY_TEXT_SIZE,
                  options.name);
    replace_words(out->unit, sizeof out->unit, options.unit);
    replace_words(out->group, sizeof out->group, options.group);
}

bool display_names_is_zigbee2mqtt(const struct display_names *names,
                                  const char *stream) {
    for (size_t i = 0; names->settings != NULL && i < names->settings->count;
         i++) {
        const struct stream_setting *each = &names->settings->streams[i];

        if (strcmp(each->name, stream) == 0) {
            return each->place != NULL &&
                   strstr(each->place, "zigbee2mqtt") != NULL;
        }
    }
    return false;
}

void display_name_find(const struct display_names *names, const char *stream,
                       const char *series, struct display_name *out) {
    struct naming naming = {.names = names, .stream = stream};

    /* The alerts of a swarm have its name in place of a stream's. */
    if (strlen(stream) <= STREAM_NAME_MAX && stream_name_is_stored(stream)) {
        (void)stream_name_measurement(stream, naming.measurement);
    } else {
        ADD_WORDS(naming.measurement, qres_cell_of(stream));
    }
    split_label(series, &naming);
    if (series[0] == '\0') {
        naming.key = display_names_sole_key(names, stream);
    }
    *out = (struct display_name){0};
    out->is_entity = display_key_is_entity(naming.key);
    find_device_name(&naming, out);
    describe_field(&naming, out);
    apply_dashboard_names(&naming, out);
    apply_name_settings(&naming, out);
    ADD_WORDS(out->name, qres_cell_of(out->device));
    ADD_WORDS(out->name, qres_cell_of(out->field));
}
