/*
 * forward_types.h: chooses the one type that each field has at a database.
 *
 * Module: replica/forward. Spec: spec/forwarding.md 6. Internal to the module.
 * InfluxDB gives a field the type of its first value, again in each shard, and
 * refuses every row with another. So only values of the usual type are sent.
 * Words such as ERR do not count, and are held while a field has nothing else.
 */
#ifndef QRES_FORWARD_TYPES_H
#define QRES_FORWARD_TYPES_H

#include "forward_queues.h"
#include "forward_sender.h"

/* How long a stream waits for numbers after the first words of a field. */
#define FORWARD_TYPES_WAIT_MS 5000

/* The values are stored. */
enum field_class {
    FIELD_UNDECIDED,
    FIELD_NUMBER,
    FIELD_BOOLEAN,
    FIELD_TEXT,
    FIELD_CLASS_COUNT
};

struct field_type {
    enum field_class chosen;
    uint64_t counts[FIELD_CLASS_COUNT]; /* of values; the first: held ones */
    int64_t held_s;                     /* when the first was held; or 0 */
    uint64_t settled_ms; /* until then, the choice rests on a few words */
};

/* Zeroed is empty. Functions that return int return 0 or QRES_E_MEMORY. */
struct forward_types {
    struct name_table names;         /* measurement, NUL byte, field */
    ARRAY(struct field_type) fields; /* numbered like them */
    struct qres_buffer name;         /* of the last lookup */
    struct qres_buffer held;         /* a line for each value, without site */
    uint64_t held_count;
    bool may_release; /* a field with held values has got its type */
    bool is_changed;  /* enough to save it */
    bool is_held_changed;
};

/* Held values of one measurement whose fields now have a type. */
struct forward_release {
    struct qres_buffer measurement;
    struct forward_window window; /* empty if there are none */
    struct qres_buffer kept;      /* the other lines */
};

enum field_class forward_types_class(const struct series_value *value);
/* The class that is sent of a field. */
enum field_class forward_types_find(struct forward_types *types,
                                    struct qres_cell measurement,
                                    struct qres_cell field);
/*
 * Counts the values at `first` and later positions that the kind of target can
 * store, and chooses the types. Sets `*is_settled` to false if the window has a
 * field that may still turn out to be numeric.
 */
int forward_types_count(struct forward_types *types, enum forward_kind kind,
                        struct qres_cell measurement,
                        const struct forward_window *window, uint64_t first,
                        bool *is_settled);

/* Keeps lines that have one value each. */
int forward_types_hold(struct forward_types *types, struct qres_cell lines);
/* Sets `may_release` if values have been held for too long. */
void forward_types_expire(struct forward_types *types);
/*
 * Fills a zeroed release, which the caller ends in any case. A field whose
 * values were held for too long gets their type.
 */
int forward_types_begin_release(struct forward_types *types,
                                struct forward_release *release);
/* Forgets the values if they were delivered, and frees the release. */
void forward_types_end_release(struct forward_types *types,
                               struct forward_release *release,
                               bool is_delivered);

/* Missing files are empty, and damaged lines are skipped. */
int forward_types_load(struct forward_types *types,
                       const struct forward_config *config,
                       struct fault *fault);
/* Makes the changes durable. Call it before saving the cursor. */
int forward_types_save(struct forward_types *types,
                       const struct forward_config *config,
                       struct fault *fault);
void forward_types_free(struct forward_types *types);

#endif
