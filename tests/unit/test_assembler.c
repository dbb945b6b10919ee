/*
 * test_assembler.c: byte code as text, and back.
 *
 * Tests: room host/analysis/training. Spec: spec/gene.md 4.
 */
#include <string.h>

#include "assembler.h"
#include "example.h"

/* Every program of the golden vectors: text, and the same bytes again. */
static void comes_back(void **state) {
    const struct example *example = *state;
    static char text[QRES_DISASSEMBLY_MAX];
    uint8_t body[QRES_PROGRAM_SIZE_MAX];
    uint8_t again[QRES_PROGRAM_SIZE_MAX];
    size_t size = example_bytes(example, "body", body, sizeof body);
    size_t again_size = 0;
    size_t length;
    struct qres_assembly_fault fault;
    struct qres_program program;

    assert_int_equal(qres_program_load(&program, body, size, NULL), QRES_OK);
    length = qres_disassemble(&program, text);
    assert_int_equal(length, strlen(text));
    assert_int_equal(qres_assemble(text, length, again, &again_size, &fault),
                     QRES_OK);
    assert_int_equal(again_size, size);
    assert_memory_equal(again, body, size);
}

struct text {
    const char *name;
    const char *text;
    size_t line; /* of the fault */
    int result;
    const char *reason;
};

#define BLOCK "block b0 lags 1 0.5 -0.25\n"

static const struct text texts[] = {
    {"nothing", "", 1, QRES_E_DATA,
     "the program has no instructions; it requires at least 'predict r0'"},
    {"comments", "; a\n\n  predict r0 ; b", 0, QRES_OK, ""},
    {"labels and commas",
     BLOCK "dot r0,b0\nskip r0, done\nabs r0, r0\ndone: predict r0\n", 0,
     QRES_OK, ""},
    {"a label alone", "here:\nlevel r0\nagain here 3\npredict r0", 0, QRES_OK,
     ""},
    {"all there is to declare",
     BLOCK "const c0 -1.5\nconst c1 0xffffffff\nstate 3\n"
           "table t0 0 1 2 3 4 5 6 7 8 9 10 11 12 13 14 15 -16\n"
           "const r1 c1\nstore r1 s2\nload r2 s2\ntable r0 r2 t0\npredict r0",
     0, QRES_OK, ""},
    {"no operation", "jump r0\n", 1, QRES_E_DATA,
     "unknown operation 'jump'; see the instruction table in spec/gene.md"},
    {"an operand too few", "abs r0\npredict r0", 1, QRES_E_DATA,
     "too few operands for 'abs'; see the instruction table in spec/gene.md"},
    {"an operand too many", "abs r0 r1 r2\npredict r0", 1, QRES_E_DATA,
     "unexpected operand 'r2'"},
    {"not a register", "\npredict b0", 2, QRES_E_DATA,
     "invalid operand 'b0': expected r followed by a number"},
    {"register 16", "abs r16 r0\npredict r0", 1, QRES_E_DATA,
     "operand out of range; use registers r0 to r15, declared b, c, s and t "
     "names, and the ranges in spec/gene.md"},
    {"not a number", "shift r0 r0 x\npredict r0", 1, QRES_E_DATA,
     "invalid number 'x': expected -47 to 47"},
    {"rate 5000", BLOCK "learn b0 5000\npredict r0", 2, QRES_E_DATA,
     "invalid number '5000': expected 1 to 4095"},
    {"blocks out of order", "block b1 lags 1 0\n", 1, QRES_E_DATA,
     "declaration out of order: expected b0"},
    {"a block of words", "block b0 words 1 0\n", 1, QRES_E_DATA,
     "invalid block source 'words': expected lags or registers"},
    {"a weight of words", "block b0 lags 1 much\n", 1, QRES_E_DATA,
     "invalid weight 'much': expected a decimal number"},
    {"too many weights", "block b0 lags 1 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0\n",
     1, QRES_E_DATA,
     "invalid 'block' declaration with 21 tokens: expected 5 to 20, and no "
     "label"},
    {"a weight of 9", "block b0 lags 1 9\npredict r0", 1, QRES_E_RANGE,
     "a weight is outside the range -8 to 8"},
    {"a constant of words", "const c0 0xgggggggg\npredict r0", 1, QRES_E_DATA,
     "invalid constant '0xgggggggg': expected a Q16.16 number, or 0x and 8 hex "
     "digits"},
    {"a constant too far", "const c0 40000\npredict r0", 1, QRES_E_DATA,
     "invalid constant '40000': expected a Q16.16 number, or 0x and 8 hex "
     "digits"},
    {"17 states", "state 17\npredict r0", 1, QRES_E_DATA,
     "invalid number '17': expected 0 to 16"},
    {"a label twice", "a: level r0\na: predict r0", 2, QRES_E_DATA,
     "duplicate label 'a'; rename one of them"},
    {"a label nowhere", "skip r0 b\npredict r0", 1, QRES_E_DATA,
     "undefined label 'b'"},
    {"skip back", "b: level r0\nskip r0 b\npredict r0", 2, QRES_E_DATA,
     "label 'b' is out of range: it must be 2 to 256 instructions later"},
    {"again ahead", "again b 2\nb: predict r0", 1, QRES_E_DATA,
     "label 'b' is out of range: it must be 1 to 255 instructions earlier"},
    {"again once", "b: level r0\nagain b 1\npredict r0", 2, QRES_E_DATA,
     "invalid operand or jump; a jump must stay in the program and must not "
     "enter, leave or nest a loop"},
    {"too much fuel",
     "block b0 lags 1 0 0 0 0 0 0 0 0 0 0\n"
     "b: dot r0 b0\nagain b 255\npredict r0",
     1, QRES_E_LIMIT,
     "program exceeds the execution cost limit of 2000 (fuel); use fewer "
     "instructions or repeats"},
    {"no predict", "level r0\n", 1, QRES_E_DATA,
     "the program must end with a predict instruction, such as 'predict r0'"},
    {"predict too early", "predict r0\npredict r0", 1, QRES_E_DATA,
     "predict must be the last instruction; move or remove it"},
    {"a long word", "aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa r0", 1,
     QRES_E_DATA, "token or line is too long"},
};

static void judges_text(void **state) {
    const struct text *text = *state;
    uint8_t body[QRES_PROGRAM_SIZE_MAX] = {77};
    size_t size = 0;
    struct qres_assembly_fault fault;
    int result =
        qres_assemble(text->text, strlen(text->text), body, &size, &fault);

    assert_int_equal(result, text->result);
    if (result != QRES_OK) {
        assert_string_equal(fault.reason, text->reason);
        assert_int_equal(fault.line, text->line);
        assert_int_equal(size, 0);
        assert_int_equal(body[0], 77);
    }
}

int main(void) {
    static struct examples examples;
    static struct rows rows;

    examples_load(&examples, "tests/golden/1.0/genes.txt");
    for (size_t i = 0; i < examples.count; i++) {
        if (example_is(&examples.list[i], "program")) {
            rows_add(&rows, examples.list[i].name, comes_back,
                     &examples.list[i]);
        }
    }
    assert_true(rows.count >= 60);
    ROWS_TABLE(&rows, judges_text, texts);
    return rows_run("assembler", &rows);
}
