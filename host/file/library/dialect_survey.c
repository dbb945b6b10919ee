/*
 * dialect_survey.c: the dialect that the files of a directory have in common.
 *
 * Module: file/library. Rules: spec/inference.md 7.1.
 */
#include "dialect_survey.h"

#include <stdlib.h>
#include <string.h>

#include "directories.h"
#include "file_library_private.h"
#include "header_cache.h"
#include "open_file.h"
#include "output_name.h"
#include "qres/hash.h"
#include "wall_clock.h"

#define TEXT_EXTENSIONS ".csv .tsv .txt .dat .log .jsonl .ndjson .json .gz"
/* Limits of DIALECT_USUAL_MARK, which ordinary tables ask. */
#define USUAL_FILES_MAX 16
#define USUAL_SIZE_MAX  65536
/* In a larger directory, files count as unchanged while its entries are. */
#define RECHECKED_MAX 256
/* The time of a directory's last change may be this coarse. */
#define STAMP_STEP_S 2
#define CACHE_COUNT  4

/* Columns by their cells, a bit each. */
struct column_marks {
    uint64_t thousands; /* 25.212 */
    uint64_t commas;    /* 20,3 */
    uint64_t both;      /* 1.237,5 */
    uint64_t hundreds;  /* 950, unless commas delimit the table */
    uint64_t points;    /* 20.3; all columns if the file stores that mark */
};

/* What one file shows. */
struct witness {
    uint64_t stamp; /* of the file when it was examined; 0: never */
    uint32_t header;
    bool is_examined[DIALECT_USUAL_MARK + 1]; /* by question */
    bool has_both_marks;
    struct table_dialect dialect;
    struct date_spans spans;
    struct column_marks columns;
};

struct survey {
    uint64_t key;   /* of the directory's path */
    uint64_t stamp; /* of the directory when it was listed */
    int64_t listed_s;
    struct string_array paths;
    struct witness *witnesses; /* [paths.count] */
};

/* What the files with one header row show together. */
struct tally {
    enum dialect_question question;
    uint32_t header;
    uint8_t value;
    bool has_conflict;
    bool has_doubt; /* a file may have decimal commas */
    ARRAY(struct date_spans) spans;
    struct column_marks columns;
};

/*
 * A program may open every file of a directory singly, so the latest surveys
 * are kept. A thread owns one while it uses it. The stamps show what has to be
 * examined again.
 */
static _Atomic(struct survey *) cache[CACHE_COUNT];

static uint64_t mix_key(uint64_t key, uint64_t value) {
    key = (key ^ value) * UINT64_C(0x9E3779B97F4A7C15);
    return key ^ key >> 32;
}

static uint64_t stamp_of(const struct platform_status *status) {
    return mix_key(mix_key(mix_key(status->inode, status->size),
                           (uint64_t)status->changed.seconds),
                   status->device << 32 | status->changed.nanoseconds) |
           1;
}

/* ---- one file ----------------------------------------------------------- */

/* Between commas, only quoted cells can dispute the decimal point. */
static bool may_lack_points(const struct file_meanings *meanings) {
    const struct qres_marks *marks = &meanings->known.marks;
    bool has_commas = marks->commas || marks->flags;

    for (uint32_t i = 0; i < meanings->count; i++) {
        has_commas |= meanings->known.counts[i].count[COUNT_COMMA_3] != 0;
    }
    return has_commas;
}

static void examine_marks(struct witness *witness, struct table_groups *groups,
                          const struct qres_prior *prior) {
    struct table_dialect stored =
        table_dialect_at(&groups->in, groups->index.dialect_offset);
    struct column_marks *columns = &witness->columns;
    struct file_meanings meanings = {0};
    const struct qres_marks *marks = &meanings.known.marks;
    bool by_commas = groups->table.dialect.separator == ',';
    uint8_t mark;

    /* A thorough count decodes the columns, which the shapes may spare. */
    if (by_commas) {
        (void)file_meanings_read(&meanings, &groups->in, prior,
                                 &(struct fault){0});
    }
    if (!by_commas || may_lack_points(&meanings)) {
        file_meanings_close(&meanings);
        (void)file_meanings_read_marked(&meanings, &groups->in, prior, 0,
                                        &(struct fault){0});
    }
    mark = stored.mark != 0 ? stored.mark : qres_marks_shown(marks);
    witness->dialect.mark = mark == 0 && marks->flags ? DIALECT_DISPUTED : mark;
    witness->has_both_marks = mark == 0 && marks->points;
    columns->points = stored.mark == '.' ? UINT64_MAX : 0;
    for (uint32_t i = 0; i < meanings.count; i++) {
        const uint64_t *count = meanings.known.counts[i].count;

        columns->thousands |= (uint64_t)(count[COUNT_POINT_3] != 0) << i % 64;
        columns->commas |= (uint64_t)(count[COUNT_COMMA] != 0) << i % 64;
        columns->both |= (uint64_t)(count[COUNT_GROUPED] != 0) << i % 64;
        columns->points |= (uint64_t)(count[COUNT_POINT] != 0) << i % 64;
        if (count[COUNT_HUNDREDS] != 0 && marks->separator != ',') {
            columns->hundreds |= UINT64_C(1) << i % 64;
        }
    }
    file_meanings_close(&meanings);
}

static void examine_table(struct witness *witness, const struct tally *tally,
                          const struct qres_file *file) {
    struct fault ignored = {0};
    struct table_groups groups;

    if (table_groups_open(&groups, &file->qres, &file->prior.prior, &ignored) !=
        QRES_OK) {
        table_groups_close(&groups);
        return;
    }
    witness->header = table_dialect_header(&groups.table.dialect);
    if (witness->header != tally->header) {
        /* It may be asked about later. */
    } else if (tally->question == DIALECT_DATE_ORDER) {
        witness->dialect.date_order =
            time_columns_witness(&groups, &witness->spans);
    } else {
        examine_marks(witness, &groups, &file->prior.prior);
    }
    table_groups_close(&groups);
}

/* Spares the conversion of an unrelated text, or of one with usual numbers. */
static uint32_t find_text_header(const char *path,
                                 const struct qres_options *options,
                                 bool *is_usual) {
    struct fault fault = {0};
    struct qres_file *file = files_begin(path, options, &fault);
    uint32_t header = 0;

    if (fault.result == QRES_OK) {
        const struct input_choice choice =
            files_hints_choice(&file->hints, &file->in);
        struct compress_job job = {.pack.in = &file->in};

        if (compress_job_open(&job, &choice, &fault) == QRES_OK) {
            struct qres_cell start = {job.pack.before, job.pack.before_size};

            header = table_dialect_header(&job.head.dialect);
            *is_usual =
                job.head.dialect.separator == ',' && !qres_cell_has(start, '"');
        }
        compress_job_close(&job);
    }
    qres_file_close(file);
    return header;
}

static void examine_path(struct witness *witness, const struct tally *tally,
                         const struct dialect_scope *scope, const char *path) {
    static const struct header_cache none;
    const struct files_access access = {.load_size_max = USUAL_SIZE_MAX,
                                        .earlier = &none};
    bool is_text = !path_has_extension(path, ".qres");
    const struct qres_options options = {
        .hints = is_text ? &scope->hints : NULL, .prior = scope->prior};
    struct fault ignored = {0};
    bool is_usual = false;

    witness->header =
        is_text ? find_text_header(path, &options, &is_usual) : tally->header;
    if (witness->header == tally->header &&
        !(is_usual && tally->question == DIALECT_USUAL_MARK)) {
        struct qres_file *file =
            files_open_member(path, &options, &access, &ignored);

        witness->header = 0;
        if (ignored.result == QRES_OK) {
            examine_table(witness, tally, file);
        }
        qres_file_close(file);
    }
    witness->is_examined[tally->question] = witness->header == tally->header;
}

/* Brings the witness up to date. Returns whether it has the header row. */
static bool call_witness(struct witness *witness, const struct tally *tally,
                         const struct dialect_scope *scope, const char *path) {
    struct platform_status status;
    bool is_new;

    if (platform_stat(path, &status) != 0 || status.kind != PLATFORM_REGULAR ||
        (tally->question == DIALECT_USUAL_MARK &&
         status.size > USUAL_SIZE_MAX) ||
        (scope->authorize != NULL &&
         scope->authorize(scope->context, path) != 0)) {
        *witness = (struct witness){0};
        return false;
    }
    is_new = witness->stamp != stamp_of(&status);
    if (is_new) {
        *witness = (struct witness){.stamp = stamp_of(&status)};
    }
    if (is_new || (witness->header == tally->header &&
                   !witness->is_examined[tally->question])) {
        examine_path(witness, tally, scope, path);
    }
    return witness->header == tally->header;
}

/* ---- many files --------------------------------------------------------- */

static void count_witness(struct tally *tally, const struct witness *witness) {
    bool asks_order = tally->question == DIALECT_DATE_ORDER;
    uint8_t own =
        asks_order ? witness->dialect.date_order : witness->dialect.mark;

    tally->columns.thousands |= witness->columns.thousands;
    tally->columns.commas |= witness->columns.commas;
    tally->columns.both |= witness->columns.both;
    tally->columns.hundreds |= witness->columns.hundreds;
    tally->columns.points |= witness->columns.points;
    tally->has_conflict |= !asks_order && witness->has_both_marks;
    if (own == DIALECT_DISPUTED) {
        tally->has_doubt = true;
    } else if (own != 0) {
        tally->has_conflict |= tally->value != 0 && tally->value != own;
        tally->value = own;
    }
    if (asks_order && witness->spans.orders != 0) {
        struct date_spans spans = witness->spans;

        spans.is_decided = own != 0;
        tally->has_conflict |= ARRAY_PUSH(&tally->spans, spans) != QRES_OK;
    }
}

static uint8_t judge_tally(const struct tally *tally) {
    const struct column_marks *columns = &tally->columns;
    /* As within one file, 25.212 among 20,3 may have another decimal mark, and
     * 1.020 among 950 may be thousands. */
    uint64_t doubtful = tally->value == ','
                            ? columns->commas & ~columns->both
                            : columns->hundreds & ~columns->points;

    if (tally->question == DIALECT_DATE_ORDER) {
        return tally->has_conflict
                   ? QRES_ORDER_NONE
                   : date_spans_judge(tally->spans.items, tally->spans.count,
                                      tally->value);
    }
    if (tally->value == 0) {
        return tally->has_conflict || tally->has_doubt ? DIALECT_DISPUTED : 0;
    }
    return tally->has_conflict || (columns->thousands & doubtful) != 0
               ? DIALECT_DISPUTED
               : tally->value;
}

static void free_survey(struct survey *survey) {
    if (survey != NULL) {
        string_array_free(&survey->paths);
        free(survey->witnesses);
        free(survey);
    }
}

/* Keeps the witnesses of `old`, which may be NULL. Both lists are sorted. */
static struct survey *list_directory(const char *directory,
                                     const struct survey *now,
                                     struct survey *old) {
    struct survey *survey = calloc(1, sizeof *survey);

    if (survey != NULL &&
        path_match(directory, "*", &survey->paths) == QRES_OK) {
        survey->key = now->key;
        survey->stamp = now->stamp;
        survey->listed_s = now->listed_s;
        survey->witnesses =
            calloc(survey->paths.count + 1, sizeof *survey->witnesses);
    }
    if (survey == NULL || survey->witnesses == NULL) {
        free_survey(survey);
        survey = NULL;
    }
    for (size_t i = 0, k = 0; survey != NULL && old != NULL &&
                              i < survey->paths.count &&
                              k < old->paths.count;) {
        int order = strcmp(survey->paths.items[i], old->paths.items[k]);

        if (order == 0) {
            survey->witnesses[i] = old->witnesses[k];
        }
        i += order <= 0;
        k += order >= 0;
    }
    free_survey(old);
    return survey;
}

static void count_survey(struct tally *tally, struct survey *survey,
                         const struct dialect_scope *scope, bool is_current) {
    bool is_sampled = tally->question == DIALECT_USUAL_MARK;
    size_t step = is_sampled ? survey->paths.count / USUAL_FILES_MAX + 1 : 1;

    for (size_t i = 0; i < survey->paths.count; i += step) {
        const char *path = survey->paths.items[i];
        struct witness *witness = &survey->witnesses[i];
        bool is_known = is_current && witness->header == tally->header &&
                        witness->is_examined[tally->question];

        if (!path_has_extension(path, ".qres") &&
            (scope->input != NULL ||
             !path_has_extension(path, TEXT_EXTENSIONS))) {
            continue;
        }
        if (is_known || call_witness(witness, tally, scope, path)) {
            count_witness(tally, witness);
        }
    }
}

static size_t directory_size(const char *path) {
    return path != NULL ? (size_t)(platform_base_name(path) - path) : 0;
}

static void count_directory(struct tally *tally,
                            const struct dialect_scope *scope) {
    bool is_shared = scope->authorize == NULL && scope->prior == NULL &&
                     scope->hints.header == NULL && scope->hints.skip == 0 &&
                     scope->hints.encoding == NULL;
    char *directory = string_copy(scope->path, directory_size(scope->path));
    struct platform_status status;
    _Atomic(struct survey *) *slot;
    struct survey *survey;
    struct survey now;
    bool is_listed = false;
    bool is_current = false;

    if (directory == NULL ||
        platform_stat(directory[0] != '\0' ? directory : ".", &status) != 0) {
        free(directory);
        return;
    }
    now = (struct survey){
        .key = qres_crc32c(0, (const uint8_t *)directory, strlen(directory)),
        .stamp = stamp_of(&status),
        .listed_s = wall_clock_s()};
    slot = &cache[mix_key(status.inode, 0) % CACHE_COUNT];
    survey = is_shared ? atomic_exchange(slot, NULL) : NULL;
    if (survey != NULL && survey->key == now.key) {
        bool is_same = survey->stamp == now.stamp;
        bool is_large = survey->paths.count > RECHECKED_MAX;
        /* A writer changes the directory with every file. */
        bool is_recent = tally->question == DIALECT_USUAL_MARK &&
                         survey->listed_s == now.listed_s;

        is_current = is_large && is_same;
        is_listed = is_large ? is_same || is_recent
                             : is_same && survey->listed_s - STAMP_STEP_S >
                                              status.changed.seconds;
    }
    survey = is_listed ? survey : list_directory(directory, &now, survey);
    if (survey != NULL) {
        count_survey(tally, survey, scope, is_current);
    }
    free_survey(is_shared ? atomic_exchange(slot, survey) : survey);
    free(directory);
}

static void count_inputs(struct tally *tally,
                         const struct dialect_scope *scope) {
    size_t size = directory_size(scope->input);
    struct string_array paths = {0};

    if (scope->has_all_inputs) {
        struct dialect_scope source = *scope;

        source.path = scope->input;
        source.input = NULL;
        count_directory(tally, &source);
        return;
    }
    tally->has_conflict =
        (scope->list_inputs != NULL
             ? scope->list_inputs(scope->context, &paths)
             : string_array_add(&paths, scope->input)) != QRES_OK;
    for (size_t i = 0; i < paths.count; i++) {
        const char *path = paths.items[i];
        struct witness witness = {0};

        if (directory_size(path) == size &&
            strncmp(path, scope->input, size) == 0 &&
            call_witness(&witness, tally, scope, path)) {
            count_witness(tally, &witness);
        }
    }
    string_array_free(&paths);
}

static uint8_t find_answer(const struct dialect_scope *scope,
                           enum dialect_question question, uint32_t header) {
    struct tally tally = {.question = question, .header = header};
    uint8_t answer = 0;

    if (scope->input != NULL) {
        count_inputs(&tally, scope);
        answer = judge_tally(&tally);
    }
    if ((answer == 0 || answer == DIALECT_DISPUTED) && scope->path != NULL) {
        count_directory(&tally, scope);
        answer = judge_tally(&tally);
    }
    ARRAY_FREE(&tally.spans);
    return answer;
}

/* ---- answers ------------------------------------------------------------ */

void dialect_memo_open(struct dialect_memo *memo) {
    memset(memo, 0, sizeof *memo);
    platform_mutex_init(&memo->lock);
}

void dialect_memo_close(struct dialect_memo *memo) {
    platform_mutex_destroy(&memo->lock);
    ARRAY_FREE(&memo->answers);
}

static uint64_t mix_directory(uint64_t key, const char *path) {
    for (size_t i = directory_size(path); i != 0; i--) {
        key = mix_key(key, (uint8_t)path[i - 1]);
    }
    return mix_key(key, 0);
}

uint8_t dialect_survey(void *context, enum dialect_question question,
                       uint32_t header) {
    const struct dialect_scope *scope = context;
    struct dialect_memo *memo = scope->memo;
    struct dialect_answer answer = {
        .key = mix_directory(
            mix_directory(mix_key(header, (uint64_t)question << 32),
                          scope->path),
            scope->input)};
    size_t at;

    if (memo == NULL) {
        return find_answer(scope, question, header);
    }
    platform_mutex_lock(&memo->lock);
    at = memo->answers.count;
    while (at != 0 && memo->answers.items[at - 1].key != answer.key) {
        at--;
    }
    answer.value = at != 0 ? memo->answers.items[at - 1].value
                           : find_answer(scope, question, header);
    if (at == 0 && ARRAY_PUSH(&memo->answers, answer) != QRES_OK) {
        answer.value = 0; /* nothing would make the next answer the same */
    }
    platform_mutex_unlock(&memo->lock);
    return answer.value;
}
