/*
 * dataset_select.c: which entries of a listing are read, and which get a
 * warning.
 *
 * Module: file/dataset. The rules are in spec/inference.md.
 */
#include "file_dataset_private.h"

#include <ctype.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "directories.h"
#include "qres-files.h"
#include "dataset_select.h"
#include "lake_log.h"
#include "output_name.h"
#include "format_table.h"

#define NAMES_SHOWN_MAX 3
#define NAME_SHOWN_SIZE 64
#define COMPARED_SIZE   16384
#define UUID_TEXT_SIZE  36

#define TEMPORARY_EXTENSIONS "~ .bak .tmp .temp .part .crdownload .qres-tail"
#define DOCUMENT_EXTENSIONS                                                    \
    ".lock .md .rst .pdf .png .jpg .jpeg .svg .py .pyc .sh .sql .ipynb .html " \
    ".qprior .ini .conf .cfg .toml .yaml .yml .md5 .swp .r .docx .sha256 "     \
    ".duckdb"
#define OTHER_TABLE_EXTENSIONS                                                 \
    ".parquet .pq .arrow .arrows .feather .ipc .xlsx .zip .zst .xz .bz2 .gz "  \
    ".dat .txt .log"

/* The first copy of a table in this order is the one that is read. */
enum copy_rank { RANK_QRES, RANK_PLAIN, RANK_GZIP, RANK_BACKUP };

struct listed_entry {
    const char *path;
    size_t index;
    size_t stem_size; /* equal stems are copies of one table */
    enum copy_rank rank;
    bool is_readable; /* a directory includes files with its extension */
};

ARRAY_STRUCT(entry_array, struct listed_entry);

/* The names for a warning. */
struct shown_names {
    char text[NAMES_SHOWN_MAX * (NAME_SHOWN_SIZE + 2) + 32];
    size_t count;
};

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

/* The last component, with its trailing slash if it has one. */
static const char *last_component(const char *path) {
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

    (void)snprintf(name, sizeof name, "%s", last_component(path));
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

static void show_name(struct shown_names *names, const char *path) {
    size_t used = strlen(names->text);

    if (names->count++ < NAMES_SHOWN_MAX) {
        (void)snprintf(names->text + used, sizeof names->text - used, "%s%.*s",
                       used != 0 ? ", " : "", NAME_SHOWN_SIZE - 1,
                       last_component(path));
    }
}

static const char *finish_names(struct shown_names *names) {
    size_t used = strlen(names->text);

    if (names->count > NAMES_SHOWN_MAX) {
        (void)snprintf(names->text + used, sizeof names->text - used,
                       " and %zu more", names->count - NAMES_SHOWN_MAX);
    }
    return names->text;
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
    const char *name = last_component(path);

    for (const char *at = path; (at = strstr(at, "/archive/")) != NULL; at++) {
        const char *slash = strchr(at + strlen("/archive/"), '/');

        if (slash != NULL && slash + 1 == name) {
            return (size_t)(name - path);
        }
    }
    return 0;
}

size_t dataset_stream_size(const char *remote_file) {
    return names_daily_file(last_component(remote_file))
               ? stream_prefix_size(remote_file)
               : 0;
}

bool dataset_is_segment(const char *path) {
    return names_segment(last_component(path));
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
    if (strcmp(last_component(path), "series/") != 0) {
        return false;
    }
    if (remote_file != NULL) {
        return names_segment(remote_file) || stream_prefix_size(path) != 0;
    }
    return is_two_below_archive(path) || contains_name(path, names_segment);
}

bool dataset_is_plain_directory(const char *path) {
    return strchr(last_component(path), '=') == NULL &&
           !dataset_skips_directory(path, DATASET_PATTERN);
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

/* A pattern also enters directories such as _2019. */
bool dataset_skips_directory(const char *path, enum dataset_origin origin) {
    const char *name = last_component(path);

    return (origin != DATASET_PATTERN || name[0] != '_') &&
           dataset_classify(name, 0) != DATASET_TABLE;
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

/* Of Spark, Hadoop, Iceberg, file managers and QRES itself. */
static bool is_bookkeeping_file(const char *path, const char *name) {
    size_t parent = strlen("metadata/");

    if ((size_t)(name - path) >= parent &&
        strncmp(name - parent, "metadata/", parent) == 0 &&
        (strcmp(name, "version-hint.text") == 0 || lake_is_log(path) ||
         (strlen(name) > UUID_TEXT_SIZE &&
          path_has_extension(name, ".avro .stats .puffin")))) {
        return true;
    }
    return is_one_of(name, strlen(name),
                     ".qres-* ._* .DS_Store Thumbs.db _SUCCESS _started_* "
                     "_committed_* _metadata _common_metadata") ||
           path_has_extension(name, ".crc _$folder$") ||
           belongs_to_deletion(name);
}

/* See docs/reference/state-directory.md. */
static bool describes_stream(const char *path, const char *name) {
    char directory[DATASET_PATH_SIZE];

    if (strcmp(name, "measurements") != 0) {
        return is_one_of(name, strlen(name),
                         "lock owner time-zone time-columns repeated-times") ||
               (strncmp(name, "sequence-", 9) == 0 && name - path >= 7 &&
                strncmp(name - 7, "series/", 7) == 0);
    }
    /* A table could have this name too. */
    (void)snprintf(directory, sizeof directory, "%.*s.", (int)(name - path),
                   path);
    return stream_prefix_size(path) != 0 ||
           contains_name(directory, names_daily_file);
}

static enum dataset_entry classify_file(const char *path, const char *name) {
    bool is_document =
        is_one_of(name, strlen(name),
                  "README* Readme* readme* LICENSE* License* "
                  "license* COPYING NOTICE AUTHORS CHANGELOG "
                  "VERSION Makefile Dockerfile MD5SUMS SHA256SUMS #*");

    if (is_bookkeeping_file(path, name)) {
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
    if (is_document || name[0] == '~' || describes_stream(path, name)) {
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
                                     : classify_file(path, name);

        kind = own > kind ? own : kind;
        name += size + (name[size] == '/');
    }
    return kind;
}

/* Queues a directory. Links are not followed, and so may lead to rows. */
static bool shows_rows(struct string_array *directories, const char *path) {
    struct platform_status status;
    const char *name = last_component(path);

    if (platform_lstat(path, &status) != 0) {
        return false;
    }
    if (status.kind == PLATFORM_DIRECTORY) {
        return classify_directory(name, strlen(name)) < DATASET_OTHER &&
               string_array_add(directories, path) != QRES_OK;
    }
    return status.size != 0 && classify_file(path, name) < DATASET_OTHER;
}

bool dataset_may_hold_rows(const char *path) {
    struct string_array directories = {0};
    size_t size = strlen(path);
    char *own = string_copy(path, size - (size > 1 && path[size - 1] == '/'));
    bool is_found = own == NULL || shows_rows(&directories, own);

    free(own);
    for (size_t i = 0; !is_found && i < directories.count; i++) {
        struct dir_list list;
        const char *name;

        is_found = !dir_list_open(&list, directories.items[i]);
        while (!is_found && (name = dir_list_next(&list)) != NULL) {
            own = path_join(directories.items[i], name);
            is_found = own == NULL || shows_rows(&directories, own);
            free(own);
        }
        dir_list_close(&list);
    }
    string_array_free(&directories);
    return is_found;
}

void dataset_describe_skipped(const struct string_array *names,
                              char out[DATASET_WARNING_SIZE]) {
    struct shown_names shown = {0};

    for (size_t i = 0; i < names->count; i++) {
        show_name(&shown, names->items[i]);
    }
    out[0] = '\0';
    if (shown.count != 0) {
        (void)snprintf(out, DATASET_WARNING_SIZE,
                       "skipped %s, which may hold rows; remove a leading "
                       "underscore, add an extension, or read them separately",
                       finish_names(&shown));
    }
}

/* ---- files without the timestamp column --------------------------------- */

/* The largest table with timestamps; or NULL. */
static const struct dataset_file *
find_usual_file(const struct qres_dataset *dataset) {
    const struct dataset_file *usual = NULL;
    uint64_t most = 0;

    for (size_t i = 0; i < dataset->files.count; i++) {
        const struct dataset_file *file = &dataset->files.items[i];
        uint64_t count = dataset_member_at(dataset, i).row_count;

        if (file->time_column != 0 && count != 0 &&
            (usual == NULL ||
             file->may_be_side_file < usual->may_be_side_file ||
             (file->may_be_side_file == usual->may_be_side_file &&
              count > most))) {
            usual = file;
            most = count;
        }
    }
    return usual;
}

static uint32_t find_time_field(const struct dataset_file *usual) {
    for (uint32_t i = 0; usual != NULL && i < usual->columns.count; i++) {
        if (usual->columns.items[i] == usual->time_column) {
            return i;
        }
    }
    return UINT32_MAX;
}

/* A program may write some columns of a table into a file of their own. */
static bool is_typed_part(const struct dataset_file *file,
                          const struct dataset_file *usual) {
    bool is_part = file->is_typed;

    for (size_t i = 0; is_part && i < file->columns.count; i++) {
        is_part = file->columns.items[i] == 0 ||
                  (i < usual->columns.count && usual->columns.items[i] != 0);
    }
    return is_part;
}

void dataset_find_side_files(struct qres_dataset *dataset) {
    const struct dataset_file *usual = find_usual_file(dataset);
    uint32_t field = find_time_field(usual);
    struct shown_names skipped = {0};
    struct shown_names kept = {0};

    for (size_t i = 0; field != UINT32_MAX && i < dataset->files.count; i++) {
        struct dataset_file *file = &dataset->files.items[i];
        uint64_t count = dataset_member_at(dataset, i).row_count;

        if (file->is_listed && !file->is_dropped && count != 0 &&
            qres_dataset_column(dataset, i, field) < 0 &&
            dataset_path_value(dataset, i, field) == NULL &&
            !is_typed_part(file, usual)) {
            /* A date in a file of settings does not make it a time series. */
            file->is_dropped = file->may_be_side_file &&
                               (file->time_column == 0 || count == 1);
            show_name(file->is_dropped ? &skipped : &kept, file->path);
        }
    }
    if (skipped.count != 0) {
        dataset_warn(dataset, dataset->reporter.name,
                     DATASET_WARNING
                     "skipped %s for lack of the timestamp column \"%.60s\" of "
                     "the other files; to read them, use a pattern",
                     finish_names(&skipped), dataset->info.fields[field].name);
    }
    if (kept.count != 0) {
        dataset_warn(
            dataset, dataset->reporter.name,
            DATASET_WARNING
            "the timestamp column \"%.60s\" is missing in %s; if these "
            "are other tables, move them or select only the rest",
            dataset->info.fields[field].name, finish_names(&kept));
    }
}

/* ---- copies ------------------------------------------------------------- */

struct text_comparison {
    struct input text;
    struct fault fault;
    bool differs;
};

/* Stops at the first difference, and at the end of the text. */
static int compare_restored(void *context, const void *bytes, size_t size) {
    struct text_comparison *comparison = context;
    uint8_t own[COMPARED_SIZE];

    for (size_t at = 0; at < size; at += sizeof own) {
        size_t wanted = size - at < sizeof own ? size - at : sizeof own;
        size_t got = 0;

        comparison->differs =
            input_read(&comparison->text, own, wanted, &got,
                       &comparison->fault) != QRES_OK ||
            memcmp(own, (const uint8_t *)bytes + at, got) != 0;
        if (comparison->differs || got < wanted) {
            return 1;
        }
    }
    return 0;
}

enum dataset_match dataset_match_source(const char *compressed,
                                        const char *source, const char *prior) {
    const struct qres_options options = {.prior = prior, .only_qres = 1};
    struct text_comparison comparison = {.text = {.fd = -1}};
    struct qres_file *file = NULL;
    bool is_contained = false;
    int result = QRES_OK;

    if (input_open(&comparison.text, source, &comparison.fault) == QRES_OK &&
        input_unpack(&comparison.text, &comparison.fault) == QRES_OK &&
        qres_open(&file, compressed, &options, NULL) == QRES_OK) {
        uint8_t next;
        size_t got = 1;

        result = qres_file_export(file, NULL, QRES_ORIGINAL, compare_restored,
                                  &comparison, NULL);
        is_contained = !comparison.differs &&
                       input_read(&comparison.text, &next, 1, &got,
                                  &comparison.fault) == QRES_OK &&
                       got == 0;
    }
    qres_file_close(file);
    input_close(&comparison.text);
    return !is_contained       ? DATASET_DIFFERENT
           : result == QRES_OK ? DATASET_IDENTICAL
                               : DATASET_PREFIX;
}

/*
 * `qres compress` gives its output the modification time of its input. If that
 * has not been touched since, the contents need not be compared.
 */
static bool contains_source(const struct dataset_listing *listing,
                            const struct listed_entry *kept,
                            const struct listed_entry *copy) {
    struct platform_status compressed;
    struct platform_status source;

    if (listing->is_remote || kept->rank != RANK_QRES ||
        platform_stat(kept->path, &compressed) != 0 ||
        platform_stat(copy->path, &source) != 0 ||
        compressed.kind != PLATFORM_REGULAR ||
        source.kind != PLATFORM_REGULAR) {
        return false;
    }
    return (source.modified.seconds == compressed.modified.seconds &&
            source.changed.seconds < compressed.changed.seconds) ||
           dataset_match_source(kept->path, copy->path, listing->prior) !=
               DATASET_DIFFERENT;
}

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

static void describe_copies(const struct dataset_listing *listing,
                            struct shown_names *copies, const char *kept,
                            char out[DATASET_WARNING_SIZE]) {
    const char *like = copies->count > 1 ? "files such as " : "";

    if (listing->origin == DATASET_LIST) {
        (void)snprintf(out, DATASET_WARNING_SIZE,
                       "the list has %s as well as %s%.60s, so rows may be "
                       "read twice; list one copy of each table",
                       finish_names(copies), like, last_component(kept));
    } else {
        (void)snprintf(
            out, DATASET_WARNING_SIZE,
            "skipped %s in favour of %s%.60s, which may lack some "
            "of the rows; compress again unless it was corrected, or "
            "remove one copy",
            finish_names(copies), like, last_component(kept));
    }
}

/* ---- the selection ------------------------------------------------------ */

/* Leaves in `entries` the files that may be tables. */
static int collect_entries(const struct dataset_listing *listing,
                           struct entry_array *entries) {
    for (size_t i = 0; i < listing->count; i++) {
        const char *path = listing->paths[i];
        const char *name = last_component(path);

        if (listing->origin == DATASET_LIST ||
            (!belongs_to_deletion(name) &&
             (listing->origin == DATASET_PATTERN ||
              classify_file(path, name) == DATASET_TABLE))) {
            RETURN_IF_ERROR(ARRAY_PUSH(entries, describe_entry(path, i)));
        }
    }
    return QRES_OK;
}

static bool accepts_entry(enum dataset_origin origin,
                          const struct listed_entry *entry) {
    return origin == DATASET_DIRECTORY        ? entry->rank == RANK_QRES
           : origin == DATASET_DIRECTORY_TEXT ? entry->is_readable
                                              : true;
}

int dataset_select(const struct dataset_listing *listing, bool *is_read,
                   struct dataset_omissions *omissions) {
    struct entry_array entries = {0};
    struct shown_names skipped = {0};
    struct shown_names copies = {0};
    const struct listed_entry *first = NULL;
    const char *kept = NULL;
    bool needs_python = true; /* for all skipped files */
    bool is_list = listing->origin == DATASET_LIST;
    int result = collect_entries(listing, &entries);

    memset(is_read, 0, listing->count * sizeof *is_read);
    memset(omissions, 0, sizeof *omissions);
    ARRAY_SORT(&entries, compare_listed_entries);
    for (size_t i = 0; i < entries.count; i++) {
        const struct listed_entry *entry = &entries.items[i];

        if (first == NULL || compare_stems(first, entry) != 0) {
            first = entry;
        }
        if (entry->rank == first->rank || !is_read[first->index]) {
            is_read[entry->index] = accepts_entry(listing->origin, entry);
            if (!is_read[entry->index]) {
                show_name(&skipped, entry->path);
                needs_python &= path_has_extension(
                    entry->path,
                    ".parquet .pq .arrow .feather .zip .zst .xz .bz2");
            }
        } else if (is_list || !contains_source(listing, first, entry)) {
            is_read[entry->index] = is_list;
            kept = kept != NULL ? kept : first->path;
            show_name(&copies, entry->path);
        } else if (listing->copies != NULL && result == QRES_OK) {
            result = string_array_add(listing->copies, entry->path);
        }
    }
    if (kept != NULL) {
        describe_copies(listing, &copies, kept, omissions->copies);
    }
    if (skipped.count != 0 && needs_python) {
        /* Only one name, so that the command fits into a fault's reason. */
        (void)snprintf(omissions->skipped, DATASET_WARNING_SIZE,
                       "skipped %.*s%s, which must be converted; run `python "
                       "-m qres convert DIRECTORY NEW/ --to qres`",
                       (int)strcspn(skipped.text, ","), skipped.text,
                       skipped.count > 1 ? " and others" : "");
    } else if (skipped.count != 0) {
        (void)snprintf(
            omissions->skipped, DATASET_WARNING_SIZE,
            "skipped %s, because only the %s files of a directory are read; "
            "compress other tables, or select them with a pattern",
            finish_names(&skipped),
            listing->origin == DATASET_DIRECTORY
                ? ".qres"
                : ".qres, .csv, .tsv, .jsonl, .ndjson and .npy");
    }
    ARRAY_FREE(&entries);
    return result;
}
