/*
 * group_cache.c: keeps a decoded row group for reads of neighbouring rows.
 *
 * Module: file/library.
 *
 * A single read should not pay for rows that it omits, so a row group is kept
 * only when a second read in a row needs a part of it. One with malformed rows
 * or unconverted cells is never kept: each read must report those of its rows.
 */
#include <stdlib.h>

#include "file_library_private.h"
#include "files_rows.h"
#include "open_file.h"

struct group_cache {
    uint64_t offset; /* of the row group that was last read in part */
    bool is_refused; /* it cannot be kept */
    struct batch_columns columns; /* of the file; empty until decoded */
};

void group_cache_free(struct group_cache *cache) {
    if (cache != NULL) {
        batch_columns_free(&cache->columns);
        free(cache);
    }
}

/* Whether the read returns the file's own types, and selects only by number. */
static bool is_plain_read(const struct qres_rows *rows) {
    const struct printer *printer = &rows->printer;

    for (uint32_t i = 0; i < printer->chosen_count; i++) {
        if (rows->fields[i].kind !=
            rows->file->fields[printer->chosen[i]].kind) {
            return false;
        }
    }
    return rows->as == QRES_AS_IS && !rows->is_export && !printer->has_filter &&
           printer->chosen_count != 0;
}

static bool has_chosen_columns(const struct group_cache *cache,
                               const struct printer *printer) {
    for (uint32_t i = 0; i < printer->chosen_count; i++) {
        if (cache->columns.of == NULL ||
            batch_column_rows(&cache->columns.of[printer->chosen[i]]) == 0) {
            return false;
        }
    }
    return true;
}

/* Returns false after any fault, which the read itself then meets. */
static bool fill_group_cache(struct group_cache *cache,
                             const struct qres_rows *rows,
                             const struct group_place *place) {
    const struct qres_file *file = rows->file;
    const struct printer *printer = &rows->printer;
    const struct qres_row_group group = {0, place->first_row,
                                         place->group.row_count};
    struct fault ignored = {0};
    struct qres_rows *whole;
    bool is_clean = files_rows_open_columns(
                        file, &(struct qres_selection){0}, printer->chosen,
                        printer->chosen_count, &whole, &ignored) == QRES_OK;

    if (is_clean) {
        whole->job.refuse = files_refusal(file);
        is_clean =
            files_rows_decode(whole, &group, &ignored) == QRES_OK &&
            whole->count == group.row_count && whole->counts.text_cells == 0 &&
            whole->unconverted.columns == NULL &&
            (cache->columns.of != NULL ||
             batch_columns_reset(&cache->columns, file->fields,
                                 (uint32_t)file->info.field_count) == QRES_OK);
    }
    for (uint32_t i = 0; is_clean && i < printer->chosen_count; i++) {
        batch_column_swap(&cache->columns.of[printer->chosen[i]],
                          &whole->columns.of[i]);
    }
    qres_rows_close(whole);
    return is_clean;
}

static int read_cached_rows(struct group_cache *cache, struct qres_rows *rows,
                            const struct group_place *place, uint64_t first,
                            uint64_t end) {
    struct printer *printer = &rows->printer;

    if (cache->offset != place->group.offset) {
        batch_columns_free(&cache->columns);
        *cache = (struct group_cache){.offset = place->group.offset};
        return QRES_E_FOUND;
    }
    if (!has_chosen_columns(cache, printer)) {
        cache->is_refused =
            cache->is_refused || !fill_group_cache(cache, rows, place);
        if (cache->is_refused) {
            return QRES_E_FOUND;
        }
    }
    for (uint32_t i = 0; i < printer->chosen_count; i++) {
        RETURN_IF_ERROR(batch_column_copy(
            &rows->columns.of[i], &cache->columns.of[printer->chosen[i]],
            (size_t)(first - place->first_row), (size_t)(end - first)));
    }
    printer->next_place = (size_t)(place - printer->index.places.items) + 1;
    rows->counts.rows += end - first;
    rows->count += end - first;
    return QRES_OK;
}

int group_cache_read(struct qres_rows *rows) {
    const struct printer *printer = &rows->printer;
    size_t at = printer_find_place(printer, printer->first_row);
    const struct group_place *place;
    struct group_cache *cache;
    uint64_t first;
    uint64_t end;
    int result;

    at = at > printer->next_place ? at : printer->next_place;
    if (at >= printer->index.places.count) {
        return QRES_E_FOUND;
    }
    place = &printer->index.places.items[at];
    end = place->first_row + place->group.row_count;
    end = end < printer->end_row ? end : printer->end_row;
    first = place->first_row > printer->first_row ? place->first_row
                                                  : printer->first_row;
    if (first >= end || end - first == place->group.row_count ||
        rows->file->is_one_of_many || !is_plain_read(rows)) {
        return QRES_E_FOUND;
    }
    /* A read on another thread finds no cache, and starts its own. */
    cache = atomic_exchange(&rows->file->cache, NULL);
    cache = cache != NULL ? cache : calloc(1, sizeof *cache);
    if (cache == NULL) {
        return QRES_E_MEMORY;
    }
    result = read_cached_rows(cache, rows, place, first, end);
    group_cache_free(atomic_exchange(&rows->file->cache, cache));
    return result;
}
