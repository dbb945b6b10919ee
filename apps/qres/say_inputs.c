/*
 * say_inputs.c: warnings about several input files that form one table.
 *
 * Program: qres.
 */
#include "say_inputs.h"

#include <stdlib.h>
#include <string.h>

#include "file_dataset.h"
#include "table_union.h"
#include "watch_tables.h"

int refuse_copies(const struct options *options) {
    const struct qres_options how = {.prior = options->prior, .partial = 1};
    const char **paths = calloc(options->operand_count + 1, sizeof *paths);
    struct qres_dataset *listing = NULL;
    int result = QRES_OK;

    if (paths != NULL && options->operand_count > 1) {
        memcpy((void *)paths, options->operands,
               options->operand_count * sizeof *paths);
        (void)dataset_open_listing(&listing, paths, &how, NULL);
    }
    if (listing != NULL && listing->copies.count != 0) {
        say("%s: another input has the same rows; list one copy of each table",
            listing->copies.items[0]);
        result = QRES_E_DATA;
    }
    qres_dataset_close(listing);
    free((void *)paths);
    return result;
}

static void say_conflict(struct column_conflict conflict, const char *fate) {
    if (conflict.text != NULL) {
        say("warning: %s: column \"%s\" %s, %s", conflict.path, conflict.name,
            conflict.text, fate);
    }
}

/* Devices may well differ in their units and time zones. */
void say_differences(struct watch_tables *all) {
    struct dataset_schema schema = {.finds_nulls = true};
    struct u32_array columns = {0};
    struct fault fault = {0};
    int result = QRES_OK;

    if (all->options.notice == NULL || all->count < 2) {
        return;
    }
    for (size_t i = 0; i < all->count && result == QRES_OK; i++) {
        result = dataset_schema_add(&schema, all->tables[i].data.file, false,
                                    &columns, &fault);
    }
    for (size_t i = 0; i < schema.traits.count; i++) {
        say_conflict(schema.traits.items[i].type,
                     "and text is not analysed; use `qres compress --join` on "
                     "the original files");
        say_conflict(schema.traits.items[i].spelling,
                     "so they are two columns with part of the values each; "
                     "combine them, or rename one");
    }
    ARRAY_FREE(&columns);
    dataset_schema_free(&schema);
}

void say_split_columns(const struct qres_union *table) {
    for (uint32_t i = 0; i < table->names.count; i++) {
        struct qres_cell own = column_union_name(&table->names, i);

        for (uint32_t k = 0; k < i && own.size != 0; k++) {
            struct qres_cell other = column_union_name(&table->names, k);

            if (table->columns.items[k].layout !=
                    table->columns.items[i].layout &&
                !qres_cell_same(own, other) &&
                column_names_match(own, other, NAMES_IGNORE_CASE)) {
                say("warning: columns \"%.*s\" and \"%.*s\" of different files "
                    "differ only in case and stay two columns; rename one to "
                    "join them",
                    (int)other.size, (const char *)other.text, (int)own.size,
                    (const char *)own.text);
                break;
            }
        }
    }
}
