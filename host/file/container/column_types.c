/*
 * column_types.c: parses, stores and applies declared column types.
 *
 * Module: file/container. Spec: spec/table.md 7.3.
 */
#include "file_container_private.h"

#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "fault.h"
#include "file_meanings.h"
#include "source_format.h"

#define TYPES_TAG_SIZE (sizeof COLUMN_TYPES_TAG - 1)

static int reserve_types(char **types, uint32_t count, struct fault *fault) {
    if (*types == NULL) {
        *types = calloc((size_t)count + 1, 1);
        if (*types == NULL) {
            return fault_memory(fault);
        }
        memset(*types, COLUMN_TYPE_INFERRED, count);
    }
    return QRES_OK;
}

/* ---- the option --------------------------------------------------------- */

/* Returns 0 if there is no such type. */
static char find_type_letter(const char *name, size_t size) {
    static const struct {
        char name[11];
        char letter;
    } known[] = {{"text", COLUMN_TYPE_TEXT},
                 {"string", COLUMN_TYPE_TEXT},
                 {"str", COLUMN_TYPE_TEXT},
                 {"integer", COLUMN_TYPE_INTEGER},
                 {"int", COLUMN_TYPE_INTEGER},
                 {"int64", COLUMN_TYPE_INTEGER},
                 {"real", COLUMN_TYPE_REAL},
                 {"float", COLUMN_TYPE_REAL},
                 {"float64", COLUMN_TYPE_REAL},
                 {"double", COLUMN_TYPE_REAL},
                 {"time", COLUMN_TYPE_TIME},
                 {"timestamp", COLUMN_TYPE_TIMESTAMP},
                 {"datetime", COLUMN_TYPE_TIMESTAMP},
                 {"auto", COLUMN_TYPE_INFERRED}};

    for (; size != 0 && name[0] == ' '; size--) {
        name++;
    }
    for (size_t i = 0; i < sizeof known / sizeof known[0]; i++) {
        if (strlen(known[i].name) == size &&
            strncasecmp(known[i].name, name, size) == 0) {
            return known[i].letter;
        }
    }
    return 0;
}

/* Readers call the second column that is named "a" "a_2". */
static uint32_t find_repeated_name(const struct qres_schema *names,
                                   uint32_t count, const char *name,
                                   size_t size) {
    uint32_t wanted = 0;
    uint32_t scale = 1;

    while (size != 0 && scale <= 1000 &&
           is_ascii_digit((uint8_t)name[size - 1])) {
        wanted += scale * (uint32_t)(name[--size] - '0');
        scale *= 10;
    }
    if (wanted < 2 || size < 2 || name[--size] != '_') {
        return UINT32_MAX;
    }
    for (uint32_t i = 0; i < count; i++) {
        const struct qres_column *column = &names->columns[i];

        if (column->name_size == size &&
            memcmp(column->name, name, size) == 0 && --wanted == 0) {
            return i;
        }
    }
    return UINT32_MAX;
}

static int shown_size(size_t size) {
    return size < 60 ? (int)size : 60;
}

/* One NAME=TYPE. A name may contain '='. */
static int parse_declaration(char *types, const struct qres_schema *names,
                             uint32_t count, struct qres_cell item,
                             struct fault *fault) {
    const char *text = (const char *)item.text;
    size_t split = item.size;
    uint32_t column;
    char letter;

    while (split != 0 && text[split - 1] != '=') {
        split--;
    }
    if (split < 2) {
        return fault_set(fault, QRES_E_ARG,
                         "invalid --column-types value '%.*s': expected "
                         "COLUMN=TYPE, such as count=integer",
                         shown_size(item.size), text);
    }
    letter = find_type_letter(text + split, item.size - split);
    if (letter == 0) {
        return fault_set(fault, QRES_E_ARG,
                         "--column-types: unknown type \"%.*s\"; expected "
                         "text, integer, real, time, timestamp or auto",
                         shown_size(item.size - split), text + split);
    }
    column = column_find(names, count, text, split - 1);
    if (column == UINT32_MAX) {
        column = find_repeated_name(names, count, text, split - 1);
    }
    if (column == UINT32_MAX) {
        return fault_set(fault, QRES_E_ARG,
                         "--column-types: unknown column \"%.*s\"; expected a "
                         "name from the header row, or an index from 0",
                         shown_size(split - 1), text);
    }
    types[column] = letter;
    return QRES_OK;
}

/* A comma before the first '=' is part of the name. */
size_t column_types_item_size(const char *text) {
    size_t size = strcspn(text, "=");

    return size + strcspn(text + size, ",");
}

void column_types_select(const struct qres_schema *names, uint32_t count,
                         char *text, bool *is_used) {
    char types[QRES_COLUMNS_MAX];
    size_t end = strlen(text);
    size_t kept = 0;

    for (size_t at = 0, size; at < end; at += size + 1) {
        struct fault ignored = {0};

        size = column_types_item_size(text + at);
        if (parse_declaration(
                types, names, count,
                (struct qres_cell){(const uint8_t *)text + at, size},
                &ignored) == QRES_OK) {
            memmove(text + kept, text + at, size + 1);
            kept += size + 1;
            if (is_used != NULL) {
                is_used[at] = true;
            }
        }
    }
    text[kept - (kept != 0)] = '\0';
}

int column_types_parse(char **types, const struct qres_schema *names,
                       uint32_t count, const char *text, struct fault *fault) {
    RETURN_IF_ERROR(reserve_types(types, count, fault));
    for (;;) {
        size_t size = column_types_item_size(text);

        RETURN_IF_ERROR(parse_declaration(
            *types, names, count,
            (struct qres_cell){(const uint8_t *)text, size}, fault));
        if (text[size] == '\0') {
            return QRES_OK;
        }
        text += size + 1;
    }
}

int column_types_refuse(struct fault *fault) {
    return fault_set(fault, QRES_E_ARG,
                     "--column-types applies only to text tables such as CSV, "
                     "and to files that were compressed from them; omit it");
}

/* ---- the chunk ---------------------------------------------------------- */

int column_types_pack(const char *types, struct qres_buffer *out,
                      struct fault *fault) {
    size_t size = strlen(types);

    while (size != 0 && types[size - 1] == COLUMN_TYPE_INFERRED) {
        size--;
    }
    if (size > QRES_META_MAX - TYPES_TAG_SIZE) {
        return fault_set(fault, QRES_E_ARG,
                         "--column-types: only the types of the first %u "
                         "columns can be stored; omit the later ones",
                         (unsigned)(QRES_META_MAX - TYPES_TAG_SIZE));
    }
    RETURN_IF_ERROR(fault_code(
        fault, qres_buffer_put(out, COLUMN_TYPES_TAG, TYPES_TAG_SIZE)));
    return fault_code(fault, qres_buffer_put(out, types, size));
}

int column_types_take(char **types, uint32_t count,
                      const struct qres_chunk_view *chunk,
                      struct fault *fault) {
    if (chunk->type != QRES_CHUNK_META ||
        chunk->payload_size < TYPES_TAG_SIZE ||
        memcmp(chunk->payload, COLUMN_TYPES_TAG, TYPES_TAG_SIZE) != 0) {
        return QRES_OK;
    }
    RETURN_IF_ERROR(reserve_types(types, count, fault));
    for (size_t i = 0; i < count; i++) {
        uint8_t letter = qres_cell_byte(
            (struct qres_cell){chunk->payload, chunk->payload_size},
            TYPES_TAG_SIZE + i);

        (*types)[i] =
            (char)(is_byte_in(letter, "tirms") ? letter : COLUMN_TYPE_INFERRED);
    }
    return QRES_OK;
}

int column_types_read(char **types, uint32_t count, const struct input *in,
                      struct fault *fault) {
    struct qres_chunk_view view;
    struct group_index index;
    uint8_t *bytes;
    int result = group_index_read(&index, in, GROUP_INDEX_NO_COLUMN, fault);
    uint64_t offset = index.types_offset;

    group_index_free(&index);
    if (result != QRES_OK || offset == 0) {
        return result;
    }
    bytes = chunk_read_meta(in, offset, &view, fault);
    if (bytes == NULL) {
        return fault->result;
    }
    result = column_types_take(types, count, &view, fault);
    free(bytes);
    return result;
}

/* ---- their effect ------------------------------------------------------- */

static struct qres_meaning declare_number(const struct file_meanings *meanings,
                                          uint32_t column, uint8_t kind) {
    const struct qres_meaning *inferred = &meanings->known.of[column];
    const uint64_t *counts = meanings->known.counts[column].count;
    /* The marks of a text column may be in doubt, so 1,020 is not guessed. */
    bool is_doubtful = inferred->kind == QRES_MEANING_TEXT && !inferred->mixed;
    struct qres_meaning declared = {.kind = kind,
                                    .unit = inferred->unit,
                                    .comma = inferred->comma,
                                    .is_ungrouped =
                                        inferred->is_ungrouped || is_doubtful,
                                    .is_unit_rare = inferred->is_unit_rare};

    /* If three digits follow every mark, the type tells what the mark is. */
    if (file_meanings_doubts_mark(meanings, column) &&
        counts[COUNT_POINT] + counts[COUNT_COMMA] == 0 &&
        (counts[COUNT_POINT_3] == 0) != (counts[COUNT_COMMA_3] == 0)) {
        declared.is_ungrouped = kind == QRES_MEANING_REAL;
        declared.comma = (counts[COUNT_COMMA_3] != 0) == declared.is_ungrouped;
    }
    return declared;
}

void column_types_apply(const char *types, struct file_meanings *meanings) {
    for (uint32_t i = 0; types != NULL && i < meanings->count; i++) {
        struct qres_meaning *meaning = &meanings->known.of[i];

        switch (types[i]) {
        case COLUMN_TYPE_INFERRED:
            continue;
        case COLUMN_TYPE_TEXT:
            *meaning = (struct qres_meaning){.kind = QRES_MEANING_TEXT};
            break;
        case COLUMN_TYPE_INTEGER:
            *meaning = declare_number(meanings, i, QRES_MEANING_INTEGER);
            break;
        case COLUMN_TYPE_REAL:
            *meaning = declare_number(meanings, i, QRES_MEANING_REAL);
            break;
        default:
            if (meaning->kind != QRES_MEANING_TIME) {
                *meaning = (struct qres_meaning){.kind = QRES_MEANING_TIME};
            }
            break;
        }
        meaning->is_declared = true;
    }
}
