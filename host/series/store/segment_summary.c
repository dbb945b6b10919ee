/*
 * segment_summary.c: collects, formats and parses the summary of a segment.
 *
 * Module: series/store. Spec: spec/series.md 3.3.
 */
#include "segment_summary.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define NOTE_NAME    "qres series "
#define NOTE_VERSION "1\n"
#define DIGITS_MAX   9

uint32_t summary_add_field(struct segment_summary *summary,
                           struct qres_cell name) {
    static const struct field_summary empty;
    uint32_t field = name_table_find(&summary->fields, name);

    if (field != NAME_NONE) {
        return field;
    }
    summary->field_list.size = summary->fields.count * sizeof empty;
    return qres_buffer_put(&summary->field_list, &empty, sizeof empty) ==
                   QRES_OK
               ? name_table_add(&summary->fields, name)
               : NAME_NONE;
}

static void widen_range(struct segment_summary *summary, int64_t first_ns,
                        int64_t last_ns) {
    if (summary->row_count == 0 || first_ns < summary->first_ns) {
        summary->first_ns = first_ns;
    }
    if (summary->row_count == 0 || last_ns > summary->last_ns) {
        summary->last_ns = last_ns;
    }
}

void summary_add_time(struct segment_summary *summary, int64_t time_ns) {
    static const int64_t units_ns[] = {SERIES_SECOND_NS, 1000000, 1000, 1};

    widen_range(summary, time_ns, time_ns);
    summary->row_count++;
    while (time_ns % units_ns[summary->time_digits / 3] != 0) {
        summary->time_digits += 3;
    }
}

int summary_add_tags(struct segment_summary *summary, struct qres_cell key) {
    struct series_key_reader reader;
    struct series_tag tag;

    reader.rest = key;
    while (series_key_next(&reader, &tag)) {
        if (name_table_add(&summary->tags, tag.name) == NAME_NONE) {
            return QRES_E_MEMORY;
        }
    }
    return QRES_OK;
}

int summary_add_summary(struct segment_summary *summary,
                        const struct segment_summary *other) {
    if (other->row_count != 0) {
        widen_range(summary, other->first_ns, other->last_ns);
    }
    if (summary->row_count == 0 || other->oldest_day < summary->oldest_day) {
        summary->oldest_day = other->oldest_day;
    }
    summary->row_count += other->row_count;
    if (other->time_digits > summary->time_digits) {
        summary->time_digits = other->time_digits;
    }
    for (uint32_t i = 0; i < other->tags.count; i++) {
        if (name_table_add(&summary->tags, name_table_at(&other->tags, i)) ==
            NAME_NONE) {
            return QRES_E_MEMORY;
        }
    }
    for (uint32_t i = 0; i < other->fields.count; i++) {
        uint32_t field =
            summary_add_field(summary, name_table_at(&other->fields, i));

        if (field == NAME_NONE) {
            return QRES_E_MEMORY;
        }
        for (unsigned type = 0; type < SERIES_TYPE_COUNT; type++) {
            summary_field(summary, field)->counts[type] +=
                summary_field(other, i)->counts[type];
        }
    }
    return QRES_OK;
}

uint64_t summary_cell_count(const struct segment_summary *summary) {
    uint64_t count = summary->row_count;

    for (uint32_t i = 0; i < summary->fields.count; i++) {
        for (unsigned type = SERIES_FLOAT; type < SERIES_TYPE_COUNT; type++) {
            count += summary_field(summary, i)->counts[type];
        }
    }
    return count;
}

void summary_free(struct segment_summary *summary) {
    name_table_free(&summary->tags);
    name_table_free(&summary->fields);
    name_table_free(&summary->keys);
    qres_buffer_free(&summary->field_list);
    qres_buffer_free(&summary->groups);
    *summary = (struct segment_summary){0};
}

/* ---- formatting --------------------------------------------------------- */

static void print_word(FILE *out, struct qres_cell text) {
    (void)fputc(' ', out);
    for (size_t i = 0; i < text.size; i++) {
        uint8_t byte = text.text[i];

        if (byte <= ' ' || byte == '%' || byte >= 0x7f) {
            (void)fprintf(out, "%%%02X", byte);
        } else {
            (void)fputc(byte, out);
        }
    }
}

static void print_fields(FILE *out, const struct segment_summary *summary) {
    for (uint32_t i = 0; i < summary->fields.count; i++) {
        const struct field_summary *field = summary_field(summary, i);

        (void)fputc('f', out);
        print_word(out, name_table_at(&summary->fields, i));
        for (unsigned type = SERIES_FLOAT; type < SERIES_TYPE_COUNT; type++) {
            if (field->counts[type] != 0) {
                (void)fprintf(out, " %u %" PRIu64 " %" PRIu32, type,
                              field->counts[type], field->columns[type]);
            }
        }
        (void)fputc('\n', out);
    }
}

int summary_format(const struct segment_summary *summary,
                   struct qres_buffer *note) {
    const struct group_summary *groups = (const void *)summary->groups.data;
    char *text = NULL;
    size_t size = 0;
    FILE *out = open_memstream(&text, &size);
    int result;

    if (out == NULL) {
        return QRES_E_MEMORY;
    }
    (void)fprintf(out, NOTE_NAME NOTE_VERSION "r %" PRIu64 " %u %" PRIu32 "\n",
                  summary->row_count, summary->time_digits,
                  summary->oldest_day);
    for (uint32_t i = 0; i < summary->tags.count; i++) {
        (void)fputc('t', out);
        print_word(out, name_table_at(&summary->tags, i));
        (void)fputc('\n', out);
    }
    print_fields(out, summary);
    for (size_t i = 0; i < summary->groups.size / sizeof *groups; i++) {
        (void)fprintf(out, "g %" PRIu64 " %" PRId64 " %" PRId64,
                      groups[i].row_count, groups[i].first_ns,
                      groups[i].last_ns);
        print_word(out, name_table_at(&summary->keys, groups[i].first_key));
        print_word(out, name_table_at(&summary->keys, groups[i].last_key));
        (void)fputc('\n', out);
    }
    result = ferror(out) ? QRES_E_MEMORY : QRES_OK;
    if (fclose(out) != 0 || result != QRES_OK ||
        qres_buffer_put(note, text, size + 1) != QRES_OK) {
        result = QRES_E_MEMORY;
    }
    free(text);
    return result;
}

/* ---- parsing ------------------------------------------------------------ */

struct note_reader {
    const char *at;
    int result;
    uint64_t row_count; /* of the groups so far */
    uint8_t word[SERIES_KEY_MAX];
};

static bool take_byte(struct note_reader *in, char byte) {
    if (in->result == QRES_OK && *in->at != byte) {
        in->result = QRES_E_DATA;
    }
    in->at += in->result == QRES_OK;
    return in->result == QRES_OK;
}

static int64_t take_number(struct note_reader *in, int64_t min, int64_t max) {
    char *end;
    long long number;

    if (!take_byte(in, ' ')) {
        return min;
    }
    errno = 0;
    number = strtoll(in->at, &end, 10);
    if (errno != 0 || end == in->at || number < min || number > max) {
        in->result = QRES_E_DATA;
        return min;
    }
    in->at = end;
    return number;
}

static struct qres_cell take_word(struct note_reader *in, size_t size_min,
                                  size_t size_max) {
    size_t size = 0;

    (void)take_byte(in, ' ');
    while (in->result == QRES_OK && (uint8_t)*in->at > ' ') {
        unsigned long byte = (uint8_t)*in->at++;

        if (byte == '%' && strspn(in->at, "0123456789ABCDEF") >= 2) {
            const char digits[] = {in->at[0], in->at[1], '\0'};

            byte = strtoul(digits, NULL, 16);
            in->at += 2;
        }
        if (byte == 0 || size == size_max) {
            in->result = QRES_E_DATA;
        } else {
            in->word[size++] = (uint8_t)byte;
        }
    }
    if (size < size_min) {
        in->result = QRES_E_DATA;
    }
    return (struct qres_cell){in->word, size};
}

static uint32_t check_number(struct note_reader *in, uint32_t number) {
    if (number == NAME_NONE) {
        in->result = QRES_E_MEMORY;
    }
    return number;
}

static void take_field(struct note_reader *in,
                       struct segment_summary *summary) {
    uint32_t number = check_number(
        in, summary_add_field(summary, take_word(in, 1, SERIES_NAME_MAX)));

    while (in->result == QRES_OK && *in->at == ' ') {
        struct field_summary *field = summary_field(summary, number);
        int64_t type = take_number(in, SERIES_FLOAT, SERIES_TYPE_COUNT - 1);

        field->counts[type] = (uint64_t)take_number(in, 1, INT64_MAX);
        field->columns[type] = (uint32_t)take_number(in, 0, UINT16_MAX);
    }
}

static void take_group(struct note_reader *in,
                       struct segment_summary *summary) {
    struct group_summary group = {.first_row = in->row_count};

    group.row_count = (uint64_t)take_number(in, 1, UINT32_MAX);
    group.first_ns = take_number(in, INT64_MIN + 1, INT64_MAX);
    group.last_ns = take_number(in, group.first_ns, INT64_MAX);
    group.first_key = check_number(
        in, name_table_add(&summary->keys, take_word(in, 0, SERIES_KEY_MAX)));
    group.last_key = check_number(
        in, name_table_add(&summary->keys, take_word(in, 0, SERIES_KEY_MAX)));
    if (in->row_count == 0) {
        summary->first_ns = summary->last_ns = group.first_ns;
    }
    widen_range(summary, group.first_ns, group.last_ns);
    in->row_count += group.row_count;
    if (qres_buffer_put(&summary->groups, &group, sizeof group) != QRES_OK) {
        in->result = QRES_E_MEMORY;
    }
}

int summary_parse(struct segment_summary *summary, const char *note) {
    struct note_reader in = {.at = note};

    if (note == NULL || strncmp(note, NOTE_NAME, strlen(NOTE_NAME)) != 0) {
        return QRES_E_DATA;
    }
    in.at += strlen(NOTE_NAME);
    if (strncmp(in.at, NOTE_VERSION, strlen(NOTE_VERSION)) != 0) {
        return QRES_E_VERSION;
    }
    in.at += strlen(NOTE_VERSION);
    (void)take_byte(&in, 'r');
    summary->row_count = (uint64_t)take_number(&in, 1, INT64_MAX);
    summary->time_digits = (unsigned)take_number(&in, 0, DIGITS_MAX);
    summary->oldest_day = (uint32_t)take_number(&in, 10101, 99991231);
    while (take_byte(&in, '\n') && *in.at != '\0') {
        char kind = *in.at++;

        if (kind == 't') {
            (void)check_number(
                &in, name_table_add(&summary->tags,
                                    take_word(&in, 1, SERIES_NAME_MAX)));
        } else if (kind == 'f') {
            take_field(&in, summary);
        } else if (kind == 'g') {
            take_group(&in, summary);
        } else {
            in.result = QRES_E_DATA;
        }
    }
    return in.result == QRES_OK && in.row_count == 0 ? QRES_E_DATA : in.result;
}
