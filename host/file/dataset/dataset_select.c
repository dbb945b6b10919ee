/*
 * dataset_select.c: which entries of a listing are read.
 *
 * Module: file/dataset. The rules are in spec/inference.md.
 */
#include "file_dataset_private.h"

#include <ctype.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "dataset_sources.h"
#include "directories.h"
#include "qres-files.h"
#include "dataset_select.h"
#include "output_name.h"
#include "format_table.h"

#define TEMPORARY_EXTENSIONS "~ .bak .tmp .temp .part .crdownload .qres-tail"
#define DOCUMENT_EXTENSIONS                                                    \
    ".lock .md .rst .pdf .png .jpg .jpeg .svg .py .pyc .sh .sql .ipynb .html " \
    ".qprior .ini .conf .cfg .toml .yaml .yml .md5 .swp .r .docx .sha256 "     \
    ".duckdb"
#define OTHER_TABLE_EXTENSIONS                                                 \
    COLUMNAR_EXTENSIONS " " PACKED_EXTENSIONS " .xlsx .gz .dat .txt .log"

/* The first copy of a table in this order is the one that is read. */
enum copy_rank { RANK_QRES, RANK_PLAIN, RANK_GZIP, RANK_BACKUP, RANK_FOREIGN };

struct listed_entry {
    const char *path;
    size_t index;
    size_t stem_size; /* equal stems are copies of one table */
    enum copy_rank rank;
    bool is_readable; /* a directory includes files with its extension */
};

ARRAY_STRUCT(entry_array, struct listed_entry);

/* ---- names -------------------------------------------------------------- */

static bool strip_extension(const char *path, size_t *size,
                            const char *extension) {
    size_t own = strlen(extension);

    if (*size <= own || strncasecmp(path + *size - own, extension, own) != 0) {
        return false;
    }
    *size -= own;
    return true;
}

const char *dataset_last_name(const char *path) {
    size_t size = strlen(path);

    size -= size != 0;
    while (size != 0 && !platform_is_separator(path[size - 1])) {
        size--;
    }
    return path + size;
}

/* `qres compress` makes a.qres of a.csv.gz, and a.tsv.qres of a.tsv. */
static struct listed_entry describe_entry(const char *path, size_t index) {
    static const char *const others[] = {".tsv", ".jsonl", ".ndjson"};
    struct listed_entry entry = {path, index, strlen(path), RANK_PLAIN, false};
    size_t *size = &entry.stem_size;
    const struct format_entry *format;
    bool is_backup = strip_extension(path, size, "~") ||
                     strip_extension(path, size, ".bak") ||
                     strip_extension(path, size, ".tmp") ||
                     strip_extension(path, size, ".part");

    if (strip_extension(path, size, ".qres")) {
        entry.rank = RANK_QRES;
    } else if (strip_extension(path, size, ".gz")) {
        entry.rank = RANK_GZIP;
    }
    format = format_of_name(path, *size);
    entry.is_readable = entry.rank == RANK_QRES;
    if (format != NULL && format->detect != NULL) {
        entry.is_readable = true;
        (void)strip_extension(path, size, format->extensions[0]);
    }
    for (size_t i = 0; i < sizeof others / sizeof *others; i++) {
        size_t kept = *size;

        entry.is_readable |= strip_extension(path, &kept, others[i]);
    }
    entry.rank = is_backup ? RANK_BACKUP : entry.rank;
    return entry;
}

/* Describes a.parquet and a.csv.xz as copies of a.csv that cannot be read. */
static struct listed_entry describe_listed(const char *path, size_t index) {
    struct listed_entry entry = describe_entry(path, index);
    char inner[DATASET_PATH_SIZE];

    if (path_has_extension(path, COLUMNAR_EXTENSIONS " " PACKED_EXTENSIONS)) {
        (void)snprintf(inner, sizeof inner, "%.*s",
                       (int)(strrchr(path, '.') - path), path);
        entry = describe_entry(inner, index);
        entry.path = path;
        entry.rank = RANK_FOREIGN;
    }
    return entry;
}

bool dataset_names_table(const char *path) {
    return describe_listed(path, 0).is_readable;
}

const char *dataset_skipped_remedy(const char *path) {
    if (describe_listed(path, 0).rank == RANK_FOREIGN) {
        return "move it, or convert it with `python -m qres convert`";
    }
    return dataset_names_table(path)
               ? "remove the underscore of its directory, or move it"
               : "compress it, move it, or select the files with a pattern";
}

/* Loggers use any extension, so only those of other content are listed. */
static bool may_name_table(const char *name) {
    if (path_has_extension(name,
                           TEMPORARY_EXTENSIONS " " DOCUMENT_EXTENSIONS)) {
        return false;
    }
    return describe_entry(name, 0).is_readable ||
           (strchr(name, '.') != NULL && strchr("~#_", name[0]) == NULL &&
            strncasecmp(name, "README", 6) != 0 &&
            strncasecmp(name, "LICENSE", 7) != 0);
}

/* Numbers and short suffixes, as in a.2.qres, are parts of ordinary names. */
bool dataset_may_be_side_file(const char *path) {
    char name[DATASET_PATH_SIZE];
    const char *dot;
    size_t size;

    (void)snprintf(name, sizeof name, "%s", dataset_last_name(path));
    size = strlen(name);
    if (!strip_extension(name, &size, ".qres")) {
        return false;
    }
    name[size] = '\0';
    dot = strrchr(name, '.');
    return dot != NULL && !describe_entry(name, 0).is_readable &&
           (dot[1] == '\0' || path_has_extension(name, ".json .data .nmea") ||
            (strlen(dot) == 4 && isalpha((uint8_t)dot[1])));
}

/* ---- subdirectories ----------------------------------------------------- */

/* See spec/series.md 3.1. */
static bool names_segment(const char *name) {
    size_t stem = strspn(name, "0123456789-_");
    const char *dash = stem > 18 ? strchr(name + 18, '-') : NULL;

    return dash != NULL && name[8] == '-' && name[17] == '_' &&
           strchr(dash, '_') != NULL && name[stem] == '.' &&
           strcmp(name + strlen(name) - strlen(".qres"), ".qres") == 0;
}

static bool names_daily_file(const char *name) {
    return strspn(name, "0123456789-") == 10 && name[4] == '-' &&
           strstr(name, ".qres") != NULL && name[10] == '.';
}

static bool contains_name(const char *path, bool (*matches)(const char *)) {
    struct dir_list list;
    const char *name;
    bool is_found = false;

    (void)dir_list_open(&list, path);
    while (!is_found && (name = dir_list_next(&list)) != NULL) {
        is_found = matches(name);
    }
    dir_list_close(&list);
    return is_found;
}

static bool is_two_below_archive(const char *path) {
    struct platform_status archive;
    struct platform_status above;
    char *paths[2];
    bool is_found;

    paths[0] = path_join(path, "../..");
    paths[1] = path_join(path, "../../../archive");
    is_found = paths[0] != NULL && paths[1] != NULL &&
               platform_stat(paths[0], &above) == 0 &&
               platform_stat(paths[1], &archive) == 0 &&
               above.device == archive.device && above.inode == archive.inode;
    free(paths[0]);
    free(paths[1]);
    return is_found;
}

/* The start of a path up to archive/STREAM/, if only one component follows. */
static size_t stream_prefix_size(const char *path) {
    const char *name = dataset_last_name(path);

    for (const char *at = path; (at = strstr(at, "/archive/")) != NULL; at++) {
        const char *slash = strchr(at + strlen("/archive/"), '/');

        if (slash != NULL && slash + 1 == name) {
            return (size_t)(name - path);
        }
    }
    return 0;
}

size_t dataset_stream_size(const char *remote_file) {
    return names_daily_file(dataset_last_name(remote_file))
               ? stream_prefix_size(remote_file)
               : 0;
}

bool dataset_is_segment(const char *path) {
    return names_segment(dataset_last_name(path));
}

/* New rows are only in the log, but their writer leaves its lock file here. */
static bool shows_tagged_rows(const char *name) {
    return names_segment(name) || strcmp(name, "record.lock") == 0;
}

bool dataset_has_tagged_rows(const char *path, const char *remote_file) {
    return remote_file != NULL ? shows_tagged_rows(remote_file)
                               : contains_name(path, shows_tagged_rows);
}

/*
 * A recorder keeps these beside the daily files in STATE/archive/STREAM. In a
 * stream that was copied elsewhere, the names of its segments tell.
 */
bool dataset_holds_series(const char *path, const char *remote_file) {
    if (strcmp(dataset_last_name(path), "series/") != 0) {
        return false;
    }
    if (remote_file != NULL) {
        return names_segment(remote_file) || stream_prefix_size(path) != 0;
    }
    return is_two_below_archive(path) || contains_name(path, names_segment);
}

bool dataset_is_plain_directory(const char *path) {
    return strchr(dataset_last_name(path), '=') == NULL &&
           !dataset_skips_directory(path, DATASET_HIDDEN);
}

bool dataset_is_in_stream(const char *path) {
    char *stream;
    bool is_found;

    if (dataset_holds_series(path, NULL)) {
        return true;
    }
    if (!dataset_is_plain_directory(path) || !is_two_below_archive(path)) {
        return false;
    }
    stream = path_join(path, "..");
    is_found = stream != NULL && contains_name(stream, names_daily_file);
    free(stream);
    return is_found;
}

bool dataset_skips_directory(const char *path, enum dataset_entry first) {
    return dataset_classify(dataset_last_name(path), 0) >= first;
}

/* Of a deletion in a day file (spec/deletion.md 3.2): DAY.qres.cuts or .N~ */
static bool belongs_to_deletion(const char *name) {
    const char *rest = strstr(name, ".qres.");

    if (rest == NULL) {
        return false;
    }
    rest += strlen(".qres.");
    return strcmp(rest, "cuts") == 0 ||
           strcmp(rest + strspn(rest, "0123456789"), "~") == 0;
}

/* ---- the rule ----------------------------------------------------------- */

/* `words` is delimited by spaces. A final star stands for any text. */
static bool is_one_of(const char *name, size_t size, const char *words) {
    while (*words != '\0') {
        size_t own = strcspn(words, " *");

        if ((words[own] == '*' ? size >= own : size == own) &&
            memcmp(name, words, own) == 0) {
            return true;
        }
        words += own + strspn(words + own, " *");
    }
    return false;
}

static enum dataset_entry classify_directory(const char *name, size_t size) {
    if (is_one_of(name, size,
                  ".qres-* hours-cache _temporary _spark_metadata _delta_log "
                  "_change_data _symlink_format_manifest __MACOSX")) {
        return DATASET_BOOKKEEPING;
    }
    if (is_one_of(name, size,
                  "lost+found .git .hg .svn .venv .ipynb_checkpoints "
                  "__pycache__")) {
        return DATASET_OTHER;
    }
    return name[0] == '.'                                      ? DATASET_HIDDEN
           : name[0] == '_' && memchr(name, '=', size) == NULL ? DATASET_SKIPPED
                                                               : DATASET_TABLE;
}

/* Of Spark, Hadoop, file managers and QRES itself. */
static bool is_bookkeeping_file(const char *name) {
    return is_one_of(name, strlen(name),
                     ".qres-* ._* .DS_Store Thumbs.db _SUCCESS _started_* "
                     "_committed_* _metadata _common_metadata") ||
           path_has_extension(name, ".crc _$folder$") ||
           belongs_to_deletion(name);
}

/* See docs/reference/state-directory.md. */
static bool describes_stream(const char *name) {
    return is_one_of(name, strlen(name),
                     "lock owner dialect time-zone time-columns repeated-times "
                     "sequence-*");
}

static enum dataset_entry classify_file(const char *name) {
    bool is_document =
        is_one_of(name, strlen(name),
                  "README* Readme* readme* LICENSE* License* "
                  "license* COPYING NOTICE AUTHORS CHANGELOG "
                  "VERSION Makefile Dockerfile MD5SUMS SHA256SUMS #*");

    if (is_bookkeeping_file(name)) {
        return DATASET_BOOKKEEPING;
    }
    if (name[0] == '.') {
        return describe_entry(name, 0).is_readable ||
                       path_has_extension(name, OTHER_TABLE_EXTENSIONS)
                   ? DATASET_HIDDEN
                   : DATASET_OTHER;
    }
    if (may_name_table(name)) {
        return DATASET_TABLE;
    }
    if (is_document || name[0] == '~' || describes_stream(name)) {
        return DATASET_OTHER;
    }
    if (path_has_extension(name, TEMPORARY_EXTENSIONS)) {
        return DATASET_HIDDEN;
    }
    return path_has_extension(name, DOCUMENT_EXTENSIONS) ? DATASET_OTHER
                                                         : DATASET_SKIPPED;
}

enum dataset_entry dataset_classify(const char *path, size_t root_size) {
    enum dataset_entry kind = DATASET_TABLE;

    for (const char *name = path + root_size; *name != '\0';) {
        size_t size = strcspn(name, "/");
        enum dataset_entry own = name[size] == '/'
                                     ? classify_directory(name, size)
                                     : classify_file(name);

        kind = own > kind ? own : kind;
        name += size + (name[size] == '/');
    }
    return kind;
}

/* ---- files of other tables ---------------------------------------------- */

bool dataset_lacks_header(const struct qres_file *file) {
    char name[24];
    bool is_numbered = file->printer.source.kind != SOURCE_TYPED;

    for (unsigned i = 0; is_numbered && i < file->info.field_count; i++) {
        (void)snprintf(name, sizeof name, "c%u", i);
        is_numbered = strcmp(file->fields[i].name, name) == 0;
    }
    return is_numbered;
}

/* The largest table, if possible one with timestamps; or NULL. */
static const struct dataset_file *
find_usual_file(const struct qres_dataset *dataset) {
    const struct dataset_file *usual = NULL;
    unsigned best = 0;
    uint64_t most = 0;

    for (size_t i = 0; i < dataset->files.count; i++) {
        const struct dataset_file *file = &dataset->files.items[i];
        uint64_t count = dataset_member_at(dataset, i).row_count;
        unsigned rank = 2u * (file->time_column != 0) + !file->may_be_side_file;

        if (count != 0 && !file->is_dropped &&
            (rank > best || (rank == best && count > most))) {
            usual = file;
            best = rank;
            most = count;
        }
    }
    return usual;
}

static uint32_t count_shared_columns(const struct dataset_file *file,
                                     const struct dataset_file *usual) {
    uint32_t count = 0;

    for (size_t i = 0; i < file->columns.count && i < usual->columns.count;
         i++) {
        count += file->columns.items[i] != 0 && usual->columns.items[i] != 0;
    }
    return count;
}

/* The timestamp column of the usual file, if this one lacks it; or NULL. */
static const char *find_missing_time(const struct qres_dataset *dataset,
                                     size_t index,
                                     const struct dataset_file *usual) {
    for (uint32_t i = 0; usual->time_column != 0 && i < usual->columns.count;
         i++) {
        if (usual->columns.items[i] == usual->time_column &&
            qres_dataset_column(dataset, index, i) < 0 &&
            dataset_path_value(dataset, index, i) == NULL) {
            return dataset->info.fields[i].name;
        }
    }
    return NULL;
}

static int check_table_part(struct qres_dataset *dataset, size_t index,
                            const struct dataset_file *usual,
                            struct fault *fault) {
    struct dataset_file *file = &dataset->files.items[index];
    uint64_t count = dataset_member_at(dataset, index).row_count;
    const char *time = find_missing_time(dataset, index, usual);
    const char *other = dataset_last_name(usual->path);
    uint64_t shared = count_shared_columns(file, usual);
    bool is_misplaced = (file->lacks_header || usual->lacks_header) &&
                        file->names_checksum != usual->names_checksum;
    /* A program may write some columns of a table into a file of their own. */
    bool is_part = file->is_typed && shared == file->field_count;

    if (count == 0 || file->is_dropped ||
        (!is_misplaced && (time == NULL || !file->is_listed || is_part))) {
        return QRES_OK;
    }
    file->is_dropped = true;
    /* A date in a file of settings does not make it a time series. */
    if (file->may_be_side_file && !usual->may_be_side_file &&
        (file->time_column == 0 || count == 1) &&
        (file->field_count == 1 || 2 * shared <= file->field_count)) {
        return QRES_OK;
    }
    /* Without rows, an export does not show where its header row is. */
    if (dataset_has_only_extras(dataset, index,
                                (size_t)(usual - dataset->files.items))) {
        return QRES_OK;
    }
    if (!is_misplaced) {
        return dataset_incomplete(
            dataset, file->path, fault,
            "lacks the timestamp column \"%.30s\" of %.40s; move it if it is "
            "another table, or name the files one by one",
            time, other);
    }
    return dataset_incomplete(
        dataset, file->path, fault,
        "its %llu columns cannot be matched with the %llu of %.40s, because %s "
        "no header row; add one, or read them separately",
        (unsigned long long)file->field_count,
        (unsigned long long)usual->field_count, other,
        !usual->lacks_header  ? "it has"
        : !file->lacks_header ? "that has"
                              : "they have");
}

int dataset_find_other_tables(struct qres_dataset *dataset,
                              struct fault *fault) {
    const struct dataset_file *usual = find_usual_file(dataset);

    for (size_t i = 0; usual != NULL && i < dataset->files.count; i++) {
        RETURN_IF_ERROR(check_table_part(dataset, i, usual, fault));
    }
    return QRES_OK;
}

/* ---- the selection ------------------------------------------------------ */

static int compare_stems(const struct listed_entry *a,
                         const struct listed_entry *b) {
    return a->stem_size != b->stem_size
               ? (a->stem_size > b->stem_size ? 1 : -1)
               : memcmp(a->path, b->path, a->stem_size);
}

static int compare_listed_entries(const void *left, const void *right) {
    const struct listed_entry *a = left;
    const struct listed_entry *b = right;
    int order = compare_stems(a, b);

    order = order != 0 ? order : (int)a->rank - (int)b->rank;
    order = order != 0 ? order : strcmp(a->path, b->path);
    return order != 0 ? order : (a->index > b->index) - (a->index < b->index);
}

/* Leaves in `entries` the files that may be tables, and drops the others. */
static int collect_entries(struct qres_dataset *dataset, size_t first,
                           enum dataset_origin origin,
                           struct entry_array *entries) {
    for (size_t i = first; i < dataset->files.count; i++) {
        struct dataset_file *file = &dataset->files.items[i];
        const char *name = dataset_last_name(file->path);
        bool is_in_directory = origin >= DATASET_DIRECTORY;
        struct listed_entry entry = is_in_directory
                                        ? describe_listed(file->path, i)
                                        : describe_entry(file->path, i);

        file->is_dropped |=
            (origin != DATASET_LIST && belongs_to_deletion(name)) ||
            (is_in_directory && classify_file(name) > DATASET_SKIPPED);
        file->is_skipped |=
            is_in_directory &&
            (!entry.is_readable || entry.rank == RANK_FOREIGN ||
             (origin == DATASET_DIRECTORY && entry.rank != RANK_QRES));
        if (!file->is_dropped) {
            RETURN_IF_ERROR(ARRAY_PUSH(entries, entry));
        }
    }
    return QRES_OK;
}

/* Drops one of two copies of a table, and sets `kept` to the other one. */
static int choose_copy(struct qres_dataset *dataset, struct dataset_file **kept,
                       struct dataset_file *copy, struct fault *fault) {
    const struct qres_options *options = &dataset->reporter.options;
    struct dataset_file *first = *kept;
    enum dataset_match match = dataset_match_copy(
        dataset_input_of(first), dataset_input_of(copy), options->prior);

    copy->is_skipped = false;
    if (match == DATASET_CONTINUED && options->only_qres == 0) {
        dataset->skips_repeats = true;
        *kept = copy;
        copy = first;
    } else if (match == DATASET_CONTINUED || match == DATASET_DIFFERENT) {
        copy->is_dropped = true;
        return dataset_incomplete(
            dataset, copy->path, fault,
            "differs from %.50s; remove the outdated copy, or rename one if "
            "they have different rows",
            dataset_last_name(first->path));
    }
    copy->is_dropped = true;
    return string_array_add(&dataset->copies, copy->path);
}

/* Drops a text whose .qres file has become part of a compacted one. */
static int drop_if_compacted(struct qres_dataset *dataset,
                             struct source_memo *memo,
                             const struct listed_entry *entry,
                             struct fault *fault) {
    struct dataset_file *file = &dataset->files.items[entry->index];
    struct source_record source;
    int found;

    if (entry->rank == RANK_QRES || !file->is_listed ||
        !dataset_is_local(&file->input)) {
        return QRES_OK;
    }
    found = sources_find(
        memo, STATE_PATH("%.*s.qres", (int)entry->stem_size, file->path),
        &source);
    if (found != 1 || !source.is_compacted) {
        return found < 0 ? found : QRES_OK;
    }
    file->is_dropped = true;
    if (source.is_text
            ? sources_match_text(source, file->path) == DATASET_IDENTICAL
            : !dataset_is_newer(file->path, source.holder)) {
        return string_array_add(&dataset->copies, file->path);
    }
    return dataset_incomplete(dataset, file->path, fault,
                              "has changed since it was compacted into %.50s; "
                              "append it to that file if it has grown, or "
                              "rename it if it has other rows",
                              dataset_last_name(source.holder));
}

int dataset_select(struct qres_dataset *dataset, size_t first,
                   enum dataset_origin origin, struct fault *fault) {
    struct entry_array entries = {0};
    const struct listed_entry *leader = NULL;
    struct dataset_file *kept = NULL;
    struct source_memo memo;
    int result = collect_entries(dataset, first, origin, &entries);

    source_memo_open(&memo, true);
    ARRAY_SORT(&entries, compare_listed_entries);
    for (size_t i = 0; result == QRES_OK && i < entries.count; i++) {
        const struct listed_entry *entry = &entries.items[i];
        struct dataset_file *file = &dataset->files.items[entry->index];

        if (leader == NULL || compare_stems(leader, entry) != 0) {
            leader = entry;
            kept = file;
            result = origin >= DATASET_DIRECTORY
                         ? drop_if_compacted(dataset, &memo, entry, fault)
                         : QRES_OK;
        } else if (entry->rank == leader->rank || kept->is_skipped) {
            continue;
        } else if (entry->rank == RANK_FOREIGN) {
            file->is_dropped = true;
        } else {
            result = choose_copy(dataset, &kept, file, fault);
        }
    }
    source_memo_close(&memo);
    ARRAY_FREE(&entries);
    return result;
}
