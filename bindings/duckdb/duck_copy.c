/*
 * duck_copy.c: refuses COPY ... TO 'FILE.qres'.
 *
 * Module: duckdb. DuckDB writes CSV for an extension that no copy function is
 * named after, which would replace an archive with text.
 */
#include "duck_extension.h"

static void on_copy(duck_info info, duck_context context, duck_error *error) {
    (void)info;
    duck_fail((struct duck_call){context, error}, DUCK_ERROR_INPUT_INVALID,
              "COPY cannot write .qres files; in Python, use "
              "qres.write(path, connection.sql(query)), or COPY to CSV and run "
              "`qres compress`");
}

void duck_copy_register(duck_extension extension, duck_factory factory,
                        duck_error *error) {
    struct duck_str name = duck_str_of("qres");
    duck_copy_function function = NULL;

    duck.copy_function_create(factory, &function, error);
    duck.copy_function_set_name(function, &name, error);
    /* Binding precedes any change to the file. DuckDB requires the others. */
    duck.copy_to_set_bind_callback(function, on_copy, error);
    duck.copy_to_set_batch_callback(function, on_copy, error);
    duck.copy_to_set_flush_callback(function, on_copy, error);
    duck.extension_register_copy_function(extension, function, error);
    duck.copy_function_destroy(&function);
}
