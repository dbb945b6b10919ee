/*
 * dataset_sources.c: the originals that a changed or compacted file stands for.
 *
 * Module: file/dataset. Spec: spec/undo.md 3. The records are in the file, so
 * they outlast its previous versions, and move and revert with it.
 */
#include "dataset_sources.h"

#include <string.h>

#include "directories.h"
#include "file_dataset_private.h"
#include "new_rows.h"
#include "qres/hash.h"
#include "state_file.h"

#define SOURCES_TAG "sources\n"
#define PIECE_SIZE  65536

/* ---- stamps ------------------------------------------------------------- */

/* A CRC of all bytes would not do: each chunk's own CRC cancels its payload. */
int version_stamp(const struct input *in, struct dataset_stamp *stamp,
                  struct fault *fault) {
    struct chunk_head head;

    *stamp = (struct dataset_stamp){.size = in->size};
    for (uint64_t at = QRES_MAGIC_SIZE; chunk_head_read(in, at, &head, fault);
         at += head.size) {
        uint8_t checksum[4];
        size_t got = 0;

        RETURN_IF_ERROR(input_read_at(in, at + head.size - sizeof checksum,
                                      checksum, sizeof checksum, &got, fault));
        stamp->checksum = qres_crc32c(stamp->checksum, checksum, got);
    }
    return fault->result;
}

int version_stamp_path(const char *path, struct dataset_stamp *stamp,
                       struct fault *fault) {
    struct input in = {.fd = -1};
    int result;

    *stamp = (struct dataset_stamp){0};
    if (recorded_is_absent(path)) {
        return QRES_OK;
    }
    result = recorded_open(&in, path, fault);
    if (result == QRES_OK) {
        result = version_stamp(&in, stamp, fault);
    }
    recorded_close(&in);
    return result;
}

/* ---- the note ----------------------------------------------------------- */

/* Fills an empty buffer with the records of the last note, if there is one. */
static int read_records(const struct input *in, struct qres_buffer *records,
                        struct fault *fault) {
    struct qres_chunk_view view;
    struct chunk_head head;
    uint64_t last = 0;
    uint8_t *bytes;
    int result;

    for (uint64_t at = QRES_MAGIC_SIZE; chunk_head_read(in, at, &head, fault);
         at += head.size) {
        if (chunk_has_tag(&head, SOURCES_TAG)) {
            last = at;
        }
    }
    if (last == 0) {
        return fault->result;
    }
    bytes = chunk_read_meta(in, last, &view, fault);
    result = bytes == NULL
                 ? fault->result
                 : qres_buffer_put(records, view.payload + strlen(SOURCES_TAG),
                                   view.payload_size - strlen(SOURCES_TAG));
    free(bytes);
    return result;
}

static bool next_record(struct qres_reader *in, struct source_record *record,
                        struct qres_cell *name) {
    *record = (struct source_record){.is_text = qres_reader_varint(in) != 0};
    for (size_t i = 0; i < SOURCE_STATE_COUNT; i++) {
        record->digests[i].size = qres_reader_varint(in);
        record->digests[i].checksum = (uint32_t)qres_reader_varint(in);
    }
    name->size = (size_t)qres_reader_size(in, DATASET_PATH_SIZE);
    name->text = qres_reader_bytes(in, name->size);
    record->is_compacted = name->size != 0;
    return in->error == QRES_OK;
}

static int put_record(struct qres_buffer *note,
                      const struct source_record *record,
                      struct qres_cell name) {
    RETURN_IF_ERROR(note->size == 0 ? state_file_print(note, SOURCES_TAG)
                                    : QRES_OK);
    RETURN_IF_ERROR(qres_buffer_varint(note, record->is_text));
    for (size_t i = 0; i < SOURCE_STATE_COUNT; i++) {
        RETURN_IF_ERROR(qres_buffer_varint(note, record->digests[i].size));
        RETURN_IF_ERROR(qres_buffer_varint(note, record->digests[i].checksum));
    }
    return qres_buffer_put_sized(note, name.text, name.size);
}

static int add_to_digest(void *context, const void *bytes, size_t size) {
    struct dataset_stamp *digest = context;

    digest->size += size;
    digest->checksum = qres_crc32c(digest->checksum, bytes, size);
    return 0;
}

/* A lossy or typed table does not restore its input. */
static int digest_table(const struct qres_file *file, bool is_text,
                        struct dataset_stamp *digest, struct fault *fault) {
    return is_text ? qres_file_export(file, NULL, QRES_ORIGINAL, add_to_digest,
                                      digest, NULL)
                   : version_stamp(&file->qres, digest, fault);
}

/* The file up to its first END, as it was before any append. */
static int digest_first_part(const struct qres_file *file, bool is_text,
                             struct dataset_stamp *digest,
                             struct fault *fault) {
    const struct qres_options options = {.prior = file->options.prior};
    struct input part = file->qres;
    struct chunk_head head = {0};
    struct qres_file *first;
    int result;

    part.size = QRES_MAGIC_SIZE;
    while (head.type != QRES_CHUNK_END &&
           chunk_head_read(&file->qres, part.size, &head, fault)) {
        part.size += head.size;
    }
    first = new_rows_open(&part, &options, false, fault);
    result = fault->result == QRES_OK
                 ? digest_table(first, is_text, digest, fault)
                 : fault->result;
    qres_file_close(first);
    return result;
}

static int put_own_record(const struct qres_file *file, const char *name,
                          struct qres_buffer *note, struct fault *fault) {
    struct source_record own = {.is_text =
                                    file->printer.source.kind == SOURCE_CSV &&
                                    !dataset_is_lossy(file)};

    RETURN_IF_ERROR(
        digest_table(file, own.is_text, &own.digests[SOURCE_LATEST], fault));
    if (file->printer.index.is_appended) {
        RETURN_IF_ERROR(digest_first_part(file, own.is_text,
                                          &own.digests[SOURCE_FIRST], fault));
    }
    return put_record(note, &own, qres_cell_of(name));
}

int sources_collect(const struct qres_file *file, const char *name,
                    bool changes, struct qres_buffer *note,
                    struct fault *fault) {
    struct qres_buffer records = {0};
    struct source_record record;
    struct qres_cell listed;
    struct qres_reader in;
    int result = read_records(&file->qres, &records, fault);

    if (result == QRES_OK && records.size == 0) {
        return changes ? put_own_record(file, name, note, fault) : QRES_OK;
    }
    qres_reader_init(&in, records.data, records.size);
    while (result == QRES_OK && next_record(&in, &record, &listed)) {
        result = put_record(note, &record,
                            listed.size != 0 ? listed : qres_cell_of(name));
    }
    qres_buffer_free(&records);
    return result;
}

/* This is an append without rows, so readers of every release accept it. */
int sources_write(const struct qres_buffer *note, const struct input *written,
                  struct output *out, struct fault *fault) {
    struct qres_buffer chunk = {0};
    uint8_t end[QRES_END_SIZE];
    size_t got = 0;
    int result;

    if (note->size == 0) {
        return QRES_OK;
    }
    RETURN_IF_ERROR(input_read_at(written, written->size - sizeof end, end,
                                  sizeof end, &got, fault));
    RETURN_IF_ERROR(chunk_put_meta(&chunk, note->data, note->size));
    result = output_write(out, chunk.data, chunk.size, fault);
    qres_buffer_free(&chunk);
    return result == QRES_OK ? output_write(out, end, got, fault) : result;
}

/* ---- comparing a text --------------------------------------------------- */

/* Reads on until the digest covers `size` bytes, or the text ends. */
static int extend_digest(struct dataset_stamp *digest, struct input *text,
                         uint64_t size, struct fault *fault) {
    uint8_t piece[PIECE_SIZE];
    size_t got = 1;

    while (got != 0 && digest->size < size) {
        uint64_t left = size - digest->size;

        RETURN_IF_ERROR(input_read(
            text, piece, left < sizeof piece ? (size_t)left : sizeof piece,
            &got, fault));
        (void)add_to_digest(digest, piece, got);
    }
    return QRES_OK;
}

/* Returns the longest state with which the text begins, or NULL. */
static struct dataset_stamp *find_prefix(struct source_record *record,
                                         struct input *text,
                                         struct dataset_stamp *digest,
                                         struct fault *fault) {
    struct dataset_stamp *found = NULL;

    for (size_t i = 0; record->is_text && i < SOURCE_STATE_COUNT; i++) {
        struct dataset_stamp *state = &record->digests[i];

        if (state->size != 0 &&
            extend_digest(digest, text, state->size, fault) == QRES_OK &&
            stamps_equal(*digest, *state)) {
            found = state;
        }
    }
    return found;
}

enum dataset_match sources_match_text(struct source_record record,
                                      const char *path) {
    const struct dataset_stamp *prefix = NULL;
    struct dataset_stamp digest = {0};
    struct input text = {.fd = -1};
    struct fault fault = {0};

    if (input_open_rows(&text, path, &fault) == QRES_OK) {
        prefix = find_prefix(&record, &text, &digest, &fault);
        (void)extend_digest(&digest, &text, digest.size + 1, &fault);
    }
    input_close(&text);
    return prefix == NULL || fault.result != QRES_OK ? DATASET_DIFFERENT
           : digest.size == prefix->size             ? DATASET_IDENTICAL
                                                     : DATASET_CONTINUED;
}

int sources_follow(const struct input *file, const struct input *text,
                   struct source_growth *growth, struct fault *fault) {
    struct qres_buffer records = {0};
    struct source_record record;
    struct qres_cell name;
    struct qres_reader in;
    int result = read_records(file, &records, fault);

    qres_reader_init(&in, records.data, records.size);
    while (result == QRES_OK && next_record(&in, &record, &name)) {
        struct dataset_stamp digest = {0};
        const struct dataset_stamp *prefix = NULL;
        struct input rest = *text;

        input_seek(&rest, 0);
        /* A header row alone begins the texts of other files too. */
        if (growth->known_size == 0 &&
            record.digests[SOURCE_LATEST].size > growth->head_size) {
            prefix = find_prefix(&record, &rest, &digest, fault);
        }
        if (prefix != NULL) {
            growth->known_size = prefix->size;
            (void)extend_digest(&digest, &rest, text->size, fault);
            record.digests[SOURCE_FIRST] = (struct dataset_stamp){0};
            record.digests[SOURCE_LATEST] = digest;
        }
        result = fault->result == QRES_OK
                     ? put_record(&growth->note, &record, name)
                     : fault->result;
    }
    growth->note.size = growth->known_size != 0 ? growth->note.size : 0;
    qres_buffer_free(&records);
    return result;
}

/* ---- searching ---------------------------------------------------------- */

/* Whoever reads an unreadable file reports it, so here it has no records. */
static void open_records(const char *path, struct qres_buffer *records,
                         struct qres_reader *in) {
    struct input file = {.fd = -1};
    struct fault ignored = {0};

    if (input_open(&file, path, &ignored) == QRES_OK && file.can_seek) {
        (void)read_records(&file, records, &ignored);
    }
    input_close(&file);
    qres_reader_init(in, records->data, records->size);
}

static int learn_file(struct source_memo *memo, const char *directory,
                      const char *name) {
    struct qres_buffer records = {0};
    struct source_record record;
    struct qres_cell listed;
    struct qres_reader in;
    int result = QRES_OK;
    const char *holder;

    RETURN_IF_ERROR(
        string_array_add(&memo->holders, STATE_PATH("%s%s", directory, name)));
    holder = memo->holders.items[memo->holders.count - 1];
    open_records(holder, &records, &in);
    while (result == QRES_OK && next_record(&in, &record, &listed) &&
           record.is_compacted) {
        uint32_t number = name_table_add(
            &memo->originals,
            qres_cell_of(STATE_PATH("%s%.*s", directory, (int)listed.size,
                                    (const char *)listed.text)));

        record.holder = holder;
        result = number == NAME_NONE ? QRES_E_MEMORY
                 : number == memo->records.count
                     ? ARRAY_PUSH(&memo->records, record)
                     : QRES_OK;
    }
    qres_buffer_free(&records);
    return result;
}

/* A compaction since the last search has touched the directory of versions. */
static int learn_directory(struct source_memo *memo, const char *directory) {
    uint32_t count = memo->directories.count;
    struct platform_status versions = {0};
    struct dir_list list;
    int result = QRES_OK;
    const char *name;
    uint32_t number;

    (void)platform_stat(STATE_PATH("%s" UNDO_DIRECTORY, directory), &versions);
    number = name_table_add(
        &memo->directories,
        qres_cell_of(STATE_PATH("%s%lld.%lld", directory,
                                (long long)versions.modified.seconds,
                                (long long)versions.modified.nanoseconds)));
    if (number != count ||
        !dir_list_open(&list, STATE_PATH("%s.", directory))) {
        return number != NAME_NONE ? QRES_OK : QRES_E_MEMORY;
    }
    while (result == QRES_OK &&
           (name = dir_list_next_ending(&list, ".qres")) != NULL) {
        if (name[0] != '.' &&
            (memo->is_thorough || strstr(name, COMPACTED_MARK) != NULL)) {
            result = learn_file(memo, directory, name);
        }
    }
    dir_list_close(&list);
    return result;
}

static int find_compacted(struct source_memo *memo, const char *path,
                          struct source_record *record) {
    uint32_t number;

    RETURN_IF_ERROR(learn_directory(
        memo,
        STATE_PATH("%.*s", (int)(platform_base_name(path) - path), path)));
    number = name_table_find(&memo->originals, qres_cell_of(path));
    if (number >= memo->records.count) {
        return 0;
    }
    *record = memo->records.items[number];
    return 1;
}

int sources_find(struct source_memo *memo, const char *path,
                 struct source_record *record) {
    struct qres_buffer records = {0};
    struct qres_cell listed;
    struct qres_reader in;
    int found;

    open_records(path, &records, &in);
    found = next_record(&in, record, &listed) && listed.size == 0;
    record->holder = path;
    qres_buffer_free(&records);
    if (memo != NULL && !platform_exists(path)) {
        platform_mutex_lock(&memo->lock);
        found = find_compacted(memo, path, record);
        platform_mutex_unlock(&memo->lock);
    }
    return found;
}

void source_memo_open(struct source_memo *memo, bool is_thorough) {
    *memo = (struct source_memo){.is_thorough = is_thorough};
    platform_mutex_init(&memo->lock);
}

void source_memo_close(struct source_memo *memo) {
    platform_mutex_destroy(&memo->lock);
    name_table_free(&memo->directories);
    name_table_free(&memo->originals);
    ARRAY_FREE(&memo->records);
    string_array_free(&memo->holders);
}
