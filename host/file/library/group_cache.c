/*
 * group_cache.c: keeps a decoded row group for reads of neighbouring rows.
 *
 * Module: file/library.
 *
 * A single read should not pay for rows that it omits, so a row group is kept
 * only when a second read in a row needs a part of it. One with malformed rows
 * or unconverted cells is never kept: each read must report those of its rows.
 * Files share a few slots, so memory does not grow with the number of files.
 */
#include <stdlib.h>

#include "file_library_private.h"
#include "files_rows.h"
#include "open_file.h"

#define CACHE_SLOT_COUNT 4

struct group_cache {
    size_t owner;    /* the cache_number of its file */
    uint64_t offset; /* of the row group that was last read in part */
    bool is_refused; /* it cannot be kept */
    struct batch_columns columns; /* of the file; empty until decoded */
};

/* A slot is NULL while a read has it; another thread then starts its own. */
static _Atomic(struct group_cache *) cache_slots[CACHE_SLOT_COUNT];
static atomic_size_t last_cache_number;

static struct group_cache *take_cache(size_t owner) {
    return atomic_exchange(&cache_slots[owner % CACHE_SLOT_COUNT], NULL);
}

static void free_cache(struct group_cache *cache) {
    if (cache != NULL) {
        batch_columns_free(&cache->columns);
        free(cache);
    }
}

static void return_cache(struct group_cache *cache) {
    free_cache(
        atomic_exchange(&cache_slots[cache->owner % CACHE_SLOT_COUNT], cache));
}

void group_cache_drop(struct qres_file *file) {
    size_t owner = atomic_load(&file->cache_number);
    struct group_cache *cache = owner != 0 ? take_cache(owner) : NULL;

    if (cache != NULL && cache->owner != owner) {
        return_cache(cache);
    } else {
        free_cache(cache);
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
    struct qres_file *file = rows->file->self;
    size_t at = printer_find_place(printer, printer->first_row);
    const struct group_place *place;
    struct group_cache *cache;
    uint64_t first;
    uint64_t end;
    size_t owner;
    int result = QRES_E_FOUND;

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
        file->is_one_of_many || !is_plain_read(rows)) {
        return QRES_E_FOUND;
    }
    owner = atomic_load(&file->cache_number);
    if (owner == 0) {
        owner = atomic_fetch_add(&last_cache_number, 1) + 1;
        atomic_store(&file->cache_number, owner);
    }
    cache = take_cache(owner);
    cache = cache != NULL ? cache : calloc(1, sizeof *cache);
    if (cache == NULL) {
        return QRES_E_MEMORY;
    }
    if (cache->owner == owner && cache->offset == place->group.offset) {
        result = read_cached_rows(cache, rows, place, first, end);
    } else {
        batch_columns_free(&cache->columns);
        *cache = (struct group_cache){owner, .offset = place->group.offset};
    }
    return_cache(cache);
    return result;
}
