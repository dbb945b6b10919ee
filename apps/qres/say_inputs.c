/*
 * say_inputs.c: warnings about several input files that form one table.
 *
 * Program: qres.
 */
#include "say_inputs.h"

#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "dataset.h"
#include "dataset_select.h"
#include "number_text.h"
#include "union.h"
#include "watch_tables.h"

void say_copies(const struct options *options) {
    const struct dataset_listing listing = {.paths = options->operands,
                                            .count = options->operand_count,
                                            .origin = DATASET_LIST};
    bool *is_read = calloc(listing.count + 1, sizeof *is_read);
    struct dataset_omissions omissions;

    if (!options->quiet && is_read != NULL &&
        dataset_select(&listing, is_read, &omissions) == QRES_OK &&
        omissions.copies[0] != '\0') {
        say("warning: %s", omissions.copies);
    }
    free(is_read);
}

/* Devices may well differ in their units and time zones. */
static void on_difference(void *context, const struct qres_error *notice) {
    const char *remedy = strstr(notice->text, DATASET_TYPE_REMEDY);

    (void)context;
    if (remedy != NULL) {
        say("warning: %.*s, and text is not analysed; use `qres compress "
            "--join` on the original files",
            (int)(remedy - notice->text), notice->text);
    } else if (strstr(notice->text, DATASET_CASE_WARNING) != NULL) {
        say("warning: %s", notice->text);
    }
}

/* The files pass the notices of the schema on to `all->options`. */
void say_differences(struct watch_tables *all) {
    const struct qres_options options = all->options;
    struct dataset_schema schema = {0};
    struct fault fault = {0};

    if (options.notice == NULL || all->count < 2) {
        return;
    }
    all->options.notice = on_difference;
    all->is_muted = false;
    for (size_t i = 0; i < all->count && fault.result == QRES_OK; i++) {
        (void)dataset_schema_add(&schema, all->tables[i].file, false, &fault);
    }
    all->is_muted = true;
    all->options = options;
    dataset_schema_free(&schema);
}

static struct qres_cell bare_name(const struct qres_union_column *column) {
    return qres_number_text_bare(
        (struct qres_cell){column->name.data, column->name.size});
}

void say_split_columns(const struct qres_union *table) {
    for (uint32_t i = 0; i < table->column_count; i++) {
        struct qres_cell own = bare_name(&table->columns[i]);

        for (uint32_t k = 0; k < i && own.size != 0; k++) {
            struct qres_cell other = bare_name(&table->columns[k]);

            if (table->columns[k].layout != table->columns[i].layout &&
                other.size == own.size && !qres_cell_same(own, other) &&
                strncasecmp((const char *)own.text, (const char *)other.text,
                            own.size) == 0) {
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
