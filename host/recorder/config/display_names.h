/*
 * display_names.h: the names and units that people see for devices and series.
 *
 * Module: recorder/config. Spec: spec/display_names.md.
 */
#ifndef QRES_HOST_DISPLAY_NAMES_H
#define QRES_HOST_DISPLAY_NAMES_H

#include <stdbool.h>
#include <stdint.h>
#include <uv.h>

#include "store_row.h"

struct dashboard_file;
struct settings;

#define DISPLAY_SCAN_PREFIX "name\t" /* in the output of the cadence scan */

#define DISPLAY_TEXT_SIZE 128
#define DISPLAY_UNIT_SIZE 32

/* ==== Device attributes (device_attributes.c) ============================= */

/* Remembers the names and units that devices send with their readings. */

enum device_attribute {
    ATTRIBUTE_NAME,
    ATTRIBUTE_UNIT,
    ATTRIBUTE_CLASS,
    ATTRIBUTE_TEMPERATURE_UNIT,
    ATTRIBUTE_PRESSURE_UNIT,
    ATTRIBUTE_STATE_0, /* the `state` that came with the `value` 0 */
    ATTRIBUTE_STATE_1,
    ATTRIBUTE_ROLE, /* of a stream, under the empty key */
    ATTRIBUTE_COUNT
};

/* What the rows of its entities show a measurement to be. */
#define ROLE_UNIT "unit"
#define ROLE_NAME "name"

struct device_attributes {
    int64_t time_s; /* of the newest row that had any */
    char *texts[ATTRIBUTE_COUNT];
    bool is_entity;
    bool has_shown_role; /* in this run */
};

/* Zeroed, it has no settings and saves nothing. */
struct display_names {
    const struct settings *settings;
    const char *state;
    const struct dashboard_file *dashboard;  /* or NULL */
    struct name_table ids;                   /* STREAM, a tab and KEY */
    ARRAY(struct device_attributes) devices; /* numbered like the ids */
    uint64_t recent[256];                    /* see display_names_is_due() */
    uint32_t class_changes;                  /* counts them */
    uint32_t unit_changes;                   /* likewise */
    uint32_t applied_class_changes;          /* to the `series` settings */
    bool has_changed;
    bool is_saving;
    uint32_t save_count;
    uint32_t wait_s; /* until the next save is allowed */
    uv_work_t work;
    struct qres_buffer file; /* belongs to the worker, as does `result` */
    int result;
};

void display_names_open(struct display_names *names,
                        const struct settings *settings, const char *state);
/* Whether it has the tags of an entity of Home Assistant. */
bool display_key_is_entity(struct qres_cell key);
/* The row need not be stored, and may have a single field. */
void display_names_note(struct display_names *names, const char *stream,
                        const struct series_row *row);
/*
 * Whether a row is worth noting. Devices repeat their attributes in every row,
 * so once a second suffices unless the length of the strings changes. `series`
 * numbers the row's first series, and the address of `stream` is constant.
 */
static inline bool display_names_is_due(struct display_names *names,
                                        const char *stream, uint32_t series,
                                        const struct series_row *row,
                                        int64_t now_s) {
    const uint64_t odd = UINT64_C(0x9e3779b97f4a7c15);
    uint64_t hash = 0;

    for (size_t i = 0; i < row->field_count; i++) {
        if (row->fields[i].value.type == SERIES_STRING) {
            hash += row->fields[i].value.text.size;
        }
    }
    if (hash == 0) {
        return false;
    }
    hash = (hash << 32 | series) * odd + (uintptr_t)stream;
    hash = (hash * odd + (uint64_t)now_s) * odd;
    if (names->recent[hash >> 56] == hash) {
        return false;
    }
    names->recent[hash >> 56] = hash;
    return true;
}

/* Empty if the device has not sent it. */
struct qres_cell display_names_attribute(const struct display_names *names,
                                         const char *stream,
                                         struct qres_cell key,
                                         enum device_attribute attribute);
/* The unit that an entity sends for one of its attributes; or empty. */
struct qres_cell display_names_field_unit(const struct display_names *names,
                                          const char *stream,
                                          struct qres_cell key,
                                          struct qres_cell field);
/* The class of a device, if no tag has it; or empty. `names` may be NULL. */
struct qres_cell display_names_class(const struct display_names *names,
                                     const char *stream, struct qres_cell key);
/* Whether a row of this run has shown that it no longer has its class. */
bool display_names_lost_class(const struct display_names *names,
                              const char *stream, struct qres_cell key);
/* The key of the only device with a name in a stream; otherwise empty. */
struct qres_cell display_names_sole_key(const struct display_names *names,
                                        const char *stream);
/* Forgets the devices with these keys or, without any, the whole stream. */
void display_names_drop(struct display_names *names, const char *stream,
                        const struct name_table *keys);
/* Fills `file` with a line for each device. Returns 0 or QRES_E_MEMORY. */
int display_names_format(struct display_names *names, const char *prefix);
/* Reads such a line, without its prefix, unless it is invalid or outdated. */
void display_names_restore(struct display_names *names, const char *line);
/* Once a second: saves changes. */
void display_names_tick(struct display_names *names, uv_loop_t *loop);
/* Call it after the loop has ended. */
void display_names_close(struct display_names *names);

/* ==== Display name (display_name.c) ======================================= */

/* Valid UTF-8 without control characters. Unknown parts are empty. */
struct display_name {
    char device[DISPLAY_TEXT_SIZE];   /* "Freezer" */
    char field[DISPLAY_TEXT_SIZE];    /* "temp"; empty for an entity's state */
    char name[2 * DISPLAY_TEXT_SIZE]; /* "Freezer temp" */
    char group[DISPLAY_TEXT_SIZE];    /* "Kitchen" */
    char unit[DISPLAY_UNIT_SIZE];
    char device_class[DISPLAY_UNIT_SIZE];
    char states[2][DISPLAY_UNIT_SIZE]; /* for 0 and 1: "closed" and "open" */
    bool is_event;  /* they follow a colon, as in "Smoke: detected" */
    bool is_entity; /* of Home Assistant */
};

/*
 * `stream` is a stored name. `series` is as in an alert: a column, FIELD{KEY},
 * {KEY} for a device, or empty for the stream.
 */
void display_name_find(const struct display_names *names, const char *stream,
                       const char *series, struct display_name *out);
/* The word for the value 0, 1, off or on of a series; or NULL. */
const char *display_name_state(const struct display_name *name,
                               const char *value);
/* Whether the topics of the stream show that. */
bool display_names_is_zigbee2mqtt(const struct display_names *names,
                                  const char *stream);

#endif
