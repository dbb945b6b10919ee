/*
 * dataset_repeats.c: finds text files whose rows are also in a .qres file.
 *
 * Module: file/dataset. A listing recognises a.csv beside a.qres by its name.
 * After `qres compress --join`, `-o` or `qres append`, only the rows can tell.
 * They are compared by 64-bit hashes, so memory does not grow with their
 * number.
 */
#include <string.h>

#include "file_dataset_private.h"

/*
 * Two sensors may well agree in fewer rows, or throughout a night. The second
 * half therefore consists of rows whose readings have changed.
 */
#define REPEAT_HEAD_ROWS 32

/* Partition keys count as labels, like timestamps. */
enum row_part { ROW_LABELS = 1, ROW_READINGS, ROW_WHOLE };

/* A hash of consecutive rows. */
struct row_run {
    uint64_t hash;
    uint64_t count;
};

struct text_rows {
    struct row_run whole;
    struct row_run seen; /* in a .qres file, since the first row of the text */
    uint64_t readings;   /* the hash of the latest row without its times */
    bool varies;         /* two rows have different readings */
    bool is_held_lossy;  /* so `holder` has only equal timestamps */
    unsigned head_count;
    uint32_t unseen; /* a bit for each head row that no .qres file had */
    struct dataset_file *file;
    const char *holder; /* the .qres file that has at least a head row */
};

/* Each is looked up alone, because a merge may have sorted the rows. */
struct head_row {
    uint64_t hash; /* the sort key; must be the first member */
    size_t text;
    unsigned row;
};

struct repeat_search {
    struct qres_dataset *dataset;
    uint32_t field_count;
    uint32_t time_field;
    struct qres_filter range[2]; /* of the timestamps of all texts */
    ARRAY(struct text_rows) texts;
    ARRAY(struct head_row) heads;
    ARRAY(struct text_rows *) active; /* those with a run in `seen` */
    ARRAY(struct text_rows *) found;  /* whole, in the current .qres file */
    bool is_lossy;                    /* that file */
    struct qres_scan *rows;
    struct qres_scan *in_range;
};

static uint64_t mix_row_hash(uint64_t hash, uint64_t word) {
    hash = (hash ^ word) * HASH_MULTIPLIER;
    return (hash ^ hash >> 29) + 1;
}

static void extend_row_run(struct row_run *run, uint64_t hash) {
    *run = (struct row_run){mix_row_hash(run->hash, hash), run->count + 1};
}

static uint64_t hash_batch_row(const struct repeat_search *search,
                               const struct qres_batch *batch, uint64_t row,
                               enum row_part part) {
    const struct qres_dataset_info *info = &search->dataset->info;
    uint64_t hash = part;

    for (uint32_t i = 0; i < search->field_count; i++) {
        const struct qres_cells *cells = &batch->cells[i];
        unsigned width = batch_width(info->fields[i].kind);
        uint64_t at = width != 0 ? row * width : (uint64_t)cells->offsets[row];
        uint64_t end =
            width != 0 ? at + width : (uint64_t)cells->offsets[row + 1];
        bool is_label = i >= search->dataset->stored_count ||
                        batch_is_time(info->fields[i].kind) ||
                        info->types[i].type == QRES_LOGICAL_CLOCK;

        if (part == (is_label ? ROW_READINGS : ROW_LABELS)) {
            continue;
        }
        for (; at < end && batch_is_present(cells, row); at++) {
            hash = mix_row_hash(hash, ((const uint8_t *)cells->values)[at]);
        }
        hash = mix_row_hash(hash, UINT64_MAX);
    }
    return hash;
}

static bool next_repeat_batch(struct qres_scan *scan,
                              const struct qres_batch **batch) {
    return qres_scan_next(scan, batch, NULL) == QRES_OK &&
           (*batch)->row_count != 0;
}

static int add_text_row(struct repeat_search *search, struct text_rows *text,
                        const struct qres_batch *batch, uint64_t row) {
    struct head_row head = {hash_batch_row(search, batch, row, ROW_WHOLE),
                            search->texts.count, text->head_count};
    bool changes;

    extend_row_run(&text->whole, head.hash);
    if (text->head_count == REPEAT_HEAD_ROWS) {
        return QRES_OK;
    }
    changes =
        text->readings != hash_batch_row(search, batch, row, ROW_READINGS);
    if (changes) {
        text->readings = hash_batch_row(search, batch, row, ROW_READINGS);
        text->varies = text->head_count != 0;
    } else if (text->head_count >= REPEAT_HEAD_ROWS / 2) {
        return QRES_OK;
    }
    text->head_count++;
    text->unseen |= UINT32_C(1) << head.row;
    RETURN_IF_ERROR(ARRAY_PUSH(&search->heads, head));
    head.hash = hash_batch_row(search, batch, row, ROW_LABELS);
    return ARRAY_PUSH(&search->heads, head);
}

static int hash_text_file(struct repeat_search *search,
                          struct dataset_file *file) {
    int64_t *first = &search->range[0].value.integer;
    int64_t *last = &search->range[1].value.integer;
    struct text_rows text = {.file = file};
    size_t head_count = search->heads.count;
    const struct qres_batch *batch;

    qres_scan_seek(search->rows, file->first_group, file->end_group);
    while (next_repeat_batch(search->rows, &batch)) {
        const int64_t *times = batch->cells[search->time_field].values;

        for (uint64_t row = 0; row < batch->row_count; row++) {
            RETURN_IF_ERROR(add_text_row(search, &text, batch, row));
            if (times[row] != INT64_MIN) {
                *first = times[row] < *first ? times[row] : *first;
                *last = times[row] > *last ? times[row] : *last;
            }
        }
    }
    if (search->rows->fault.result != QRES_OK || text.whole.count == 0) {
        search->heads.count = head_count;
        return QRES_OK;
    }
    return ARRAY_PUSH(&search->texts, text);
}

/* Directories side by side, such as north/ and south/, hold other sensors. */
static bool are_in_one_branch(const char *a, const char *b) {
    for (; *a != '\0' && *a == *b; a++) {
        b++;
    }
    return strchr(a, '/') == NULL || strchr(b, '/') == NULL;
}

/* `active` has room for all texts. */
static void match_head_rows(struct repeat_search *search, uint64_t hash,
                            const char *path) {
    const struct head_row *begin = search->heads.items;
    const struct head_row *head =
        bsearch(&hash, begin, search->heads.count, sizeof *head, compare_u64s);

    while (head != NULL && head != begin && head[-1].hash == hash) {
        head--;
    }
    for (; head != NULL && head != begin + search->heads.count &&
           head->hash == hash;
         head++) {
        struct text_rows *text = &search->texts.items[head->text];

        if (text->unseen != 0) {
            text->holder = path;
            text->is_held_lossy = search->is_lossy;
        }
        text->unseen &= ~(UINT32_C(1) << head->row);
        if (head->row == 0 && text->seen.count == 0 &&
            !text->file->is_dropped &&
            are_in_one_branch(text->file->path, path)) {
            search->active.items[search->active.count++] = text;
        }
    }
}

/* Stored rows replace only one of several equal texts. */
static void match_stored_row(struct repeat_search *search, uint64_t hash,
                             const char *path) {
    struct text_rows *equal = NULL;

    match_head_rows(search, hash, path);
    for (size_t i = search->active.count; i-- > 0;) {
        struct text_rows *text = search->active.items[i];

        extend_row_run(&text->seen, hash);
        if (text->seen.count == text->whole.count) {
            if (text->seen.hash == text->whole.hash &&
                (equal == NULL || text < equal)) {
                equal = text;
            }
            text->seen = (struct row_run){0};
            ARRAY_REMOVE(&search->active, i, 1);
        }
    }
    if (equal != NULL) {
        equal->file->is_dropped = true;
        search->found.items[search->found.count++] = equal;
    }
}

/* Constant readings prove no copy: all rain gauges agree on a dry day. */
static void keep_constant_texts(struct repeat_search *search) {
    struct text_rows **found = search->found.items;
    bool varies = false;

    for (size_t i = 0; i < search->found.count; i++) {
        varies |= found[i]->varies || found[i]->readings != found[0]->readings;
    }
    while (search->found.count != 0) {
        found[--search->found.count]->file->is_dropped = varies;
    }
}

static bool is_lossy_member(const struct qres_dataset *dataset,
                            const struct dataset_file *member) {
    struct qres_file *file;
    bool is_lossy;

    if (qres_dataset_file(dataset, (uint64_t)(member - dataset->files.items),
                          &file, NULL) != QRES_OK) {
        return false;
    }
    is_lossy = dataset_is_lossy(file);
    qres_file_close(file);
    return is_lossy;
}

static void match_stored_file(struct repeat_search *search,
                              const struct dataset_file *file) {
    const struct qres_batch *batch;
    enum row_part part;

    qres_scan_seek(search->in_range, file->first_group, file->end_group);
    if (!next_repeat_batch(search->in_range, &batch)) {
        return;
    }
    /* Equal timestamps raise a doubt, but never match a whole text. */
    search->is_lossy = is_lossy_member(search->dataset, file);
    part = search->is_lossy ? ROW_LABELS : ROW_WHOLE;
    qres_scan_seek(search->rows, file->first_group, file->end_group);
    while (next_repeat_batch(search->rows, &batch)) {
        for (uint64_t row = 0; row < batch->row_count; row++) {
            match_stored_row(search, hash_batch_row(search, batch, row, part),
                             file->path);
        }
    }
    keep_constant_texts(search);
    while (search->active.count != 0) {
        search->active.items[--search->active.count]->seen =
            (struct row_run){0};
    }
}

static int search_repeats(struct repeat_search *search,
                          const struct progress *progress) {
    struct qres_dataset *dataset = search->dataset;
    const struct qres_field *time = &dataset->info.fields[search->time_field];
    const char *const no_names[] = {NULL};
    const struct qres_query query = {
        .names = no_names, .filters = search->range, .filter_count = 2};
    struct dataset_file *files = dataset->files.items;
    size_t count = dataset->files.count;
    struct fault fault = {0};

    search->range[0] =
        (struct qres_filter){time->name,
                             QRES_GREATER_EQUAL,
                             {.kind = time->kind, .integer = INT64_MAX},
                             0};
    search->range[1] =
        (struct qres_filter){time->name,
                             QRES_LESS_EQUAL,
                             {.kind = time->kind, .integer = INT64_MIN},
                             0};
    RETURN_IF_ERROR(qres_scan_open(dataset, NULL, &search->rows, NULL));
    for (size_t i = 0; i < count; i++) {
        if (files[i].is_text && files[i].is_listed) {
            RETURN_IF_ERROR(progress_tell(progress, i, 2 * count, &fault));
            RETURN_IF_ERROR(hash_text_file(search, &files[i]));
        }
    }
    ARRAY_SORT(&search->heads, compare_u64s);
    RETURN_IF_ERROR(ARRAY_RESERVE(&search->found, search->texts.count));
    RETURN_IF_ERROR(ARRAY_RESERVE(&search->active, search->texts.count));
    RETURN_IF_ERROR(qres_scan_open(dataset, &query, &search->in_range, NULL));
    for (size_t i = 0; i < count && search->texts.count != 0; i++) {
        RETURN_IF_ERROR(progress_tell(progress, count + i, 2 * count, &fault));
        if (!files[i].is_text) {
            match_stored_file(search, &files[i]);
        }
    }
    return QRES_OK;
}

/* Drops the texts that may be copies, if the caller accepts a partial table. */
static int refuse_repeats(const struct repeat_search *search,
                          struct fault *fault) {
    for (size_t i = 0; i < search->texts.count; i++) {
        const struct text_rows *text = &search->texts.items[i];
        struct dataset_file *file = text->file;

        if (file->is_dropped) {
            RETURN_IF_ERROR(
                string_array_add(&search->dataset->copies, file->path));
            search->dataset->skips_repeats = true;
        } else if (text->unseen == 0 &&
                   (are_in_one_branch(file->path, text->holder) ||
                    (text->varies && !text->is_held_lossy))) {
            file->is_dropped = true;
            RETURN_IF_ERROR(dataset_incomplete(
                search->dataset, file->path, fault,
                "%.60s seems to have its first rows too; remove the copy, or "
                "choose the files with a list or a pattern such as *.qres",
                text->holder));
        }
    }
    return QRES_OK;
}

int dataset_find_repeats(struct qres_dataset *dataset, uint32_t field_count,
                         struct fault *fault) {
    const struct qres_options options = dataset->reporter.options;
    const struct progress progress = {options.progress, options.context};
    struct repeat_search search = {.dataset = dataset,
                                   .field_count = field_count};
    bool has_text = false;
    bool has_stored = false;
    int result;

    for (size_t i = 0; i < dataset->files.count; i++) {
        const struct dataset_file *file = &dataset->files.items[i];

        has_text |= file->is_text && file->is_listed;
        has_stored |= !file->is_text;
    }
    while (search.time_field < dataset->stored_count &&
           !batch_is_time(dataset->info.fields[search.time_field].kind)) {
        search.time_field++;
    }
    /* Without timestamps, equal rows may well be different measurements. */
    if (!has_text || !has_stored ||
        search.time_field == dataset->stored_count) {
        return QRES_OK;
    }
    dataset_mute(&dataset->reporter.options);
    result = search_repeats(&search, &progress);
    qres_scan_close(search.rows);
    qres_scan_close(search.in_range);
    dataset->reporter.options = options;
    /* The caller's own scans must still report a doubtful encoding. */
    atomic_store(&dataset->reporter.claims_warning, false);
    result = result == QRES_OK ? refuse_repeats(&search, fault) : result;
    ARRAY_FREE(&search.texts);
    ARRAY_FREE(&search.heads);
    ARRAY_FREE(&search.active);
    ARRAY_FREE(&search.found);
    return result;
}
