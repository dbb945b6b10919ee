/*
 * zip_archive.c: reads and writes the ZIP container of .npz files.
 *
 * Module: swarm/member. zlib provides decompression and the checksum.
 */
#include "fault.h"
#include "model_file.h"
#include "output.h"
#include "swarm_member_private.h"

void zip_archive_free(struct zip_archive *archive) {
    for (size_t i = 0; i < archive->count; i++) {
        free(archive->items[i].name);
        free(archive->items[i].bytes);
    }
    ARRAY_FREE(archive);
}

#define ZLIB_CONST
#include <zlib.h>

#include "base_collections.h"

/* The signature and fixed size of each kind of record. */
#define LOCAL_MAGIC   0x04034b50u
#define LOCAL_SIZE    30
#define ENTRY_MAGIC   0x02014b50u
#define ENTRY_SIZE    46
#define END_MAGIC     0x06054b50u
#define END_SIZE      22
#define LOCATOR_MAGIC 0x07064b50u
#define LOCATOR_SIZE  20
#define END64_MAGIC   0x06064b50u
#define END64_SIZE    56

#define FLAG_ENCRYPTED    1
#define FLAG_UTF8         0x800
#define METHOD_STORED     0
#define EXTRA_ZIP64       1
#define VERSION_2_0       20
#define DATE_1980         0x21 /* a fixed date makes the output reproducible */
#define DEFLATE_RATIO_MAX 1032

struct zip_reader {
    const uint8_t *data;
    size_t size;
    uint64_t entry_count;
    uint64_t next_entry;
    uint64_t unclaimed; /* bytes; stops members from sharing compressed data */
    struct fault *fault;
};

/* An entry of the central directory. */
struct zip_entry {
    const char *name;
    size_t name_size;
    const uint8_t *comment;
    size_t comment_size;
    uint64_t size;
    uint64_t packed_size;
    uint64_t offset;
    uint32_t crc;
    uint16_t flags;
    uint16_t method;
};

static int refuse_damage(struct fault *fault, const char *problem) {
    return fault_set(fault, QRES_E_DATA,
                     "damaged .npz file: %s; copy or save it again", problem);
}

static bool has_bytes(const struct zip_reader *reader, uint64_t offset,
                      uint64_t size) {
    return offset <= reader->size && size <= reader->size - offset;
}

static const uint8_t *record_at(const struct zip_reader *reader,
                                uint64_t offset, uint32_t magic, size_t size) {
    return has_bytes(reader, offset, size) &&
                   qres_load32(reader->data + offset) == magic
               ? reader->data + offset
               : NULL;
}

static bool find_directory(struct zip_reader *reader) {
    const uint8_t *end = NULL;
    const uint8_t *locator;
    uint64_t offset = reader->size;

    /* A comment may follow the last record. */
    while (end == NULL && offset != 0 &&
           reader->size - offset < END_SIZE + UINT16_MAX) {
        end = record_at(reader, --offset, END_MAGIC, END_SIZE);
    }
    if (end == NULL) {
        return false;
    }
    reader->entry_count = qres_load16(end + 10);
    reader->next_entry = qres_load32(end + 16);
    locator =
        record_at(reader, offset - LOCATOR_SIZE, LOCATOR_MAGIC, LOCATOR_SIZE);
    end = locator == NULL ? NULL
                          : record_at(reader, qres_load64(locator + 8),
                                      END64_MAGIC, END64_SIZE);
    if (end != NULL) {
        reader->entry_count = qres_load64(end + 32);
        reader->next_entry = qres_load64(end + 48);
    }
    return true;
}

/* The ZIP64 field has 64 bits for each value whose 32 bits are all set. */
static void read_extra_fields(struct zip_entry *entry, const uint8_t *extra,
                              size_t size) {
    uint64_t *values[] = {&entry->size, &entry->packed_size, &entry->offset};
    size_t at = 0;

    while (at + 4 <= size && qres_load16(extra + at) != EXTRA_ZIP64) {
        at += 4u + qres_load16(extra + at + 2);
    }
    at += 4;
    for (size_t i = 0; i < 3 && at + 8 <= size; i++) {
        if (*values[i] == UINT32_MAX) {
            *values[i] = qres_load64(extra + at);
            at += 8;
        }
    }
}

static bool read_entry(struct zip_reader *reader, struct zip_entry *entry) {
    const uint8_t *record =
        record_at(reader, reader->next_entry, ENTRY_MAGIC, ENTRY_SIZE);
    size_t extra_size;

    if (record == NULL) {
        return false;
    }
    *entry = (struct zip_entry){.name = (const char *)record + ENTRY_SIZE,
                                .flags = qres_load16(record + 8),
                                .method = qres_load16(record + 10),
                                .crc = qres_load32(record + 16),
                                .packed_size = qres_load32(record + 20),
                                .size = qres_load32(record + 24),
                                .name_size = qres_load16(record + 28),
                                .comment_size = qres_load16(record + 32),
                                .offset = qres_load32(record + 42)};
    extra_size = qres_load16(record + 30);
    reader->next_entry +=
        ENTRY_SIZE + entry->name_size + extra_size + entry->comment_size;
    if (reader->next_entry > reader->size) {
        return false;
    }
    entry->comment = record + ENTRY_SIZE + entry->name_size + extra_size;
    read_extra_fields(entry, record + ENTRY_SIZE + entry->name_size,
                      extra_size);
    return memchr(entry->name, 0, entry->name_size) == NULL;
}

/* Returns NULL unless the local header confirms the entry. */
static const uint8_t *claim_data(struct zip_reader *reader,
                                 const struct zip_entry *entry) {
    const uint8_t *local = record_at(reader, entry->offset, LOCAL_MAGIC,
                                     LOCAL_SIZE + entry->name_size);
    uint64_t offset;

    if (local == NULL || qres_load16(local + 26) != entry->name_size ||
        memcmp(local + LOCAL_SIZE, entry->name, entry->name_size) != 0) {
        return NULL;
    }
    offset =
        entry->offset + LOCAL_SIZE + entry->name_size + qres_load16(local + 28);
    if (!has_bytes(reader, offset, entry->packed_size) ||
        entry->packed_size > reader->unclaimed) {
        return NULL;
    }
    reader->unclaimed -= entry->packed_size;
    return reader->data + offset;
}

static int inflate_member(struct zip_member *member, const uint8_t *packed,
                          uInt size, struct fault *fault) {
    z_stream stream = {.next_in = packed,
                       .avail_in = size,
                       .next_out = member->bytes,
                       .avail_out = (uInt)member->size};
    int code;

    if (inflateInit2(&stream, -MAX_WBITS) != Z_OK) {
        return fault_memory(fault);
    }
    code = inflate(&stream, Z_FINISH);
    (void)inflateEnd(&stream);
    return code == Z_STREAM_END && stream.avail_out == 0
               ? QRES_OK
               : refuse_damage(fault, "invalid compressed data");
}

static uint32_t member_crc(const struct zip_member *member) {
    return (uint32_t)crc32(0, member->bytes, (uInt)member->size);
}

static int read_member(struct zip_reader *reader, struct zip_member *member) {
    struct fault *fault = reader->fault;
    struct zip_entry entry = {0};
    const uint8_t *packed =
        read_entry(reader, &entry) ? claim_data(reader, &entry) : NULL;
    bool is_stored = entry.method == METHOD_STORED;

    if (packed == NULL) {
        return refuse_damage(fault, "invalid ZIP directory");
    }
    if ((entry.flags & FLAG_ENCRYPTED) != 0 ||
        (!is_stored && entry.method != Z_DEFLATED)) {
        return fault_set(fault, QRES_E_DATA,
                         "the archive is encrypted or has an unsupported "
                         "compression method; save it with numpy.savez");
    }
    if (is_stored ? entry.size != entry.packed_size
                  : entry.size / DEFLATE_RATIO_MAX > entry.packed_size) {
        return refuse_damage(fault, "invalid size of a member");
    }
    if (entry.size >= UINT32_MAX || entry.packed_size >= UINT32_MAX) {
        return fault_set(fault, QRES_E_DATA,
                         "an array exceeds the limit of 4 GiB; split it");
    }
    memcpy(member->comment, entry.comment,
           entry.comment_size < ZIP_COMMENT_SIZE ? entry.comment_size
                                                 : ZIP_COMMENT_SIZE - 1);
    member->size = (size_t)entry.size;
    member->name = strndup(entry.name, entry.name_size);
    member->bytes = malloc(member->size + 1);
    if (member->name == NULL || member->bytes == NULL) {
        return fault_memory(fault);
    }
    if (is_stored) {
        memcpy(member->bytes, packed, member->size);
    } else {
        RETURN_IF_ERROR(
            inflate_member(member, packed, (uInt)entry.packed_size, fault));
    }
    return member_crc(member) == entry.crc
               ? QRES_OK
               : refuse_damage(fault, "checksum mismatch");
}

int zip_archive_read(struct zip_archive *archive, const uint8_t *data,
                     size_t size, struct fault *fault) {
    struct zip_reader reader = {
        .data = data, .size = size, .unclaimed = size, .fault = fault};

    if (size < 2 || memcmp(data, "PK", 2) != 0) {
        return fault_set(fault, QRES_E_DATA,
                         "not an .npz file; save the weights with numpy.savez");
    }
    if (!find_directory(&reader)) {
        return refuse_damage(fault, "it is truncated");
    }
    for (size_t i = 0; i < reader.entry_count; i++) {
        RETURN_IF_ERROR(fault_code(fault, ARRAY_PAD(archive, i + 1)));
        RETURN_IF_ERROR(read_member(&reader, &archive->items[i]));
    }
    return record_at(&reader, reader.next_entry, ENTRY_MAGIC, ENTRY_SIZE) ==
                   NULL
               ? QRES_OK
               : refuse_damage(fault, "wrong number of members");
}

/* Writes a member, and appends its entry to the central directory. */
static int write_member(const struct zip_member *member,
                        struct qres_buffer *directory, struct output *out,
                        struct fault *fault) {
    size_t name_size = strlen(member->name);
    size_t comment_size = strlen(member->comment);
    uint8_t local[LOCAL_SIZE] = {0};
    uint8_t entry[ENTRY_SIZE] = {0};

    qres_store32(local, LOCAL_MAGIC);
    qres_store16(local + 4, VERSION_2_0);
    qres_store16(local + 6, FLAG_UTF8);
    qres_store16(local + 12, DATE_1980);
    qres_store32(local + 14, member_crc(member));
    qres_store32(local + 18, (uint32_t)member->size);
    qres_store32(local + 22, (uint32_t)member->size);
    qres_store16(local + 26, (uint16_t)name_size);
    qres_store32(entry, ENTRY_MAGIC);
    qres_store16(entry + 4, VERSION_2_0);
    memcpy(entry + 6, local + 4, LOCAL_SIZE - 4);
    qres_store16(entry + 32, (uint16_t)comment_size);
    qres_store32(entry + 42, (uint32_t)out->size);
    if (qres_buffer_put(directory, entry, sizeof entry) != QRES_OK ||
        qres_buffer_put(directory, member->name, name_size) != QRES_OK ||
        qres_buffer_put(directory, member->comment, comment_size) != QRES_OK) {
        return fault_memory(fault);
    }
    RETURN_IF_ERROR(output_write(out, local, sizeof local, fault));
    RETURN_IF_ERROR(output_write(out, member->name, name_size, fault));
    return output_write(out, member->bytes, member->size, fault);
}

static int write_records(const struct zip_archive *archive,
                         struct qres_buffer *directory, struct output *out,
                         struct fault *fault) {
    uint8_t end[END_SIZE] = {0};

    for (size_t i = 0; i < archive->count; i++) {
        RETURN_IF_ERROR(
            write_member(&archive->items[i], directory, out, fault));
    }
    if (archive->count >= UINT16_MAX ||
        out->size + directory->size >= UINT32_MAX) {
        return fault_set(
            fault, QRES_E_RANGE,
            "the model exceeds 4 GiB or 65,534 arrays; use the Python package");
    }
    qres_store32(end, END_MAGIC);
    qres_store16(end + 8, (uint16_t)archive->count);
    qres_store16(end + 10, (uint16_t)archive->count);
    qres_store32(end + 12, (uint32_t)directory->size);
    qres_store32(end + 16, (uint32_t)out->size);
    RETURN_IF_ERROR(output_write(out, directory->data, directory->size, fault));
    return output_write(out, end, sizeof end, fault);
}

int zip_archive_write(const struct zip_archive *archive, struct output *out,
                      struct fault *fault) {
    struct qres_buffer directory = {0};
    int result = write_records(archive, &directory, out, fault);

    qres_buffer_free(&directory);
    return result;
}
