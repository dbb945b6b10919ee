/*
 * assemble.c: text to byte code.
 *
 * Module: analysis/training. Spec: spec/gene.md 4.
 */
#include <errno.h>
#include <stdarg.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "assembler.h"
#include "base_platform.h"
#include "qres/fix.h"

#define WORDS_MAX  24
#define WORD_MAX   40
#define LABELS_MAX QRES_PROGRAM_INSTRUCTIONS

struct label {
    char name[WORD_MAX];
    unsigned index;
};

/* A label that an instruction names. */
struct use {
    char name[WORD_MAX];
    unsigned index;
    size_t line;
};

struct part {
    uint8_t data[QRES_PROGRAM_SIZE_MAX];
    size_t size;
};

struct assembler {
    struct part blocks;
    struct part constants;
    struct part tables;
    struct part code;
    unsigned counts[4]; /* blocks, constants, states, tables */
    struct label labels[LABELS_MAX];
    size_t label_count;
    struct use uses[LABELS_MAX];
    size_t use_count;
    size_t lines[QRES_PROGRAM_INSTRUCTIONS];
    char words[WORDS_MAX][WORD_MAX];
    size_t word_count;
    struct qres_assembly_fault *fault;
};

PRINTF_LIKE(2, 3)
static int fail(struct assembler *own, const char *format, ...) {
    va_list list;

    va_start(list, format);
    (void)vsnprintf(own->fault->reason, sizeof own->fault->reason, format,
                    list);
    va_end(list);
    return QRES_E_DATA;
}

static int put(struct assembler *own, struct part *part, const void *bytes,
               size_t size) {
    if (part->size + size > sizeof part->data) {
        return fail(own, "program is larger than %d bytes",
                    QRES_PROGRAM_SIZE_MAX);
    }
    memcpy(part->data + part->size, bytes, size);
    part->size += size;
    return QRES_OK;
}

/* ---- words -------------------------------------------------------------- */

static int cut_words(struct assembler *own, const char *line, size_t size) {
    const char *end = memchr(line, ';', size);

    size = end != NULL ? (size_t)(end - line) : size;
    own->word_count = 0;
    for (size_t at = 0; at < size;) {
        size_t length = 0;

        while (at + length < size && line[at + length] != '\0' &&
               strchr(" \t\r,", line[at + length]) == NULL) {
            length++;
        }
        if (length >= WORD_MAX || own->word_count == WORDS_MAX ||
            (at + length < size && line[at + length] == '\0')) {
            return fail(own, "token or line is too long");
        }
        if (length != 0) {
            char *word = own->words[own->word_count++];

            memcpy(word, line + at, length);
            word[length] = '\0';
        }
        at += length + 1;
    }
    return QRES_OK;
}

static int read_number(struct assembler *own, const char *word, long low,
                       long high, long *out) {
    char *end;

    errno = 0;
    *out = strtol(word, &end, 10);
    if (end == word || *end != '\0' || errno != 0 || *out < low ||
        *out > high) {
        return fail(own, "invalid number '%s': expected %ld to %ld", word, low,
                    high);
    }
    return QRES_OK;
}

/* A letter and a number: r3, b0. */
static int read_index(struct assembler *own, const char *word, char letter,
                      long *out) {
    *out = 0;
    if (word[0] != letter) {
        return fail(own,
                    "invalid operand '%s': expected %c followed by a number",
                    word, letter);
    }
    return read_number(own, word + 1, 0, 255, out);
}

/* ---- declarations ------------------------------------------------------- */

enum { BLOCKS, CONSTANTS, STATES, TABLES };

/* "b0", "b1" ... in order. */
static int count_up(struct assembler *own, unsigned which, char letter) {
    long index;
    int result = read_index(own, own->words[1], letter, &index);

    if (result == QRES_OK && index != (long)own->counts[which]) {
        return fail(own, "declaration out of order: expected %c%u", letter,
                    own->counts[which]);
    }
    own->counts[which]++;
    return result;
}

static int read_block(struct assembler *own) {
    int64_t weights[QRES_PROGRAM_BLOCK_MAX];
    uint8_t bytes[3 + QRES_BFP_SIZE(QRES_PROGRAM_BLOCK_MAX)];
    size_t count = own->word_count - 4;
    int is_lags = strcmp(own->words[2], "lags") == 0;
    struct qres_bfp bfp;
    long first = 0;
    int result = count_up(own, BLOCKS, 'b');

    if (result != QRES_OK) {
        return result;
    }
    if (count > QRES_PROGRAM_BLOCK_MAX) {
        return fail(own, "block has more than %d weights",
                    QRES_PROGRAM_BLOCK_MAX);
    }
    if (!is_lags && strcmp(own->words[2], "registers") != 0) {
        return fail(own,
                    "invalid block source '%s': expected lags or registers",
                    own->words[2]);
    }
    result = is_lags ? read_number(own, own->words[3], 0, 255, &first)
                     : read_index(own, own->words[3], 'r', &first);
    for (size_t i = 0; result == QRES_OK && i < count; i++) {
        const char *word = own->words[4 + i];
        qres_q16 weight;

        if (qres_q16_from_text(word, strlen(word), &weight) != QRES_OK) {
            return fail(own, "invalid weight '%s': expected a decimal number",
                        word);
        }
        weights[i] = weight.raw;
    }
    if (result != QRES_OK) {
        return result;
    }
    bytes[0] = is_lags ? QRES_BLOCK_LAGS : QRES_BLOCK_REGISTERS;
    bytes[1] = (uint8_t)first;
    bytes[2] = (uint8_t)count;
    if (qres_bfp_encode(&bfp, weights, count, 16) != QRES_OK) {
        return fail(own, "weights cannot be represented in 16-bit block "
                         "floating point; use weights from -8 to 8");
    }
    qres_bfp_pack(&bfp, bytes + 3);
    return put(own, &own->blocks, bytes, 3 + QRES_BFP_SIZE(count));
}

static int read_constant(struct assembler *own) {
    const char *word = own->words[2];
    uint8_t bytes[4];
    qres_q16 value;
    char *end;
    int result = count_up(own, CONSTANTS, 'c');

    if (result != QRES_OK) {
        return result;
    }
    if (word[0] == '0' && word[1] == 'x' && strlen(word) == 10) {
        qres_store32(bytes, (uint32_t)strtoul(word + 2, &end, 16));
        if (*end != '\0') {
            return fail(own,
                        "invalid constant '%s': expected a Q16.16 number, or "
                        "0x and 8 hex digits",
                        word);
        }
    } else if (qres_q16_from_text(word, strlen(word), &value) == QRES_OK) {
        qres_store32(bytes, (uint32_t)value.raw);
    } else {
        return fail(own,
                    "invalid constant '%s': expected a Q16.16 number, or 0x "
                    "and 8 hex digits",
                    word);
    }
    return put(own, &own->constants, bytes, sizeof bytes);
}

static int read_table(struct assembler *own) {
    uint8_t bytes[2 * QRES_VM_TABLE_COUNT];
    int result = count_up(own, TABLES, 't');

    for (unsigned i = 0; result == QRES_OK && i < QRES_VM_TABLE_COUNT; i++) {
        long value = 0;

        result =
            read_number(own, own->words[2 + i], INT16_MIN, INT16_MAX, &value);
        qres_store16(bytes + 2 * i, (uint16_t)value);
    }
    return result == QRES_OK ? put(own, &own->tables, bytes, sizeof bytes)
                             : result;
}

static int read_states(struct assembler *own) {
    long count;
    int result = read_number(own, own->words[1], 0, QRES_VM_STATES, &count);

    if (result == QRES_OK) {
        own->counts[STATES] = (unsigned)count;
    }
    return result;
}

static const struct declaration {
    const char *word;
    size_t least; /* words in all */
    size_t most;
    int (*read)(struct assembler *own);
} declarations[] = {
    {"block", 5, 4 + QRES_PROGRAM_BLOCK_MAX, read_block},
    {"const", 3, 3, read_constant},
    {"table", 2 + QRES_VM_TABLE_COUNT, 2 + QRES_VM_TABLE_COUNT, read_table},
    {"state", 2, 2, read_states},
};

/* ---- instructions ------------------------------------------------------- */

static unsigned instruction_count(const struct assembler *own) {
    return (unsigned)(own->code.size / 4);
}

static int note_use(struct assembler *own, const char *name) {
    struct use *use = &own->uses[own->use_count++];

    memcpy(use->name, name, WORD_MAX);
    use->index = instruction_count(own);
    use->line = own->fault->line;
    return QRES_OK;
}

static int read_operand(struct assembler *own, char kind, const char *word,
                        uint8_t *out) {
    static const char letters[] = "rcstb";
    long value = 0;
    int result;

    if (strchr(letters, kind) != NULL) {
        result = read_index(own, word, kind, &value);
    } else if (kind == 'n') {
        result = note_use(own, word);
    } else if (kind == 'k') {
        result = read_number(own, word, -47, 47, &value);
    } else if (kind == 'v') {
        result = read_number(own, word, 1, QRES_VM_RATE_MAX, &value);
        out[1] = (uint8_t)(value >> 8);
    } else {
        result = read_number(own, word, 0, 255, &value);
    }
    out[0] = (uint8_t)value;
    return result;
}

static int read_instruction(struct assembler *own, size_t first) {
    const char *word = own->words[first];
    uint8_t bytes[4] = {0};
    unsigned operation = 0;
    size_t at = first + 1;
    const char *kinds;

    while (operation < QRES_OP_COUNT &&
           strcmp(qres_operation_forms[operation].text, word) != 0) {
        operation++;
    }
    if (operation == QRES_OP_COUNT) {
        return fail(
            own,
            "unknown operation '%s'; see the instruction table in spec/gene.md",
            word);
    }
    if (instruction_count(own) == QRES_PROGRAM_INSTRUCTIONS) {
        return fail(own, "program has more than %d instructions",
                    QRES_PROGRAM_INSTRUCTIONS);
    }
    bytes[0] = (uint8_t)operation;
    kinds = qres_operation_forms[operation].operands;
    for (unsigned i = 0; i < 3; i++) {
        int result = QRES_OK;

        if (kinds[i] == '-' || (kinds[i] == 'v' && i == 2)) {
            continue;
        }
        result =
            at < own->word_count
                ? read_operand(own, kinds[i], own->words[at++], bytes + 1 + i)
                : fail(own,
                       "too few operands for '%s'; see the instruction table "
                       "in spec/gene.md",
                       word);
        if (result != QRES_OK) {
            return result;
        }
    }
    if (at != own->word_count) {
        return fail(own, "unexpected operand '%s'", own->words[at]);
    }
    own->lines[instruction_count(own)] = own->fault->line;
    return put(own, &own->code, bytes, sizeof bytes);
}

/* ---- statements --------------------------------------------------------- */

static int add_label(struct assembler *own, char *word) {
    struct label *label = &own->labels[own->label_count];

    word[strlen(word) - 1] = '\0';
    for (size_t i = 0; i < own->label_count; i++) {
        if (strcmp(own->labels[i].name, word) == 0) {
            return fail(own, "duplicate label '%s'; rename one of them", word);
        }
    }
    if (own->label_count == LABELS_MAX) {
        return fail(own, "program has more than %d labels", LABELS_MAX);
    }
    memcpy(label->name, word, WORD_MAX);
    label->index = instruction_count(own);
    own->label_count++;
    return QRES_OK;
}

/* `const` is both: a declaration begins with its own name, c0 or b0. */
static int read_statement(struct assembler *own) {
    size_t first = 0;

    if (own->word_count != 0 &&
        own->words[0][strlen(own->words[0]) - 1] == ':') {
        int result = add_label(own, own->words[0]);

        if (result != QRES_OK) {
            return result;
        }
        first = 1;
    }
    if (own->word_count == first) {
        return QRES_OK;
    }
    for (size_t i = 0; i < sizeof declarations / sizeof *declarations; i++) {
        const struct declaration *of = &declarations[i];

        if (strcmp(own->words[first], of->word) != 0 ||
            (own->word_count > 1 && own->words[first + 1][0] == 'r')) {
            continue;
        }
        if (first != 0 || own->word_count < of->least ||
            own->word_count > of->most) {
            return fail(own,
                        "invalid '%s' declaration with %zu tokens: expected "
                        "%zu to %zu, and no label",
                        of->word, own->word_count, of->least, of->most);
        }
        return of->read(own);
    }
    return read_instruction(own, first);
}

static int resolve(struct assembler *own, const struct use *use) {
    uint8_t *at = own->code.data + 4u * use->index;
    unsigned behind = at[0] == QRES_OP_AGAIN ? 1 : 2;

    own->fault->line = use->line;
    for (size_t i = 0; i < own->label_count; i++) {
        unsigned target = own->labels[i].index;
        unsigned distance =
            behind == 1 ? use->index - target : target - use->index - 1;

        if (strcmp(own->labels[i].name, use->name) != 0) {
            continue;
        }
        if (distance < 1 || distance > 255) {
            return fail(own, "label '%s' is out of range: it must be %s",
                        use->name,
                        behind == 1 ? "1 to 255 instructions earlier"
                                    : "2 to 256 instructions later");
        }
        at[behind] = (uint8_t)distance;
        return QRES_OK;
    }
    return fail(own, "undefined label '%s'", use->name);
}

/* ---- the whole ---------------------------------------------------------- */

static int join(struct assembler *own, uint8_t *body, size_t *size) {
    const struct part *parts[] = {&own->blocks, &own->constants, &own->tables,
                                  &own->code};
    uint8_t head[QRES_PROGRAM_HEAD_SIZE] = {0};
    struct part whole = {.size = 0};
    int result;

    for (unsigned i = 0; i < 4; i++) {
        head[i] = (uint8_t)(own->counts[i] < 255 ? own->counts[i] : 255);
    }
    qres_store16(head + 6, (uint16_t)instruction_count(own));
    result = put(own, &whole, head, sizeof head);
    for (unsigned i = 0; result == QRES_OK && i < 4; i++) {
        result = put(own, &whole, parts[i]->data, parts[i]->size);
    }
    if (result == QRES_OK) {
        uint32_t fuel = qres_program_fuel(whole.data, whole.size);

        qres_store16(whole.data + 4, (uint16_t)(fuel < 65535 ? fuel : 65535));
        memcpy(body, whole.data, whole.size);
        *size = whole.size;
    }
    return result;
}

/* Explains why the instruction at byte `offset` of the code was rejected. */
static const char *explain_instruction(const struct part *code, size_t offset) {
    bool is_predict = code->data[offset] == QRES_OP_PREDICT;
    bool is_last = offset + 4 == code->size;

    if (is_predict != is_last) {
        return is_last
                   ? "the program must end with a predict instruction, such as "
                     "'predict r0'"
                   : "predict must be the last instruction; move or remove it";
    }
    if (code->data[offset] == QRES_OP_SKIP ||
        code->data[offset] == QRES_OP_AGAIN) {
        return "invalid operand or jump; a jump must stay in the program and "
               "must not enter, leave or nest a loop";
    }
    return "operand out of range; use registers r0 to r15, declared b, c, s "
           "and t names, and the ranges in spec/gene.md";
}

static int verify(struct assembler *own, const uint8_t *body, size_t size) {
    struct qres_program program;
    size_t where = 0;
    int result = qres_program_load(&program, body, size, &where);
    size_t code = size - own->code.size;
    bool is_in_code = where >= code && where < size;

    own->fault->line = is_in_code ? own->lines[(where - code) / 4] : 1;
    if (result == QRES_E_RANGE) {
        (void)fail(own, "a weight is outside the range -8 to 8");
    } else if (result == QRES_E_LIMIT) {
        (void)fail(own, "program exceeds the execution cost limit of 2000 "
                        "(fuel); use fewer instructions or repeats");
    } else if (result != QRES_OK) {
        (void)fail(own, "%s",
                   is_in_code
                       ? explain_instruction(&own->code, (where - code) / 4 * 4)
                   : own->code.size == 0
                       ? "the program has no instructions; it requires at "
                         "least 'predict r0'"
                       : "invalid block, const, table or state declaration; "
                         "see the limits in spec/gene.md");
    }
    return result;
}

static int read_lines(struct assembler *own, const char *text, size_t size) {
    for (size_t at = 0; at < size;) {
        const char *end = memchr(text + at, '\n', size - at);
        size_t length = end != NULL ? (size_t)(end - text) - at : size - at;
        int result;

        own->fault->line++;
        result = cut_words(own, text + at, length);
        if (result == QRES_OK) {
            result = read_statement(own);
        }
        if (result != QRES_OK) {
            return result;
        }
        at += length + 1;
    }
    for (size_t i = 0; i < own->use_count; i++) {
        int result = resolve(own, &own->uses[i]);

        if (result != QRES_OK) {
            return result;
        }
    }
    return QRES_OK;
}

int qres_assemble(const char *text, size_t size, uint8_t *body,
                  size_t *body_size, struct qres_assembly_fault *fault) {
    struct assembler *own = calloc(1, sizeof *own);
    uint8_t found[QRES_PROGRAM_SIZE_MAX];
    size_t found_size = 0;
    int result;

    memset(fault, 0, sizeof *fault);
    if (own == NULL) {
        return QRES_E_MEMORY;
    }
    own->fault = fault;
    result = read_lines(own, text, size);
    if (result == QRES_OK) {
        result = join(own, found, &found_size);
    }
    if (result == QRES_OK) {
        result = verify(own, found, found_size);
    }
    free(own);
    if (result == QRES_OK) {
        memcpy(body, found, found_size);
        *body_size = found_size;
    }
    return result;
}
