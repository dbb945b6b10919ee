/*
 * files_time_check.c: applies the check of row times to an open file.
 *
 * Module: file/library. Spec: spec/inference.md 7.4. Only the columns that the
 * check asks for are decoded, and only in a few windows of rows.
 */
#include <stdlib.h>
#include <string.h>

#include "file_library_private.h"
#include "files_row_time.h"
#include "files_rows.h"
#include "open_file.h"

#define WINDOW_COUNT 4
#define WINDOW_ROWS  1024
#define SCAN_ROWS    262144

/* The cells of one column. Malformed rows are left out. */
struct check_window {
    struct qres_buffer text;
    struct u32_array ends;
    bool is_read;
};

struct file_sample {
    const struct qres_file *file;
    struct check_window *windows; /* [fields][WINDOW_COUNT] */
    struct table_groups groups;   /* of a text table */
    struct time_cells cells;
    struct fault fault;
};

static struct qres_row_group place_window(uint64_t total, uint32_t window) {
    /* Uneven, so that the windows have different times of day. */
    static const uint64_t percents[WINDOW_COUNT] = {0, 37, 71, 100};
    uint64_t first = (uint64_t)window * WINDOW_ROWS;

    if (total > WINDOW_COUNT * WINDOW_ROWS) {
        first += (total - WINDOW_COUNT * WINDOW_ROWS) * percents[window] / 100;
    }
    return (struct qres_row_group){
        .first_row = first,
        .row_count = total - first < WINDOW_ROWS ? total - first : WINDOW_ROWS};
}

static struct qres_cell text_cell_at(const struct qres_rows *rows,
                                     uint64_t row) {
    const struct batch_type type = {.kind = QRES_TEXT};
    struct series_value value =
        batch_value_at(&type, &rows->columns.cells[0], row);

    return value.type == SERIES_STRING ? value.text : qres_cell_of("");
}

static int add_window_cell(struct check_window *window, struct qres_cell cell) {
    cell.size = cell.size < TIME_ROOM_SIZE ? cell.size : TIME_ROOM_SIZE;
    RETURN_IF_ERROR(qres_buffer_put(&window->text, cell.text, cell.size));
    return ARRAY_PUSH(&window->ends, (uint32_t)window->text.size);
}

/*
 * Prints only the wanted cells of a text table, unlike its decoder. Returns
 * QRES_E_STATE if the column needs the decoder.
 */
static int seek_window(struct file_sample *sample, uint32_t column,
                       const struct qres_row_group *part,
                       struct check_window *window) {
    struct table_groups *groups = &sample->groups;
    uint64_t row = part->first_row;
    uint64_t end = row + part->row_count;

    for (size_t i = 0; i < groups->index.places.count && row < end; i++) {
        const struct group_place *place = &groups->index.places.items[i];
        uint64_t stop = place->first_row + place->group.row_count;
        struct qres_cell_seeker seeker;
        struct qres_cell cell;

        if (stop > row &&
            (time_key_decode(&(struct time_key){{column}, 1, ""}, groups, i) !=
                 QRES_OK ||
             groups->table.group.rows != place->group.row_count ||
             !qres_cell_seeker_open(&seeker, &groups->table.dialect,
                                    &groups->table.group, column))) {
            return QRES_E_STATE;
        }
        for (; row < stop && row < end; row++) {
            if (qres_cell_seeker_get(&seeker,
                                     (uint32_t)(row - place->first_row),
                                     &cell) != QRES_OK) {
                return QRES_E_STATE;
            }
            RETURN_IF_ERROR(add_window_cell(window, cell));
        }
    }
    return row == end ? QRES_OK : QRES_E_STATE;
}

static int read_window(struct file_sample *sample, uint32_t column,
                       struct qres_row_group part,
                       struct check_window *window) {
    const struct qres_selection as_text = {.as = QRES_AS_TEXT};
    struct qres_rows *rows = NULL;
    int result = seek_window(sample, column, &part, window);

    if (result != QRES_E_STATE) {
        return result;
    }
    window->text.size = window->ends.count = 0;
    result = files_rows_open_columns(sample->file, &as_text, &column, 1, &rows,
                                     &sample->fault);
    if (result == QRES_OK) {
        result = files_rows_decode(rows, &part, &sample->fault);
    }
    if (result == QRES_OK) {
        result = batch_columns_lend(&rows->columns, (size_t)rows->count);
    }
    for (uint64_t i = 0; result == QRES_OK && i < rows->count; i++) {
        result = add_window_cell(window, text_cell_at(rows, i));
    }
    qres_rows_close(rows);
    return result;
}

static struct qres_cell window_cell(const struct check_window *window,
                                    size_t at) {
    uint32_t from;

    if (at >= window->ends.count || window->text.size == 0) {
        return qres_cell_of("");
    }
    from = at != 0 ? window->ends.items[at - 1] : 0;
    return (struct qres_cell){window->text.data + from,
                              window->ends.items[at] - from};
}

static struct qres_cell get_file_cell(void *context, uint32_t row,
                                      uint32_t column,
                                      char room[TIME_ROOM_SIZE]) {
    struct file_sample *sample = context;
    struct check_window *window;

    room[0] = '\0';
    if (row == TIME_NAME_ROW) {
        return qres_cell_of(sample->file->fields[column].name);
    }
    window = &sample->windows[column * WINDOW_COUNT + row / WINDOW_ROWS];
    if (!window->is_read && sample->fault.result == QRES_OK) {
        window->is_read = true;
        (void)fault_code(&sample->fault,
                         read_window(sample, column,
                                     place_window(sample->file->info.row_count,
                                                  row / WINDOW_ROWS),
                                     window));
    }
    return window_cell(window, row % WINDOW_ROWS);
}

/* Close the sample in any case. */
static int open_file_sample(struct file_sample *sample,
                            const struct qres_file *file) {
    const uint32_t most = WINDOW_COUNT * WINDOW_ROWS;
    uint64_t rows = file->info.row_count;

    *sample = (struct file_sample){
        .file = file,
        .windows = calloc((size_t)file->info.field_count * WINDOW_COUNT + 1,
                          sizeof *sample->windows),
        .cells = {.get = get_file_cell,
                  .context = sample,
                  .row_count = rows < most ? (uint32_t)rows : most,
                  .column_count = (uint32_t)file->info.field_count,
                  .total_rows = rows}};
    if (sample->windows == NULL) {
        return fault_memory(&sample->fault);
    }
    return file->printer.source.kind == SOURCE_CSV
               ? table_groups_open(&sample->groups, &file->qres,
                                   &file->prior.prior, &sample->fault)
               : QRES_OK;
}

static int close_file_sample(struct file_sample *sample, struct fault *fault) {
    size_t count = (size_t)sample->cells.column_count * WINDOW_COUNT;

    for (size_t i = 0; sample->windows != NULL && i < count; i++) {
        qres_buffer_free(&sample->windows[i].text);
        ARRAY_FREE(&sample->windows[i].ends);
    }
    free(sample->windows);
    table_groups_close(&sample->groups);
    if (sample->fault.result != QRES_OK) {
        *fault = sample->fault;
    }
    return sample->fault.result;
}

int files_check_row_times(const struct qres_file *file,
                          const struct time_key *key,
                          struct time_verdict *verdict, bool *has_labels,
                          struct fault *fault) {
    struct file_sample sample;

    memset(verdict, 0, sizeof *verdict);
    if (open_file_sample(&sample, file) == QRES_OK) {
        time_check(&sample.cells, key, verdict);
        if (has_labels != NULL) {
            *has_labels = time_check_has_labels(&sample.cells, key);
        }
    }
    return close_file_sample(&sample, fault);
}

/* ---- invalid times ------------------------------------------------------ */

static int scan_part(struct file_sample *sample, const struct time_key *key,
                     struct qres_row_group part, files_invalid_time *visit,
                     void *context) {
    struct check_window *windows = sample->windows; /* by place in the key */

    for (uint32_t i = 0; i < key->count; i++) {
        windows[i].text.size = windows[i].ends.count = 0;
        RETURN_IF_ERROR(
            read_window(sample, key->columns[i], part, &windows[i]));
    }
    for (size_t row = 0; row < windows[0].ends.count; row++) {
        struct qres_cell cells[TIME_COLUMNS_MAX] = {{0}};
        struct qres_moment moment;
        uint64_t unused = 0;

        for (uint32_t i = 0; i < key->count; i++) {
            cells[i] = time_cell_trim(window_cell(&windows[i], row));
        }
        if (time_cells_read(key->format, cells, key->count, false, &moment,
                            &unused) == TIME_OTHER) {
            RETURN_IF_ERROR(visit(context, key, cells));
        }
    }
    return QRES_OK;
}

int files_visit_invalid_times(const struct qres_file *file,
                              const struct time_key *key,
                              files_invalid_time *visit, void *context,
                              struct fault *fault) {
    uint64_t total = file->info.row_count;
    struct file_sample sample;
    int result = open_file_sample(&sample, file);

    for (uint64_t row = 0; row < total && result == QRES_OK; row += SCAN_ROWS) {
        const struct qres_row_group part = {
            .first_row = row,
            .row_count = total - row < SCAN_ROWS ? total - row : SCAN_ROWS};

        result = scan_part(&sample, key, part, visit, context);
    }
    RETURN_IF_ERROR(close_file_sample(&sample, fault));
    return fault_code(fault, result);
}

/* ---- zero dates --------------------------------------------------------- */

static int note_zero_date(void *context, uint32_t row, uint32_t column,
                          struct qres_cell cell) {
    bool *is_found = context;

    (void)row;
    *is_found |= column != QRES_TABLE_ODD && time_is_zero_date(cell);
    return QRES_OK;
}

/* A zero date is never stored as a number of the type of timestamps. */
static int search_text_dates(struct table_groups *groups, uint32_t column,
                             bool *wanted, bool *is_found,
                             struct fault *fault) {
    struct qres_table_decoder *decoder = NULL;
    int result;

    wanted[column] = true;
    group_index_free(&groups->index);
    RETURN_IF_ERROR(
        group_index_read(&groups->index, &groups->in, column, fault));
    result = time_decoder_open(&decoder, &groups->table.dialect, wanted,
                               note_zero_date, is_found);
    for (size_t i = 0;
         result == QRES_OK && !*is_found && i < groups->index.places.count;
         i++) {
        const struct group_place *place = &groups->index.places.items[i];

        result = table_groups_schema(groups, i, fault);
        if (result != QRES_OK ||
            (place->has_range && place->missing == 0 &&
             groups->table.group.column[column].shape.kind ==
                 QRES_SHAPE_TIME)) {
            continue;
        }
        result = table_groups_read(groups, i, wanted, fault);
        if (result == QRES_OK) {
            result = qres_table_decoder_group(decoder, &groups->table.group);
        }
    }
    qres_table_decoder_close(decoder);
    return result;
}

static int search_typed_dates(const struct qres_file *file, uint32_t column,
                              bool *is_found, struct fault *fault) {
    struct qres_rows *rows = NULL;
    int result = files_rows_open_columns(file, &(struct qres_selection){0},
                                         &column, 1, &rows, fault);

    for (size_t i = 0; result == QRES_OK && !*is_found &&
                       i < file->printer.index.places.count;
         i++) {
        const struct group_place *place = &file->printer.index.places.items[i];
        const struct qres_row_group part = {
            .first_row = place->first_row, .row_count = place->group.row_count};

        result = files_rows_decode(rows, &part, fault);
        if (result == QRES_OK) {
            result = batch_columns_lend(&rows->columns, (size_t)rows->count);
        }
        for (uint64_t row = 0; result == QRES_OK && row < rows->count; row++) {
            *is_found |= time_is_zero_date(text_cell_at(rows, row));
        }
    }
    qres_rows_close(rows);
    return result;
}

int files_find_zero_date(const struct qres_file *file,
                         const struct time_key *key, bool *is_found,
                         struct fault *fault) {
    uint32_t column = key->columns[0];
    struct table_groups groups;
    bool *wanted;
    int result;

    *is_found = false;
    if (qres_moment_find(key->format, "Y") == NULL || time_key_has_parts(key)) {
        return QRES_OK;
    }
    if (file->printer.source.kind == SOURCE_TYPED) {
        return file->fields[column].kind == QRES_TEXT
                   ? fault_code(fault, search_typed_dates(file, column,
                                                          is_found, fault))
                   : QRES_OK;
    }
    result = table_groups_open(&groups, &file->qres, &file->prior.prior, fault);
    wanted = calloc((size_t)groups.column_count + 1, sizeof *wanted);
    if (result == QRES_OK) {
        result = wanted != NULL ? search_text_dates(&groups, column, wanted,
                                                    is_found, fault)
                                : QRES_E_MEMORY;
    }
    free(wanted);
    table_groups_close(&groups);
    return fault_code(fault, result);
}

/* ---- queries ------------------------------------------------------------ */

bool files_warn_of_row_times(const struct qres_file *file,
                             char out[TIME_DOUBT_SIZE]) {
    struct fault ignored = {0}; /* reading the rows reports it */
    struct time_verdict verdict = {0};
    struct file_sample sample;
    struct time_columns times;

    if (atomic_exchange(&file->self->has_checked_times, true) ||
        !file->qres.can_seek ||
        files_current_time(file, &times, &ignored) != QRES_OK) {
        return false;
    }
    /* A query of a few rows must not decode others for a usual timestamp. */
    if (times.key.count == 0 || files_has_chosen_format(file) ||
        (times.key.count == 1 && !qres_moment_find(times.key.format, "y") &&
         qres_moment_parts(times.key.format) != QRES_MOMENT_DAY)) {
        return false;
    }
    if (open_file_sample(&sample, file) == QRES_OK) {
        time_check_briefly(&sample.cells, &times.key, &verdict);
    }
    if (close_file_sample(&sample, &ignored) != QRES_OK) {
        return false;
    }
    verdict.doubts &= times.is_given ? ~(unsigned)TIME_DOUBT_DIVIDED : ~0u;
    time_verdict_warning(&verdict, out);
    return out[0] != '\0';
}
