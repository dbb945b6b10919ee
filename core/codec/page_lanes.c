/*
 * page_lanes.c: the page that is read at the speed of memory, and the swift
 * one, which has a single lane.
 *
 * Room: codec. Spec: spec/format.md 5.14, 5.15.
 *
 *     method | bit stream: marks, what the lanes say | words
 *
 * The work is done by qres/lanes.h and qres/swift.h. Here their integers meet
 * the rows: marks, ranks and the signals of other columns.
 */
#include "page.h"

#include "qres/swift.h"

#include <string.h>

#define STEP_BITS  10
#define STEP_SLOTS (1 << STEP_BITS)

#define IS_PLAIN 0x80 /* base integers though there is an alphabet */

/* Of each sample the sum since the one before (5.9). */
static void gather_signals(const struct page *page, const int16_t *from,
                           int16_t *to) {
    int32_t sum = 0;

    for (size_t row = 0; row < page->count; row++) {
        size_t end = qres_page_next_mark(page, row);

        if (end != row) {
            sum += from[row];
            memcpy(to, from + row, (end - row) * sizeof *to);
            *to = (int16_t)(sum > INT16_MAX   ? INT16_MAX
                            : sum < INT16_MIN ? INT16_MIN
                                              : sum);
            to += end - row;
            sum = 0;
        }
        row = end;
        sum += row < page->count ? from[row] : 0;
    }
}

/* Signals at the model's samples. Without marks the rows are the samples. */
static void find_run(const struct page *page, struct qres_lanes_run *run) {
    unsigned references = page->column->reference_count;
    int16_t *signals = page->side->references;

    memset(run, 0, sizeof *run);
    run->count = page->value_count;
    run->reference_count = references;
    for (unsigned r = 0; r < references; r++) {
        run->references[r] = page->links->references[r];
        if (page->value_count != page->count) {
            gather_signals(page, run->references[r], signals);
            run->references[r] = signals;
            signals += page->value_count;
        }
    }
}

/* Behind what a smooth page was planned by, before a range page's start. */
static void *swift_work(const struct page *page) {
    _Static_assert(PAGE_SWIFT_OFFSET + QRES_SWIFT_SIZE +
                           2 * sizeof(struct page_start) <=
                       QRES_DIRECT_WORK_SIZE,
                   "work size");
    return (uint8_t *)page->direct + PAGE_SWIFT_OFFSET;
}

void qres_page_swift_plan(struct page *page, int64_t *errors, size_t count) {
    struct qres_lanes_run run;

    find_run(page, &run);
    qres_swift_plan(&run, page->values, swift_work(page), errors, count);
}

int qres_page_swift_encode(struct page *page, const int64_t *cells,
                           struct qres_writer *out) {
    struct qres_lanes_run run;
    struct qres_bit_writer bits;

    qres_writer_u8(out, (uint8_t)page->scale);
    if (out->error != QRES_OK) {
        return out->error;
    }
    find_run(page, &run);
    qres_bit_writer_init(&bits, out->data + out->position,
                         out->size - out->position);
    qres_page_marks_put(page, cells, &bits);
    out->error = qres_swift_encode(&run, page->values, swift_work(page), &bits);
    out->position += bits.position;
    page->side->pace.count = 0;
    for (size_t j = PAGE_PACE_ROWS;
         j < page->value_count && page->side->pace.count < PAGE_PACE_COUNT;
         j *= 2) {
        page->side->pace.bytes[page->side->pace.count++] =
            qres_swift_size_of(swift_work(page), j);
    }
    return out->error;
}

static int encode(struct page *page, const int64_t *cells, int is_plain,
                  struct qres_writer *out) {
    const int64_t *values = page->values;
    unsigned scale = page->scale;
    struct qres_lanes_run run;
    struct qres_bit_writer bits;

    if (is_plain) {
        int64_t *plain = (int64_t *)page->packed;

        for (size_t i = 0; i < page->value_count; i++) {
            plain[i] = page->alphabet.values[page->values[i]];
        }
        values = plain;
        scale = qres_model_scale(values, page->value_count);
    }
    qres_writer_u8(out, (uint8_t)(scale | (is_plain ? IS_PLAIN : 0)));
    if (out->error != QRES_OK) {
        return out->error;
    }
    find_run(page, &run);
    qres_bit_writer_init(&bits, out->data + out->position,
                         out->size - out->position);
    qres_page_marks_put(page, cells, &bits);
    out->error = (page->is_brief ? qres_lanes_encode_brief : qres_lanes_encode)(
        &run, values, page->direct, &bits);
    out->position += bits.position;
    return out->error;
}

/* How many different steps there are among the first; `seen` is scratch. */
static unsigned count_steps(const int64_t *values, const int64_t *names,
                            size_t count, uint32_t *seen) {
    unsigned found = 0;

    memset(seen, 0, STEP_SLOTS * sizeof *seen);
    count = count < STEP_SLOTS ? count : STEP_SLOTS;
    for (size_t i = 1; i < count; i++) {
        uint64_t step =
            names == NULL
                ? (uint64_t)values[i] - (uint64_t)values[i - 1]
                : (uint64_t)names[values[i]] - (uint64_t)names[values[i - 1]];
        uint32_t mark = (uint32_t)(step * 0x9e3779b97f4a7c15 >> 32) | 1;
        uint32_t *slot = &seen[mark >> (32 - STEP_BITS)];

        found += *slot != mark;
        *slot = mark;
    }
    return found;
}

/*
 * Sums move by what was measured: 0.89, 1.79 or 3.13. Their steps repeat, and
 * those of their ranks do not.
 */
static int is_sum(const struct page *page) {
    uint32_t *seen = (uint32_t *)(void *)page->packed;

    return page->value_count >= STEP_SLOTS &&
           5 * count_steps(page->values, page->alphabet.values,
                           page->value_count, seen) <
               4 * count_steps(page->values, NULL, page->value_count, seen);
}

int qres_page_lanes_encode(struct page *page, const int64_t *cells,
                           struct qres_writer *out) {
    page->is_plain =
        (uint8_t)(page->column->front.alphabet_count != 0 && is_sum(page));
    return encode(page, cells, page->is_plain, out);
}

/* Integers of all lanes to where the rest of the page wants them. */
static int take_values(struct page *page, int64_t *cells) {
    if (qres_page_may_be_narrow(page) && qres_page_narrow_take(page)) {
        return page->narrow_fits ? QRES_OK : QRES_E_DATA;
    }
    qres_lanes_take(page->direct, page->value_count, page->values);
    return qres_page_values_place(page, cells);
}

int qres_page_lanes_decode(struct page *page, int64_t *cells, unsigned flags,
                           struct qres_reader *in) {
    struct qres_lanes_run run;
    struct qres_bit_reader bits;
    int is_curve = (flags & PAGE_IS_FORWARD) != 0;
    int error;

    if (is_curve && !qres_page_may_be_curve(page)) {
        return QRES_E_DATA;
    }
    page->scale = qres_reader_u8(in);
    page->is_plain = (page->scale & IS_PLAIN) != 0;
    page->scale &= ~(unsigned)IS_PLAIN;
    if (in->error != QRES_OK || page->scale > QRES_SCALE_MAX ||
        (page->is_plain && page->column->front.alphabet_count == 0)) {
        return in->error != QRES_OK ? in->error : QRES_E_DATA;
    }
    qres_bit_reader_init(&bits, in->data + in->position,
                         in->size - in->position);
    error = qres_page_marks_get(page, cells, flags, &bits);
    if (error != QRES_OK) {
        return error;
    }
    if (page->value_count == 0) {
        return QRES_E_DATA;
    }
    find_run(page, &run);
    qres_page_values_aim(page, cells);
    if ((flags & PAGE_METHOD_MASK) == QRES_METHOD_SWIFT) {
        error = qres_swift_decode(&run, swift_work(page), &bits, page->values);
        return error == QRES_OK ? qres_page_values_place(page, cells) : error;
    }
    /* A vector that crosses a cache line takes two accesses. */
    _Static_assert(QRES_LANES_SIZE + 63 <= QRES_MIX_SIZE, "room to align");
    page->direct = (uint8_t *)page->direct + (-(uintptr_t)page->direct & 63);
    error = (is_curve ? qres_lanes_decode_curve
                      : qres_lanes_decode)(&run, page->direct, &bits, NULL);
    return error == QRES_OK ? take_values(page, cells) : error;
}
