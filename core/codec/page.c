/*
 * page.c: one column of a group, coded the smallest way.
 *
 * Room: codec. Spec: spec/format.md 5.
 */
#include "page.h"

#include "qres/cells.h"

#include <string.h>

#define QUICK_SIZE_SMALL 256 /* bytes: the tables of lanes would not pay */

/* Carves the caller's memory; layout is nobody else's business. */
int qres_page_init(struct page *page, const struct qres_column *column,
                   size_t count, void *work) {
    int64_t *memory = work;
    uint8_t *end;

    QRES_ASSERT(count >= 1 && count <= QRES_ROWS_MAX);
    QRES_ASSERT(column->type < QRES_TYPE_BYTES);
    _Static_assert(sizeof(struct qres_residual_coder) +
                           sizeof(struct qres_model) +
                           sizeof(struct page_side_info) <=
                       14336,
                   "work size");

    memset(page, 0, sizeof *page);
    page->column = column;
    page->count = count;
    page->width = (unsigned)qres_type_width((enum qres_type)column->type);
    page->values = memory;
    page->packed = (uint64_t *)(memory + count);
    memory += 2 * count;
    qres_alphabet_init(&page->alphabet, &column->front, memory);
    memory += QRES_ALPHABET_MAX + QRES_ADDED_MAX;
    page->added = memory;
    memory += QRES_ADDED_MAX;
    page->segments = (struct qres_segment *)memory;
    memory += QRES_SEGMENTS_MAX(count) * (sizeof *page->segments / 8);
    page->spreads = (uint64_t *)memory;
    memory += QRES_CORRECTION_OCTAVES;
    page->corrections = (struct qres_range_decoder *)memory;
    memory += (sizeof *page->corrections + 7) / 8;
    page->model = (struct qres_model *)memory;
    page->side = (void *)(page->model + 1);
    memset(page->side, 0, sizeof *page->side);
    page->coder = (void *)(page->side + 1);
    page->side->own = (void *)(page->coder + 1);
    page->side->references = page->side->own + count;
    end = (uint8_t *)(page->side->references + QRES_REFERENCES_MAX * count);
    page->trial = end + (-(size_t)(end - (uint8_t *)work) & 7);
    page->marks = page->trial + 8 * count;
    /* Last, for it is there as far as the level asks for it. */
    page->direct = (uint8_t *)work + QRES_PAGE_WORK_SIZE_AT(count, 0);
    QRES_ASSERT(page->marks + count <= (uint8_t *)page->direct);
    return qres_front_map_init(&page->map, (enum qres_type)column->type,
                               &column->front);
}

/* Floats without another front end may stand on lattices of their own. */
void qres_page_segments_find(struct page *page) {
    /* Without an alphabet its memory is free. */
    struct qres_segments_space space = {(int64_t *)page->packed, page->segments,
                                        page->alphabet.values};

    _Static_assert(8 * QRES_ALPHABET_MAX >= QRES_SEGMENTS_WORK_SIZE, "room");
    if (page->map.base >= QRES_BASE_ORDERED &&
        page->column->front.alphabet_count == 0) {
        page->segment_count = qres_segments_find(
            &page->map, page->values, page->value_count, &space, &page->digits);
    }
    if (page->segment_count != 0) {
        page->scale = qres_model_scale(page->values, page->value_count);
    }
}

/* Turns the nearness of each row into its mark, and closes the gaps. */
static void mark_rows(struct page *page, const int64_t *cells,
                      int64_t missing) {
    uint8_t *marks = page->marks;
    int64_t *values = page->values;
    size_t kept = 0;

    for (size_t i = 0, count = page->count; i < count; i++) {
        if (marks[i] == QRES_NEARNESS_NUDGED) {
            page->has_ulps = 1;
        }
        if (marks[i] != QRES_NEARNESS_NONE) {
            marks[i] = MARK_NORMAL;
            values[kept++] = values[i];
        } else if (cells[i] == missing) {
            marks[i] = MARK_MISSING;
            page->missing++;
        } else {
            marks[i] = MARK_ESCAPE;
            page->escapes++;
        }
    }
    page->value_count = kept;
}

/* Cells to marks and base integers or ranks. */
void qres_page_take(struct page *page, const int64_t *cells) {
    int64_t missing = qres_front_missing((enum qres_type)page->column->type,
                                         &page->column->front);
    size_t inexact = qres_cells_forward(&page->map, missing, cells, page->count,
                                        page->values, page->marks);

    QRES_ASSERT(page->value_count == 0 && page->missing == 0 &&
                page->escapes == 0);
    if (page->column->front.alphabet_count != 0) {
        inexact += qres_page_ranks_find(page);
    }
    if (inexact != 0) {
        mark_rows(page, cells, missing);
    } else {
        memset(page->marks, MARK_NORMAL, page->count);
        page->value_count = page->count;
    }
    QRES_ASSERT(page->value_count + page->missing + page->escapes ==
                page->count);
    page->scale = qres_model_scale(page->values, page->value_count);
}

static void prepare_page(struct page *page, const int64_t *cells) {
    qres_page_take(page, cells);
    qres_page_segments_find(page);
}

static int is_constant(const int64_t *cells, size_t count) {
    return memcmp(cells, cells + 1, (count - 1) * sizeof *cells) == 0;
}

static int encode_plain(const struct page *page, const int64_t *cells,
                        size_t count, unsigned method,
                        struct qres_writer *out) {
    qres_writer_u8(out, (uint8_t)method);
    if (out->error != QRES_OK ||
        out->size - out->position < count * page->width) {
        return QRES_E_SPACE;
    }
    qres_type_store((enum qres_type)page->column->type, cells, count,
                    out->data + out->position, page->width);
    out->position += count * page->width;
    return QRES_OK;
}

/* Whether all signals are there that the column wants. */
static int has_links(const struct qres_column *column,
                     const struct qres_page_links *links) {
    for (unsigned i = 0; i < column->reference_count; i++) {
        if (links->references[i] == NULL) {
            return 0;
        }
    }
    return 1;
}

/* The signal of a page that was just coded or decoded. */
static void give_signal(const struct page *page, unsigned method) {
    if (page->links->signal == NULL) {
        return;
    }
    if (method == QRES_METHOD_RAW || method == QRES_METHOD_CONSTANT ||
        method == QRES_METHOD_SMOOTH || method == QRES_METHOD_QUICK) {
        memset(page->links->signal, 0,
               page->count * sizeof *page->links->signal);
    } else {
        qres_page_signal_put(page);
    }
}

static int encode_raw(const struct page *page, const int64_t *cells,
                      struct qres_writer *out, uint8_t *method) {
    qres_writer_init(out, out->data, out->size);
    *method = QRES_METHOD_RAW;
    return encode_plain(page, cells, page->count, QRES_METHOD_RAW, out);
}

/* Keeps the quick page unless a slower coder saves enough. */
static int encode_quick_first(struct page *page,
                              const struct qres_page_input *input,
                              const struct effort *effort,
                              struct qres_writer *out, uint8_t *method) {
    size_t room = out->size;
    struct qres_writer trial;
    size_t size;

    qres_writer_init(&trial, page->trial, page->count * page->width);
    if (qres_page_quick_encode(page, input->cells, &trial, method) != QRES_OK) {
        page->missing = 0;
        return qres_page_smallest_encode(page, input, effort, out, method);
    }
    size = trial.position;
    qres_writer_bytes(out, trial.data, size);
    /* Without references, other coders rarely save three eighths. */
    if (size <= QUICK_SIZE_SMALL ||
        (input->column->reference_count == 0 && size / 8 * 5 > room)) {
        return out->error;
    }
    page->missing = 0;
    page->quick_size = size;
    size -= size / effort->quick_share;
    qres_writer_init(&trial, out->data, size < room ? size : room);
    (void)qres_page_smallest_encode(page, input, effort, &trial, method);
    if (trial.position != 0) {
        out->position = trial.position;
        out->error = QRES_OK;
    }
    return out->error;
}

static int encode_coded(struct page *page, const struct qres_page_input *input,
                        const struct effort *effort, struct qres_writer *out,
                        uint8_t *method) {
    if (input->level == QRES_LEVEL_QUICK) {
        return qres_page_quick_encode(page, input->cells, out, method);
    }
    /* A quick page has no signal for other columns. */
    if (input->level == QRES_LEVEL_ARCHIVE && effort->quick_share != 0 &&
        input->links.signal == NULL && input->count >= effort->lanes_rows_min) {
        return encode_quick_first(page, input, effort, out, method);
    }
    return qres_page_smallest_encode(page, input, effort, out, method);
}

/* Without an effort, the page is raw or constant. */
static int encode(const struct qres_page_input *input,
                  const struct effort *effort, void *work,
                  struct qres_writer *out, struct qres_page_summary *summary) {
    struct page state;
    int error;

    if (input->count == 0 || input->count > QRES_ROWS_MAX ||
        input->level > QRES_LEVEL_QUICK ||
        input->column->type >= QRES_TYPE_BYTES ||
        !has_links(input->column, &input->links) ||
        qres_page_init(&state, input->column, input->count, work) != QRES_OK) {
        return QRES_E_ARG;
    }
    state.links = &input->links;
    memset(summary, 0, sizeof *summary);
    if (is_constant(input->cells, input->count)) {
        summary->method = QRES_METHOD_CONSTANT;
        state.missing =
            input->cells[0] ==
                    qres_front_missing((enum qres_type)input->column->type,
                                       &input->column->front)
                ? input->count
                : 0;
        error =
            encode_plain(&state, input->cells, 1, QRES_METHOD_CONSTANT, out);
    } else if (effort == NULL || encode_coded(&state, input, effort, out,
                                              &summary->method) != QRES_OK) {
        error = encode_raw(&state, input->cells, out, &summary->method);
    } else {
        error = QRES_OK;
    }
    if (summary->method == QRES_METHOD_MIX ||
        summary->method == QRES_METHOD_LANES) {
        qres_page_mix_settle(&state);
    }
    /* A page is never larger than its samples and a byte. */
    QRES_ASSERT(error != QRES_OK ||
                out->position <= input->count * state.width + 1);
    give_signal(&state, summary->method);
    summary->size = out->position;
    summary->missing = (uint32_t)state.missing;
    summary->escapes = (uint32_t)(state.escapes + state.added_count);
    return error;
}

int qres_page_encode_with(const struct qres_page_input *input,
                          const struct effort *effort, void *work,
                          uint8_t *page, size_t size,
                          struct qres_page_summary *summary) {
    struct qres_writer out;

    qres_writer_init(&out, page, size);
    return encode(input, effort, work, &out, summary);
}

int qres_page_encode(const struct qres_page_input *input, void *work,
                     uint8_t *page, size_t size,
                     struct qres_page_summary *summary) {
    return qres_page_encode_with(input, effort_from_flags(0, input->is_brief),
                                 work, page, size, summary);
}

int qres_page_encode_plain(const struct qres_page_input *input, void *work,
                           uint8_t *page, size_t size,
                           struct qres_page_summary *summary) {
    return qres_page_encode_with(input, NULL, work, page, size, summary);
}

int qres_page_observe(const struct qres_page_input *input, void *work,
                      qres_residual_visitor *observer, void *context) {
    struct page state;
    struct qres_writer out;

    if (input->count == 0 || input->count > QRES_ROWS_MAX ||
        input->column->type >= QRES_TYPE_BYTES ||
        !has_links(input->column, &input->links) ||
        qres_page_init(&state, input->column, input->count, work) != QRES_OK) {
        return QRES_E_ARG;
    }
    state.links = &input->links;
    state.side->has_taps = input->column->reference_count != 0;
    state.side->has_fixed = 0;
    state.observer = observer;
    state.observed = context;
    qres_writer_init(&out, state.trial, 8 * input->count);
    prepare_page(&state, input->cells);
    (void)qres_page_range_encode(&state, input->cells, &out);
    return QRES_OK;
}

/* Raw or constant: samples as they are. */
static int decode_plain(const struct page *page, struct qres_reader *in,
                        size_t count, int64_t *cells) {
    const uint8_t *samples = qres_reader_bytes(in, count * page->width);

    if (samples == NULL || in->position != in->size) {
        return in->error != QRES_OK ? in->error : QRES_E_DATA;
    }
    qres_type_load((enum qres_type)page->column->type, samples, page->width,
                   count, cells);
    for (; count < page->count; count *= 2) {
        size_t left = page->count - count;

        memcpy(cells + count, cells,
               (left < count ? left : count) * sizeof *cells);
    }
    return QRES_OK;
}

/* What the page adds to its alphabet. */
static int get_added(struct page *page, struct qres_reader *in) {
    uint64_t wanted = qres_reader_varint(in);
    size_t count = wanted <= QRES_ADDED_MAX ? (size_t)wanted : 0;
    int error = wanted > QRES_ADDED_MAX ? QRES_E_DATA : in->error;
    int found;

    if (count != 0 && error == QRES_OK) {
        error = qres_alphabet_unpack(in, page->added, count);
    }
    for (size_t i = 0; i < count && error == QRES_OK; i++) {
        size_t rank =
            qres_alphabet_search(&page->alphabet, page->added[i], &found);

        if (found) {
            error = QRES_E_DATA;
        } else {
            qres_alphabet_insert(&page->alphabet, rank, page->added[i]);
        }
    }
    return error;
}

/* The lowest level with the memory for a method. */
static unsigned level_of(unsigned method) {
    return method == QRES_METHOD_MIX || method == QRES_METHOD_LANES ||
                   method == QRES_METHOD_LISTED
               ? QRES_LEVEL_BEST
           : method == QRES_METHOD_DIRECT || method == QRES_METHOD_SMOOTH ||
                   method == QRES_METHOD_SWIFT
               ? QRES_LEVEL_EDGE
               : QRES_LEVEL_FAST;
}

static int decode_coded(struct page *page, unsigned method, unsigned flags,
                        struct qres_reader *in, int64_t *cells) {
    int error;

    memset(page->marks, MARK_NORMAL, page->count);
    if (level_of(method) >= page->level_end) {
        return QRES_E_LIMIT;
    }
    if (flags & PAGE_HAS_LATTICE) {
        error = page->map.base == QRES_BASE_DECIMAL
                    ? qres_page_ulps_decode(page, in)
                : method != QRES_METHOD_SMOOTH
                    ? qres_page_segments_decode(page, in)
                    : QRES_E_DATA;
        if (error == QRES_OK && method == QRES_METHOD_LISTED) {
            error = page->segment_count != 0 ? qres_page_list_decode(page, in)
                                             : QRES_E_DATA;
        }
        if (error != QRES_OK) {
            return error;
        }
    } else if (method == QRES_METHOD_LISTED) {
        return QRES_E_DATA;
    }
    if (method == QRES_METHOD_PACKED) {
        error = qres_page_packed_decode(page, cells, flags, in);
    } else if (method == QRES_METHOD_RICE) {
        error = qres_page_rice_decode(page, cells, flags, in);
    } else if (method == QRES_METHOD_RANGE) {
        error = qres_page_range_decode(page, cells, flags, in);
    } else if (method == QRES_METHOD_MIX) {
        error = qres_page_mix_decode(page, cells, flags, in);
    } else if (method == QRES_METHOD_SMOOTH) {
        error = qres_page_smooth_decode(page, cells, flags, in);
    } else if (method == QRES_METHOD_LANES || method == QRES_METHOD_SWIFT ||
               method == QRES_METHOD_LISTED) {
        error = qres_page_lanes_decode(page, cells, flags, in);
    } else if (method == QRES_METHOD_DIRECT) {
        error = qres_page_direct_decode(page, cells, flags, in);
    } else {
        error = QRES_E_VERSION;
    }
    if (error == QRES_OK) {
        give_signal(page, method);
    }
    return error == QRES_OK && page->segment_count != 0
               ? qres_page_segments_expand(page, cells)
               : error;
}

static int decode_any(struct page *page, struct qres_reader *in,
                      int64_t *cells) {
    unsigned head = qres_reader_u8(in);
    unsigned method = head & PAGE_METHOD_MASK;
    unsigned known = PAGE_METHOD_MASK | PAGE_HAS_MISSING | PAGE_HAS_ESCAPES |
                     PAGE_HAS_LATTICE;
    int error = in->error;

    if (error != QRES_OK) {
        return error;
    }
    if (method == QRES_METHOD_RAW || method == QRES_METHOD_CONSTANT) {
        error = head != method
                    ? QRES_E_VERSION
                    : decode_plain(page, in,
                                   method == QRES_METHOD_RAW ? page->count : 1,
                                   cells);
        give_signal(page, method);
        if (error == QRES_OK) {
            qres_page_samples_put(page, cells, 0, page->count);
        }
    } else if (method == QRES_METHOD_QUICK) {
        error = head != method ? QRES_E_VERSION
                               : qres_page_quick_decode(page, in, cells);
        give_signal(page, method);
    } else {
        known |= method == QRES_METHOD_RANGE || method == QRES_METHOD_LANES
                     ? PAGE_IS_FORWARD
                     : 0;
        error = head & ~known ? QRES_E_VERSION : QRES_OK;
        if (error == QRES_OK && page->column->front.alphabet_count != 0) {
            error = get_added(page, in);
        }
        if (error == QRES_OK) {
            error = decode_coded(page, method, head, in, cells);
        }
        if (!NARROW_LEFT_OUT && page->side->omits_cells) {
            return error;
        }
        page->missing = head & PAGE_HAS_MISSING;
        page->escapes = head & PAGE_HAS_ESCAPES;
        if (error == QRES_OK && page->narrow != NULL) {
            qres_page_narrow_put(page, cells);
        } else if (error == QRES_OK) {
            qres_page_finish(page, cells);
        }
        if (error == QRES_OK && page->has_ulps) {
            error = qres_page_ulps_apply(page, cells);
            qres_page_samples_put(page, cells, 0, page->count);
        }
    }
    return error;
}

static int begin_decoding(struct page *state,
                          const struct qres_page_output *output, void *work) {
    int error;

    if (output->count == 0 || output->count > QRES_ROWS_MAX ||
        output->column->type >= QRES_TYPE_BYTES ||
        !has_links(output->column, &output->links)) {
        return QRES_E_ARG;
    }
    error = qres_page_init(state, output->column, output->count, work);
    state->links = &output->links;
    state->level_end = output->level_end != 0 ? output->level_end : UINT8_MAX;
    return error;
}

int qres_page_decode_samples(const struct qres_page_output *output,
                             const uint8_t *page, size_t size, void *work,
                             uint8_t *samples, size_t stride) {
    struct page state;
    struct qres_reader in;
    int error = begin_decoding(&state, output, work);

    if (error != QRES_OK) {
        return error;
    }
    state.side->samples = samples;
    state.side->stride = stride;
    qres_reader_init(&in, page, size);
    return decode_any(&state, &in, output->cells);
}

int qres_page_decode_signal(const struct qres_page_output *output,
                            const uint8_t *page, size_t size, void *work) {
    struct page state;
    struct qres_reader in;
    int error = begin_decoding(&state, output, work);

    if (error != QRES_OK) {
        return error;
    }
    state.side->omits_cells = 1;
    qres_reader_init(&in, page, size);
    return decode_any(&state, &in, output->cells);
}

int qres_page_decode_linked(const struct qres_page_output *output,
                            const uint8_t *page, size_t size, void *work) {
    return qres_page_decode_samples(output, page, size, work, NULL, 0);
}

int qres_page_decode(const struct qres_column *column, const uint8_t *page,
                     size_t size, void *work, int64_t *cells, size_t count) {
    struct qres_page_output output = {.column = column, .count = count};

    output.cells = cells;

    return qres_page_decode_linked(&output, page, size, work);
}
