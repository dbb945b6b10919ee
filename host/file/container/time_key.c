/*
 * time_key.c: columns and format of times, as said and as remembered.
 *
 * Module: file/container. Spec: spec/table.md 7.
 */
#include "file_container_private.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "column_list.h"
#include "fault.h"
#include "file_reader.h"
#include "input.h"
#include "native_only.h"
#include "source_format.h"
#include "time_rows.h"

/* ---- names -------------------------------------------------------------- */

static int parse_time_columns(struct time_key *key,
                              const struct qres_schema *schema,
                              uint32_t column_count, const char *names,
                              struct fault *fault) {
    struct column_list list = {names, column_count, NULL, schema};

    memset(key, 0, sizeof *key);
    while (key->count < TIME_COLUMNS_MAX) {
        uint32_t column = column_list_next(&list);

        if (column == UINT32_MAX) {
            return fault_set(fault, QRES_E_ARG,
                             "--time: unknown column \"%.*s\"; expected a name "
                             "from the header row",
                             (int)strcspn(list.rest, ","), list.rest);
        }
        key->columns[key->count++] = column;
        if (list.rest == NULL) {
            return QRES_OK;
        }
    }
    return fault_set(fault, QRES_E_ARG, "--time accepts at most %d columns",
                     TIME_COLUMNS_MAX);
}

int time_key_parse(struct time_key *key, const struct time_choice *choice,
                   const struct qres_schema *schema, uint32_t column_count,
                   struct fault *fault) {
    if (NATIVE_ONLY(time_note_is_payload(choice->columns))) {
        (void)time_note_unpack(key, choice->columns);
        for (uint32_t i = 0; i < key->count; i++) {
            key->count = key->columns[i] < column_count ? key->count : 0;
        }
    } else if (NATIVE_ONLY(choice->columns != NULL)) {
        const struct time_key stored = *key;

        RETURN_IF_ERROR(parse_time_columns(key, schema, column_count,
                                           choice->columns, fault));
        if (qres_moment_is_extended(stored.format) &&
            time_key_same_columns(key, &stored)) {
            *key = stored; /* readers cannot infer it */
        }
    }
    return !NATIVE_ONLY(choice->format != NULL) ||
                   qres_moment_format(choice->format, key->format)
               ? QRES_OK
               : fault_set(fault, QRES_E_ARG,
                           "invalid --time-format value '%.60s': expected a "
                           "format such as %%d.%%m.%%Y %%H:%%M",
                           choice->format);
}

bool time_key_has_parts(const struct time_key *key) {
    const char *format = key->format;

    return key->count >= 2 && format[0] == '%' && (format[1] | 0x20) == 'y' &&
           (strncmp(format + 2, " %m", 3) == 0 ||
            strncmp(format + 2, " %j", 3) == 0);
}

size_t time_key_date_size(const struct time_key *key) {
    const char *century = qres_moment_find(key->format, "C");
    size_t size = strlen(key->format);

    if (century != NULL) {
        return (size_t)(century - key->format);
    }
    if (key->count == 1 && qres_moment_find(key->format, "L") != NULL) {
        return size - strlen("%L");
    }
    for (uint32_t rest = key->count; rest > 1 && size != 0;) {
        rest -= key->format[--size] == ' ';
    }
    return size;
}

void time_key_loosen(struct time_key *key) {
    const size_t any_size = strlen(QRES_MOMENT_ANY_DATE);
    size_t size = time_key_date_size(key);

    if (!time_key_has_parts(key) && size >= any_size) {
        memmove(key->format + any_size, key->format + size,
                strlen(key->format + size) + 1);
        memcpy(key->format, QRES_MOMENT_ANY_DATE, any_size);
    }
}

void time_key_name(const struct time_key *key, const struct qres_schema *schema,
                   char *out, size_t size) {
    size_t used = 0;

    out[0] = '\0';
    for (uint32_t i = 0; i < key->count && used < size; i++) {
        char name[COLUMN_NAME_SIZE];

        used += (size_t)snprintf(out + used, size - used, "%s%s",
                                 i != 0 ? ", " : "",
                                 column_name(schema, key->columns[i], name));
    }
}

/* ---- in the file -------------------------------------------------------- */

#define EXTENDED      "extended-"
#define INFERRED_LINE "time-inferred=1\n"

bool time_note_is_payload(const char *text) {
    return text != NULL &&
           strncmp(text, TIME_NOTE_TAG, strlen(TIME_NOTE_TAG)) == 0;
}

size_t time_note_pack(const struct time_key *key, bool is_inferred,
                      uint8_t out[TIME_NOTE_SIZE]) {
    char *text = (char *)out;
    size_t size = (size_t)snprintf(text, TIME_NOTE_SIZE, TIME_NOTE_TAG);

    for (uint32_t i = 0; i < key->count; i++) {
        size +=
            (size_t)snprintf(text + size, TIME_NOTE_SIZE - size, "%s%u%s",
                             i == 0 ? "time=" : ",", (unsigned)key->columns[i],
                             i + 1 == key->count ? "\n" : "");
    }
    if (key->format[0] != '\0') {
        size += (size_t)snprintf(text + size, TIME_NOTE_SIZE - size,
                                 "time-format=%s\n", key->format);
    }
    if (is_inferred) {
        size +=
            (size_t)snprintf(text + size, TIME_NOTE_SIZE - size, INFERRED_LINE);
    }
    return size;
}

static void read_columns(struct time_key *key, const char *text) {
    /* An earlier line may have filled the key. */
    while (key->count < TIME_COLUMNS_MAX) {
        char *end;

        key->columns[key->count++] = (uint32_t)strtoul(text, &end, 10);
        if (*end != ',') {
            break;
        }
        text = end + 1;
    }
}

static void read_line(struct time_key *key, const char *line) {
    static const char columns[] = "time=";
    static const char format[] = "time-format=";
    size_t size;

    /* Release 0.7 wrote this prefix, sometimes after a line without it. */
    if (strncmp(line, EXTENDED, strlen(EXTENDED)) == 0) {
        line += strlen(EXTENDED);
        key->count =
            strncmp(line, columns, strlen(columns)) == 0 ? 0 : key->count;
    }
    size = strcspn(line, "\n");
    if (strncmp(line, columns, strlen(columns)) == 0) {
        read_columns(key, line + strlen(columns));
    } else if (strncmp(line, format, strlen(format)) == 0 &&
               size - strlen(format) < sizeof key->format) {
        size -= strlen(format);
        memcpy(key->format, line + strlen(format), size);
        key->format[size] = '\0';
    }
}

bool time_note_unpack(struct time_key *key, const char *text) {
    memset(key, 0, sizeof *key);
    for (const char *line = text; *line != '\0';) {
        read_line(key, line);
        line += strcspn(line, "\n");
        line += *line == '\n';
    }
    return NATIVE_ONLY(strstr(text, "\n" INFERRED_LINE) != NULL);
}

/* `text` is zeroed. */
static int read_time_payload(const struct input *in, uint64_t offset,
                             char text[TIME_NOTE_SIZE + 1],
                             struct fault *fault) {
    struct qres_chunk_view view;
    uint8_t *bytes;

    if (offset == 0) {
        return QRES_OK;
    }
    bytes = chunk_read_meta(in, offset, &view, fault);
    if (bytes == NULL) {
        return fault->result;
    }
    if (view.payload_size <= TIME_NOTE_SIZE) {
        memcpy(text, view.payload, view.payload_size);
    }
    free(bytes);
    return QRES_OK;
}

int time_note_read(struct time_key *key, const struct input *in,
                   uint64_t offset, struct fault *fault) {
    char text[TIME_NOTE_SIZE + 1] = "";
    int result = read_time_payload(in, offset, text, fault);

    (void)time_note_unpack(key, text);
    return result;
}

bool time_note_is_inferred(const struct input *in, uint64_t offset) {
    char text[TIME_NOTE_SIZE + 1] = "";
    struct time_key key;

    return read_time_payload(in, offset, text, &(struct fault){0}) == QRES_OK &&
           time_note_unpack(&key, text);
}
