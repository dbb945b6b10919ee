/*
 * store_row.h: rows with a timestamp, tags and typed fields.
 *
 * Module: store/row. Protocol parsers produce these rows, and store/series
 * keeps them.
 */
#ifndef QRES_HOST_STORE_ROW_H
#define QRES_HOST_STORE_ROW_H

#include <stdbool.h>

#include "base_collections.h"
#include "fault.h"
#include "qres/bits.h"

/* ==== Series row (series_row.c) =========================================== */

/*
 * A row with a timestamp, tags and typed fields. Spec: spec/series.md 1. The
 * sorted tags of a row form its key, such as `device=plug1,room=hall`. A series
 * is one field of one key.
 */

#define SERIES_NAME_MAX        255   /* bytes of a tag or field name */
#define SERIES_KEY_MAX         4096  /* bytes */
#define SERIES_TAG_COUNT_MAX   64    /* of a row */
#define SERIES_FIELD_COUNT_MAX 4096  /* of a row as it arrives */
#define SERIES_ROW_SIZE_MAX    98304 /* bytes of its key, names and strings */

#define SERIES_SECOND_NS INT64_C(1000000000)

struct series_field {
    struct qres_cell name;
    struct series_value value; /* never NaN; null: reported without a value */
};

/* A view: whoever passes it keeps the memory. */
struct series_row {
    int64_t time_ns;      /* since 1970 UTC; never INT64_MIN */
    uint64_t sequence;    /* of arrival in its stream, from 0; set by storage */
    uint64_t revision;    /* the sequence of the last row that changed it */
    struct qres_cell key; /* empty if the row has no tags */
    bool has_own_time;    /* otherwise `time_ns` is the time of arrival */
    bool is_point;        /* as in line protocol: it replaces earlier values */
    const struct series_field *fields; /* [field_count], with distinct names */
    size_t field_count;
};

/* Receives rows from a parser. A result other than 0 is passed back. */
typedef int series_row_put(void *context, const struct series_row *row,
                           struct fault *fault);

/* Whether it merges with such rows of the same key and time. */
static inline bool series_row_can_merge(const struct series_row *row) {
    return row->has_own_time && (row->key.size != 0 || row->is_point);
}

/* Decides how a row merges. The values are part of the format. */
enum series_class {
    CLASS_ARRIVAL_TIME,
    CLASS_OWN_TIME, /* a point with a key, or another row without one */
    CLASS_UNTAGGED_POINT,
    CLASS_READING /* it has a key, and never replaces a value */
};

static inline uint8_t series_row_class(const struct series_row *row) {
    if (!row->has_own_time) {
        return CLASS_ARRIVAL_TIME;
    }
    if (row->key.size == 0) {
        return row->is_point ? CLASS_UNTAGGED_POINT : CLASS_OWN_TIME;
    }
    return row->is_point ? CLASS_OWN_TIME : CLASS_READING;
}

/* The inverse, for a row whose key is set. */
static inline void series_row_set_class(struct series_row *row, uint8_t class) {
    row->has_own_time = class != CLASS_ARRIVAL_TIME;
    row->is_point =
        class == (row->key.size == 0 ? CLASS_UNTAGGED_POINT : CLASS_OWN_TIME);
}

/* Orders the rows of one key and time. Readings and tagged points mix. */
static inline uint8_t series_class_rank(uint8_t class) {
    return class == CLASS_READING ? CLASS_OWN_TIME : class;
}

/* Rounds down. */
static inline int64_t series_seconds(int64_t time_ns) {
    return time_ns / SERIES_SECOND_NS - (time_ns % SERIES_SECOND_NS < 0);
}

/* ---- keys --------------------------------------------------------------- */

struct series_tag {
    struct qres_cell name;
    struct qres_cell value;
};

/* Zeroed but for `rest`, which starts as the key. */
struct series_key_reader {
    struct qres_cell rest;
    uint8_t text[SERIES_KEY_MAX];
};

/* The next tag, without escapes, valid until the next call; false: the end. */
bool series_key_next(struct series_key_reader *reader, struct series_tag *tag);
/* The value of a tag, in the reader's memory; empty if the key lacks it. */
struct qres_cell series_key_value(struct series_key_reader *reader,
                                  struct qres_cell key, struct qres_cell name);
/* Writes `NAME=VALUE,` with escapes, which can double it. Returns the size. */
size_t series_tag_print(const struct series_tag *tag, uint8_t *out);
/* Whether the key has all `tags`. An empty value selects keys without it. */
bool series_key_matches(struct qres_cell key, const struct series_tag *tags,
                        size_t tag_count);
/* Adds all tags, fields or keys of `from`. Returns 0 or QRES_E_MEMORY. */
int series_names_add(struct name_table *to, const struct name_table *from);

/* ==== Numbered rows (numbered_rows.c) ===================================== */

/*
 * Log records whose rows refer to keys and layouts by number. Spec:
 * spec/series.md 2.1. Rows are encoded as they arrive, before their place in
 * the log is known. A block therefore carries all definitions that it needs,
 * and numbered_record_build() omits the logged ones.
 */

/* Part of the format: the labels of definitions, and the units of time. */
#define KEY_LABEL(number)    (2 * (number))
#define LAYOUT_LABEL(number) (2 * (number) + 1)
#define LABEL_MAX            ((UINT32_C(1) << 22) - 1)
#define NOTE_LABEL           (LABEL_MAX + 1)
#define TIME_UNIT_BITS       2

/* Bytes of a record's head, and of a row with its definitions. */
#define NUMBERED_HEAD_MAX ((size_t)5 * QRES_VARINT_MAX)
#define NUMBERED_ROW_MAX                                                       \
    (SERIES_ROW_SIZE_MAX + SERIES_KEY_MAX + 16 * SERIES_FIELD_COUNT_MAX)

/* The numbers of a stream's keys and layouts. Zeroed is empty. */
struct row_numbering {
    const struct name_table *indexed; /* or NULL; it only grows until a reset */
    uint32_t indexed_count; /* so many keys have their number in that table */
    struct name_table keys; /* the others count on */
    struct name_table layouts;
    uint32_t last_key;
    struct u32_array last_layouts; /* by key */
    struct u64_array blocks;       /* by label: the last one that defines it */
    uint64_t block_count;
    uint64_t generation; /* counts the resets */
};

/* Saves the lookups for rows with the same key and layout. Zeroed is empty. */
struct row_memo {
    uint64_t generation; /* 1 + that of the numbering of the numbers */
    uint32_t key;
    uint32_t layout;
    /* These belong to recorder/stream. */
    void *stream;
    uint32_t first_series; /* NAME_NONE unless the others follow it */
    uint32_t writer;       /* the database that `stream` is for */
};

/* The rows of one record. Zeroed is empty. */
struct numbered_block {
    struct qres_buffer definitions;
    struct qres_buffer rows;
    uint64_t row_count;
    uint64_t number;     /* the block_count of its numbering */
    uint64_t generation; /* of that numbering */
    int64_t first_ns;
    int64_t last_ns;
    int64_t previous_ns;
};

/* What the log has defined for a stream. Zeroed is empty. */
struct numbered_scope {
    uint64_t first_sequence;
    uint64_t generation;
    struct u64_array repeat_until; /* by label: a place in the log; 0: new */
    uint32_t key_count;
};

/* Appends the layout of a row. Returns 0 or QRES_E_MEMORY. */
int numbered_layout(const struct series_row *row, struct qres_buffer *text);
/* Frees the memory. The next row must begin a block. */
void row_numbering_reset(struct row_numbering *numbering);

/*
 * Appends a row to an empty block or to the numbering's latest one. Returns 0,
 * or QRES_E_MEMORY or QRES_E_LIMIT without adding the row.
 */
int numbered_block_put(struct numbered_block *block,
                       struct row_numbering *numbering,
                       const struct series_row *row, struct row_memo *memo);
/* A note becomes durable atomically with the rows. */
int numbered_block_note(struct numbered_block *block, struct qres_cell note);
void numbered_block_free(struct numbered_block *block);

static inline size_t numbered_block_size(const struct numbered_block *block) {
    return block->definitions.size + block->rows.size;
}

/* Appends a payload. Returns 0 or QRES_E_MEMORY. */
int numbered_record_build(struct numbered_scope *scope,
                          const struct numbered_block *block,
                          uint64_t first_sequence, struct qres_buffer *payload);
/* Notes that the log took that record between two places, counted in bytes. */
void numbered_scope_add(struct numbered_scope *scope,
                        const struct numbered_block *block, uint64_t begin,
                        uint64_t end);
/* Frees the memory. The next record begins a scope. */
void numbered_scope_reset(struct numbered_scope *scope);

/* ---- reading; errors are left in the reader ----------------------------- */

static inline uint64_t numbered_varint(struct qres_reader *in) {
    return in->position < in->size && in->data[in->position] < 0x80
               ? in->data[in->position++]
               : qres_reader_varint(in);
}

static inline struct qres_cell numbered_text(struct qres_reader *in) {
    uint64_t size = numbered_varint(in);

    if (size > in->size - in->position) {
        in->error = QRES_E_DATA;
        size = 0;
    }
    in->position += (size_t)size;
    return (struct qres_cell){in->data + in->position - size, (size_t)size};
}

void numbered_value(struct qres_reader *in, enum series_type type,
                    struct series_value *value);

/* ==== Row set (row_set.c) ================================================= */

/* Rows in memory. Fields are numbers in a table that the caller keeps. */

/* A series_value and the number of its field in 16 bytes, without pointers. */
struct packed_value {
    uint32_t field;
    uint32_t type; /* enum series_type; in a set never SERIES_NULL */
    uint64_t bits; /* of a string: its offset << 32 | its size */
};

/* The caller copies a string to that offset of the text. */
static inline struct packed_value
value_pack(uint32_t field, const struct series_value *value, size_t offset) {
    return (struct packed_value){field, value->type,
                                 value->type == SERIES_STRING
                                     ? (uint64_t)offset << 32 | value->text.size
                                     : value->natural};
}

static inline struct series_value value_unpack(const struct packed_value *value,
                                               const uint8_t *text) {
    struct series_value out = {.type = (enum series_type)value->type};

    if (value->type != SERIES_STRING) {
        out.natural = value->bits;
    } else if ((uint32_t)value->bits == 0) {
        out.text = (struct qres_cell){(const uint8_t *)"", 0};
    } else {
        out.text = (struct qres_cell){text + (value->bits >> 32),
                                      (uint32_t)value->bits};
    }
    return out;
}

struct set_row {
    int64_t time_ns;
    uint64_t sequence;
    uint64_t revision;
    uint32_t key; /* in `keys` */
    uint32_t first_value;
    uint32_t value_count;
    bool has_own_time;
    bool is_point;
};

/* Zeroed is empty. Functions that return int return 0 or QRES_E_MEMORY. */
struct row_set {
    ARRAY(struct set_row) rows;
    ARRAY(struct packed_value) values;
    struct qres_buffer text;
    struct name_table keys;
};

/* Bytes that its contents take. */
size_t row_set_size(const struct row_set *set);
/* Adds a row without values; only its time, numbers and key are used. */
int row_set_add(struct row_set *set, const struct series_row *row);
/* Adds a value to the last row, which has none of that field yet. */
int row_set_add_value(struct row_set *set, uint32_t field,
                      const struct series_value *value);
/* A string is valid until the set changes. */
static inline struct series_value
row_set_value(const struct row_set *set, const struct packed_value *value) {
    return value_unpack(value, set->text.data);
}

/* The same for a key; `fields` stays NULL. */
struct series_row row_set_head(const struct row_set *set,
                               const struct set_row *row);

/* Removes the rows for which `keeps` is false. */
void row_set_filter(struct row_set *set,
                    bool (*keeps)(void *context, const struct series_row *head),
                    void *context);
/* Keeps most of its memory. */
void row_set_clear(struct row_set *set);
void row_set_free(struct row_set *set);

/* ==== Series builder (series_builder.c) =================================== */

/*
 * Assembles a row from tags and fields in any order. Spec: spec/series.md 1.
 * All input is copied. The first error is kept and returned by
 * series_builder_finish().
 */

/* Zeroed is empty. */
struct series_builder {
    struct qres_cell prefix; /* the caller may set it for all field names */
    struct qres_buffer text; /* names, tag values and strings */
    ARRAY(struct series_tag) tags;
    ARRAY(struct series_field) fields;
    struct qres_buffer key;
    struct name_table field_names; /* numbers the fields of a wide row */
    struct fault fault;
};

/* Begins the next row, and keeps the memory. */
void series_builder_reset(struct series_builder *builder);
/* A tag with an empty value is ignored. The last value of a name applies. */
void series_builder_tag(struct series_builder *builder, struct qres_cell name,
                        struct qres_cell value);
/* Adds all tags of a key. */
void series_builder_key(struct series_builder *builder, struct qres_cell key);
/* The last value of a name applies. NaN is null. */
void series_builder_field(struct series_builder *builder, struct qres_cell name,
                          struct series_value value);
/* Joins the tags alone. Returns as series_builder_finish(). */
int series_builder_join(struct series_builder *builder, struct qres_cell *key,
                        struct fault *fault);
/*
 * Sets the key and fields of `row`, which are valid until the next reset. The
 * caller sets its time.
 *
 * Returns 0, QRES_E_DATA if a name is empty, a name or tag contains a NUL byte
 * or the row has no field, QRES_E_LIMIT beyond the limits of "Series row", or
 * QRES_E_MEMORY.
 */
int series_builder_finish(struct series_builder *builder,
                          struct series_row *row, struct fault *fault);
void series_builder_free(struct series_builder *builder);

/* ==== Series index (series_index.c) ======================================= */

/* Numbers the series of a stream, and limits their count. */

/* Shared by the indexes of all streams. */
struct series_budget {
    uint32_t count;
    uint32_t max;
    /*
     * The quota of the writer whose rows are being added; or NULL. It is
     * charged for a new series until a sweep removes that, and must outlast it.
     */
    struct series_budget *writer;
    bool has_refused; /* a writer's; whoever reports that clears it */
};

/* Whether it has no room for `count` more series. Accepts NULL. */
static inline bool series_budget_lacks(const struct series_budget *budget,
                                       uint32_t count) {
    return budget != NULL && (uint64_t)budget->count + count > budget->max;
}

/* Returns QRES_E_LIMIT for the quota of a writer, and sets `has_refused`. */
int series_budget_refuse(struct series_budget *writer, struct fault *fault);

/* Zeroed is empty. Series are numbered from 0, without gaps. */
struct series_index {
    struct name_table keys;
    struct name_table fields;
    struct name_table pairs;    /* the numbers of a key and a field */
    struct qres_buffer is_used; /* uint8_t per series, since the last sweep */
    struct u32_array numbers;   /* of the fields of the last row */
    ARRAY(struct series_budget *) writers; /* per series; or NULL */
};

static inline uint32_t series_index_count(const struct series_index *index) {
    return index->pairs.count;
}

/*
 * Sets `numbers` to the series of each field of a row, valid until the next
 * call. `budget` may be NULL. Returns 0, QRES_E_MEMORY, or QRES_E_LIMIT without
 * adding any series if the new ones exceed the budget.
 */
int series_index_add(struct series_index *index, struct series_budget *budget,
                     const struct series_row *row, const uint32_t **numbers,
                     struct fault *fault);
/* The numbers of a series in `keys` and `fields`. */
void series_index_at(const struct series_index *index, uint32_t number,
                     uint32_t *key, uint32_t *field);
/*
 * Removes the series that had no row since the last sweep. `moved` has an entry
 * for each series and receives its new number, never a higher one, or
 * NAME_NONE. Returns 0, or QRES_E_MEMORY and changes nothing.
 */
int series_index_sweep(struct series_index *index, struct series_budget *budget,
                       uint32_t *moved);
void series_index_free(struct series_index *index);

/* ==== Time ranges (time_ranges.c) ========================================= */

/* Sets of time ranges. */

#define HOUR_NS (3600 * SERIES_SECOND_NS)
#define DAY_NS  (24 * HOUR_NS)

/* Both ends are inclusive. INT64_MIN and INT64_MAX are open ends. */
struct ns_range {
    int64_t first;
    int64_t last;
};

#define ALL_TIME ((struct ns_range){INT64_MIN, INT64_MAX})
#define NO_SPAN  ((struct ns_range){INT64_MAX, INT64_MIN})

/* Saturates. */
static inline int64_t ns_add(int64_t a, int64_t b) {
    return b > 0 ? (a > INT64_MAX - b ? INT64_MAX : a + b)
                 : (a < INT64_MIN - b ? INT64_MIN : a + b);
}

/* From 0 to `step` - 1, also for negative times. */
static inline int64_t ns_modulo(int64_t time_ns, int64_t step) {
    return time_ns % step + (time_ns % step < 0 ? step : 0);
}

static inline bool ns_range_has(struct ns_range range, int64_t time_ns) {
    return time_ns >= range.first && time_ns <= range.last;
}

static inline struct ns_range ns_range_clip(struct ns_range a,
                                            struct ns_range b) {
    return (struct ns_range){a.first > b.first ? a.first : b.first,
                             a.last < b.last ? a.last : b.last};
}

static inline bool ns_range_is_empty(struct ns_range range) {
    return range.first > range.last;
}

static inline bool ns_range_is_all(struct ns_range range) {
    return range.first == INT64_MIN && range.last == INT64_MAX;
}

/* The smallest range that includes both. Either may be NO_SPAN. */
static inline struct ns_range ns_range_join(struct ns_range a,
                                            struct ns_range b) {
    return (struct ns_range){a.first < b.first ? a.first : b.first,
                             a.last > b.last ? a.last : b.last};
}

/* Reverses the direction of time if asked to. Twice restores the range. */
static inline struct ns_range ns_range_mirror(struct ns_range range,
                                              bool reverses) {
    return reverses ? (struct ns_range){~range.last, ~range.first} : range;
}

/* Removes a range with last - first <= `width` from one end of `rest`. */
struct ns_range ns_range_take(struct ns_range *rest, uint64_t width,
                              bool is_descending);

/* The hours that a range touches, and those that it contains completely. */
struct ns_range ns_range_outer_hours(struct ns_range range);
struct ns_range ns_range_inner_hours(struct ns_range range);

/* Sorted and disjoint. Zeroed is empty. */
struct time_ranges {
    struct qres_buffer list; /* struct ns_range */
    bool lacks_memory;       /* an addition has failed */
};

void time_ranges_add(struct time_ranges *set, struct ns_range range);
/* Adds the parts of `range` that are inside, or else outside, `other`. */
void time_ranges_add_parts(struct time_ranges *set, struct ns_range range,
                           const struct time_ranges *other, bool are_inside);
/*
 * Returns whether the set has a time. `same` gets the range where that holds.
 */
bool time_ranges_find(const struct time_ranges *set, int64_t time_ns,
                      struct ns_range *same);
bool time_ranges_overlap(const struct time_ranges *set, struct ns_range range);
/* From the first to the last time of the set. */
struct ns_range time_ranges_span(const struct time_ranges *set);
void time_ranges_free(struct time_ranges *set);

#endif
