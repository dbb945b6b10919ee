/*
 * fuzz_transform.c: decodes arbitrary pages of steps, and round-trips cells.
 *
 * Tests: fuzz. Input: flags, shape, type, operand type, count - 1 (two bytes)
 * and seed; then a page, or runs of cells that replace those of the shape.
 */
#include "fuzz.h"
#include "transform_round.h"

#define COUNT_MAX 2048

enum {
    ENCODE = 1,
    THOROUGH = 2,
    SIGNAL = 4,
    CONTEXT = 8,
    INTEGRAL = 16,
    BRIEF = 32,
    PIPELINE = 64
};

static void replace_cells(struct trial *t, struct dice *dice) {
    while (dice->size != 0) {
        size_t row = dice_u16(dice);
        unsigned run = dice_u8(dice);
        uint64_t value = dice_u64(dice);
        int64_t *cells = run & 1 ? t->operand : t->cells;
        unsigned type = run & 1 ? t->input.context.types[0] : t->column.type;

        for (size_t i = 0; i <= run / 2; i++) {
            cells[(row + i) % t->output.count] = steps_narrow(type, value);
        }
    }
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size) {
    struct dice dice = {data, size};
    unsigned flags = dice_u8(&dice);
    unsigned shape = (unsigned)dice_u8(&dice) % STEPS_SHAPE_COUNT;
    unsigned type = (unsigned)dice_u8(&dice) % QRES_TYPE_BYTES;
    uint8_t operand_type = (uint8_t)(dice_u8(&dice) % QRES_TYPE_BYTES);
    size_t count = 1 + dice_u16(&dice) % COUNT_MAX;
    struct trial t;

    trial_init(&t, shape, type, count, dice_u8(&dice));
    t.input.context.types[0] = operand_type;
    if (flags & ENCODE) {
        t.input.is_thorough = (flags & THOROUGH) != 0;
        t.input.page.is_brief = (flags & BRIEF) != 0;
        t.input.plan.signal_count = (flags & SIGNAL) != 0;
        t.input.plan.contexts[0] = (flags & CONTEXT) != 0;
        t.input.plan.is_integral = (flags & INTEGRAL) != 0;
        replace_cells(&t, &dice);
        FUZZ_REQUIRE(flags & PIPELINE
                         ? trial_pipeline_is_lossless(&t, flags & THOROUGH)
                         : trial_is_lossless(&t));
    } else {
        unsigned steps = qres_transform_steps(dice.data, dice.size);

        if (trial_decode(&t, dice.data, dice.size) == QRES_OK) {
            FUZZ_REQUIRE((steps != 0) ==
                         qres_transform_has_steps(dice.data, dice.size));
        }
    }
    trial_free(&t);
    return 0;
}
