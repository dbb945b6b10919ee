"""build_native.py: the module qres._native, the C library as cffi sees it.

Usage: build_native.py TREE OUTPUT writes its C source. The declarations come from the
public headers, and the compiler checks them.
"""

import re
import sys
from pathlib import Path

from cffi import FFI

TREE, OUTPUT = map(Path, sys.argv[1:])
DOORS = ("qres-files.h", "qres-schema.h", "qres-scan.h", "qres-sensors.h",
         "qres-merge.h")

# What is not in the door: the Arrow C stream interface, calls into Python, and the
# rule for listing a stream's files (host/file/wal/file_wal.h).
DECLARATIONS = """
struct ArrowSchema {
    const char *format;
    const char *name;
    int64_t n_children;
    struct ArrowSchema **children;
    struct ArrowSchema *dictionary;
    void (*release)(struct ArrowSchema *);
    ...;
};
struct ArrowArray { void (*release)(struct ArrowArray *); ...; };
struct ArrowArrayStream {
    int (*get_schema)(struct ArrowArrayStream *, struct ArrowSchema *out);
    int (*get_next)(struct ArrowArrayStream *, struct ArrowArray *out);
    const char *(*get_last_error)(struct ArrowArrayStream *);
    void (*release)(struct ArrowArrayStream *);
    void *private_data;
};
struct ArrowArrayStream *arrow_stream_new(void);
void *arrow_capsule_end(void);
struct fault { int result; char reason[...]; ...; };
int arrow_flat_schema(struct ArrowSchema *, const struct ArrowSchema **nested,
                      struct fault *);
int arrow_flat_batch(const struct ArrowSchema *, struct ArrowArray *, struct fault *);
int arrow_stream_take(struct ArrowArrayStream *, int count, struct ArrowArrayStream *);
void arrow_stream_hold(struct ArrowArrayStream *, uintptr_t object);
const struct qres_error *files_arrow_error(const struct ArrowArrayStream *);
struct arrow_request {
    const char *name;
    const char *zone;
    const struct qres_logical *type;
    _Bool is_for_polars;
    _Bool is_plain;
};
struct scan_source { _Bool joins_batches, omits_float_nulls; ...; };
struct scan_reader { struct qres_batch batch; ...; };
struct scan_source scan_source_of_file(const struct qres_file *);
int scan_reader_open(const struct scan_source *, const struct qres_selection *,
                     struct scan_reader **, struct qres_error *);
int scan_reader_next(struct scan_reader *, struct qres_error *);
void scan_reader_close(struct scan_reader *);
struct owned_column { struct qres_cells cells; ...; };
struct owned_column *scan_reader_take(struct scan_reader *, uint32_t column);
void owned_column_free(struct owned_column *);
struct qres_buffer { uint8_t *data; size_t size; ...; };
int scan_describe_fields(const struct qres_field *, const struct qres_logical *,
                         size_t count, struct qres_buffer *);
int64_t scan_number_strings(const struct qres_cells *, size_t count, int64_t *codes,
                            int64_t *firsts);
int files_arrow(const struct scan_source *, const struct qres_selection *,
                const struct arrow_request *, const char *note,
                struct ArrowArrayStream *, struct qres_error *);
void batch_pool_enable(void);
_Bool kernel_divide_exactly(const int64_t *, size_t, int64_t, int64_t *out);
int platform_sync_directory(const char *path);
size_t recorded_name_size(const char *path);
_Bool recorded_is_absent(const char *path);
struct row_tail { int fd; ...; };
int fold_await(const char *path, struct row_tail *, struct fault *);
const struct row_tail *row_tail_lend(const struct row_tail *);
void row_tail_close(struct row_tail *);
void lock_wait_poll_with(int (*poll)(void));
struct string_array { char **items; size_t count; ...; };
enum dataset_entry {
    DATASET_TABLE, DATASET_SKIPPED, DATASET_HIDDEN, DATASET_OTHER, DATASET_BOOKKEEPING
};
enum dataset_entry dataset_classify(const char *path, size_t root_size);
_Bool dataset_holds_rows(const struct qres_input *, const struct qres_dataset *);
_Bool dataset_may_be_side_file(const char *path);
const char *lake_check_name(const char *path);
const char *lake_check_file(const char *path);
_Bool dataset_is_single(const char *path);
_Bool dataset_is_segment(const char *path);
int dataset_open_listing(struct qres_dataset **, const char *const *paths,
                         const struct qres_options *, struct qres_error *);
const char *dataset_listed_path(const struct qres_dataset *, size_t index);
const struct string_array *dataset_copies(const struct qres_dataset *);
void dataset_ignore_refusals(struct qres_dataset *);
struct dataset_preset {
    const struct qres_field *fields;
    const struct qres_logical *types;
    uint64_t field_count;
    const char *root;
    const char *directory;
    const struct dataset_member *members;
    const char *const *refusals;
    ...;
};
struct dataset_preset dataset_preset_of(const struct qres_dataset *);
int dataset_open_preset(struct qres_dataset **, const struct qres_dataset_plan *,
                        const struct qres_options *, const struct dataset_preset *,
                        struct qres_error *);
void dataset_schema_narrow(struct qres_dataset *);
int dataset_place_range(const struct qres_dataset *, const char **start,
                        const char **stop, char rooms[2][40], struct fault *);
int category_order_find(const uint32_t *, size_t size, uint32_t count, uint32_t *order);
int typed_append_fit_decimal(struct qres_logical *, uint64_t kind,
                             const struct qres_logical *, const struct qres_batch *);
int files_read_bounds(const struct qres_file *, double *bounds, struct qres_error *);
void appender_expect_rows(struct qres_appender *, uint64_t count);
void appender_keep_bound(struct qres_appender *, uint32_t column, double bound);
struct file_growth;
typedef int append_check(struct file_growth *, struct fault *);
static append_check *const dataset_check_growth;
void appender_check_with(struct qres_appender *, append_check *, void *context);
void appender_convert_rows(struct qres_appender *);
struct u64_array { uint64_t *items; size_t count; ...; };
struct append_repeats { struct u64_array rows; ...; };
void dataset_free_repeats(struct append_repeats *);
struct arrow_copy { const double *bounds; append_check *check; };
int arrow_import_copy(const char *, struct ArrowArrayStream *, const struct qres_plan *,
                      const struct qres_options *, const struct arrow_copy *,
                      struct qres_error *);
struct dataset_stamp { uint64_t size; uint32_t checksum; };
struct dataset_member {
    void *context;
    uint64_t row_count;
    uint64_t field_count;
    uint32_t names_checksum;
    struct dataset_stamp stamp;
    uint32_t layout;
};
struct dataset_member dataset_member_at(const struct qres_dataset *, size_t index);
struct scan_source dataset_scan_source(const struct qres_dataset *);
int dataset_list_groups(const struct qres_dataset *, const struct qres_selection *,
                        struct qres_row_group *, struct qres_statistics *,
                        uint64_t *count, struct qres_error *);
struct merge_job;
struct merge_request {
    const char *const *paths;
    size_t path_count;
    struct qres_options options;
    _Bool adds_columns_only;
    uint32_t retyped_count;
    const char *note;
    const struct qres_field *fields;
    const struct qres_logical *types;
    uint64_t field_count;
    ...;
};
int merge_open(struct merge_job **, const struct merge_request *, struct qres_error *);
const char *merge_copy_path(const struct merge_job *);
int merge_commit(struct merge_job *, struct qres_error *);
void merge_close(struct merge_job *);
#define DATASET_PATH_SIZE ...
_Bool merge_find_path_key(const char *target, const char *name, char *value);
_Bool merge_keys_match(const char *, const char *);
#define TIME_NOTE_SIZE ...
_Bool files_time_for_copy(const struct qres_file *, const struct qres_field *,
                          uint32_t count, char *out);
_Bool files_has_mixed_offsets(const struct qres_file *);
_Bool files_has_other_time(const char *path, const char *time);
int number_table_row_times(const struct qres_file *, int64_t *times_ns, size_t count,
                           struct qres_error *);
_Bool files_is_typed(const struct qres_file *file);
_Bool files_are_well_formed(const struct qres_file *file);
struct files_numbers {
    uint8_t unit;
    _Bool is_null;
};
struct files_numbers files_numbers_of(const struct qres_file *, uint32_t field);
void files_read_as_text(struct qres_file *file, uint32_t field);
struct qres_cell { const uint8_t *text; size_t size; };
size_t text_ascii_size(struct qres_cell);
_Bool qres_meaning_is_null_marker(struct qres_cell);
int files_compress_in_tree(const char *, const char *, const struct qres_compression *,
                           const struct qres_options *, struct qres_compressed *,
                           struct qres_error *);
struct anomaly_request {
    const char *const *paths;
    size_t path_count;
    const struct qres_options *options;
    const char *sensor;
    const char *const *columns;
    uint32_t sensitivity;
    _Bool skips_shape;
};
struct anomaly_finding {
    uint64_t row;
    int64_t time_ns;
    double value;
    double score;
    const char *kind;
    char reason[...];
    uint32_t series;
    ...;
};
struct anomaly_findings { struct anomaly_finding *items; size_t count; ...; };
struct anomaly_series { const char *name; struct anomaly_findings findings; ...; };
struct anomaly_group { struct anomaly_finding **findings; size_t count; };
struct anomaly_groups { struct anomaly_group *items; size_t count; ...; };
struct anomaly_scan {
    struct anomaly_series *series;
    size_t series_count;
    struct anomaly_groups events;
    ...;
};
uint32_t anomaly_sensitivity(double);
int anomaly_scan_open(struct anomaly_scan **, const struct anomaly_request *,
                      struct qres_error *);
void anomaly_scan_close(struct anomaly_scan *);
int files_reach_end(const struct qres_file *file, struct qres_error *error);
_Bool files_was_appended(const struct qres_file *file);
_Bool dataset_may_have_grown(const struct qres_file *file);
struct array_call {
    int (*progress)(void *, uint64_t, uint64_t);
    void *context;
    _Bool is_throttled;
    uint64_t threads;
    uint8_t *result;
    size_t result_size;
    struct qres_error error;
};
int files_compress_array(struct array_call *, const uint8_t *head, const void *samples,
                         size_t size, const char *level, const char *max_error);
int files_restore_array(struct array_call *, const void *bytes, size_t size);
void free(void *);
struct series_request {
    const char *state;
    const char *stream;
    int64_t from_ns;
    int64_t to_ns;
};
struct series_column { const char *name; uint32_t role; uint32_t kind; };
struct series_table {
    struct series_column *columns;
    uint32_t column_count;
    const int64_t *cuts_ns;
    size_t cut_count;
    struct qres_batch batch;
    ...;
};
int series_table_plan(struct series_table **, const struct series_request *,
                      struct qres_error *);
int series_table_read(struct series_table **, const struct series_request *,
                      const struct series_column *, uint32_t, struct qres_error *);
void series_table_close(struct series_table *);
static char *const QRES_VERSION_TEXT;
extern "Python" int on_progress(void *, uint64_t, uint64_t);
extern "Python" void on_notice(void *, const struct qres_error *);
extern "Python" int64_t on_read(void *, uint64_t, void *, size_t);
extern "Python" int on_lock_wait(void);
extern "Python" int on_write(void *, const void *, size_t);
"""

CODE = """
#include <stdlib.h>
#include "anomaly_scan.h"
#include "append_job.h"
#include "appender_copy.h"
#include "arrow_data.h"
#include "common_columns.h"
#include "dataset_select.h"
#include "file_dataset.h"
#include "file_wal.h"
#include "files_arrays.h"
#include "files_arrow.h"
#include "dialect_survey.h"
#include "files_row_time.h"
#include "lake_log.h"
#include "lock_wait.h"
#include "number_table.h"
#include "open_file.h"
#include "qres-scan.h"
#include "qres-sensors.h"
#include "scan_reader.h"
#include "series_scan.h"

/* Whether it is a typed table; neither a text table nor an array. */
static _Bool files_is_typed(const struct qres_file *file) {
    return qres_file_info(file)->field_count != 0 &&
           file->printer.source.kind == SOURCE_TYPED;
}

/* NULL after the last file. */
static const char *dataset_listed_path(const struct qres_dataset *dataset,
                                       size_t index) {
    return index < dataset->files.count ? dataset->files.items[index].path : NULL;
}

/* For a caller that takes only the types, and reads each file by itself. */
static void dataset_ignore_refusals(struct qres_dataset *dataset) {
    dataset->refusals.count = 0;
}

static const struct string_array *dataset_copies(const struct qres_dataset *dataset) {
    return &dataset->copies;
}

static int files_reach_end(const struct qres_file *file, struct qres_error *error) {
    struct fault fault = {0};

    (void)files_check_end(file, &fault);
    return files_fail_at(file, &fault, error);
}

static _Bool files_was_appended(const struct qres_file *file) {
    return file->printer.index.is_appended;
}

/* How the numbers in a column of a text table are written. */
struct files_numbers {
    uint8_t unit; /* in the cells; 0: none */
    _Bool is_null; /* no cell has a value */
};

static struct files_numbers files_numbers_of(const struct qres_file *file,
                                             uint32_t field) {
    const struct qres_meaning *meaning =
        file_meanings_of(&file->printer.meanings, field);

    return meaning != NULL
               ? (struct files_numbers){meaning->is_unit_rare ? 0 : meaning->unit,
                                        meaning->kind == QRES_MEANING_EMPTY ||
                                            meaning->is_vacant}
               : (struct files_numbers){0};
}

/* Changes the type of a column of a text table, before any rows are read. */
static void files_read_as_text(struct qres_file *file, uint32_t field) {
    if (field < qres_file_info(file)->field_count &&
        file->printer.source.kind == SOURCE_CSV) {
        file->fields[field].kind = QRES_TEXT;
        file->fields[field].unit = NULL;
        file_meanings_confirm_text(&file->printer.meanings, field);
    }
}

static struct ArrowArrayStream *arrow_stream_new(void) {
    return calloc(1, sizeof(struct ArrowArrayStream));
}

static void drop_object(void *object) {
    if (Py_IsInitialized()) {
        PyGILState_STATE state = PyGILState_Ensure();

        Py_DecRef(object);
        PyGILState_Release(state);
    }
}

/* A stream may outlive its table, but still calls back into this object. */
static void arrow_stream_hold(struct ArrowArrayStream *stream, uintptr_t object) {
    PyGILState_STATE state = PyGILState_Ensure();

    Py_IncRef((PyObject *)object);
    PyGILState_Release(state);
    files_arrow_on_release(stream, drop_object, (void *)object);
}

/* Decoded batches of another stream, which must outlive them. */
struct taken_batches {
    struct ArrowArrayStream *source;
    int count;
    int next;
    struct ArrowArray items[];
};

static int get_taken_schema(struct ArrowArrayStream *stream, struct ArrowSchema *out) {
    struct taken_batches *taken = stream->private_data;

    return taken->source->get_schema(taken->source, out);
}

static int get_taken_batch(struct ArrowArrayStream *stream, struct ArrowArray *out) {
    struct taken_batches *taken = stream->private_data;

    *out = taken->next < taken->count ? taken->items[taken->next++]
                                      : (struct ArrowArray){0};
    return 0;
}

static const char *get_taken_error(struct ArrowArrayStream *stream) {
    (void)stream;
    return "out of memory";
}

static void release_taken(struct ArrowArrayStream *stream) {
    struct taken_batches *taken = stream->private_data;

    for (int i = taken->next; i < taken->count; i++) {
        taken->items[i].release(&taken->items[i]);
    }
    free(taken);
    stream->release = NULL;
}

/*
 * Decodes up to `count` batches without the GIL, so that polars imports them in one
 * call. Returns their number, or -1 without memory. Fewer mean the end or an error.
 */
static int arrow_stream_take(struct ArrowArrayStream *source, int count,
                             struct ArrowArrayStream *out) {
    struct taken_batches *taken =
        calloc(1, sizeof *taken + (size_t)count * sizeof *taken->items);

    if (taken == NULL) {
        return -1;
    }
    taken->source = source;
    *out = (struct ArrowArrayStream){get_taken_schema, get_taken_batch,
                                     get_taken_error, release_taken, taken};
    while (taken->count < count &&
           source->get_next(source, &taken->items[taken->count]) == 0 &&
           taken->items[taken->count].release != NULL) {
        taken->count++;
    }
    return taken->count;
}

/* Who took the stream out of the capsule has set its `release` to NULL. */
static void end_capsule(PyObject *capsule) {
    struct ArrowArrayStream *stream =
        PyCapsule_GetPointer(capsule, "arrow_array_stream");

    if (stream != NULL && stream->release != NULL) {
        stream->release(stream);
    }
    free(stream);
}

static void *arrow_capsule_end(void) {
    return (void *)end_capsule;
}
"""


def declarations() -> str:
    """The codes, and the parts of the doors between their pragmas: plain C."""
    codes = re.findall(r"X\((QRES_\w+), (-?\d+),",
                       (TREE / "include/qres/base.h").read_text("utf-8"))
    text = f"enum qres_result {{ {', '.join(map(' = '.join, codes))} }};"
    for name in DOORS:
        door = (TREE / "include" / name).read_text("utf-8")
        body = door.split("visibility push(default)\n#endif")[1]
        text += re.sub("#define.*", "", body.split("#ifdef __GNUC__")[0])
    return text


ffi = FFI()
ffi.cdef(declarations() + DECLARATIONS)
ffi.set_source("qres._native", CODE)
ffi.emit_c_code(str(OUTPUT))
