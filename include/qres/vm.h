/*
 * qres/vm.h: the verifier and interpreter of predictor bytecode.
 *
 * Module: gene (layer 3). Spec: spec/gene.md 3.
 *
 * qres_program_load verifies a serialised program (a body) once. It then runs
 * without checks: every operand is in range, and its fuel, a static cost limit,
 * bounds the number of steps.
 *
 * Programs and machines contain no pointers, and no function allocates. Threads
 * may share a loaded program, but not a machine.
 */
#ifndef QRES_VM_H
#define QRES_VM_H

#include "qres/neuron.h"

#ifdef __cplusplus
extern "C" {
#endif

/* Limits of the machine and of instruction operands. */
#define QRES_VM_REGISTERS   16
#define QRES_VM_STATES      16
#define QRES_VM_WINDOW      256 /* inputs; lags are 1..254 */
#define QRES_VM_LAG_MAX     254
#define QRES_VM_REACH       ((int64_t)1 << 47) /* registers: -reach..reach-1 */
#define QRES_VM_SHIFT_MAX   37
#define QRES_VM_WEIGHT_MAX  524288 /* |weight| <= 8.0, Q16.16 */
#define QRES_VM_RATE_MAX    4095   /* in units of 2^-15 */
#define QRES_VM_LEAK_MIN    8
#define QRES_VM_LEAK_MAX    19
#define QRES_VM_TABLE_COUNT 17

/* Limits of a program. */
#define QRES_PROGRAM_SIZE_MAX     900 /* bytes of a body */
#define QRES_PROGRAM_HEAD_SIZE    8
#define QRES_PROGRAM_FUEL_MAX     2000
#define QRES_PROGRAM_BLOCKS       4
#define QRES_PROGRAM_BLOCK_MAX    16 /* weights of a block */
#define QRES_PROGRAM_CONSTANTS    64
#define QRES_PROGRAM_TABLES       8
#define QRES_PROGRAM_INSTRUCTIONS 223
#define QRES_PROGRAM_WEIGHTS      (QRES_PROGRAM_BLOCKS * QRES_PROGRAM_BLOCK_MAX)

/*
 * The instruction set, as X(name, opcode, mnemonic, operands, fuel). Each of
 * the three operands is r (register), l (lag), c (constant), s (state), t
 * (table), b (block), k (shift), v (rate, two bytes), m (leak), n (distance), u
 * (count) or - (none).
 */
#define QRES_OPERATIONS(X)                                                     \
    X(QRES_OP_PREDICT, 0, "predict", "r--", 1)                                 \
    X(QRES_OP_LAG, 1, "lag", "rl-", 1)                                         \
    X(QRES_OP_LEVEL, 2, "level", "r--", 1)                                     \
    X(QRES_OP_ERROR, 3, "error", "r--", 1)                                     \
    X(QRES_OP_CONST, 4, "const", "rc-", 1)                                     \
    X(QRES_OP_LOAD, 5, "load", "rs-", 1)                                       \
    X(QRES_OP_STORE, 6, "store", "rs-", 1)                                     \
    X(QRES_OP_MOVE, 7, "move", "rr-", 1)                                       \
    X(QRES_OP_ADD, 8, "add", "rrr", 1)                                         \
    X(QRES_OP_SUB, 9, "sub", "rrr", 1)                                         \
    X(QRES_OP_MUL, 10, "mul", "rrr", 1)                                        \
    X(QRES_OP_MAD, 11, "mad", "rrr", 1)                                        \
    X(QRES_OP_SHIFT, 12, "shift", "rrk", 1)                                    \
    X(QRES_OP_ABS, 13, "abs", "rr-", 1)                                        \
    X(QRES_OP_MIN, 14, "min", "rrr", 1)                                        \
    X(QRES_OP_MAX, 15, "max", "rrr", 1)                                        \
    X(QRES_OP_CLAMP, 16, "clamp", "rrr", 1)                                    \
    X(QRES_OP_SELECT, 17, "select", "rrr", 1)                                  \
    X(QRES_OP_LESS, 18, "less", "rrr", 1)                                      \
    X(QRES_OP_TABLE, 19, "table", "rrt", 2)                                    \
    X(QRES_OP_DOT, 20, "dot", "rb-", 1)     /* + count */                      \
    X(QRES_OP_LEARN, 21, "learn", "bvv", 4) /* + 2 count */                    \
    X(QRES_OP_LEAK, 22, "leak", "bm-", 1)   /* + count */                      \
    X(QRES_OP_SKIP, 23, "skip", "rn-", 1)                                      \
    X(QRES_OP_AGAIN, 24, "again", "nu-", 1)

/* The opcodes of QRES_OPERATIONS. */
enum qres_operation {
/* NOLINTNEXTLINE(bugprone-macro-parentheses): an enumerator takes none */
#define QRES_OPERATION_ENUM(name, value, text, operands, fuel) name = value,
    QRES_OPERATIONS(QRES_OPERATION_ENUM)
#undef QRES_OPERATION_ENUM
        QRES_OP_COUNT
};

/* The mnemonic, operand kinds and base fuel of an instruction. */
struct qres_operation_form {
    char text[8];
    char operands[4];
    uint8_t fuel;
};
/* The form of each instruction, indexed by opcode. */
QRES_API extern const struct qres_operation_form
    qres_operation_forms[QRES_OP_COUNT];

/* The inputs that a block of weights multiplies. */
enum qres_block_source { QRES_BLOCK_LAGS, QRES_BLOCK_REGISTERS };

/* A block of `count` weights on consecutive lags or registers. */
struct qres_program_block {
    uint8_t source; /* enum qres_block_source */
    uint8_t first;  /* the first lag or register */
    uint8_t count;
    uint8_t weights; /* index of its first weight in qres_vm.weights */
    uint16_t at;     /* offset of its BFP-16 data in the body */
};

/* The sections of a body: their byte offsets and element counts. */
struct qres_program_layout {
    uint16_t size; /* of the body */
    uint16_t fuel;
    uint16_t count;     /* instructions */
    uint16_t constants; /* offset */
    uint16_t tables;    /* offset */
    uint16_t code;      /* offset */
    uint8_t block_count;
    uint8_t constant_count;
    uint8_t state_count;
    uint8_t table_count;
    struct qres_program_block blocks[QRES_PROGRAM_BLOCKS];
};

/* A verified program. */
struct qres_program {
    struct qres_program_layout layout;
    uint8_t body[QRES_PROGRAM_SIZE_MAX];
};

/*
 * Verifies a body and copies it into `program`. Cost: quadratic in the number
 * of instructions, which is at most 223.
 *
 *   body   in   [size]
 *   where  out  the offset of the error; may be NULL
 *
 * Returns 0 or one of these errors, with `program` unchanged:
 *
 *   QRES_E_END    the body is truncated
 *   QRES_E_DATA   it is malformed (spec/gene.md 3.4)
 *   QRES_E_RANGE  a weight is outside -8..8
 *   QRES_E_LIMIT  the fuel exceeds QRES_PROGRAM_FUEL_MAX
 */
QRES_MUST_CHECK QRES_API int qres_program_load(struct qres_program *program,
                                               const uint8_t *body, size_t size,
                                               size_t *where);

/*
 * Returns the worst-case fuel of a body, which an assembler must write into its
 * header, or 0 if its counts or operands are invalid.
 */
QRES_API uint32_t qres_program_fuel(const uint8_t *body, size_t size);

/*
 * Locates the sections of a body without verifying its code. Returns 0,
 * QRES_E_END if it is truncated, or QRES_E_DATA if it is malformed.
 */
QRES_MUST_CHECK QRES_API int
qres_program_layout_read(struct qres_program_layout *layout,
                         const uint8_t *body, size_t size);

/* ---- the machine ------------------------------------------------------ */

/* The state of a running program. The fields are private. */
struct qres_vm {
    int64_t last;   /* the newest sample */
    int64_t anchor; /* the origin of `level` */
    int64_t ahead;  /* the predicted next difference */
    int64_t states[QRES_VM_STATES];
    int32_t weights[QRES_PROGRAM_WEIGHTS]; /* Q16.16, -8..8 */
    int16_t now[QRES_PROGRAM_WEIGHTS];     /* register inputs of this run */
    int16_t held[QRES_PROGRAM_WEIGHTS];    /* those of the previous run */
    int16_t window[2 * QRES_VM_WINDOW];    /* ring of inputs, stored twice */
    uint32_t position;                     /* of the newest input */
    uint32_t shift;                        /* 0..QRES_VM_SHIFT_MAX */
    int32_t level;
    int32_t error;
};

/*
 * Initialises a machine at a sample that both ends know.
 *
 *   program  in  from qres_program_load
 *   first    in  the sample before the first predicted one
 *   anchor   in  the value from which `level` is measured
 *   shift    in  0..QRES_VM_SHIFT_MAX, as for the NLMS predictor
 */
QRES_API void qres_vm_init(struct qres_vm *vm,
                           const struct qres_program *program, int64_t first,
                           int64_t anchor, unsigned shift);

/*
 * Switches to another program: loads its weights, clears the state variables
 * and recomputes the prediction. Samples and inputs are kept.
 */
QRES_API void qres_vm_install(struct qres_vm *vm,
                              const struct qres_program *program);

/* Returns the prediction of the next sample, modulo 2^64. */
static inline int64_t qres_vm_predict(const struct qres_vm *vm) {
    return qres_add64_wrap(vm->last, vm->ahead);
}

/* Learns a sample and predicts the next, within the program's fuel. */
QRES_API void qres_vm_learn(struct qres_vm *vm,
                            const struct qres_program *program, int64_t sample);

/*
 * Like qres_vm_learn, without learning; for when another predictor is active.
 */
QRES_API void qres_vm_follow(struct qres_vm *vm,
                             const struct qres_program *program,
                             int64_t sample);

/* Advances over a suppressed sample, using the prediction, without learning. */
QRES_API void qres_vm_tick(struct qres_vm *vm,
                           const struct qres_program *program);

/*
 * Writes the program with its current weights, as the body of a gene.
 *
 *   body  out  [program->layout.size]
 */
QRES_API void qres_vm_export(const struct qres_vm *vm,
                             const struct qres_program *program, uint8_t *body);

/* ---- the predictor interface --------------------------------------------- */

/* The state of qres_neuron_vm. Its initial program is the NLMS predictor. */
struct qres_vm_neuron {
    struct qres_program program;
    struct qres_vm vm;
    struct qres_spread spread;
};

/*
 * The machine as a predictor (qres/neuron.h). Its gene is a program body, and
 * install_gene fails like qres_program_load. `level` is measured from the
 * initial sample.
 */
QRES_API extern const struct qres_neuron_ops qres_neuron_vm;

#ifdef __cplusplus
}
#endif

#endif
