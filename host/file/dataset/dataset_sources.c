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

/* Fills an empty buffer with the records, if the file has any. */
static int read_records(const struct input *in, struct qres_buffer *records,
                        struct fault *fault) {
    struct qres_chunk_view view;
    struct chunk_head head;
    uint64_t at = QRES_MAGIC_SIZE;
    uint8_t *bytes;
    int result;

    for (;; at += head.size) {
        if (!chunk_head_read(in, at, &head, fault)) {
            return fault->result;
        }
        if (head.type == QRES_CHUNK_META &&
            chunk_has_tag(in, at, SOURCES_TAG)) {
            break;
        }
    }
    bytes = chunk_read_meta(in, at, &view, fault);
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
    record->digest.size = qres_reader_varint(in);
    record->digest.checksum = (uint32_t)qres_reader_varint(in);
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
    RETURN_IF_ERROR(qres_buffer_varint(note, record->digest.size));
    RETURN_IF_ERROR(qres_buffer_varint(note, record->digest.checksum));
    return qres_buffer_put_sized(note, name.text, name.size);
}

static int add_to_digest(void *context, const void *bytes, size_t size) {
    struct dataset_stamp *digest = context;

    digest->size += size;
    digest->checksum = qres_crc32c(digest->checksum, bytes, size);
    return 0;
}

/* A lossy or typed table does not restore its input. */
static int put_own_record(const struct qres_file *file, const char *name,
                          struct qres_buffer *note, struct fault *fault) {
    struct source_record own = {.is_text =
                                    file->printer.source.kind == SOURCE_CSV &&
                                    !dataset_is_lossy(file)};

    RETURN_IF_ERROR(own.is_text
                        ? qres_file_export(file, NULL, QRES_ORIGINAL,
                                           add_to_digest, &own.digest, NULL)
                        : version_stamp(&file->qres, &own.digest, fault));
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
int sources_write(const struct qres_buffer *note, struct output *out,
                  struct fault *fault) {
    struct qres_buffer chunk = {0};
    uint8_t end[QRES_END_SIZE];
    uint64_t index_offset;
    struct input written;
    int result;

    if (note->size == 0) {
        return QRES_OK;
    }
    RETURN_IF_ERROR(output_reread(out, &written, fault));
    (void)chunk_find_end(&written, &index_offset, fault);
    RETURN_IF_ERROR(fault->result);
    qres_end_pack(index_offset, end);
    RETURN_IF_ERROR(chunk_put_meta(&chunk, note->data, note->size));
    result = output_write(out, chunk.data, chunk.size, fault);
    qres_buffer_free(&chunk);
    return result == QRES_OK ? output_write(out, end, sizeof end, fault)
                             : result;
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
    while (result == QRES_OK && next_record(&in, &record, &listed)) {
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

static int learn_directory(struct source_memo *memo, const char *directory) {
    const char *place = STATE_PATH("%s.", directory);
    uint32_t count = memo->directories.count;
    uint32_t number = name_table_add(&memo->directories, qres_cell_of(place));
    int result = number != NAME_NONE ? QRES_OK : QRES_E_MEMORY;
    struct dir_list list;
    const char *name;

    if (number != count || !dir_list_open(&list, place)) {
        return result;
    }
    while (result == QRES_OK &&
           (name = dir_list_next_ending(&list, ".qres")) != NULL) {
        if (name[0] != '.' && strstr(name, COMPACTED_MARK) != NULL) {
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

bool sources_match_text(const struct source_record *record, const char *path) {
    struct dataset_stamp digest = {0};
    struct input text = {.fd = -1};
    struct fault fault = {0};
    uint8_t piece[PIECE_SIZE];
    size_t got =
        record->is_text && input_open_rows(&text, path, &fault) == QRES_OK;

    while (got != 0 &&
           input_read(&text, piece, sizeof piece, &got, &fault) == QRES_OK) {
        (void)add_to_digest(&digest, piece, got);
    }
    input_close(&text);
    return record->is_text && fault.result == QRES_OK &&
           stamps_equal(digest, record->digest);
}

void source_memo_open(struct source_memo *memo) {
    memset(memo, 0, sizeof *memo);
    platform_mutex_init(&memo->lock);
}

void source_memo_close(struct source_memo *memo) {
    platform_mutex_destroy(&memo->lock);
    name_table_free(&memo->directories);
    name_table_free(&memo->originals);
    ARRAY_FREE(&memo->records);
    string_array_free(&memo->holders);
}
