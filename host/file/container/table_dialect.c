/*
 * table_dialect.c: the META chunk with the order of dates and the decimal mark.
 *
 * Module: file/container. Spec: spec/table.md 7.4.
 */
#include "table_dialect.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "fault.h"
#include "file_reader.h"
#include "group_index.h"
#include "qres/hash.h"
#include "text_table.h"
#include "text_time.h"

#define ORDER_KEY "date-order="
#define MARK_KEY  "decimal-mark="

size_t table_dialect_pack(struct table_dialect dialect,
                          uint8_t out[DIALECT_NOTE_SIZE]) {
    const char mark[] = {(char)dialect.mark, '\0'};

    if (dialect.date_order == QRES_ORDER_NONE && dialect.mark == 0) {
        return 0;
    }
    return (size_t)snprintf((char *)out, DIALECT_NOTE_SIZE,
                            DIALECT_TAG ORDER_KEY "%s\n" MARK_KEY "%s\n",
                            qres_date_order_name(dialect.date_order), mark);
}

struct table_dialect table_dialect_at(const struct input *in, uint64_t offset) {
    struct table_dialect dialect = {0};
    char text[DIALECT_NOTE_SIZE + 1] = "";
    struct qres_chunk_view view;
    uint8_t *bytes =
        offset != 0 ? chunk_read_meta(in, offset, &view, &(struct fault){0})
                    : NULL;
    char *value;

    if (bytes == NULL) {
        return dialect;
    }
    memcpy(text, view.payload,
           view.payload_size < DIALECT_NOTE_SIZE ? view.payload_size
                                                 : DIALECT_NOTE_SIZE);
    free(bytes);
    if (strstr(text, "\n" MARK_KEY ".\n") != NULL) {
        dialect.mark = '.';
    } else if (strstr(text, "\n" MARK_KEY ",\n") != NULL) {
        dialect.mark = ',';
    }
    value = strstr(text, "\n" ORDER_KEY);
    if (value != NULL) {
        value += strlen("\n" ORDER_KEY);
        value[strcspn(value, "\n")] = '\0';
        dialect.date_order = qres_date_order_of_name(value);
    }
    return dialect;
}

struct table_dialect table_dialect_read(const struct input *in) {
    struct group_index index;
    uint64_t offset = group_index_read(&index, in, GROUP_INDEX_NO_COLUMN,
                                       &(struct fault){0}) == QRES_OK
                          ? index.dialect_offset
                          : 0;

    group_index_free(&index);
    return table_dialect_at(in, offset);
}

uint32_t table_dialect_header(const struct qres_dialect *dialect) {
    uint32_t checksum = 0;

    for (uint32_t i = 0; i < dialect->columns; i++) {
        struct qres_cell name;

        name.text = qres_dialect_name(dialect, i, &name.size);
        name = qres_cell_trim(name, " \"", " \"");
        checksum = qres_crc32c(checksum, name.text, name.size);
        checksum = qres_crc32c(checksum, &dialect->separator, 1);
    }
    return checksum;
}

uint8_t table_dialect_ask(const struct dialect_source *source,
                          enum dialect_question question,
                          const struct qres_dialect *dialect) {
    return source != NULL && source->ask != NULL
               ? source->ask(source->context, question,
                             table_dialect_header(dialect))
               : 0;
}
