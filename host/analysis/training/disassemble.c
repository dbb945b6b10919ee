/*
 * disassemble.c: byte code to text.
 *
 * Module: analysis/training. Spec: spec/gene.md 4.
 */
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "assembler.h"
#include "qres/fix.h"

/* Where the text goes; QRES_DISASSEMBLY_MAX is never reached. */
struct page {
    char *text;
    size_t size;
};

#if defined(__GNUC__) || defined(__clang__)
__attribute__((format(printf, 2, 3)))
#endif
static void
print(struct page *page, const char *format, ...) {
    va_list list;
    int size;

    va_start(list, format);
    size = vsnprintf(page->text + page->size, QRES_DISASSEMBLY_MAX - page->size,
                     format, list);
    va_end(list);
    page->size += size > 0 ? (size_t)size : 0;
}

static void print_q16(struct page *page, int64_t raw) {
    char text[QRES_Q16_TEXT_SIZE];
    qres_q16 value = {(int32_t)raw};

    (void)qres_q16_to_text(value, text);
    print(page, " %s", text);
}

static void print_block(struct page *page, const struct qres_program *program,
                        unsigned index) {
    const struct qres_program_block *block = &program->layout.blocks[index];
    int64_t weights[QRES_BFP_BLOCK_MAX];
    struct qres_bfp bfp;
    int is_lags = block->source == QRES_BLOCK_LAGS;

    print(page, "block b%u %s %s%u", index, is_lags ? "lags" : "registers",
          is_lags ? "" : "r", block->first);
    if (qres_bfp_unpack(&bfp, block->count, program->body + block->at) ==
            QRES_OK &&
        qres_bfp_decode(&bfp, 16, weights) == QRES_OK) {
        for (unsigned i = 0; i < block->count; i++) {
            print_q16(page, weights[i]);
        }
    }
    print(page, "\n");
}

static void print_data(struct page *page, const struct qres_program *program) {
    const struct qres_program_layout *layout = &program->layout;
    const uint8_t *at = program->body + layout->constants;

    for (unsigned i = 0; i < layout->block_count; i++) {
        print_block(page, program, i);
    }
    for (unsigned i = 0; i < layout->constant_count; i++, at += 4) {
        print(page, "const c%u", i);
        print_q16(page, qres_int32(qres_load32(at)));
        print(page, "\n");
    }
    for (unsigned i = 0; i < layout->table_count; i++) {
        print(page, "table t%u", i);
        for (unsigned k = 0; k < QRES_VM_TABLE_COUNT; k++, at += 2) {
            print(page, " %d", (int16_t)qres_load16(at));
        }
        print(page, "\n");
    }
    if (layout->state_count != 0) {
        print(page, "state %u\n", layout->state_count);
    }
}

/* The instruction that a jump leads to, or `index` where there is none. */
static unsigned target_of(const uint8_t *at, unsigned index) {
    return at[0] == QRES_OP_SKIP    ? index + at[2] + 1
           : at[0] == QRES_OP_AGAIN ? index - at[1]
                                    : index;
}

static void print_operand(struct page *page, char kind, const uint8_t *bytes,
                          unsigned target) {
    switch (kind) {
    case 'r':
    case 'c':
    case 's':
    case 't':
    case 'b':
        print(page, " %c%u", kind, bytes[0]);
        break;
    case 'n':
        print(page, " L%u", target);
        break;
    case 'k':
        print(page, " %d", bytes[0] < 128 ? bytes[0] : bytes[0] - 256);
        break;
    case 'v':
        print(page, " %u", qres_load16(bytes));
        break;
    default:
        print(page, " %u", bytes[0]);
        break;
    }
}

static void print_instruction(struct page *page, const uint8_t *code,
                              unsigned index) {
    const uint8_t *at = code + 4u * index;
    const struct qres_operation_form *form = &qres_operation_forms[at[0]];

    print(page, "    %s", form->text);
    for (unsigned i = 0; i < 3; i++) {
        if (form->operands[i] == '-' || (form->operands[i] == 'v' && i == 2)) {
            continue;
        }
        print_operand(page, form->operands[i], at + 1 + i,
                      target_of(at, index));
    }
    print(page, "\n");
}

size_t qres_disassemble(const struct qres_program *program, char *text) {
    const uint8_t *code = program->body + program->layout.code;
    unsigned count = program->layout.count;
    struct page page = {.size = 0};

    page.text = text;
    print_data(&page, program);
    for (unsigned i = 0; i < count; i++) {
        for (unsigned k = 0; k < count; k++) {
            if (k != i && target_of(code + 4u * k, k) == i) {
                print(&page, "L%u:\n", i);
                break;
            }
        }
        print_instruction(&page, code, i);
    }
    return page.size;
}
