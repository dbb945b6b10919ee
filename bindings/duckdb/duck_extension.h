/*
 * duck_extension.h: what the sources of the DuckDB extension share.
 *
 * Module: duckdb. Functions that return bool return false after they have put
 * an error in the slot of their `call`.
 */
#ifndef QRES_DUCK_EXTENSION_H
#define QRES_DUCK_EXTENSION_H

#include "base_platform.h"
#include "duck_api.h"
#include "duck_build.h"
#include "file_dataset.h"
#include "qres-scan.h"

#define DUCK_FUNCTION_NAME    "read_qres"
#define DUCK_MESSAGE_SIZE     1024
#define DUCK_FILTERS_MAX      256
#define DUCK_FILTER_TEXT_SIZE 4096
#define DUCK_DAY_US           INT64_C(86400000000)

/* The callback that is running. */
struct duck_call {
    const struct duck_interface *api;
    duck_context context;
    void *error; /* the slot; its type depends on the interface */
};

/* The parameters of read_qres. All but the first are named. */
enum duck_parameter {
    PARAMETER_PATH,
    PARAMETER_START,
    PARAMETER_STOP,
    PARAMETER_TIME,
    PARAMETER_TIME_FORMAT,
    PARAMETER_PRIOR,
    PARAMETER_FILENAME,
    PARAMETER_NANOSECONDS,
    PARAMETER_HIVE_PARTITIONING,
    PARAMETER_PARTIAL,
    PARAMETER_AGGREGATE,
    PARAMETER_COLUMN_TYPES,
    PARAMETER_COUNT
};

struct duck_declaration {
    const char *name;
    uint32_t type; /* DUCK_TYPE_* */
};

/* How the values of a batch become those of a vector. */
enum duck_conversion {
    CONVERT_COPY,
    CONVERT_STRING,
    CONVERT_NS_TO_US,
    CONVERT_DATE,
    CONVERT_CLOCK,
    CONVERT_DECIMAL,
    CONVERT_DECIMAL_TO_DOUBLE
};

struct duck_column {
    char *name;
    char *label;   /* the name in SQL */
    uint64_t kind; /* enum qres_kind */
    uint32_t type; /* DUCK_TYPE_* */
    enum duck_conversion conversion;
    size_t width;   /* bytes per value in a vector; 0 for strings */
    int64_t factor; /* stored units per day, microseconds per unit, 10^scale */
    int32_t precision; /* of a decimal */
    int32_t scale;
};

/* Conditions that every row that satisfies the WHERE clause also satisfies. */
struct duck_filters {
    struct qres_filter list[DUCK_FILTERS_MAX];
    size_t count;
    char text[DUCK_FILTER_TEXT_SIZE]; /* their string constants */
    size_t text_size;
};

/* Reads URLs for one thread, which keeps only its latest file open. */
struct duck_reader {
    struct duck_call call;
    const struct duck_remote *file;
    duck_file open;
};

/* An open dataset, and what it reads from. */
struct duck_source {
    struct qres_dataset *dataset;
    ARRAY(struct qres_input) inputs;
    struct duck_remote *remotes; /* a list of the inputs that are URLs */
    struct duck_reader reader;   /* while it is opened and bound */
};

/* A bound call of read_qres. */
struct duck_table {
    char **paths;                 /* NULL-terminated */
    char *texts[PARAMETER_COUNT]; /* the named arguments, or NULL */
    bool lacks_zoned_ns;          /* DuckDB has no TIMESTAMPTZ_NS */
    bool lacks_clock_ns;          /* DuckDB has no TIME_NS */
    enum dataset_aggregate aggregate;
    struct duck_column *columns;
    size_t column_count;
    struct duck_filters filters;
    struct duck_source *_Atomic source; /* until the first execution */
    _Atomic uint64_t warning_count;
    bool is_bound; /* later warnings may come from any thread */
};

/*
 * What read_qres needs from a C interface of DuckDB: V2 in duck_entry.c, and V1
 * in duck_stable.c. The caller frees returned strings and values.
 */
struct duck_interface {
    bool (*has_failed)(struct duck_call call);
    void (*fail)(struct duck_call call, uint32_t code, const char *text);
    /* Returns whether the log shows the warning to the user. */
    bool (*log_warning)(struct duck_call call, const char *text);
    /* Returns NULL, without an error, for an unknown setting. */
    duck_value (*get_setting)(struct duck_call call, const char *name);
    char *(*expand_path)(struct duck_call call, const char *path);
    /* Fails if the settings forbid the path, which need not exist. */
    void (*check_access)(struct duck_call call, const char *path);

    duck_value (*get_argument)(duck_info info, enum duck_parameter parameter);
    /* Returns a DUCK_TYPE_*; SQLNULL for every null or absent value. */
    uint32_t (*value_type)(duck_value value);
    char *(*value_text)(struct duck_call call, duck_value value);
    uint64_t (*list_size)(duck_value list);
    duck_value (*list_item)(duck_value list, uint64_t index);
    void (*free_value)(duck_value value);

    void (*declare_column)(struct duck_call call, duck_info result,
                           const struct duck_column *column);
    /* Returns the index of the column for a vector of the output. */
    uint64_t (*output_column)(duck_info info, uint64_t output);
    duck_vector (*get_vector)(duck_data_chunk chunk, uint64_t output);
    /* These two return writable memory, or NULL after an error. */
    void *(*vector_data)(struct duck_call call, duck_vector vector,
                         size_t count);
    uint64_t *(*vector_validity)(struct duck_call call, duck_vector vector);
    /* Sets data[row] to a copy of a string that does not fit in place. */
    bool (*store_string)(struct duck_call call, duck_vector vector,
                         struct duck_bytes *data, size_t row,
                         struct duck_str text);
    bool has_dictionaries; /* duck_words_pass is available */
    bool reads_urls;       /* duck_remote_add is available */
};

/* ---- duck_messages.c ----------------------------------------------------- */

struct duck_str duck_str_of(const char *text);
bool duck_str_is_utf8(struct duck_str text);
/* Replaces the non-ASCII bytes of `text` with '?' unless it is valid UTF-8. */
struct duck_str duck_str_repair(char *text);
bool duck_has_failed(struct duck_call call);
/* These two return false, and keep an earlier error. */
bool duck_fail(struct duck_call call, uint32_t code, const char *format, ...)
    PRINTF_LIKE(3, 4);
bool duck_fail_library(struct duck_call call, const struct qres_error *error);
/* Reports a lack of memory unless `result` is QRES_OK. */
bool duck_check_memory(struct duck_call call, int result);
/* These three report a lack of memory and return NULL. */
void *duck_calloc(struct duck_call call, uint64_t count, size_t size);
char *duck_strdup(struct duck_call call, struct duck_str text);
char *duck_concat(struct duck_call call, const char *head, const char *tail);
/* Directs this thread's library notices to `call`; NULL discards them. */
void duck_notices_route(const struct duck_call *call);
const struct duck_call *duck_notices_target(void);
void duck_on_notice(void *table, const struct qres_error *notice);
/* Shows a notice of the library while a statement runs. */
void duck_warn(struct duck_call call, struct qres_error *notice);
/* Whether a setting exists and, cast to text, equals `text`. */
bool duck_setting_is(struct duck_call call, const char *name, const char *text);

/*
 * Sets the function that shows the warnings of binding, for all databases of
 * the process. It runs on the thread that submits the statement, and returns
 * non-zero to make that fail. The Python package calls this.
 */
typedef int duck_warning_handler(const char *text);
DUCK_EXPORT void qres_duckdb_set_warning_handler(duck_warning_handler *handler);

/* ---- duck_files.c -------------------------------------------------------- */

bool duck_path_ends_with(struct duck_str path, const char *extension);
bool duck_path_is_url(const char *path);
/* Replaces `*path` with its expansion, such as that of "~"; rejects URLs. */
bool duck_path_expand(struct duck_call call, char **path);
/* Opens the files if DuckDB's settings allow it; otherwise returns NULL. */
struct duck_source *duck_source_open(struct duck_table *table,
                                     struct duck_call call);
void duck_source_add(struct duck_source *source, struct duck_call call,
                     struct qres_input input);
void duck_source_close(struct duck_source *source);

/* ---- duck_remote.c ------------------------------------------------------- */

/* Adds the file at a URL, or the files of a directory or a pattern. */
void duck_remote_add(struct duck_source *source, struct duck_call call,
                     const char *url);
void duck_remote_free(struct duck_remote *file);
/* Each callback that may read a dataset must first call this. */
void duck_reader_enter(struct duck_reader *reader, struct duck_call call);
void duck_reader_close(struct duck_reader *reader);

/* ---- duck_columns.c ------------------------------------------------------ */

/* `keeps_ns` applies to timestamps without a declared unit. Sets no name. */
struct duck_column duck_column_of(const struct duck_table *table,
                                  const struct qres_field *field,
                                  const struct qres_logical *logical,
                                  bool keeps_ns);

/* Consecutive rows of one column of a batch. */
struct duck_slice {
    const char *path; /* for messages */
    const struct qres_cells *cells;
    size_t first; /* a multiple of 8 */
    size_t count;
    const struct batch_column *words; /* see dataset_scan_words; or NULL */
};

bool duck_column_fill(const struct duck_column *column, struct duck_call call,
                      const struct duck_slice *slice, duck_vector vector);

/* ---- duck_words.c -------------------------------------------------------- */

#define DUCK_WORDS_MAX 128 /* more take longer to import than they save */

/*
 * Hands over all rows of a VARCHAR batch with `words`. The importer is created
 * on demand, and the caller destroys it.
 */
bool duck_words_import(struct duck_call call, const struct duck_slice *batch,
                       size_t vector_size, duck_arrow_importer *importer);
/* Fills a vector with the next of those rows. Each must be passed. */
bool duck_words_pass(struct duck_call call, duck_arrow_importer importer,
                     duck_vector vector);

/* ---- duck_constants.c ---------------------------------------------------- */

/* Stored values outside low..high compare as unequal to a SQL constant. */
struct duck_constant {
    struct qres_scalar low;
    struct qres_scalar high;
    bool is_exact; /* `low` is the constant itself; `high` is unset */
};

/* Returns the DUCK_TYPE_* of a value. */
uint32_t duck_value_type(duck_value value);

/*
 * Expresses a constant in the stored values of the column that it is compared
 * with. If `is_cast`, the column is cast to the constant's type first. Returns
 * false, which is not an error, if that is impossible. Strings are borrowed.
 */
bool duck_constant_convert(const struct duck_column *column,
                           struct duck_call call, duck_value value,
                           bool is_cast, struct duck_constant *constant);

/* ---- duck_copy.c --------------------------------------------------------- */

void duck_copy_register(duck_extension extension, duck_factory factory,
                        duck_error *error);

/* ---- duck_bind.c --------------------------------------------------------- */

extern const struct duck_declaration duck_parameters[PARAMETER_COUNT];

/* Fills a zeroed table from the arguments, and declares its columns. */
bool duck_table_bind(struct duck_table *table, struct duck_call call,
                     duck_info arguments, duck_info result);
bool duck_table_has_flag(const struct duck_table *table,
                         enum duck_parameter parameter);
void duck_table_free(void *state);

/* ---- duck_scan.c --------------------------------------------------------- */

struct duck_execution; /* of a bound call, shared by its threads */
struct duck_worker;    /* one of those threads */

/* Returns NULL after an error. `info` is passed to output_column. */
struct duck_execution *duck_execution_open(struct duck_table *table,
                                           struct duck_call call,
                                           duck_info info,
                                           uint64_t output_count);
uint64_t duck_execution_threads_max(const struct duck_execution *execution);
double duck_execution_progress(const struct duck_execution *execution);
void duck_execution_free(void *state);

struct duck_worker *duck_worker_open(struct duck_call call);
/* Returns the number of rows put in `chunk`: 0 at the end or on error. */
size_t duck_worker_fill(struct duck_worker *worker,
                        struct duck_execution *execution, struct duck_call call,
                        duck_data_chunk chunk, uint64_t capacity);
/* Returns the row group of those rows. */
uint64_t duck_worker_group(const struct duck_worker *worker);
void duck_worker_free(void *state);

/* ---- duck_entry.c and duck_filters.c ------------------------------------- */

/* The call of a V2 callback. */
struct duck_call duck_call_of(duck_context context, duck_error *error);
void duck_on_filters(duck_info info, duck_context context, duck_error *error);

#endif
