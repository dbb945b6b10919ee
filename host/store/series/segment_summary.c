/*
 * segment_summary.c: collects, formats and parses the summary of a segment.
 *
 * Module: store/series. Spec: spec/series.md 3.3.
 */
#include "store_series_private.h"

#include <stdlib.h>
#include <string.h>

#include "base_collections.h"
#include "segment_file.h"

#define NOTE_NAME  "qres series "
#define DIGITS_MAX 9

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
    int32_t fraction = (int32_t)(time_ns % SERIES_SECOND_NS);
    unsigned digits = fraction == 0             ? 0
                      : fraction % 1000000 == 0 ? 3
                      : fraction % 1000 == 0    ? 6
                                                : DIGITS_MAX;

    widen_range(summary, time_ns, time_ns);
    summary->row_count++;
    if (digits > summary->time_digits) {
        summary->time_digits = digits;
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
    RETURN_IF_ERROR(series_names_add(&summary->tags, &other->tags));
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
    qres_buffer_free(&summary->field_list);
    *summary = (struct segment_summary){0};
}

/* ---- formatting --------------------------------------------------------- */

struct note_writer {
    struct qres_buffer *text;
    int result;
};

static void print_bytes(struct note_writer *out, const void *bytes,
                        size_t size) {
    if (qres_buffer_put(out->text, bytes, size) != QRES_OK) {
        out->result = QRES_E_MEMORY;
    }
}

static void print_magnitude(struct note_writer *out, uint64_t number,
                            bool is_negative) {
    char text[SCALAR_TEXT_SIZE] = " -";
    size_t at = 1u + is_negative;

    print_bytes(out, text, at + scalar_put_digits(number, 1, text + at));
}

static void print_count(struct note_writer *out, uint64_t number) {
    print_magnitude(out, number, false);
}

static void print_instant(struct note_writer *out, int64_t time_ns) {
    print_magnitude(out, (uint64_t)(time_ns < 0 ? -time_ns : time_ns),
                    time_ns < 0);
}

/* No word starts with a digit, which would make a pair look like a number. */
static void print_word(struct note_writer *out, struct qres_cell text) {
    static const char digits[] = "0123456789ABCDEF";

    print_bytes(out, " ", 1);
    for (size_t i = 0; i < text.size; i++) {
        uint8_t byte = text.text[i];

        if (byte <= ' ' || byte == '%' || byte >= 0x7f ||
            (i == 0 && is_ascii_digit(byte))) {
            print_bytes(out,
                        (char[]){'%', digits[byte / 16], digits[byte % 16]}, 3);
        } else {
            print_bytes(out, &byte, 1);
        }
    }
}

static void print_fields(struct note_writer *out,
                         const struct segment_summary *summary) {
    for (uint32_t i = 0; i < summary->fields.count; i++) {
        const struct field_summary *field = summary_field(summary, i);

        print_bytes(out, "\nf", 2);
        print_word(out, name_table_at(&summary->fields, i));
        for (unsigned type = SERIES_FLOAT; type < SERIES_TYPE_COUNT; type++) {
            if (field->counts[type] != 0) {
                print_count(out, type);
                print_count(out, field->counts[type]);
                print_count(out, field->columns[type]);
            }
        }
    }
}

static uint64_t find_time_unit(const struct segment_summary *summary) {
    uint64_t unit_ns = 1;

    for (unsigned i = summary->time_digits; i < DIGITS_MAX; i++) {
        unit_ns *= 10;
    }
    return unit_ns;
}

static void print_keys(struct note_writer *out,
                       const struct segment_summary *summary,
                       const struct key_table *keys) {
    uint64_t unit_ns = find_time_unit(summary);
    uint32_t pair_count = 0;
    uint32_t at = 0;

    for (size_t i = 0; i < keys->spans.count; i++) {
        const struct key_span *span = &keys->spans.items[i];

        if (i == 0 || span->key != span[-1].key) {
            print_bytes(out, "\nk", 2);
        }
        for (; at < keys->ends.items[span->key]; at++) {
            if (keys->members.items[at] < pair_count) {
                print_count(out, keys->members.items[at]);
            } else {
                print_word(out, name_table_at(&keys->pairs, pair_count++));
            }
        }
        print_bytes(out, "\ns", 2);
        print_count(out, span->row_count);
        print_count(
            out, ((uint64_t)span->times.first - (uint64_t)summary->first_ns) /
                     unit_ns);
        print_count(out,
                    ((uint64_t)summary->last_ns - (uint64_t)span->times.last) /
                        unit_ns);
    }
}

int summary_format(const struct segment_summary *summary,
                   const struct key_table *keys, struct qres_buffer *note) {
    struct note_writer out = {note, QRES_OK};

    print_bytes(&out, NOTE_NAME, strlen(NOTE_NAME));
    print_bytes(&out, summary->has_readings ? "3\nr" : "2\nr", 3);
    print_count(&out, summary->row_count);
    print_count(&out, summary->time_digits);
    print_count(&out, summary->oldest_day);
    print_count(&out, summary->is_quick);
    print_bytes(&out, "\ng", 2);
    print_count(&out, summary->table_row_count);
    print_instant(&out, summary->first_ns);
    print_instant(&out, summary->last_ns);
    for (uint32_t i = 0; i < summary->tags.count; i++) {
        print_bytes(&out, "\nt", 2);
        print_word(&out, name_table_at(&summary->tags, i));
    }
    print_fields(&out, summary);
    print_keys(&out, summary, keys);
    print_bytes(&out, "\n", 2);
    return out.result;
}

/* ---- parsing ------------------------------------------------------------ */

struct note_reader {
    const char *at;
    int result;
    uint8_t word[SERIES_KEY_MAX];
};

static bool require_in_note(struct note_reader *in, bool holds) {
    if (in->result == QRES_OK && !holds) {
        in->result = QRES_E_DATA;
    }
    return in->result == QRES_OK;
}

static bool take_byte(struct note_reader *in, char byte) {
    in->at += require_in_note(in, *in->at == byte);
    return in->result == QRES_OK;
}

static uint64_t take_magnitude(struct note_reader *in, uint64_t max) {
    uint64_t number;
    bool fits = scalar_scan_digits(&in->at, &number);

    return require_in_note(in, fits && number <= max) ? number : 0;
}

static int64_t take_number(struct note_reader *in, int64_t min, int64_t max) {
    bool is_negative = take_byte(in, ' ') && *in->at == '-';
    int64_t number;

    in->at += is_negative;
    number = (int64_t)take_magnitude(in, INT64_MAX) * (is_negative ? -1 : 1);
    return require_in_note(in, number >= min && number <= max) ? number : min;
}

static struct qres_cell take_word(struct note_reader *in, size_t size_min,
                                  size_t size_max) {
    size_t size = 0;

    (void)take_byte(in, ' ');
    while (in->result == QRES_OK && (uint8_t)*in->at > ' ') {
        uint8_t byte = (uint8_t)*in->at++;

        if (byte == '%' && strspn(in->at, "0123456789ABCDEF") >= 2) {
            in->at += 2 * scalar_read_hex(in->at, &byte, 1);
        }
        if (byte == 0 || size == size_max) {
            in->result = QRES_E_DATA;
        } else {
            in->word[size++] = byte;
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

static void take_rows(struct note_reader *in, struct segment_summary *summary) {
    uint64_t count = (uint64_t)take_number(in, 1, UINT32_MAX);
    int64_t first_ns = take_number(in, INT64_MIN + 1, INT64_MAX);

    if (summary->table_row_count == 0) {
        summary->first_ns = summary->last_ns = first_ns;
    }
    widen_range(summary, first_ns, take_number(in, first_ns, INT64_MAX));
    summary->table_row_count += count;
    in->at += summary->has_key_table ? 0 : strcspn(in->at, "\n");
}

int summary_parse(struct segment_summary *summary, const char *note) {
    struct note_reader in = {.at = note};
    int64_t version;

    if (note == NULL || strncmp(note, NOTE_NAME, strlen(NOTE_NAME)) != 0) {
        return QRES_E_DATA;
    }
    in.at += strlen(NOTE_NAME) - 1;
    version = take_number(&in, 1, 3);
    summary->has_key_table = version >= 2;
    summary->has_readings = version == 3;
    if (!take_byte(&in, '\n')) {
        return QRES_E_VERSION;
    }
    (void)take_byte(&in, 'r');
    summary->row_count = (uint64_t)take_number(&in, 1, INT64_MAX);
    summary->time_digits = (unsigned)take_number(&in, 0, DIGITS_MAX);
    summary->oldest_day = (uint32_t)take_number(&in, 10101, 99991231);
    summary->is_quick = summary->has_key_table && take_number(&in, 0, 1) == 1;
    while (take_byte(&in, '\n') &&
           *in.at != (summary->has_key_table ? 'k' : '\0')) {
        char kind = *in.at++;

        if (kind == 't') {
            (void)check_number(
                &in, name_table_add(&summary->tags,
                                    take_word(&in, 0, SERIES_KEY_MAX)));
        } else if (kind == 'f') {
            take_field(&in, summary);
        } else if (kind == 'g') {
            take_rows(&in, summary);
        } else {
            return QRES_E_DATA;
        }
    }
    (void)require_in_note(&in, summary->table_row_count != 0);
    return in.result;
}

static int take_key(struct note_reader *in, struct key_table *keys) {
    size_t size = 0; /* with a comma after each pair */

    while (in->result == QRES_OK && *in->at == ' ') {
        uint32_t pair =
            is_ascii_digit((uint8_t)in->at[1])
                ? (uint32_t)take_number(in, 0, (int64_t)keys->pairs.count - 1)
                : check_number(
                      in, name_table_add(&keys->pairs,
                                         take_word(in, 0, SERIES_KEY_MAX)));

        RETURN_IF_ERROR(in->result);
        RETURN_IF_ERROR(ARRAY_PUSH(&keys->members, pair));
        size += name_table_at(&keys->pairs, pair).size + 1;
    }
    return require_in_note(in, size <= SERIES_KEY_MAX + 1) &&
                   take_byte(in, '\n')
               ? ARRAY_PUSH(&keys->ends, (uint32_t)keys->members.count)
               : in->result;
}

int summary_parse_keys(const struct segment_summary *summary, const char *note,
                       struct key_table *keys) {
    struct note_reader in = {.at = note != NULL ? strstr(note, "\nk") : NULL};
    uint64_t unit_ns = find_time_unit(summary);
    uint64_t width =
        ((uint64_t)summary->last_ns - (uint64_t)summary->first_ns) / unit_ns;
    int64_t floor_ns = INT64_MIN; /* where the key's last span ended */

    if (in.at == NULL) {
        return QRES_E_DATA;
    }
    while (take_byte(&in, '\n') && *in.at != '\0') {
        struct key_span span = {0};
        uint64_t start;
        uint64_t end;

        if (*in.at == 'k') {
            in.at++;
            RETURN_IF_ERROR(take_key(&in, keys));
            floor_ns = INT64_MIN;
        }
        (void)take_byte(&in, 's');
        span.key = (uint32_t)keys->ends.count - 1;
        span.row_count = (uint32_t)take_number(&in, 1, UINT32_MAX);
        start = take_byte(&in, ' ') ? take_magnitude(&in, width) : 0;
        end = take_byte(&in, ' ') ? take_magnitude(&in, width - start) : 0;
        span.times.first =
            (int64_t)((uint64_t)summary->first_ns + start * unit_ns);
        span.times.last = (int64_t)((uint64_t)summary->last_ns - end * unit_ns);
        (void)require_in_note(&in, span.times.first >= floor_ns);
        floor_ns = span.times.last;
        RETURN_IF_ERROR(ARRAY_PUSH(&keys->spans, span));
    }
    return in.result;
}
