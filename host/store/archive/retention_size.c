/*
 * retention_size.c: removes the oldest days until the archive fits keep-size.
 *
 * Module: store/archive. Spec: spec/recorder.md 8.1. It first chooses the days
 * and then removes what it can of them, so newer rows are never deleted in
 * place of rows that have to wait.
 */
#include "retention_pass.h"

#include "series_cursor.h"
#include "series_run.h"
#include "space_reserve.h"
#include "state_file.h"

#define TRIMS_PATH    "%s/retention-trims"
#define LISTING_TRIES 10
#define RANK_NONE     INT64_C(-100000000)
#define RANK_SUMMARY  INT64_C(10000000)  /* added for summaries */
#define RANK_UNSENT   INT64_C(100000000) /* added for rows that are needed */

/* A trim frees neither the framing nor, for certain, a share of the rest. */
#define FRAMING_SIZE        256
#define TRIM_MARGIN_DIVISOR 64

/* The bytes that removing one day of a file frees. */
struct day_saving {
    int64_t rank;
    uint64_t size;
    uint32_t stream;
    bool is_segment;
    bool is_trim;
};

struct size_pass {
    struct retention_pass pass;
    struct late_groups groups;
    bool has_groups;
    uint64_t grouped_size; /* of the archive when they were formed */
    int64_t recent_rank;
    int64_t last_rank; /* to be removed from any stream */
    ARRAY(struct day_saving) savings;
    ARRAY(int64_t) cuts; /* the last rank to be removed from each stream */
    struct string_array trims;    /* the lines of TRIMS_PATH for today */
    ARRAY(int64_t) doubtful_days; /* of each stream's recent late rows */
    uint32_t stream;              /* the rest concerns this one */
    int64_t imported_day; /* the first that waits because it arrived today */
    bool was_trimmed;
    bool is_trimmed;
    struct fault failure;
};

typedef int ranked_file_visit(struct size_pass *work, struct aged_file *aged,
                              struct ranked_file *file);

static int visit_ranked_files(struct size_pass *work, ranked_file_visit *visit,
                              struct fault *fault) {
    struct retention_pass *pass = &work->pass;
    struct late_batches batches;
    int result;

    pass->files.count = 0;
    RETURN_IF_ERROR(retention_pass_list(pass, work->stream, fault));
    retention_pass_sort(pass);
    result = late_batches_read(&batches, &pass->catalogs.items[work->stream],
                               &work->groups, pass->today);
    for (size_t i = 0; i < pass->files.count && result == QRES_OK; i++) {
        struct aged_file *aged = &pass->files.items[i];
        struct ranked_file file;

        /* Today's import will probably be sent before it can be deleted. */
        aged->is_spared = aged->stored->extent.arrival_day < pass->recent_day &&
                          retention_is_needed(pass, aged);
        result = ranked_file_open(&file, aged, &batches);
        if (result == QRES_OK) {
            result = visit(work, aged, &file);
        }
        segment_reader_free(&file.reader);
    }
    if (result == QRES_OK && !work->has_groups) {
        result = late_groups_add(&work->groups, &batches);
    }
    work->doubtful_days.items[work->stream] =
        pass->files.count != 0 && pass->files.items[0].is_summary
            ? INT64_MAX
            : late_batches_find_doubtful(&batches, work->recent_rank - 2);
    late_batches_free(&batches);
    return result;
}

/* What is added to the ranks of a file, so that it is deleted after others. */
static int64_t rank_offset(const struct aged_file *file) {
    return (file->is_spared ? RANK_UNSENT : 0) +
           (file->is_summary ? RANK_SUMMARY : 0);
}

/* The last rank that a cut removes from a file. */
static int64_t limit_cut(const struct size_pass *work,
                         const struct aged_file *file, int64_t cut) {
    cut -= rank_offset(file);
    return cut < work->recent_rank ? cut : work->recent_rank - 1;
}

/* ---- choosing the days -------------------------------------------------- */

static int add_saving(struct size_pass *work, const struct ranked_file *file,
                      int64_t rank, uint64_t size) {
    const struct day_saving saving = {
        rank + rank_offset(file->aged), size, work->stream,
        catalog_is_segment(file->aged->stored), file->first != file->last};

    return rank < work->recent_rank ? ARRAY_PUSH(&work->savings, saving)
                                    : QRES_OK;
}

/* Counts the rows of the first ranks. */
static void count_ranks(struct ranked_file *file, struct u64_array *counts) {
    struct series_cursor *cursor =
        rank_cursor_open(&file->reader, &file->damage);
    const struct series_key *key;
    const struct series_run *run;

    while ((key = series_cursor_key(cursor)) != NULL) {
        const struct rank_rule rule = ranked_file_rule(file, key);

        while ((run = series_cursor_run(cursor)) != NULL) {
            for (size_t row = run->first; row < run->end; row++) {
                size_t at = (size_t)(rank_of_row(rule, run->times_ns[row]) -
                                     file->first);

                counts->items[at < counts->count ? at : counts->count - 1]++;
            }
        }
    }
    series_cursor_close(cursor);
}

/* Divides the bytes of a segment among its days, by their numbers of rows. */
static int add_daily_savings(struct size_pass *work, struct ranked_file *file,
                             int64_t last_rank, uint64_t *saved) {
    double size = (double)file->aged->size;
    double row_size =
        (size - (double)file->reader.summary_size - FRAMING_SIZE) /
        ((double)file->reader.summary.table_row_count + 1);
    double freed = -size / TRIM_MARGIN_DIVISOR;
    struct u64_array counts = {0}; /* the last has all later rows */
    int result = QRES_OK;

    RETURN_IF_ERROR(ARRAY_PAD(&counts, (size_t)(last_rank - file->first) + 2));
    count_ranks(file, &counts);
    for (size_t i = 0; i + 1 < counts.count && result == QRES_OK; i++) {
        if (counts.items[i] != 0) {
            uint64_t before = *saved;

            freed += row_size * (double)counts.items[i];
            *saved = freed > 0 ? (uint64_t)freed : 0;
            result = add_saving(work, file, file->first + (int64_t)i,
                                *saved - before);
        }
    }
    ARRAY_FREE(&counts);
    return result;
}

/* Maintenance is about to free the space of a dropped measurement. */
static bool is_dropped_segment(const struct aged_file *file) {
    return catalog_is_segment(file->stored) &&
           segment_deleted_part(&file->catalog->segments,
                                &file->stored->extent) == DELETED_ALL;
}

static int add_file_savings(struct size_pass *work, struct aged_file *aged,
                            struct ranked_file *file) {
    int64_t last_rank = limit_cut(work, aged, work->last_rank);
    uint64_t saved = 0;

    if (is_dropped_segment(aged)) {
        return QRES_OK;
    }
    work->pass.result->bytes += aged->size;
    last_rank = last_rank < file->last ? last_rank : file->last - 1;
    if (file->damage.result != QRES_OK) {
        saved = aged->size;
        RETURN_IF_ERROR(add_saving(work, file, file->first, saved));
    } else if (file->first <= last_rank) {
        RETURN_IF_ERROR(add_daily_savings(work, file, last_rank, &saved));
    }
    return add_saving(work, file, file->last, aged->size - saved);
}

/* Compaction may replace segments meanwhile. */
static int add_stream_savings(struct size_pass *work, struct fault *fault) {
    uint64_t size = work->pass.result->bytes;
    size_t count = work->savings.count;
    int result = QRES_E_FOUND;

    for (unsigned i = 0; i < LISTING_TRIES && result == QRES_E_FOUND; i++) {
        work->pass.result->bytes = size;
        work->savings.count = count;
        result = visit_ranked_files(work, add_file_savings, fault);
    }
    /* The stream is too busy, and waits for the next pass. */
    if (result == QRES_E_FOUND) {
        work->pass.result->bytes = size;
        work->savings.count = count;
        return fault->result;
    }
    return fault_code(fault, result);
}

static int compare_savings(const void *left, const void *right) {
    const struct day_saving *a = left;
    const struct day_saving *b = right;

    if (a->rank != b->rank) {
        return a->rank < b->rank ? -1 : 1;
    }
    return a->is_segment != b->is_segment
               ? a->is_segment - b->is_segment
               : (a->stream > b->stream) - (a->stream < b->stream);
}

static int list_savings(struct size_pass *work, struct fault *fault) {
    const struct retention_pass *pass = &work->pass;

    RETURN_IF_ERROR(
        fault_code(fault, ARRAY_PAD(&work->cuts, pass->catalogs.count)));
    RETURN_IF_ERROR(fault_code(
        fault, ARRAY_PAD(&work->doubtful_days, pass->catalogs.count)));
    pass->result->bytes = work->savings.count = 0;
    for (work->stream = 0; work->stream < work->cuts.count; work->stream++) {
        work->cuts.items[work->stream] = RANK_NONE;
        RETURN_IF_ERROR(add_stream_savings(work, fault));
    }
    return QRES_OK;
}

/* Divides the segments up to `last_rank` into days, and then updates it. */
static int choose_cuts(struct size_pass *work, struct fault *fault) {
    const struct retention_pass *pass = &work->pass;
    uint64_t size;

    RETURN_IF_ERROR(list_savings(work, fault));
    ARRAY_SORT(&work->savings, compare_savings);
    /* Rows that arrive during the pass may be an import without a group. */
    size = pass->result->bytes < work->grouped_size ? pass->result->bytes
                                                    : work->grouped_size;
    work->last_rank = RANK_NONE;
    for (size_t i = 0; i < work->savings.count; i++) {
        const struct day_saving *saving = &work->savings.items[i];

        /* Streams that are trimmed begin on the same day afterwards. */
        if (size > pass->limits->bytes ||
            (saving->is_trim && saving->rank == work->last_rank)) {
            work->cuts.items[saving->stream] = work->last_rank = saving->rank;
            size -= saving->size;
        }
    }
    pass->result->has_recent_excess = size > pass->limits->bytes;
    /* A segment that reaches today has no saving until it is divided. */
    if (pass->result->has_recent_excess) {
        work->last_rank = work->recent_rank + RANK_UNSENT + RANK_SUMMARY;
    }
    return QRES_OK;
}

/* ---- removing them ------------------------------------------------------ */

static int cut_file(struct size_pass *work, struct aged_file *aged,
                    struct ranked_file *file) {
    struct retention_pass *pass = &work->pass;
    const struct retention *limits = pass->limits;
    int64_t rank = limit_cut(work, aged, work->cuts.items[work->stream]);
    struct fault own = file->damage;

    /* Yesterday's short import may still turn out to be a wrong clock. */
    if (file->first > rank ||
        (file->has_short_import &&
         rank_of_day(aged->stored->extent.arrival_day) + 1 ==
             work->recent_rank)) {
        return QRES_OK;
    }
    if (aged->stored->extent.arrival_day >= pass->recent_day) {
        pass->result->has_recent_excess = true;
        if (file->has_import && file->first < work->imported_day) {
            work->imported_day = file->first;
        }
    } else if (file->last <= rank) {
        /* A trimmed segment has no rollup until the next maintenance. */
        (void)retention_expire(
            pass, aged, limits->has_maintenance_run && !work->was_trimmed);
    } else if (!work->was_trimmed && !*limits->is_cancelled) {
        work->is_trimmed |=
            own.result == QRES_OK && retention_trim(pass, file, rank, &own);
        work->failure = own.result != QRES_OK ? own : work->failure;
    }
    return QRES_OK;
}

/* The files are listed again under the lock. */
static void cut_locked_stream(struct size_pass *work) {
    struct retention_pass *pass = &work->pass;
    const struct stream_catalog *catalog = &pass->catalogs.items[work->stream];

    work->failure = (struct fault){0};
    if (catalog->segments.count != 0) {
        (void)retention_pass_lock(pass, catalog->stream, true);
    }
    (void)fault_code(&work->failure,
                     visit_ranked_files(work, cut_file, &work->failure));
    retention_pass_unlock(pass);
}

static void cut_stream(struct size_pass *work, struct fault *fault) {
    const struct retention_pass *pass = &work->pass;
    const char *stream = pass->streams.names.items[work->stream];
    const char *line = STATE_PATH("%s %s", pass->date, stream);

    work->was_trimmed = work->is_trimmed = false;
    for (size_t i = 0; i < work->trims.count; i++) {
        work->was_trimmed |= strcmp(work->trims.items[i], line) == 0;
    }
    cut_locked_stream(work);
    if (work->failure.result == QRES_E_IO &&
        space_reserve_is_needed(pass->state)) {
        const struct space_loan loan = space_reserve_borrow(pass->state);

        cut_locked_stream(work);
        space_reserve_return(loan);
    }
    if (work->failure.result != QRES_OK) {
        (void)fault_set(fault, work->failure.result, "%s: %s", stream,
                        work->failure.reason);
    } else if (work->is_trimmed) {
        (void)fault_code(fault, string_array_add(&work->trims, line));
    }
}

static void add_late_stream(const struct size_pass *work,
                            struct late_streams *streams, int64_t day) {
    const char *name = work->pass.streams.names.items[work->stream];

    if (day <= work->last_rank && streams->count++ == 0) {
        memcpy(streams->first, name, strlen(name) + 1);
        streams->day = rank_to_day(day);
    }
}

/* Losing the record only permits another trim. */
static void cut_streams(struct size_pass *work, struct fault *fault) {
    const char *path = STATE_PATH(TRIMS_PATH, work->pass.state);
    struct string_array *trims = &work->trims;
    size_t count;

    (void)checked_lines_read(path, trims, &(struct fault){0});
    if (trims->count != 0 &&
        strncmp(trims->items[0], work->pass.date, ARCHIVE_DAY_SIZE - 1) != 0) {
        string_array_free(trims);
    }
    count = trims->count;
    for (work->stream = 0; work->stream < work->cuts.count; work->stream++) {
        work->imported_day = INT64_MAX;
        if (work->cuts.items[work->stream] != RANK_NONE) {
            cut_stream(work, fault);
        }
        add_late_stream(work, &work->pass.result->imported, work->imported_day);
        add_late_stream(work, &work->pass.result->spared,
                        work->doubtful_days.items[work->stream]);
    }
    if (trims->count != count) {
        (void)checked_lines_write(path, trims, false, &(struct fault){0});
    }
}

static int fit_by_timestamp(const char *state, const struct retention *limits,
                            struct retention_result *result,
                            struct fault *fault) {
    struct size_pass work = {
        .pass = {.state = state, .limits = limits, .result = result},
        .groups.size_limit = limits->bytes,
        .last_rank = RANK_NONE};
    int error = retention_pass_begin(&work.pass, fault);

    work.pass.is_for_size = true;
    work.recent_rank = rank_of_day(work.pass.recent_day);
    if (error == QRES_OK) {
        error = list_savings(&work, fault);
        work.has_groups = true;
        work.grouped_size = result->bytes;
    }
    /* The first round, with whole files, limits what the second decodes. */
    for (unsigned i = 0; i < 2 && error == QRES_OK; i++) {
        error = choose_cuts(&work, fault);
    }
    if (error == QRES_OK) {
        cut_streams(&work, fault);
    }
    retention_pass_end(&work.pass);
    ARRAY_FREE(&work.savings);
    ARRAY_FREE(&work.cuts);
    ARRAY_FREE(&work.doubtful_days);
    ARRAY_FREE(&work.groups.all);
    string_array_free(&work.trims);
    return fault->result;
}

/* ---- whole files, in their order of arrival ----------------------------- */

static uint64_t rank_whole_file(const struct aged_file *file) {
    return (uint64_t)file->is_spared << 63 | (uint64_t)file->is_summary << 62 |
           (uint64_t)file->day << 32 |
           (catalog_is_segment(file->stored) ? UINT32_MAX
                                             : file->stored->extent.first_day);
}

static int compare_whole_files(const void *left, const void *right) {
    const struct aged_file *a = left;
    const struct aged_file *b = right;

    if (rank_whole_file(a) != rank_whole_file(b)) {
        return rank_whole_file(a) < rank_whole_file(b) ? -1 : 1;
    }
    return a->catalog != b->catalog ? (int)(a->catalog - b->catalog)
                                    : (int)(a->stored - b->stored);
}

/* Reduces the files of the pass to those that must be deleted. */
static void choose_whole_files(struct retention_pass *pass) {
    uint64_t size = 0;
    size_t count = 0;

    for (size_t i = 0; i < pass->files.count; i++) {
        struct aged_file file = pass->files.items[i];

        if (is_dropped_segment(&file)) {
            continue;
        }
        size += file.size;
        if (file.day < pass->recent_day) {
            file.is_spared = retention_is_needed(pass, &file);
            pass->files.items[count++] = file;
        }
    }
    pass->result->bytes = size;
    pass->files.count = count;
    ARRAY_SORT(&pass->files, compare_whole_files);
    for (count = 0; count < pass->files.count && size > pass->limits->bytes;
         count++) {
        size -= pass->files.items[count].size;
    }
    pass->files.count = count;
    pass->result->has_recent_excess = size > pass->limits->bytes;
}

static int fit_by_arrival(const char *state, const struct retention *limits,
                          struct retention_result *result,
                          struct fault *fault) {
    struct retention_pass pass = {.state = state,
                                  .limits = limits,
                                  .result = result,
                                  .is_for_size = true};
    int error = retention_pass_begin(&pass, fault);

    for (size_t i = 0; i < pass.catalogs.count && error == QRES_OK; i++) {
        error = retention_pass_list(&pass, i, fault);
    }
    if (error == QRES_OK) {
        choose_whole_files(&pass);
        retention_pass_sort(&pass);
    }
    for (size_t i = 0; i < pass.files.count && error == QRES_OK; i++) {
        const struct aged_file *file = &pass.files.items[i];

        if (catalog_is_segment(file->stored)) {
            (void)retention_pass_lock(&pass, file->catalog->stream, true);
        }
        (void)retention_expire(&pass, file, limits->has_maintenance_run);
    }
    retention_pass_end(&pass);
    return error;
}

int retention_fit(const char *state, const struct retention *limits,
                  struct retention_result *result, struct fault *fault) {
    return limits->is_by_arrival
               ? fit_by_arrival(state, limits, result, fault)
               : fit_by_timestamp(state, limits, result, fault);
}
