/*
 * behaviour_table.h: the behaviours of the series of each stream.
 *
 * Module: recorder/monitor. Spec: spec/behaviour.md. The tables are apart from
 * the series index, because an idle door must outlast its daily sweep.
 */
#ifndef QRES_HOST_BEHAVIOUR_TABLE_H
#define QRES_HOST_BEHAVIOUR_TABLE_H

#include <stdbool.h>
#include <stdint.h>

#include "behaviour.h"
#include "display_names.h"
#include "store_row.h"

struct row_check;

/* ==== Behaviour table (behaviour_table.c) ================================= */

struct behaviour_entry {
    struct series_habits habits;
    struct series_overrides overrides;
    uint32_t field;
    uint32_t device;
    uint32_t next; /* entry of the same device, or NAME_NONE */
    unsigned quiet_s : 30;
    bool has_bounds : 1;
    bool is_stated : 1;
};

#define BEHAVIOUR_QUIET_MAX_S 0x3fffffffu

#define ENTITY_APART UINT32_MAX /* it neither ends nor ends other series */

/* An entity in one stream. */
struct entity_place {
    uint32_t entity;  /* its number in the set + 1; or 0 */
    uint32_t ended_s; /* a later row in another stream; 0 or ENTITY_APART */
};

/* Zeroed, with the first four filled in, is a start. Columns have no key. */
struct behaviour_table {
    const struct settings *settings; /* or NULL */
    const char *state;
    const char *stream;
    struct series_budget *budget; /* or NULL */

    ARRAY(struct behaviour_entry) entries;
    struct name_table ids; /* hashes of their labels */
    struct name_table fields;
    struct name_table keys;
    struct name_table device_ids;      /* numbered like the keys */
    struct u32_array firsts;           /* likewise: the first entry of each */
    ARRAY(struct entity_place) places; /* likewise, but it may be shorter */
    struct behaviour_set *set;         /* or NULL */
    uint64_t scope; /* a hash of its database; 0: not known yet */
    bool has_entities;
    bool has_unsaved_end;
    bool is_deriving; /* the current rows come from a query */
    bool has_merged;  /* saved or stored history, since this was cleared */
    uint32_t backfill_count; /* values older than the history of their series */
};

/* Finds or adds an entry. NAME_NONE without memory, or beyond the budget. */
uint32_t behaviour_table_add(struct behaviour_table *table,
                             struct qres_cell field, struct qres_cell key);
/* Learns a value. Unknown values and those before the newest are skipped. */
void behaviour_table_put(struct behaviour_table *table, uint32_t number,
                         int64_t time_s, const struct series_value *value);
/* A cell of CSV, as such a value. */
struct series_value behaviour_value_of_cell(struct qres_cell cell);

/* These four accept a NULL table. A label is as in the key of an alert. */
struct behaviour behaviour_table_at(const struct behaviour_table *table,
                                    uint32_t number);
struct behaviour behaviour_table_find(const struct behaviour_table *table,
                                      const char *label);
/* The first entry of the device {KEY}, or NAME_NONE. */
uint32_t behaviour_table_first(const struct behaviour_table *table,
                               const char *label);
/* Its key; empty if it is unknown. */
struct qres_cell behaviour_table_key(const struct behaviour_table *table,
                                     const char *label);

/* The current silence of a device, or of all for "", is not to be learned. */
void behaviour_table_interrupt(struct behaviour_table *table,
                               const char *label);
/* Sets these members of `behaviour` for the series that a device has. */
void behaviour_table_set_quiet(struct behaviour_table *table, const char *label,
                               uint32_t quiet_s, bool has_bounds,
                               bool is_stated);
/* Resets the series of a device, so that the next sweep removes them. */
void behaviour_table_forget(struct behaviour_table *table, const char *label);
/* Removes series that have long been gone, and renumbers the others. */
void behaviour_table_sweep(struct behaviour_table *table);
/* Leaves it empty. */
void behaviour_table_free(struct behaviour_table *table);

#define BEHAVIOUR_COLUMN_MAX 20000 /* added to the budget for tables */

/* An entity in all streams of its database. */
struct entity_track {
    struct behaviour_table *table; /* of its newest row; or NULL */
    int64_t time_ns;
    uint32_t moved_s;
    uint32_t move_count;          /* without a long pause */
    char unit[DISPLAY_UNIT_SIZE]; /* if its rows have that as a field */
    uint32_t unit_changes;        /* of all names, when `unit` was read */
    /* Before the changes that the rules have yet to follow; or NULL. */
    const struct behaviour_table *origin;
    char origin_unit[DISPLAY_UNIT_SIZE];
};

/* Of a recorder. Zeroed, with the first three filled in, is a start. */
struct behaviour_set {
    const struct settings *settings;
    const char *state;
    struct series_budget budget;
    struct name_table streams;
    ARRAY(struct behaviour_table *) tables; /* numbered like the streams */
    struct name_table entity_ids;
    ARRAY(struct entity_track) entities; /* numbered like the ids */
    uint32_t move_count; /* grows when a series of one may have ended */
};

/* Finds or adds a table. NULL without memory, or if `set` is NULL. */
struct behaviour_table *behaviour_set_claim(struct behaviour_set *set,
                                            const char *stream);
/* In these two, `set` may be NULL. */
struct behaviour_table *behaviour_set_find(const struct behaviour_set *set,
                                           const char *stream);
struct behaviour behaviour_find(const struct behaviour_set *set,
                                const char *stream, const char *label);
void behaviour_set_free(struct behaviour_set *set);

/* ==== Entity moves (entity_moves.c) ======================================= */

/* Zeroed: the series does not belong to a known entity. */
struct entity_view {
    const struct entity_track *entity; /* or NULL; valid until the next row */
    uint32_t ended_s;                  /* 0: the series has not ended */
};

static inline uint32_t entity_ended_s(const struct behaviour_table *table,
                                      uint32_t device) {
    return device < table->places.count ? table->places.items[device].ended_s
                                        : 0;
}

/* NULL without memory. */
struct entity_place *entity_place_claim(struct behaviour_table *table,
                                        uint32_t device);
/* Ends the entity's series in another stream or, if the row is older, these. */
void entity_note_row(struct behaviour_table *table, uint32_t device,
                     const struct row_check *check);
/* The same for all tables, after saved or stored history was merged. */
void entity_review_stored(struct behaviour_set *set,
                          const struct display_names *names);
/* `set` may be NULL. The label is that of a series or a device. */
struct entity_view entity_find(const struct behaviour_set *set,
                               const char *stream, const char *label);

/* ==== Device outlook (device_outlook.c) =================================== */

/* When a device should report. Zeroed: at the intervals of its cadence. */
struct device_outlook {
    uint32_t hold_s;   /* it is due after this time; 0: no such limit */
    uint32_t gap_s;    /* the longest recurring one */
    uint32_t quiet_s;  /* its cadence does not make it due sooner */
    bool is_irregular; /* its cadence does not apply */
    bool is_certain;   /* the hold comes from a heartbeat or a setting */
    bool is_stated;    /* `quiet_s` comes from its schema's `:silence` */
    bool is_counter;
    bool is_mature;
    bool is_entity;
    bool follows_use; /* like a door, it reports only when it is used */
};

/* `table` may be NULL. */
struct device_outlook device_outlook_find(const struct behaviour_table *table,
                                          const char *label);

static inline bool
device_outlook_is_watched(const struct device_outlook *outlook) {
    return !outlook->is_irregular || outlook->hold_s != 0;
}

/* In the names of readings that a device sends about itself. */
#define DIAGNOSTIC_WORDS                                                       \
    "battery voltage signal link linkquality lqi rssi uptime device "

/* Home Assistant names an entity after its device, followed by one of these. */
#define QUANTITY_WORDS                                                         \
    DIAGNOSTIC_WORDS "temperature temp humidity pressure illuminance "         \
                     "moisture co2 carbon voc pm25 pm10 power energy current " \
                     "total tariff day night peak offpeak motion occupancy "   \
                     "contact tamper "

/* The first word of a name that is in a list like these; or empty. */
struct qres_cell name_find_word(struct qres_cell name, const char *list);

/* ==== Behaviour records (behaviour_records.c) ============================= */

/* Zeroed, with the table filled in, is a start. */
struct behaviour_reader {
    struct behaviour_table *table; /* NULL: records are skipped */
    bool has_key;
    bool has_bounds;
    bool is_stated;
    uint32_t quiet_s;
    uint32_t ended_s;
    size_t key_size;
    uint8_t key[SERIES_KEY_MAX];
};

/* Merges a line into the table. False if it is a record of another kind. */
bool behaviour_reader_put(struct behaviour_reader *reader, const char *line);
/* Appends the records of a table. Returns 0 or QRES_E_MEMORY. */
int behaviour_table_format(const struct behaviour_table *table,
                           struct qres_buffer *text);
/* Learns about `row_count` of the last stored rows before `end_s`. */
void behaviour_table_learn(struct behaviour_table *table, int64_t end_s,
                           uint64_t row_count);
/* When rows last arrived as history, in Unix seconds; or 0. */
int64_t behaviour_read_import_time(const char *state);
/* For other processes: reads the saved table, or else learns stored rows. */
void behaviour_table_load(struct behaviour_table *table,
                          const struct settings *settings, const char *state,
                          const char *stream);

/* ==== Recent rows (recent_rows.c) ========================================= */

/* The last stored rows of a stream, from at most 30 days. */
struct recent_rows {
    const char *state;
    const char *stream;
    int64_t end_s;
    int64_t span_s;     /* unless 0: all rows of that time, or of its days */
    uint64_t row_count; /* of series, roughly */
    uint64_t table_row_count; /* 0: a few thousand */
    bool skips_tables;
    bool has_fields; /* and the 30 days end with the stream's last row */
    /* The cells of a table are strings. */
    void (*put)(void *context, const struct series_row *row, bool is_table);
    void *context;
};

/* Unreadable files are skipped. */
void recent_rows_visit(const struct recent_rows *request);

#endif
