/*
 * merge_labels.c: finds the columns that may tell the sensors of a table apart.
 *
 * Module: file/dataset. Spec: spec/inference.md 10.2. A wrong label only costs
 * an option, but a missed one costs rows, so a doubtful column counts.
 */
#include "column_role.h"
#include "files_row_time.h"
#include "files_rows.h"
#include "merge_private.h"

#define SAMPLE_ROWS 2048

struct label_search {
    const struct qres_file *file;
    struct qres_rows *rows; /* the sample, as text */
    size_t count;
    uint64_t identities[SAMPLE_ROWS]; /* of the times and the labels so far */
    uint64_t scratch[SAMPLE_ROWS];
    size_t distinct[QRES_COLUMNS_MAX]; /* values; 0: the column is no label */
    struct u32_array *fields;
    bool has_several; /* values in one of the labels */
};

static struct qres_cell read_cell(const struct label_search *search,
                                  uint32_t field, size_t row) {
    const struct key_cursor cursor = {search->rows, row};

    return key_cursor_cell(&cursor, field);
}

/* Counts the different values of a field, or its pairs with `identities`. */
static size_t count_distinct(struct label_search *search, uint32_t field,
                             bool is_paired) {
    size_t count = 0;

    for (size_t i = 0; i < search->count; i++) {
        search->scratch[i] = is_paired ? search->identities[i] : 0;
        if (field != COLUMN_NONE) {
            search->scratch[i] +=
                merge_hash(field, read_cell(search, field, i));
        }
    }
    qsort(search->scratch, search->count, sizeof *search->scratch,
          compare_u64s);
    for (size_t i = 0; i < search->count; i++) {
        count += i == 0 || search->scratch[i] != search->scratch[i - 1];
    }
    return count;
}

/* A few rows may repeat, as in the hour in which summer time ends. */
static bool tells_rows_apart(struct label_search *search, uint32_t field) {
    return count_distinct(search, field, true) >=
           search->count - search->count / 10;
}

static void extend_identities(struct label_search *search, uint32_t field) {
    for (size_t i = 0; i < search->count; i++) {
        search->identities[i] += merge_hash(field, read_cell(search, field, i));
    }
}

static int add_label(struct label_search *search, uint32_t field) {
    search->has_several |= search->distinct[field] > 1;
    search->distinct[field] = 0;
    extend_identities(search, field);
    return ARRAY_PUSH(search->fields, field);
}

/* A label is never empty, and repeats unless the rows share their times. */
static void find_candidates(struct label_search *search,
                            const struct time_key *time) {
    uint32_t index = frame_note_row_numbers(search->file);
    bool may_be_unique;

    for (uint32_t i = 0; i < time->count; i++) {
        extend_identities(search, time->columns[i]);
    }
    may_be_unique =
        !tells_rows_apart(search, COLUMN_NONE) || search->count == 1;
    for (uint32_t i = 0; i < search->file->info.field_count; i++) {
        bool is_candidate = !time_key_has(time, i) && i != index;
        size_t count = is_candidate ? count_distinct(search, i, false) : 0;

        for (size_t row = 0; is_candidate && row < search->count; row++) {
            is_candidate = read_cell(search, i, row).size != 0;
        }
        if (is_candidate && (may_be_unique || 2 * count <= search->count + 1)) {
            search->distinct[i] = count;
        }
    }
}

static int choose_labels(struct label_search *search) {
    const struct qres_field *fields = search->file->fields;
    uint32_t count = (uint32_t)search->file->info.field_count;
    uint32_t best = COLUMN_NONE;
    bool has_several;

    /* Names such as sensor_id. */
    for (uint32_t i = 0; i < count; i++) {
        const struct qres_cell name = qres_cell_of(fields[i].name);

        if (search->distinct[i] != 0 && (qres_column_is_identifier(name) ||
                                         qres_column_may_be_label(name))) {
            RETURN_IF_ERROR(add_label(search, i));
        }
    }
    /* The simplest column that separates the rows of one time, as a depth. */
    for (uint32_t i = tells_rows_apart(search, COLUMN_NONE) ? count : 0;
         i < count; i++) {
        if (search->distinct[i] != 0 &&
            2 * search->distinct[i] <= search->count &&
            (best == COLUMN_NONE ||
             search->distinct[i] < search->distinct[best]) &&
            tells_rows_apart(search, i)) {
            best = i;
        }
    }
    RETURN_IF_ERROR(best != COLUMN_NONE ? add_label(search, best) : QRES_OK);
    /* Unless these vary, any other text that is not named like a status. */
    has_several = search->has_several;
    for (uint32_t i = 0; !has_several && i < count; i++) {
        if (search->distinct[i] != 0 && fields[i].kind == QRES_TEXT &&
            qres_column_role(qres_cell_of(fields[i].name), false) !=
                QRES_ROLE_CODE) {
            RETURN_IF_ERROR(add_label(search, i));
        }
    }
    return QRES_OK;
}

static int search_labels(struct label_search *search, struct fault *fault) {
    const struct qres_selection first = {.as = QRES_AS_TEXT,
                                         .end_row = SAMPLE_ROWS};
    struct time_columns times;

    RETURN_IF_ERROR(files_current_time(search->file, &times, fault));
    RETURN_IF_ERROR(
        files_rows_open(search->file, &first, true, &search->rows, fault));
    search->rows->job.refuse = NULL; /* a merge keeps malformed rows */
    RETURN_IF_ERROR(files_rows_next(search->rows));
    search->count = (size_t)search->rows->batch.row_count;
    find_candidates(search, &times.key);
    return choose_labels(search);
}

int merge_find_labels(const struct qres_file *file, struct u32_array *fields,
                      struct fault *fault) {
    struct label_search *search = calloc(1, sizeof *search);
    int result;

    RETURN_IF_ERROR(search != NULL ? QRES_OK : QRES_E_MEMORY);
    search->file = file;
    search->fields = fields;
    result = file->info.row_count != 0 ? search_labels(search, fault) : QRES_OK;
    qres_rows_close(search->rows);
    free(search);
    return result;
}
