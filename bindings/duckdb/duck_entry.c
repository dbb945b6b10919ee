/*
 * duck_entry.c: registers read_qres, and makes it the reader of 'FILE.qres'.
 *
 * Module: duckdb.
 */
#include <pthread.h>
#include <string.h>
#include <strings.h>

#include "duck_extension.h"

/* The result of DuckDB's `PRAGMA platform`. */
#if defined(__aarch64__)
#define PROCESSOR "arm64"
#elif UINTPTR_MAX > UINT32_MAX
#define PROCESSOR "amd64"
#else
#define PROCESSOR "i686"
#endif
#if defined(__APPLE__)
#define PLATFORM "osx_" PROCESSOR
#elif defined(__FreeBSD__)
#define PLATFORM "freebsd_" PROCESSOR
#elif defined(__GLIBC__)
#define PLATFORM "linux_" PROCESSOR
#else
#define PLATFORM "linux_" PROCESSOR "_musl"
#endif

/* add_trailer.sh finds this in the library, which also suits cross builds. */
#define BUILD_TAG                                                              \
    "qres-duckdb-build " QRES_VERSION_TEXT " " DUCK_VERSION " " PLATFORM

#define FUNCTION_NAME "read_qres"

struct duck_functions duck;

static const struct {
    const char *name;
    uint32_t type;
} parameters[PARAMETER_COUNT] = {
    [PARAMETER_PATH] = {"path", DUCK_TYPE_ANY},
    [PARAMETER_START] = {"start", DUCK_TYPE_ANY},
    [PARAMETER_STOP] = {"stop", DUCK_TYPE_ANY},
    [PARAMETER_TIME] = {"time", DUCK_TYPE_VARCHAR},
    [PARAMETER_TIME_FORMAT] = {"time_format", DUCK_TYPE_VARCHAR},
    [PARAMETER_PRIOR] = {"prior", DUCK_TYPE_VARCHAR},
    [PARAMETER_FILENAME] = {"filename", DUCK_TYPE_BOOLEAN},
    [PARAMETER_NANOSECONDS] = {"nanoseconds", DUCK_TYPE_BOOLEAN}};

#define COPY_FUNCTION(position, name, ...)                                     \
    memcpy(&duck.name, table + (position) * sizeof duck.name, sizeof duck.name);

/* Each database of a process loads the extension, while others run queries. */
static void copy_functions(const char *table) {
    static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;

    (void)pthread_mutex_lock(&lock);
    if (duck.context_log == NULL) {
        DUCK_FUNCTIONS(COPY_FUNCTION)
    }
    (void)pthread_mutex_unlock(&lock);
}

static void add_parameters(duck_function_signature signature,
                           duck_factory factory, duck_error *error) {
    duck_logical_type type = NULL;
    duck_value null = NULL;

    duck.factory_create_type_from_id(factory, DUCK_TYPE_VARCHAR, NULL, NULL, 0,
                                     &type, error);
    duck.value_create_null(factory, type, &null, error);
    duck.logical_type_destroy(&type);
    for (size_t i = 0; i < PARAMETER_COUNT; i++) {
        struct duck_str name = duck_str_of(parameters[i].name);
        bool is_named = i != PARAMETER_PATH;

        duck.factory_create_type_from_id(factory, parameters[i].type, NULL,
                                         NULL, 0, &type, error);
        duck.function_signature_add_parameter(
            signature, &name, type, is_named ? null : NULL,
            is_named ? DUCK_PARAMETER_NAMED_ONLY : DUCK_PARAMETER_STANDARD,
            error);
        duck.logical_type_destroy(&type);
    }
    duck.value_destroy(&null);
}

static void register_function(duck_extension extension, duck_factory factory,
                              duck_error *error) {
    struct duck_str name = duck_str_of(FUNCTION_NAME);
    duck_function_signature signature = NULL;
    duck_table_function function = NULL;

    duck.table_function_create(factory, &function, error);
    duck.table_function_set_name(function, &name, error);
    duck.table_function_get_signature(function, &signature, error);
    add_parameters(signature, factory, error);
    duck.set_bind_callback(function, duck_on_bind, error);
    duck.set_filter_pushdown_callback(function, duck_on_filters, error);
    duck_scan_register(function, error);
    duck.extension_register_table_function(extension, function, error);
    duck.table_function_destroy(&function);
}

static void replace_table(duck_info info, struct duck_call call,
                          struct duck_str path) {
    struct duck_str name = duck_str_of(FUNCTION_NAME);
    struct duck_str stem = {path.text + path.size, 0};
    duck_factory factory = NULL;
    duck_qname function = NULL;
    duck_value argument = NULL;

    duck.context_get_factory(call.context, &factory, call.error);
    duck.qname_create(&name, 1, &function, call.error);
    duck.value_create_varchar(factory, &path, &argument, call.error);
    duck.replacement_scan_set_function_name(info, function, call.error);
    duck.replacement_scan_add_argument(info, argument, call.error);
    duck.value_destroy(&argument);
    duck.qname_destroy(&function);

    /* As with Parquet, the table 'logs/oven.qres' is called oven. */
    while (stem.text != path.text && stem.text[-1] != '/') {
        stem.text--;
    }
    while (strchr(".*?[", stem.text[stem.size]) == NULL) {
        stem.size++;
    }
    if (stem.size != 0 && stem.text[stem.size] == '.') {
        duck.replacement_scan_set_alias(info, &stem, call.error);
    }
}

static void on_unknown_table(duck_info info, duck_context context,
                             duck_error *error) {
    const size_t size = strlen(".qres");
    duck_qname name = NULL;
    struct duck_str path;
    uint64_t count = 0;

    duck.replacement_scan_get_name(info, &name, error);
    duck.qname_get_part_count(name, &count, error);
    if (count == 1 && duck.qname_get_part(name, 0, &path, error) == 0 &&
        path.size >= size &&
        strncasecmp(path.text + path.size - size, ".qres", size) == 0) {
        replace_table(info, (struct duck_call){context, error}, path);
    }
    duck.qname_destroy(&name);
}

/* DuckDB derives this name from that of the file, qres.duckdb_extension. */
__attribute__((visibility("default"))) void
qres_init_c_api_v2(const struct duck_extension_input *input);

void qres_init_c_api_v2(const struct duck_extension_input *input) {
    const void *table = input->get_api(input->extension, BUILD_TAG);
    duck_replacement_scan scan = NULL;
    duck_factory factory = NULL;

    if (table == NULL) {
        return; /* DuckDB reports the reason */
    }
    copy_functions(table);
    duck.context_get_factory(input->context, &factory, input->error);
    register_function(input->extension, factory, input->error);
    duck_copy_register(input->extension, factory, input->error);
    duck.replacement_scan_create(factory, &scan, input->error);
    duck.replacement_scan_set_callback(scan, on_unknown_table, input->error);
    duck.extension_register_replacement_scan(input->extension, scan,
                                             input->error);
    duck.replacement_scan_destroy(&scan);
}
