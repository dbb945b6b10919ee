/*
 * store_series.h: stores tagged rows in sorted, immutable segments.
 *
 * Module: store/series. Readers take a snapshot, and merge its segments with
 * the write-ahead log and the deletions.
 */
#ifndef QRES_HOST_STORE_SERIES_H
#define QRES_HOST_STORE_SERIES_H

#include "base_collections.h"
#include "base_io.h"
#include "file_wal.h"
#include "qres/bits.h"
#include "store_row.h"
#include "table_batch.h"

/* ==== Series store ======================================================== */

/*
 * Keeps the series of a stream in immutable .qres files. Spec: spec/series.md.
 * Rows are durable once they are in a recorder's write-ahead log
 * ("Shared log" in file_wal.h). A checkpoint sorts them into segments in
 * STATE/archive/STREAM/series, and compaction merges segments.
 */

struct logged_stream;
struct segment_list;
struct series_log;

/* The right to number the rows of a stream, which one process has at a time. */
struct series_claim {
    int lock;
    uint64_t next_sequence; /* the holder advances it */
    uint64_t pooled_byte;   /* if not 0, `lock` belongs to a claim_pool */
};

/* Holds any number of claims with one descriptor. Zeroed is empty. */
struct claim_pool {
    bool is_open;
    int file;
};

/*
 * Creates the stream if needed. Returns 0, or QRES_E_IO if another recorder has
 * the claim or the directory cannot be written.
 */
int series_claim_open(struct series_claim *claim, const char *state,
                      const char *stream, struct fault *fault);
/*
 * Claims the stream again if its directory was deleted. After an error the
 * claim stays open, but no row may be numbered.
 */
int series_claim_renew(struct series_claim *claim, const char *state,
                       const char *stream, struct fault *fault);
void series_claim_close(struct series_claim *claim);
/* Tries to move an open claim to the pool if descriptors are scarce. */
void claim_pool_offer(struct claim_pool *pool, struct series_claim *claim,
                      const char *state, const char *stream);
/* Its claims must be closed. */
void claim_pool_close(struct claim_pool *pool);
/* How many rows a stream ever received, logged ones included; 0 if none. */
int series_store_count(const char *state, const char *stream, uint64_t *count,
                       struct fault *fault);
/* Whether a stream has ever been claimed. */
bool series_store_exists(const char *state, const char *stream);
/* Whether a recorder has the claim now. */
bool series_store_is_claimed(const char *state, const char *stream);

/*
 * Reads the write-ahead logs in `state` into `log`, which the caller frees, and
 * durably stores the series rows that no segment has yet. The result is that of
 * reading; each stream has its own `failure`. It may be repeated after a crash
 * or an error. It needs several times the size of the logs in memory.
 */
int series_store_checkpoint(struct series_log *log, const char *state,
                            struct fault *fault);
/* Records a gap before the logged rows, which storing them would hide. */
void series_store_note_gap(const char *state, const char *stream,
                           const struct segment_list *list,
                           const struct logged_stream *logged);
/* Its step for one stream. The locked list does not gain the new segments. */
int series_store_logged(const struct segment_list *list,
                        const struct logged_stream *logged,
                        struct fault *fault);

/* The limits of retention, which a merged segment must not outlive by much. */
struct series_compaction {
    int64_t now_s;
    unsigned keep_days; /* 0: no limit */
    uint64_t keep_size; /* 0: no limit */
    uint64_t before;    /* out: bytes of the segments that were merged */
    uint64_t after;     /* out: bytes of those that replace them */
};

/* Merges segments. A crash leaves either the old ones or the new one. */
int series_store_compact(const char *state, const char *stream,
                         struct series_compaction *compaction,
                         struct fault *fault);

/* ==== Damage report (damage_report.c) ===================================== */

/*
 * The known damage and losses of a state directory. Spec: spec/damage.md 4. The
 * process that finds a problem records it, and recorders and queries read the
 * list.
 */

#define DAMAGE_REPORTS_FILE "damage/reports"
#define DAMAGE_LAST_DAY     99991231
/* In the answer to a query, with a file and a reason. */
#define DAMAGE_WARNING "the result may be incomplete: %s: %s; run `qres check`"

enum damage_kind {
    DAMAGE_UNREADABLE, /* these two end when the file is restored */
    DAMAGE_MISSING,
    DAMAGE_LOST, /* ends when the operator accepts it */
    DAMAGE_KIND_COUNT
};

extern const char *const damage_kind_names[DAMAGE_KIND_COUNT];

/* The kind and the file identify a report. */
struct damage_report {
    enum damage_kind kind;
    uint32_t first_day; /* of the affected rows, such as 20261220 */
    uint32_t last_day;
    char file[384]; /* below the state directory */
    char reason[200];
};

ARRAY_STRUCT(damage_list, struct damage_report);

/*
 * Gets either the error of a skipped part, or a missing file or earlier loss.
 */
typedef void damage_callback(void *context, const struct fault *error,
                             const struct damage_report *loss);

/* The days follow from the name of the file. */
struct damage_report damage_report_make(enum damage_kind kind, const char *file,
                                        const char *reason);
struct damage_report damage_report_of_missing(const char *file);
/* Sequences of a stream that are neither stored nor logged. */
struct damage_report damage_report_of_gap(const char *stream, uint64_t count);

bool damage_list_has(const struct damage_list *list, enum damage_kind kind,
                     const char *file);
/* Fills an empty list. Damage to the list itself becomes one of its reports. */
int damage_list_read(struct damage_list *list, const char *state,
                     struct fault *fault);
/*
 * Durably adds reports, and removes those of `ended` that `found` lacks. Writes
 * nothing if that changes nothing.
 */
int damage_list_update(const char *state, const struct damage_list *found,
                       const struct damage_list *ended, struct fault *fault);
int damage_record(const char *state, struct damage_report report,
                  struct fault *fault);
/*
 * Records the error of a reader, if possible and if it names a log or begins
 * with a path below STATE/archive.
 */
void damage_record_error(const char *state, int result, const char *text);

/* ==== Key table (key_table.c) ============================================= */

/*
 * The keys of a segment, with their rows and times. Spec: spec/series.md 3.3.
 * Each distinct pair NAME=VALUE is stored once, and a key is a list of their
 * numbers.
 */

/* The rows of one key in one row group. */
struct key_span {
    struct ns_range times; /* of its first and last row */
    uint32_t key;
    uint32_t row_count;
    uint32_t group;
    uint32_t first_row; /* in the row group */
};

ARRAY_STRUCT(key_spans, struct key_span);

/* Zeroed is empty. Functions that return int return 0 or QRES_E_MEMORY. */
struct key_table {
    struct name_table pairs;
    struct u32_array members; /* the pairs of one key after another */
    struct u32_array ends;    /* of each key in `members` */
    struct key_spans spans;   /* in the order of the rows */
    struct qres_buffer last;  /* the key that was added last */
};

/* ==== Tombstones (tombstones.c) =========================================== */

/*
 * The deletions of a stream whose rows may still be on the disk. Spec:
 * spec/deletion.md 2.
 */

#define TOMBSTONES_PATH    "%s/deletes/%s"
#define DELETION_LOCK_PATH "%s/deletes/.lock"

struct tombstone {
    uint64_t serial;
    uint64_t bound; /* it applies to segments that end at or below this */
    struct ns_range range;
    struct name_table keys; /* empty: all */
};

/* Zeroed, nothing was ever deleted. */
struct tombstones {
    uint64_t serial; /* counts the changes of the file */
    uint64_t floor;  /* logged rows below it are stored or deleted */
    ARRAY(struct tombstone) pending;
    struct fault damage; /* of the file, which then counts as empty */
};

/* Replaces the contents. Damage is not an error. Free them in any case. */
int tombstones_read(struct tombstones *all, const char *state,
                    const char *stream, struct fault *fault);
/* Its step for the payload. Returns 0, QRES_E_DATA or QRES_E_MEMORY. */
int tombstones_parse(struct tombstones *all, struct qres_cell payload);
/* Under the lock of the segments: advances `serial` and stores them durably. */
int tombstones_write(struct tombstones *all, const char *state,
                     const char *stream, struct fault *fault);
void tombstones_free(struct tombstones *all);

/* A count, and so many texts. Both return as tombstones_parse(). */
int tombstone_names_put(struct qres_buffer *out,
                        const struct name_table *names);
int tombstone_names_take(struct qres_reader *in, struct name_table *names);

/* ==== Segment list (segment_list.c) ======================================= */

/*
 * The names of a stream's segments. Spec: spec/series.md 3.1. A name tells
 * which rows a segment has, and thereby which segments it replaces. The
 * manifest only reveals missing segments.
 */

/* Days are written as numbers such as 20261220, in UTC. */
struct segment {
    uint32_t first_day; /* of its timestamps */
    uint32_t last_day;
    uint32_t arrival_day; /* of its latest row, or a later one */
    /* It has all rows of its months with first_sequence <= s < end_sequence. */
    uint64_t first_sequence;
    uint64_t end_sequence;
    uint64_t size; /* bytes */
};

ARRAY_STRUCT(segment_array, struct segment);

struct segment_list {
    char *directory;
    char *manifest;               /* its path */
    struct segment_array missing; /* listed there, and covered by no file */
    struct segment *segments;     /* [count], by first month and sequence */
    size_t count;
    uint64_t end_sequence; /* of all segments, deleted ones included */
    bool has_leftovers;    /* replaced segments or temporary files */
    bool has_marker;       /* of `end_sequence`, created through this list */
    bool is_recorded;      /* the manifest lists exactly these segments */
    bool is_forgotten;     /* see segment_list_forget() */
    struct tombstones tombstones;
    bool is_locked;
    int lock;
};

/* Allocated; NULL without memory. */
char *segment_path(const struct segment_list *list,
                   const struct segment *segment);
/* The numbers in a segment's or rollup's name; the fifth has that base. */
void segment_name_split(const char *name, int base, uint64_t numbers[6]);
uint32_t segment_day(int64_t time_s);
/* The first second of a day. */
int64_t segment_day_start(uint32_t day);
/* Saturates. */
int64_t segment_day_start_ns(uint32_t day);
/* Months count from January of the year 0. */
static inline uint32_t segment_month(uint32_t day) {
    return day / 10000 * 12 + day / 100 % 100 - 1;
}

static inline uint32_t segment_month_at(int64_t time_ns) {
    return segment_month(segment_day(series_seconds(time_ns)));
}

/* The day from which retention counts. */
static inline uint32_t segment_expiry_day(const struct segment *segment) {
    return segment->last_day > segment->arrival_day ? segment->last_day
                                                    : segment->arrival_day;
}

/* A missing directory is empty. Free the list in any case. */
int segment_list_read(struct segment_list *list, const char *state,
                      const char *stream, struct fault *fault);
/*
 * The same for a writer, who has the lock until the list is freed. Creates the
 * directory and removes what a crash has left. Unless it `waits`, it returns
 * QRES_E_STATE if another writer is at work.
 */
int segment_list_lock(struct segment_list *list, const char *state,
                      const char *stream, bool waits, struct fault *fault);
/* Durably creates the directory, and calls state_file_lock() for `name`. */
int segment_lock(const char *state, const char *stream, const char *name,
                 const char *busy, struct fault *fault);
enum deleted_part { DELETED_NONE, DELETED_SOME, DELETED_ALL };
/* What the tombstones hide of a segment. DELETED_SOME may be none or all. */
enum deleted_part segment_deleted_part(const struct segment_list *list,
                                       const struct segment *segment);
/* The lowest sequence of a month that is neither stored nor deleted. */
uint64_t segment_list_stored(const struct segment_list *list, uint32_t month);
/* For retention, under the lock: keeps the sequence from going backwards. */
int segment_list_delete(struct segment_list *list,
                        const struct segment *segment, struct fault *fault);
/*
 * Under the lock: renames a segment that was stored while the clock was wrong.
 */
int segment_list_redate(const struct segment_list *list,
                        const struct segment *segment, uint32_t arrival_day,
                        struct fault *fault);
/* Under the lock: durably rules out the reuse of sequences below `end`. */
int segment_list_skip_to(struct segment_list *list, uint64_t end,
                         struct fault *fault);
/* Under the lock: stops reporting the segments that are missing. */
int segment_list_accept_loss(struct segment_list *list, struct fault *fault);
/* A writer's list first updates the manifest. */
void segment_list_free(struct segment_list *list);

/* ==== Series run (series_run.c) =========================================== */

/* Consecutive rows of one key, as columns. */

/* The revisions of an untagged point count down from here. */
#define RUN_UNTAGGED_POINT (-2)

/* NaN is null. */
struct series_value value_of_real(double real);
/* Formats a number or Boolean in BATCH_TEXT_SIZE bytes. Returns the size. */
size_t value_format(const struct series_value *value, char *out);

/* The values of one field that have one type. */
struct run_column {
    uint32_t field;
    enum series_type type;
    const uint8_t *marks;   /* 1 for a value, 0 for a null */
    const void *values;     /* 8 bytes per number, 1 per Boolean; or text */
    const int64_t *offsets; /* of each string and of its end */
};

/* A view of the rows `first` to `end - 1` of some arrays. */
struct series_run {
    struct qres_cell key;
    size_t first;
    size_t end;
    const int64_t *times_ns;
    const int64_t *sequences; /* these two only on request */
    const int64_t *revisions; /* as in a segment; see run_head() */
    const struct run_column
        *columns; /* a row has one value per field at most */
    size_t column_count;
};

/* The row must be marked. */
static inline struct series_value run_value(const struct run_column *column,
                                            size_t row) {
    const uint8_t *bytes = column->values;
    struct series_value value = {.type = column->type};

    if (column->type == SERIES_STRING) {
        value.text.size =
            (size_t)(column->offsets[row + 1] - column->offsets[row]);
        value.text.text = value.text.size == 0 ? (const uint8_t *)""
                                               : bytes + column->offsets[row];
    } else if (column->type == SERIES_BOOLEAN) {
        value.integer = bytes[row] != 0;
    } else {
        value.natural = ((const uint64_t *)column->values)[row];
    }
    return value;
}

/* A row without its fields. The run must have sequences. */
static inline struct series_row run_head(const struct series_run *run,
                                         size_t row) {
    uint64_t sequence = (uint64_t)run->sequences[row];
    int64_t revision = run->revisions[row];
    bool is_point = revision <= RUN_UNTAGGED_POINT;

    revision = is_point ? RUN_UNTAGGED_POINT - revision : revision;
    return (struct series_row){
        .time_ns = run->times_ns[row],
        .sequence = sequence,
        .revision = sequence + (revision > 0 ? (uint64_t)revision : 0),
        .key = run->key,
        .has_own_time = revision >= 0,
        .is_point = is_point};
}

/* ---- building a run from rows ------------------------------------------- */

/* Zeroed before it is opened. Its functions return 0 or QRES_E_MEMORY. */
struct run_builder {
    size_t count; /* of rows */
    size_t capacity;
    size_t text_size;
    int64_t *heads;  /* [capacity] times, then sequences, then revisions */
    uint32_t *slots; /* by field and type: the index of the column, plus 1 */
    ARRAY(struct run_column) columns;
    ARRAY(struct batch_column) cells; /* of the columns, and spare ones */
};

int run_builder_open(struct run_builder *builder, uint32_t field_count);
bool run_builder_is_full(const struct run_builder *builder);
/* Adds a row without values, unless the builder is full. */
void run_builder_add(struct run_builder *builder,
                     const struct series_row *head);
/* Sets a field that the last row lacks to a value other than null. */
int run_builder_set(struct run_builder *builder, uint32_t field,
                    const struct series_value *value);
/* Valid until the builder changes. */
struct series_run run_builder_view(const struct run_builder *builder,
                                   struct qres_cell key);
void run_builder_clear(struct run_builder *builder);
void run_builder_free(struct run_builder *builder);

/* ==== Segment summary (segment_summary.c) ================================= */

/*
 * The columns and the time range of some rows. Spec: spec/series.md 3.3. A
 * segment stores its summary as the note of its typed table.
 */

/* By enum series_type. */
struct field_summary {
    uint64_t counts[SERIES_TYPE_COUNT];  /* of values, before rows merge */
    uint32_t columns[SERIES_TYPE_COUNT]; /* in the segment; 0: it is sparse */
};

/* Zeroed is empty. */
struct segment_summary {
    uint64_t row_count; /* before rows merge; 0: the times are unset */
    int64_t first_ns;
    int64_t last_ns;
    unsigned time_digits; /* decimals of a second */
    uint32_t oldest_day;  /* on which any of the rows was first stored */
    struct name_table tags;
    struct name_table fields;
    struct qres_buffer field_list; /* struct field_summary [fields.count] */
    uint64_t table_row_count;      /* the rest describes one segment only */
    bool is_quick;                 /* a checkpoint wrote it */
    bool has_key_table;            /* otherwise it is of version 1 */
};

static inline struct field_summary *
summary_field(const struct segment_summary *summary, uint32_t field) {
    return (struct field_summary *)(void *)summary->field_list.data + field;
}

/* Bit 1 << enum series_type for each type of the field's values. */
static inline unsigned summary_types(const struct segment_summary *summary,
                                     uint32_t field) {
    unsigned types = 0;

    for (unsigned type = SERIES_FLOAT; type < SERIES_TYPE_COUNT; type++) {
        types |=
            summary_field(summary, field)->counts[type] != 0 ? 1u << type : 0;
    }
    return types;
}

/* The number of a field, which is added if new; NAME_NONE without memory. */
uint32_t summary_add_field(struct segment_summary *summary,
                           struct qres_cell name);
void summary_add_time(struct segment_summary *summary, int64_t time_ns);
/* Adds the rows, tags and fields of `other`. */
int summary_add_summary(struct segment_summary *summary,
                        const struct segment_summary *other);
/* Of all fields, and one for each row. */
uint64_t summary_cell_count(const struct segment_summary *summary);

/* Parses the rest of that note. The spans lack their row groups. */
int summary_parse_keys(const struct segment_summary *summary, const char *note,
                       struct key_table *keys);
void summary_free(struct segment_summary *summary);

/* ==== Series log (series_log.c) =========================================== */

/*
 * The series rows in the write-ahead logs. Spec: spec/series.md 2. Read the
 * logs before listing the segments: a row then appears in at least one of them,
 * whatever a checkpoint does in between.
 */

struct logged_field {
    uint32_t field;        /* in logged_stream.fields */
    enum series_type type; /* may be SERIES_NULL */
};

/* The fields and types that many rows share. */
struct logged_layout {
    struct logged_field *fields; /* [field_count] */
    uint32_t field_count;
    bool has_own_time;
    bool is_point;
};

/* A row whose values are still encoded. It may be copied. */
struct logged_row {
    int64_t time_ns;
    uint64_t sequence;
    const uint8_t *values; /* valid until the log is freed */
    uint32_t key;          /* in logged_stream.keys */
    uint32_t layout;       /* in logged_stream.layouts */
};

/* The tables are complete after series_log_read(); entries may be unused. */
struct logged_stream {
    struct name_table keys;
    struct name_table fields;
    ARRAY(struct logged_layout) layouts;
    uint64_t first_sequence;
    uint64_t end_sequence;    /* after its last row */
    struct qres_buffer notes; /* of all records, joined */
    bool is_malformed;        /* its rows cannot be read */
    struct fault failure;     /* set by series_store_checkpoint() */

    /* Private. */
    struct name_table layout_texts;
    struct u32_array latest_layouts; /* by field, to detect a repeated name */
    ARRAY(struct logged_scope) scopes;
    ARRAY(struct logged_record) records;
    struct qres_buffer rows;
};

/* Zeroed is empty. */
struct series_log {
    struct name_table names;
    ARRAY(struct logged_stream) streams; /* by the number of the name */
    struct fault damage;                 /* if durable records are missing */
};

/* Reads one stream, or all if it is NULL. Free the log in any case. */
int series_log_read(struct series_log *log, const char *state,
                    const char *stream, struct fault *fault);
/* Its step for one record: a shared_log_visit whose context is the log. */
int series_log_add(void *context, const struct shared_log_record *record,
                   struct fault *fault);
/* An empty stream if the log has none of that name. */
const struct logged_stream *series_log_find(const struct series_log *log,
                                            const char *stream);
void series_log_free(struct series_log *log);

/* All bounds are inclusive. */
struct logged_range {
    int64_t first_ns;
    int64_t last_ns;
    uint64_t first_sequence;
    uint64_t last_sequence;
};

typedef int logged_row_put(void *context, const struct logged_row *row);

/*
 * Passes on the rows in a range by sequence, without decoding their values.
 * Returns 0, QRES_E_DATA or the result of `put`.
 */
int logged_stream_rows(const struct logged_stream *stream,
                       struct logged_range range, logged_row_put *put,
                       void *context);
/* As logged_stream_rows(), but with keys, names and values. */
int logged_stream_expand(const struct logged_stream *stream,
                         struct logged_range range, series_row_put *put,
                         void *context, struct fault *fault);

/* ==== Logged rows (logged_rows.c) ========================================= */

/*
 * The logged rows that no segment has, sorted for the cursor. Spec:
 * spec/series.md 3.1. Values stay encoded in the log, which must outlive the
 * rows.
 */

/* Zeroed is empty. */
struct logged_rows {
    const struct logged_stream *stream;
    ARRAY(struct logged_row) rows; /* in the order of a segment */
    struct key_spans spans;        /* one per key, with the stream's numbers */
    struct segment_summary summary;
    uint64_t first_sequence;
};

/* ==== Manifest (manifest.c) =============================================== */

/*
 * The names of the files that a stream should have. Spec: spec/damage.md 2. A
 * manifest only reveals missing files, so it may lag behind or be lost, and
 * normally needs no sync.
 */

#define MANIFEST_OF_SERIES "%s/manifest/series/%s"
#define MANIFEST_OF_DAYS   "%s/manifest/days/%s"

/* Creates the directories of a manifest, if possible. */
void manifest_prepare(const char *path);
/* Sorts the names, and writes them unless the manifest already has them. */
int manifest_write(const char *path, struct string_array *names,
                   bool has_missing, struct fault *fault);
/* Before files are removed on purpose: durably keeps only the missing ones. */
int manifest_reduce(const char *path, const struct string_array *missing,
                    struct fault *fault);

/* ==== Row batch (row_batch.c) ============================================= */

/* Rows that wait to be stored together. Spec: spec/series.md 2.3. */

/* Zeroed is empty. */
struct row_batch {
    struct row_numbering numbering;
    struct numbered_block block;
};

/* A series_row_put whose context is the batch. */
int row_batch_put(void *context, const struct series_row *row,
                  struct fault *fault);
/* Appends the stored form. Returns 0 or QRES_E_MEMORY. */
int row_batch_encode(const struct row_batch *batch, struct qres_buffer *out);
/* Both return 0, QRES_E_DATA, QRES_E_MEMORY or the result of `put`. */
int row_batch_decode(struct qres_cell bytes, series_row_put *put, void *context,
                     struct fault *fault);
int row_batch_visit(const struct row_batch *batch, series_row_put *put,
                    void *context, struct fault *fault);
/* Leaves it empty. */
void row_batch_free(struct row_batch *batch);

/* ==== Segment reader (segment_reader.c) =================================== */

/*
 * Reads the summary, keys and row groups of one segment. Spec: spec/series.md
 * 3. QRES_E_FOUND means that the file has been replaced or deleted.
 */

/* What a reader keeps while no cursor uses it. */
enum segment_hold {
    SEGMENT_CLOSED, /* only its summary */
    SEGMENT_PINNED, /* the open file, which stays readable after its deletion */
    SEGMENT_LOADED  /* also its index and keys */
};

struct segment_reader {
    char *path;
    enum segment_hold hold;
    struct segment_file *file;
    struct segment_summary summary;
    size_t summary_size;   /* bytes in the file, with the key table */
    uint64_t group_cells;  /* of its largest row group */
    struct key_table keys; /* after segment_reader_keys() */
    bool is_damaged;       /* for the caller */
    const struct tombstones *tombstones; /* that cursors apply; or NULL */
    uint64_t end_sequence;               /* set along with them */
};

/* Call it after opening. The list must outlive the reader's cursors. */
static inline void segment_reader_hide_deleted(struct segment_reader *reader,
                                               const struct segment_list *list,
                                               const struct segment *segment) {
    if (segment_deleted_part(list, segment) != DELETED_NONE) {
        reader->tombstones = &list->tombstones;
        reader->end_sequence = segment->end_sequence;
    }
}

static inline struct ns_range
segment_times(const struct segment_reader *reader) {
    return (struct ns_range){reader->summary.first_ns, reader->summary.last_ns};
}

/*
 * Reads the summary. The reader takes over `path`, which is allocated or NULL.
 * Free the reader in any case.
 */
int segment_reader_open(struct segment_reader *reader, char *path,
                        enum segment_hold hold, struct fault *fault);
/* After an error, the keys cover all but `*lost_count` rows. */
int segment_reader_keys(struct segment_reader *reader, uint64_t *lost_count,
                        struct fault *fault);
/* Frees what the reader does not hold. */
void segment_reader_rest(struct segment_reader *reader);
void segment_reader_free(struct segment_reader *reader);

/* ==== Series cursor (series_cursor.c) ===================================== */

/*
 * The merged rows of segments and the log, by key and time. Spec:
 * spec/series.md 4. Queries, exports, checkpoints, compaction, rollups and
 * forwarding all read through this cursor. Rows that overlap no other source
 * are returned as they were decoded, without a copy. Its memory is one row
 * group for each segment that it is in the middle of.
 */

struct series_sources {
    struct segment_reader *readers; /* [count] */
    size_t count;
    const struct logged_rows *logged; /* or NULL */
};

/* What it points to must outlive the cursor. */
struct series_selection {
    struct series_sources sources;
    struct ns_range range;
    const struct name_table *fields; /* numbers them; others are not decoded */
    const struct series_tag *tags;   /* [tag_count]; see series_key_matches */
    size_t tag_count;
    /* Without sequences, a run may have additional rows that lack values. */
    bool has_sequences;
    /* Only the values of the first segment that no other one replaces. */
    bool is_first_only;
    /* So many rows are unreadable. Returns whether to go on; NULL: no. */
    bool (*on_damage)(void *context, struct segment_reader *reader,
                      const struct fault *damage, uint64_t row_count);
    void *context;
};

/* Known from the key tables alone. */
struct series_key {
    struct qres_cell text;
    struct ns_range times; /* includes those of its selected rows */
    uint64_t row_count;    /* at least their number */
};

struct series_cursor;

/*
 * All errors of a cursor go to `fault`. QRES_E_FOUND means that a segment has
 * been replaced or deleted. Close the cursor in any case.
 */
int series_cursor_open(struct series_cursor **cursor,
                       const struct series_selection *selection,
                       struct fault *fault);
/* Moves to the next key. Returns NULL at the end and after an error. */
const struct series_key *series_cursor_key(struct series_cursor *cursor);
/* Reads only these times of the key, which may precede those read so far. */
void series_cursor_seek(struct series_cursor *cursor, struct ns_range range);
/* The next rows of the key, valid until the next call; or NULL, as above. */
const struct series_run *series_cursor_run(struct series_cursor *cursor);
/* The same, but it continues with the following keys. */
const struct series_run *series_cursor_next(struct series_cursor *cursor);
/* Accepts NULL. */
void series_cursor_close(struct series_cursor *cursor);

/*
 * Removes a period that overlaps few segments from one end of `rest`. With one
 * cursor per period, memory does not grow with the length of the history.
 */
struct ns_range series_take_period(const struct series_sources *sources,
                                   struct ns_range *rest, bool is_descending);

/* ==== Row window (row_window.c) =========================================== */

/*
 * Orders the rows of a cursor across keys, in bounded memory. A window keeps
 * the rows with the lowest positions that fit. The next window decodes the
 * others again, so no temporary file is written to the gateway's flash.
 */

struct row_window {
    struct row_set *set;
    bool is_by_revision;       /* otherwise a position is a time */
    struct ns_range positions; /* the end is lowered until the rows fit */
    size_t size_max;           /* bytes; rows at one position may exceed it */
};

/* Adds the selected rows at the window's positions. */
int row_window_read(struct row_window *window,
                    struct series_selection selection, struct fault *fault);
/* Call it after adding rows to the set directly. */
void row_window_shrink(struct row_window *window);
/* Sorts by position, and then by sequence. */
void row_window_sort(const struct row_window *window);

/* ==== Segment purge (segment_purge.c) ===================================== */

/* Removes deleted rows from segments. Spec: spec/deletion.md 2.2. */

/*
 * Durably replaces the reader's file with one that lacks the rows that its
 * tombstones hide. If no row remains, it only sets `is_empty`.
 */
int segment_purge(struct segment_reader *reader, bool *is_empty,
                  struct fault *fault);
/*
 * Purges the segments of a stream, and then removes its tombstones. It takes
 * the locks itself. Returns QRES_E_LIMIT if it has stopped because
 * monotonic_ms() passed `end_ms`. After any error the rows stay hidden.
 */
int segment_purge_stream(const char *state, const char *stream, uint64_t end_ms,
                         struct fault *fault);
/*
 * Makes a replaced file newer than `before_s`. Rollups and backups identify its
 * content by size and modification time.
 */
void purge_advance_mtime(const char *path, int64_t before_s);

/* ==== Segment writer (segment_writer.c) =================================== */

/* Writes sorted runs to a new segment. Spec: spec/series.md 3. */

struct segment_writer;

/*
 * `outline` numbers the fields, has a count above 0 for each type that they
 * will have, and estimates the number of rows. If it `is_quick`, the encoder
 * does no search. Close the writer also after an error.
 */
int segment_writer_open(struct segment_writer **writer, const char *path,
                        const struct segment_summary *outline,
                        struct fault *fault);
/* Adds merged rows with sequences, which follow all earlier rows. */
int segment_writer_put(struct segment_writer *writer,
                       const struct series_run *run, struct fault *fault);
/* The file appears, durably, only if this succeeds. */
int segment_writer_finish(struct segment_writer *writer, uint64_t *size,
                          struct fault *fault);
/* Accepts NULL. */
void segment_writer_close(struct segment_writer *writer);

/* ==== Series snapshot (series_snapshot.c) ================================= */

/*
 * The segments and logged rows of a stream at one moment. Spec: spec/series.md
 * 4. A snapshot takes no lock, so it never delays the recorder.
 */

#define SNAPSHOT_TRIES 100 /* each fails only if a file was just replaced */

struct snapshot_request {
    const char *state;
    const char *stream;
    struct ns_range range; /* selects the segments that have one of its days */
    struct ns_range logged_range;
    const struct series_log *log; /* NULL: the snapshot reads the logs */
    bool pins_files; /* keeps the newest ones open, safe from compaction */
};

/* Zeroed is empty. It must not move. */
struct series_snapshot {
    struct series_sources sources;
    size_t *places; /* [sources.count] in `list` */
    struct segment_list list;
    struct segment_summary summary; /* of the sources */
    uint64_t end_sequence;
    /* The reasons for missing rows: the log's, then one for each segment. */
    ARRAY(struct fault) damage;
    bool is_log_damaged;
    uint64_t gap_count; /* of sequences between the segments and the log */

    struct series_log own_log;
    struct logged_rows logged;
    unsigned pins_left;
    size_t loaded_size; /* bytes of the summaries of pinned files */
};

/* Replaces the contents. A missing stream is empty. Close it in any case. */
int series_snapshot_open(struct series_snapshot *snapshot,
                         const struct snapshot_request *request,
                         struct fault *fault);
/* As segment_reader_open(), within the snapshot's limits on pinned files. */
int series_snapshot_pin(struct series_snapshot *snapshot,
                        struct segment_reader *reader, char *path,
                        struct fault *fault);
void series_snapshot_close(struct series_snapshot *snapshot);

/* ==== Series scan (series_scan.c) ========================================= */

/*
 * Reads the series of a stream in time order. Spec: spec/series.md 4. A scan
 * includes the rows of the write-ahead logs, works while a recorder writes, and
 * uses bounded memory.
 */

/* What it points to must outlive the scan. */
struct series_filter {
    int64_t from_ns;               /* inclusive; INT64_MIN: open */
    int64_t to_ns;                 /* exclusive; INT64_MAX: open */
    const struct series_tag *tags; /* [tag_count]; see series_key_matches */
    size_t tag_count;
    /* Other fields are not decoded. Rows are returned even without a field. */
    const struct name_table *fields; /* NULL: all */
    /* A segment is unreadable. Returns whether to go on; NULL: no. */
    bool (*on_damage)(void *context, const char *reason);
    void *context;
    size_t memory_max; /* bytes of rows that are sorted at a time; 0: 24 MB */
    const struct series_log *log; /* as in struct snapshot_request */
};

struct series_scan {
    /* The caller may narrow it until the first row is read. */
    struct series_filter filter;
    /*
     * The columns of the logged rows and of the segments in the time range, or
     * of the latest ones if there are none, with the tags sorted by name. Its
     * times are those of the whole stream.
     */
    struct segment_summary schema;
    struct series_snapshot snapshot;

    struct snapshot_request request;
    uint64_t end_sequence; /* of the first snapshot */
    bool has_started;
    struct name_table selected; /* the fields that are decoded */
    struct u32_array types;     /* of those; see summary_types() */
    struct ns_range rest;       /* the times after the window */
    uint64_t width;             /* of the next window, at most */
    struct row_set set;
    size_t next; /* row of the window */
    struct series_row row;
    ARRAY(struct series_field) fields;
};

/* The names must outlive the scan. After an error, `*scan` is NULL. */
int series_scan_open(struct series_scan **scan, const char *state,
                     const char *stream, const struct series_filter *filter,
                     struct fault *fault);
/*
 * Sets `*row` to the next row, valid until the next call, or to NULL at the
 * end. Ties are in order of arrival, and rows that can merge are merged. A row
 * has no null fields, and only tags and fields of the schema.
 */
int series_scan_next(struct series_scan *scan, const struct series_row **row,
                     struct fault *fault);
/* Accepts NULL. */
void series_scan_close(struct series_scan *scan);

/* ==== Series table (series_table.c) ======================================= */

/* A time range of a stream as columns, for language bindings. */

struct series_request {
    const char *state;
    const char *stream;
    int64_t from_ns; /* as in struct series_filter */
    int64_t to_ns;
};

struct series_column {
    const char *name;
    uint32_t role; /* enum series_role */
    uint32_t kind; /* enum qres_kind; QRES_U8 is Boolean */
};

struct series_table {
    struct series_column *columns; /* these four from series_table_plan */
    uint32_t column_count;
    const int64_t *cuts_ns; /* unsorted times at which to split the stream */
    size_t cut_count;
    struct qres_batch batch; /* from series_table_read */
    struct series_scan *scan;
    ARRAY(int64_t) cuts;
    struct batch_columns values;
};

/*
 * Lists the columns. A field with several types has strings if one of them is a
 * string, and floats otherwise. Close `*table` also after an error.
 */
int series_table_plan(struct series_table **table,
                      const struct series_request *request,
                      struct qres_error *error);
/* Reads some of these columns. QRES_E_DATA: a field has gained another type. */
int series_table_read(struct series_table **table,
                      const struct series_request *request,
                      const struct series_column *columns, uint32_t count,
                      struct qres_error *error);
void series_table_close(struct series_table *table);

#endif
