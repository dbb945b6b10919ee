/*
 * merge_compaction.c: joins the small files of each directory.
 *
 * Module: file/dataset. Spec: spec/inference.md 10.5.
 */
#include <string.h>

#include "base_json.h"
#include "merge_directory.h"
#include "qres/hash.h"
#include "wall_clock.h"

/* Bytes. They bound what a daily compaction or a later correction rewrites. */
#define SMALL_SIZE_MAX  (UINT64_C(4) << 20)
#define JOINED_SIZE_MAX (UINT64_C(16) << 20)
#define DAY_NS          (86400 * MERGE_SECOND_NS)

/* A query of a day decodes a whole row group; larger ones save little. */
#define JOINED_GROUP_ROWS 16384

/* The files of one directory so far, in the order of time. */
struct compaction_run {
    struct u32_array files; /* to be joined */
    uint64_t size;
    struct time_span earlier; /* of all files, also those that stay */
};

struct compaction {
    struct directory_merge *task;
    struct name_table directories;
    ARRAY(struct compaction_run) runs; /* [directories.count] */
    struct qres_buffer note;
    size_t joined_count;
    size_t result_count;
};

/* ---- dialects ----------------------------------------------------------- */

static uint32_t add_text(uint32_t sum, const char *text) {
    text = text != NULL ? text : "";
    return qres_crc32c(sum, (const uint8_t *)text, strlen(text) + 1);
}

/* The dialect includes the lines above the rows, of which one copy remains. */
static uint32_t checksum_text_table(const struct qres_file *file) {
    const struct printer *printer = &file->printer;
    const struct table_dialect dialect = files_dialect(file);
    uint32_t sum = qres_crc32c(dialect.date_order, printer->source.detail,
                               printer->source.detail_size);

    sum =
        qres_crc32c(sum, printer->source.rewrite, printer->source.rewrite_size);
    return add_text(add_text(sum, printer->types), printer->times.key.format);
}

/* Of a frame's note, only its attributes are lost if they differ. */
static uint32_t checksum_typed_table(const struct qres_file *file) {
    const char *note = file->info.note;
    uint32_t sum = add_text(0, json_member(note, "python") != NULL
                                   ? json_member(note, "attrs")
                                   : note);

    for (uint64_t i = 0; i < file->info.field_count; i++) {
        const struct qres_field *field = &file->fields[i];
        const struct batch_type type = batch_type_of(field, &file->types[i]);
        char name[BATCH_TYPE_NAME_SIZE];

        sum =
            add_text(add_text(sum, field->name), batch_type_name(&type, name));
        sum = add_text(add_text(sum, field->zone), field->unit);
    }
    return sum;
}

uint32_t merge_checksum_dialect(const struct qres_file *file) {
    const struct source_format *source = &file->printer.source;

    /* The text of the last two depends on what precedes it. */
    if (file->is_foreign || file->qres.size >= SMALL_SIZE_MAX ||
        source_has_layouts(source) || source_is_json_array(source)) {
        return 0;
    }
    return 1 | (source->kind == SOURCE_TYPED ? checksum_typed_table(file)
                                             : checksum_text_table(file));
}

/* ---- one joined file ---------------------------------------------------- */

/* FIRST--LAST.qres, also if either of the two has such a name. */
static const char *name_result(struct merge_job *merge, const char *first,
                               const char *last) {
    const char *mark = strstr(platform_base_name(first), COMPACTED_MARK);
    size_t size =
        mark != NULL ? (size_t)(mark - first) : strlen(first) - strlen(".qres");
    char path[STATE_PATH_SIZE];

    last = platform_base_name(last);
    mark = strstr(last, COMPACTED_MARK);
    (void)state_path(path, "%.*s" COMPACTED_MARK "%s", (int)size, first,
                     mark != NULL ? mark + strlen(COMPACTED_MARK) : last);
    return batch_schema_keep(&merge->keys, path, strlen(path));
}

/* An empty file of the journal removes its counterpart. */
static int add_entry(struct directory_merge *task, const char *path,
                     struct journal_entry entry) {
    struct merge_job *merge = task->merge;
    char source[STATE_PATH_SIZE];

    RETURN_IF_ERROR(directory_check_place(merge, path, entry.before.size == 0));
    merge->result.changed_files++;
    merge->result.size += entry.after.size - entry.before.size;
    if (merge->request.plan.is_dry_run != 0) {
        return QRES_OK;
    }
    entry.effect.action = QRES_CHANGE_COMPACT;
    entry.effect.first_s = 1;
    if (entry.after.size == 0) {
        RETURN_IF_ERROR(state_file_mark(
            journal_next_path(source, &task->journal), &merge->fault));
    }
    return journal_add(&task->journal, path + strlen(merge->root), entry);
}

static int take_file(struct compaction *compaction, uint32_t index) {
    struct directory_merge *task = compaction->task;
    struct merge_member *member = &task->routes.files.items[index].member;
    struct fault *fault = &task->merge->fault;
    struct journal_entry entry = {0};
    struct qres_file *file = NULL;
    int result;

    task->merge->blamed = member->path;
    RETURN_IF_ERROR(qres_dataset_file(task->dataset, index, &file, NULL));
    result = sources_collect(file, platform_base_name(member->path), true,
                             &compaction->note, fault);
    result = result == QRES_OK
                 ? version_stamp(&file->qres, &entry.before, fault)
                 : result;
    qres_file_close(file);
    RETURN_IF_ERROR(result);
    RETURN_IF_ERROR(add_entry(task, member->path, entry));
    return directory_add_member(task, member);
}

static int join_files(struct compaction *compaction,
                      const struct u32_array *files) {
    struct directory_merge *task = compaction->task;
    struct merge_job *merge = task->merge;
    const struct routed_file *all = task->routes.files.items;
    const char *path =
        name_result(merge, all[files->items[0]].member.path,
                    all[files->items[files->count - 1]].member.path);
    struct qres_merge_plan plan = merge->request.plan;
    struct merge_share share = {.sources = &compaction->note};
    struct merge_job *part = NULL;
    char output[STATE_PATH_SIZE];
    int result;

    RETURN_IF_ERROR(path != NULL ? QRES_OK : QRES_E_MEMORY);
    compaction->note.size = 0;
    for (size_t i = 0; i < files->count; i++) {
        RETURN_IF_ERROR(take_file(compaction, files->items[i]));
    }
    if (task->journal.root != NULL) {
        share.output = journal_next_path(output, &task->journal);
    }
    plan.replaces = 1; /* all rows stay, even if they repeat or lack a time */
    plan.partitioning = QRES_PARTITIONS_NONE;
    plan.deletion = NULL;
    result = directory_open_part(task, &share, plan, &part);
    if (result == QRES_OK && share.output != NULL) {
        result = output_commit(&part->out, &merge->fault);
    }
    if (result == QRES_OK) {
        result =
            add_entry(task, path, (struct journal_entry){.after = part->stamp});
    }
    merge_close(part);
    compaction->joined_count += files->count;
    compaction->result_count++;
    return result;
}

/* ---- choosing the files ------------------------------------------------- */

static int end_run(struct compaction *compaction, struct compaction_run *run) {
    RETURN_IF_ERROR(run->files.count > 1 ? join_files(compaction, &run->files)
                                         : QRES_OK);
    run->files.count = run->size = 0;
    return QRES_OK;
}

/* Consecutive files may share the timestamp at their edge. */
static bool overlaps_earlier(const struct time_span *earlier,
                             const struct time_span *span) {
    int64_t end = qres_moment_utc(&earlier->last);

    return earlier->known != 0 && (qres_moment_utc(&span->first) < end ||
                                   qres_moment_utc(&span->last) == end);
}

/* A logger or `compress -r` may still extend such a file. */
static bool is_recent(const struct time_span *span) {
    int64_t last_ns = qres_moment_utc(&span->last);

    return last_ns > wall_clock_ns() - DAY_NS &&
           last_ns - DAY_NS < wall_clock_ns();
}

static int visit_file(struct compaction *compaction, uint32_t index) {
    const struct routed_file *all = compaction->task->routes.files.items;
    const struct routed_file *file = &all[index];
    const char *path = file->member.path;
    uint32_t number = name_table_add(
        &compaction->directories,
        qres_cell_of(
            STATE_PATH("%.*s.", (int)(platform_base_name(path) - path), path)));
    struct compaction_run *run;
    bool overlaps;

    RETURN_IF_ERROR(number != NAME_NONE
                        ? ARRAY_PAD(&compaction->runs, (size_t)number + 1)
                        : QRES_E_MEMORY);
    run = &compaction->runs.items[number];
    overlaps = overlaps_earlier(&run->earlier, &file->span);
    time_span_unite(&run->earlier, &file->span);
    /* Both may be of other sensors, which only their names tell apart. */
    run->files.count -= overlaps && run->files.count != 0;
    if (overlaps || file->dialect == 0 || is_recent(&file->span)) {
        return end_run(compaction, run);
    }
    if (run->files.count != 0 &&
        (file->dialect != all[run->files.items[0]].dialect ||
         run->size + file->size > JOINED_SIZE_MAX)) {
        RETURN_IF_ERROR(end_run(compaction, run));
    }
    run->size += file->size;
    return ARRAY_PUSH(&run->files, index);
}

static int compact_files(struct compaction *compaction) {
    const struct routes *routes = &compaction->task->routes;
    struct merge_job *merge = compaction->task->merge;
    size_t kept;

    for (size_t i = 0; i < routes->by_time.count; i++) {
        uint32_t index = routes->by_time.items[i];

        RETURN_IF_ERROR(routes->files.items[index].span.known != 0
                            ? visit_file(compaction, index)
                            : QRES_OK);
    }
    for (size_t i = 0; i < compaction->runs.count; i++) {
        RETURN_IF_ERROR(end_run(compaction, &compaction->runs.items[i]));
    }
    merge->blamed = merge->target;
    kept = routes->files.count - compaction->joined_count;
    if (kept != 0 && merge->request.is_command) {
        RETURN_IF_ERROR(merge_notice(
            merge,
            "left %zu file%s as is: large, recent, without timestamps, "
            "overlapping another, or without a neighbour of the same dialect",
            kept, kept == 1 ? "" : "s"));
    }
    if (compaction->joined_count == 0 ||
        !(merge->request.is_command || merge->request.plan.is_dry_run != 0)) {
        return QRES_OK;
    }
    return merge_notice(merge,
                        "joined %zu files into %zu; the original files can "
                        "then no longer be restored singly",
                        compaction->joined_count, compaction->result_count);
}

int directory_compact(struct directory_merge *task) {
    struct merge_request *request = &task->merge->request;
    struct compaction compaction = {.task = task};
    int result;

    if (request->group_rows == 0) {
        request->group_rows = JOINED_GROUP_ROWS;
    }
    result = compact_files(&compaction);
    for (size_t i = 0; i < compaction.runs.count; i++) {
        ARRAY_FREE(&compaction.runs.items[i].files);
    }
    ARRAY_FREE(&compaction.runs);
    name_table_free(&compaction.directories);
    qres_buffer_free(&compaction.note);
    return result;
}
