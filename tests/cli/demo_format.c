/*
 * demo_format.c: a binary format that exists only in the program qres_demo.
 *
 * It shows that one source and one row of FORMAT_ROWS suffice. A file has the
 * signature, and then records of two little-endian 32-bit integers: a Unix time
 * and a level.
 */
#include <string.h>

#include "fault.h"
#include "format_table.h"
#include "input.h"

#define DEMO_SIGNATURE      "\211DEMO\r\n\032"
#define DEMO_SIGNATURE_SIZE 8
#define DEMO_RECORD_SIZE    8
#define DEMO_BATCH_ROWS     256
#define DEMO_SECOND_US      INT64_C(1000000)

static const struct qres_field demo_fields[] = {
    {.name = "time", .kind = QRES_TIME_US, .zone = "UTC"},
    {.name = "level", .kind = QRES_U32}};

static bool demo_detect(const uint8_t *bytes, size_t size) {
    return size >= DEMO_SIGNATURE_SIZE &&
           memcmp(bytes, DEMO_SIGNATURE, DEMO_SIGNATURE_SIZE) == 0;
}

static int demo_read(struct format_reader *reader) {
    uint8_t records[DEMO_BATCH_ROWS][DEMO_RECORD_SIZE];
    int64_t times[DEMO_BATCH_ROWS];
    uint32_t levels[DEMO_BATCH_ROWS];
    const struct qres_cells cells[] = {{.values = times}, {.values = levels}};
    struct qres_batch batch = {.cells = cells};

    RETURN_IF_ERROR(reader->begin(reader, demo_fields, NULL, 2));
    input_seek(reader->in, DEMO_SIGNATURE_SIZE);
    for (size_t got = sizeof records; got == sizeof records;) {
        RETURN_IF_ERROR(input_read(reader->in, records, sizeof records, &got,
                                   reader->fault));
        if (got % DEMO_RECORD_SIZE != 0) {
            return fault_set(reader->fault, QRES_E_DATA,
                             "the last record is incomplete");
        }
        batch.row_count = got / DEMO_RECORD_SIZE;
        for (size_t i = 0; i < batch.row_count; i++) {
            times[i] = qres_load32(records[i]) * DEMO_SECOND_US;
            levels[i] = qres_load32(records[i] + 4);
        }
        RETURN_IF_ERROR(reader->take(reader, &batch));
    }
    return QRES_OK;
}

static int demo_begin(struct format_writer *writer) {
    if (writer->count != 2 || writer->fields[0].kind != QRES_TIME_US ||
        writer->fields[1].kind != QRES_U32) {
        return fault_set(writer->fault, QRES_E_ARG,
                         "expected a timestamp and a uint32 column");
    }
    RETURN_IF_ERROR(format_put(writer, DEMO_SIGNATURE));
    return format_flush(writer, 0);
}

static int demo_write(struct format_writer *writer,
                      const struct qres_batch *batch) {
    const int64_t *times = batch->cells[0].values;
    const uint32_t *levels = batch->cells[1].values;

    for (size_t i = 0; i < batch->row_count; i++) {
        uint8_t record[DEMO_RECORD_SIZE];

        qres_store32(record, (uint32_t)(times[i] / DEMO_SECOND_US));
        qres_store32(record + 4, levels[i]);
        RETURN_IF_ERROR(qres_buffer_put(&writer->text, record, sizeof record));
    }
    return format_flush(writer, 0);
}

const struct format_entry demo_format = {.name = "demo",
                                         .extensions = {".demo"},
                                         .detect = demo_detect,
                                         .read = demo_read,
                                         .begin = demo_begin,
                                         .write = demo_write};
