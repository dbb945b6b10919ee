/*
 * text_coder.c: a page of text, raw or through a context model.
 *
 * Module: text/csv. Spec: spec/table.md 4.1.
 *
 *   raw:    u8 0, per text: varint size, bytes
 *   model:  u8 1, varint size of the stuffed text, range coder bytes
 *   mixed:  u8 2, and the same with the model of text_mixer.c
 *   pattern: u8 3, see pattern_page.c
 *
 * Stuffed: each text ends with 00; a 00 or 01 in it becomes 01 01, 01 02.
 */
#include <stdlib.h>
#include <string.h>

#include "pattern_page.h"
#include "text_csv_private.h"
#include "text_encoding.h"

#if defined(__SSE2__)
#include <emmintrin.h>
#endif

#define PAGE_RAW   0
#define PAGE_MODEL 1
#define PAGE_MIXED 2
#define TEXT_END   0
#define TEXT_SHIFT 1

#define MODEL_SMALL     32 /* fewer bytes than that are not worth a model */
#define LONG_STRING_MIN 40
#define TABLE_LEAST     12 /* bits of the table's index */
#define TABLE_MOST      20
/* A coded byte stands for at most so many: little input, little work. */
#define EXPANSION_MAX 128

/* ---- the model ------------------------------------------------------- */

#define COUNT_MAX 24
#define ORDERS    3
#define LINE      16 /* slots of one half of a byte in one context */

/* Each slot has the probability of a 1, and counts how often it was used. */
struct slot_line {
    uint16_t p[LINE];
    uint16_t rate[LINE]; /* these two follow from the count */
    uint8_t trust[LINE];
    uint8_t count[LINE];
};

/* Text uses few of the table's lines, so each is created at its first use. */
struct model {
    uint32_t *places; /* in `lines`, for each line of the table; 0: unused */
    struct slot_line *lines;
    uint32_t used;
    uint32_t mask; /* of `places` */
    uint32_t last; /* the two bytes before, newest lowest */
};

/* By how often a slot was used: floor(65536 * 2 / (2 * count + 3)). */
static const uint16_t rates[COUNT_MAX + 1] = {
    43690, 26214, 18724, 14563, 11915, 10082, 8738, 7710, 6898,
    6241,  5698,  5242,  4854,  4519,  4228,  3971, 3744, 3542,
    3360,  3196,  3048,  2912,  2788,  2674,  2570};
/* And how much it counts against shorter contexts: floor(256 n / (n + 1)). */
static const uint8_t trusts[COUNT_MAX + 1] = {
    0,   128, 170, 192, 204, 213, 219, 224, 227, 230, 232, 234, 236,
    237, 238, 240, 240, 241, 242, 243, 243, 244, 244, 245, 245};

static int open_model(struct model *model, size_t size) {
    unsigned bits = TABLE_LEAST;

    while (bits < TABLE_MOST && (size_t)1 << bits < size * 8) {
        bits++;
    }
    size_t count = ((size_t)1 << bits) / LINE;

    *model = (struct model){.mask = (uint32_t)count - 1};
    model->places = malloc(count * sizeof *model->places +
                           (count + 1) * sizeof *model->lines);
    if (model->places == NULL) {
        return QRES_E_MEMORY;
    }
    memset(model->places, 0, count * sizeof *model->places);
    model->lines = (void *)(model->places + count);
    return QRES_OK;
}

/*
 * blend: from the shortest context to the longest, each draws the probability
 * to its own by how often it was seen.
 *
 * adapt_path: moves the probabilities of the four slots above `leaf`. A 0
 * shrinks p, and a 1 shrinks its complement.
 */
#if defined(__SSE2__)

/* The probabilities of all slots, which vectors compute faster than four. */
struct blended_line {
    uint16_t p[LINE];
};

static inline __m128i load_slots(const uint16_t *slots) {
    return _mm_loadu_si128((const void *)slots);
}

static inline __m128i draw_to_slots(__m128i p, const struct slot_line *line,
                                    size_t first) {
    const __m128i zero = _mm_setzero_si128();
    __m128i own = load_slots(line->p + first);
    __m128i trust = _mm_unpacklo_epi8(
        zero, _mm_loadl_epi64((const void *)(line->trust + first)));
    __m128i rises = _mm_cmpeq_epi16(_mm_subs_epu16(p, own), zero);

    /* A difference that wraps makes the product too large by the trust. */
    return _mm_add_epi16(_mm_sub_epi16(p, _mm_andnot_si128(rises, trust)),
                         _mm_mulhi_epu16(_mm_sub_epi16(own, p), trust));
}

SPECIALISED void start_blend(struct blended_line *blended,
                             struct slot_line *const lines[ORDERS]) {
    for (size_t i = 0; i < LINE; i += 8) {
        __m128i p = draw_to_slots(_mm_set1_epi16(INT16_MIN), lines[0], i);

        p = draw_to_slots(draw_to_slots(p, lines[1], i), lines[2], i);
        p = _mm_max_epi16(_mm_srli_epi16(p, 4), _mm_set1_epi16(4));
        _mm_storeu_si128((void *)(blended->p + i),
                         _mm_min_epi16(p, _mm_set1_epi16(4092)));
    }
}

static inline uint32_t blend(const struct blended_line *blended,
                             uint32_t node) {
    return blended->p[node];
}

/* `children` has the node of the path on the level below each of `nodes`. */
SPECIALISED void adapt_slots(struct slot_line *line, size_t first,
                             __m128i nodes, __m128i children) {
    __m128i is_used = _mm_cmpeq_epi16(_mm_srli_epi16(children, 1), nodes);
    __m128i flip = _mm_srai_epi16(_mm_slli_epi16(children, 15), 15);
    __m128i rate = _mm_and_si128(load_slots(line->rate + first), is_used);
    __m128i p = _mm_xor_si128(load_slots(line->p + first), flip);

    p = _mm_xor_si128(_mm_sub_epi16(p, _mm_mulhi_epu16(p, rate)), flip);
    _mm_storeu_si128((void *)(line->p + first), p);
}

SPECIALISED void adapt_path(struct slot_line *line, uint32_t leaf) {
    __m128i leaves = _mm_set1_epi16((int16_t)leaf);
    __m128i scaled =
        _mm_mullo_epi16(leaves, _mm_setr_epi16(1, 1, 2, 2, 4, 4, 4, 4));

    adapt_slots(line, 0, _mm_setr_epi16(0, 1, 2, 3, 4, 5, 6, 7),
                _mm_srli_epi16(scaled, 3));
    adapt_slots(line, 8, _mm_setr_epi16(8, 9, 10, 11, 12, 13, 14, 15), leaves);
}

#else

struct blended_line {
    struct slot_line *const *lines;
};

static inline void start_blend(struct blended_line *blended,
                               struct slot_line *const lines[ORDERS]) {
    blended->lines = lines;
}

static inline uint32_t blend(const struct blended_line *blended,
                             uint32_t node) {
    uint32_t p = 1u << 15;

    for (unsigned i = 0; i < ORDERS; i++) {
        const struct slot_line *line = blended->lines[i];

        p = (p * 256 + (line->p[node] - p) * line->trust[node]) >> 8;
    }
    p >>= 4;
    return p < 4 ? 4 : p > 4092 ? 4092 : p;
}

static inline void adapt_path(struct slot_line *line, uint32_t leaf) {
    for (; leaf > 1; leaf /= 2) {
        uint32_t flip = leaf % 2 * 0xffffu;
        uint32_t p = line->p[leaf / 2] ^ flip;

        line->p[leaf / 2] =
            (uint16_t)((p - (p * line->rate[leaf / 2] >> 16)) ^ flip);
    }
}

#endif

/* No slot has been used more often than the one above it. */
SPECIALISED void learn_path(struct slot_line *line, uint32_t leaf) {
    adapt_path(line, leaf);
    for (uint32_t node = leaf / 2; node != 0 && line->count[node] < COUNT_MAX;
         node /= 2) {
        unsigned count = ++line->count[node];

        line->rate[node] = rates[count];
        line->trust[node] = trusts[count];
    }
}

SPECIALISED void learn(struct slot_line *const lines[ORDERS], uint32_t leaf) {
    learn_path(lines[0], leaf);
    learn_path(lines[1], leaf);
    learn_path(lines[2], leaf);
}

SPECIALISED struct slot_line *find_slot_line(struct model *model, uint32_t seed,
                                             uint32_t half) {
    uint32_t hash = qres_text_hash(qres_text_hash(seed) + half * 0x2545f5u);
    uint32_t *place = &model->places[hash / LINE & model->mask];

    if (*place == 0) {
        struct slot_line *line = &model->lines[++model->used];

        *place = model->used;
        memset(line, 0, sizeof *line);
        for (unsigned i = 0; i < LINE; i++) {
            line->p[i] = 1u << 15;
            line->rate[i] = rates[0];
        }
    }
    return &model->lines[*place];
}

/* The lines of half a byte; `half` is 0, or 16 + the high half. */
SPECIALISED void find_lines(struct model *model, uint32_t half,
                            struct slot_line *lines[ORDERS]) {
    lines[0] = find_slot_line(model, 0, half);
    lines[1] = find_slot_line(model, (model->last & 0xffu) + 0x100u, half);
    lines[2] = find_slot_line(model, (model->last & 0xffffu) + 0x10000u, half);
}

/* Four bits, the highest first. */
static void put_half(struct model *model, struct qres_range_encoder *encoder,
                     uint32_t half, uint32_t value) {
    struct slot_line *lines[ORDERS];
    struct blended_line blended;
    uint32_t node = 1;

    find_lines(model, half, lines);
    start_blend(&blended, lines);
    for (unsigned i = 4; i-- > 0;) {
        unsigned bit = value >> i & 1u;

        qres_range_put_at(encoder, blend(&blended, node), bit);
        node = node << 1 | bit;
    }
    learn(lines, node);
}

static uint32_t get_half(struct model *model,
                         struct qres_range_decoder *decoder, uint32_t half) {
    struct slot_line *lines[ORDERS];
    struct blended_line blended;
    uint32_t node = 1;

    find_lines(model, half, lines);
    start_blend(&blended, lines);
    for (unsigned i = 0; i < 4; i++) {
        unsigned bit = qres_range_get_even_at(decoder, blend(&blended, node));

        node = node << 1 | bit;
    }
    learn(lines, node);
    return node - LINE;
}

static void put_byte(struct model *model, struct qres_range_encoder *encoder,
                     uint8_t byte) {
    uint32_t high = (uint32_t)byte >> 4;

    put_half(model, encoder, 0, high);
    put_half(model, encoder, LINE + high, byte & 15u);
    model->last = model->last << 8 | byte;
}

static uint8_t get_byte(struct model *model,
                        struct qres_range_decoder *decoder) {
    uint32_t high = get_half(model, decoder, 0);
    uint32_t byte = high << 4 | get_half(model, decoder, LINE + high);

    model->last = model->last << 8 | byte;
    return (uint8_t)byte;
}

/* ---- packing --------------------------------------------------------- */

int qres_text_pack_raw(const struct qres_cell *cells, size_t count,
                       struct qres_buffer *out) {
    uint8_t mode = PAGE_RAW;
    int result = qres_buffer_put(out, &mode, 1);

    for (size_t i = 0; i < count && result == QRES_OK; i++) {
        result = qres_buffer_varint(out, cells[i].size);
        if (result == QRES_OK) {
            result = qres_buffer_put(out, cells[i].text, cells[i].size);
        }
    }
    return result;
}

static size_t stuffed_size(const struct qres_cell *cells, size_t count) {
    size_t size = count;

    for (size_t i = 0; i < count; i++) {
        size += cells[i].size;
        for (size_t j = 0; j < cells[i].size; j++) {
            size += cells[i].text[j] <= TEXT_SHIFT;
        }
    }
    return size;
}

static void put_texts(struct model *model, struct qres_range_encoder *encoder,
                      const struct qres_cell *cells, size_t count) {
    for (size_t i = 0; i < count; i++) {
        for (size_t j = 0; j < cells[i].size; j++) {
            uint8_t byte = cells[i].text[j];

            if (byte <= TEXT_SHIFT) {
                put_byte(model, encoder, TEXT_SHIFT);
                byte++;
            }
            put_byte(model, encoder, byte);
        }
        put_byte(model, encoder, TEXT_END);
    }
}

/* The coded text must be smaller than `limit`; else QRES_E_SPACE. */
static int pack_model(const struct qres_cell *cells, size_t count, size_t limit,
                      struct qres_buffer *out) {
    struct qres_range_encoder encoder;
    struct model model;
    size_t before = out->size;
    size_t size = stuffed_size(cells, count);
    uint8_t mode = PAGE_MODEL;
    int result = qres_buffer_put(out, &mode, 1);

    if (result == QRES_OK) {
        result = qres_buffer_varint(out, size);
    }
    if (result == QRES_OK) {
        result = out->size - before < limit ? QRES_OK : QRES_E_SPACE;
    }
    if (result == QRES_OK) {
        limit -= out->size - before;
        result = qres_buffer_put(out, NULL, limit);
    }
    if (result == QRES_OK) {
        result = open_model(&model, size);
    }
    if (result != QRES_OK) {
        out->size = before;
        return result;
    }
    qres_range_encoder_init(&encoder, out->data + out->size - limit, limit);
    put_texts(&model, &encoder, cells, count);
    free(model.places);
    result = qres_range_encoder_finish(&encoder);
    if (result == QRES_OK && size / EXPANSION_MAX > limit) {
        result = QRES_E_SPACE;
    }
    /* Zeros at the end mean nothing and keep the bound. */
    while (result == QRES_OK && encoder.position < size / EXPANSION_MAX) {
        encoder.data[encoder.position++] = 0;
    }
    out->size =
        result == QRES_OK ? out->size - limit + encoder.position : before;
    return result;
}

int qres_text_pack(const struct qres_cell *cells, size_t count,
                   struct qres_buffer *out) {
    size_t raw = 1;
    int result;

    for (size_t i = 0; i < count; i++) {
        raw += cells[i].size + 1 + (cells[i].size >= 128);
    }
    if (raw >= MODEL_SMALL) {
        result = pack_model(cells, count, raw, out);
        if (result != QRES_E_SPACE) {
            return result;
        }
    }
    return qres_text_pack_raw(cells, count, out);
}

/* ---- unpacking ------------------------------------------------------- */

static int end_text(const struct qres_buffer *text, struct u32_array *ends) {
    uint32_t end = (uint32_t)text->size;

    return ARRAY_PUSH(ends, end);
}

static int unpack_raw(struct qres_reader *reader, size_t count,
                      struct qres_buffer *text, struct u32_array *ends) {
    int result = QRES_OK;

    for (size_t i = 0; i < count && result == QRES_OK; i++) {
        size_t size =
            qres_reader_size(reader, QRES_TABLE_TEXT_MAX - text->size);
        const uint8_t *bytes = qres_reader_bytes(reader, size);

        if (reader->error != QRES_OK) {
            return reader->error;
        }
        result = qres_buffer_put(text, bytes, size);
        if (result == QRES_OK) {
            result = end_text(text, ends);
        }
    }
    return result == QRES_OK && reader->position != reader->size ? QRES_E_DATA
                                                                 : result;
}

/* Decodes the stuffed text of a page whose form has been read. */
static int get_stuffed(struct qres_reader *reader, uint8_t form,
                       struct qres_buffer *stuffed) {
    struct qres_range_decoder decoder;
    struct model model;
    size_t size =
        qres_reader_size(reader, form == PAGE_MIXED ? QRES_MIXER_TEXT_MAX
                                                    : 2u * QRES_TABLE_TEXT_MAX);
    size_t rest = reader->size - reader->position;
    int result = reader->error;

    if (result == QRES_OK) {
        result = size / EXPANSION_MAX > rest
                     ? QRES_E_DATA
                     : qres_buffer_put(stuffed, NULL, size);
    }
    if (result != QRES_OK || size == 0) {
        return result;
    }
    uint8_t *bytes = stuffed->data + stuffed->size - size;

    qres_range_decoder_init(&decoder, reader->data + reader->position, rest);
    if (form == PAGE_MIXED) {
        return qres_text_mix(bytes, size, NULL, &decoder);
    }
    result = open_model(&model, size);
    for (size_t i = 0; i < size && result == QRES_OK; i++) {
        bytes[i] = get_byte(&model, &decoder);
    }
    free(model.places);
    return result;
}

/* Appends the stuffed text to `text` and removes the stuffing in place. */
static int unpack_model(struct qres_reader *reader, uint8_t form, size_t count,
                        struct qres_buffer *text, struct u32_array *ends) {
    size_t at = text->size;
    size_t start = at;
    int result = get_stuffed(reader, form, text);
    size_t size = text->size;

    text->size = at;
    while (at < size && result == QRES_OK) {
        uint8_t byte = text->data[at++];

        if (byte == TEXT_END) {
            result = count-- != 0 ? end_text(text, ends) : QRES_E_DATA;
            start = at;
            continue;
        }
        if (byte == TEXT_SHIFT) {
            byte = at < size ? (uint8_t)(text->data[at++] - 1) : 2;
            result = byte <= TEXT_SHIFT ? QRES_OK : QRES_E_DATA;
        }
        if (text->size >= QRES_TABLE_TEXT_MAX) {
            return QRES_E_LIMIT;
        }
        text->data[text->size++] = byte;
    }
    return result == QRES_OK && (start != size || count != 0) ? QRES_E_DATA
                                                              : result;
}

/* NOLINTNEXTLINE(misc-no-recursion): pattern pages do not nest */
static int read_patterns(struct qres_reader *reader, size_t count,
                         struct qres_patterns *patterns) {
    size_t pattern_count = qres_reader_size(reader, count);
    size_t size = qres_reader_size(reader, reader->size);
    const uint8_t *page = qres_reader_bytes(reader, size);

    if (reader->error != QRES_OK) {
        return reader->error;
    }
    return size != 0 && page[0] == QRES_PAGE_PATTERN
               ? QRES_E_DATA
               : qres_text_unpack(page, size, pattern_count, &patterns->text,
                                  &patterns->ends);
}

bool qres_text_page_is_ascii(struct qres_cell page) {
    struct qres_reader reader = {.data = page.text, .size = page.size};
    struct qres_patterns patterns = {0};
    uint8_t mode = qres_reader_u8(&reader);
    bool is_ascii = mode == PAGE_RAW
                        ? text_ascii_size(page) == page.size
                        : mode == QRES_PAGE_PATTERN &&
                              read_patterns(&reader, QRES_TABLE_ROWS_MAX,
                                            &patterns) == QRES_OK &&
                              qres_patterns_are_ascii(&patterns);

    qres_buffer_free(&patterns.text);
    ARRAY_FREE(&patterns.ends);
    return is_ascii;
}

/* NOLINTNEXTLINE(misc-no-recursion): pattern pages do not nest */
static int unpack_patterns(struct qres_reader *reader, size_t count,
                           struct qres_buffer *text, struct u32_array *ends) {
    struct qres_patterns patterns = {0};
    int result = read_patterns(reader, count, &patterns);

    if (result == QRES_OK) {
        result = qres_pattern_expand(reader, &patterns, count, text, ends);
    }
    qres_buffer_free(&patterns.text);
    ARRAY_FREE(&patterns.ends);
    return result;
}

/* NOLINTNEXTLINE(misc-no-recursion): pattern pages do not nest */
int qres_text_unpack(const uint8_t *page, size_t size, size_t count,
                     struct qres_buffer *text, struct u32_array *ends) {
    struct qres_reader reader;
    uint8_t mode;

    qres_reader_init(&reader, page, size);
    mode = qres_reader_u8(&reader);
    if (reader.error != QRES_OK) {
        return reader.error;
    }
    switch (mode) {
    case PAGE_RAW:
        return unpack_raw(&reader, count, text, ends);
    case PAGE_MODEL:
    case PAGE_MIXED:
        return unpack_model(&reader, mode, count, text, ends);
    case QRES_PAGE_PATTERN:
        return unpack_patterns(&reader, count, text, ends);
    default:
        return QRES_E_DATA;
    }
}

/* ---- form 2 ---------------------------------------------------------- */

#define LZ_MATCH_MIN    5
#define LZ_MATCH_BITS   16
#define LZ_LITERAL_BITS 3

/* QRES_E_SPACE if the page would exceed `limit` bytes. */
static int pack_mixed(struct qres_buffer *stuffed, size_t limit,
                      struct qres_buffer *page) {
    const uint8_t form = PAGE_MIXED;
    struct qres_range_encoder encoder;
    size_t from;
    int result = qres_buffer_put(page, &form, 1);

    if (result == QRES_OK) {
        result = qres_buffer_varint(page, stuffed->size);
    }
    from = page->size;
    if (result == QRES_OK) {
        result = limit > from + stuffed->size / EXPANSION_MAX
                     ? qres_buffer_put(page, NULL, limit - from)
                     : QRES_E_SPACE;
    }
    if (result != QRES_OK) {
        return result;
    }
    qres_range_encoder_init(&encoder, page->data + from, limit - from);
    result = qres_text_mix(stuffed->data, stuffed->size, &encoder, NULL);
    if (result == QRES_OK) {
        result = qres_range_encoder_finish(&encoder);
    }
    while (result == QRES_OK &&
           encoder.position < stuffed->size / EXPANSION_MAX) {
        encoder.data[encoder.position++] = 0;
    }
    page->size = from + encoder.position;
    return result;
}

/* Long strings have structure that two bytes of context cannot capture. */
static bool has_long_strings(const struct qres_buffer *stuffed) {
    size_t strings = 0;

    for (size_t i = 0; i < stuffed->size; i++) {
        strings += stuffed->data[i] == TEXT_END;
    }
    return strings * LONG_STRING_MIN <= stuffed->size;
}

/*
 * Whether repeats cover half of the text, and an LZ77 compressor may need less
 * than `page_size` bytes. The costs are low because the parse is crude.
 */
static bool loses_to_lz(const uint8_t *text, size_t size, size_t page_size) {
    uint32_t latest[4096] = {0};
    size_t matches = 0;
    size_t literals = 0;

    for (size_t at = 1; at + 8 <= size;) {
        uint64_t start = qres_load64(text + at) << (64 - 8 * LZ_MATCH_MIN);
        uint32_t *entry = &latest[start * HASH_MULTIPLIER >> 52];
        size_t length = 0;

        while (at + length < size &&
               text[*entry + length] == text[at + length]) {
            length++;
        }
        *entry = (uint32_t)at;
        matches += length >= LZ_MATCH_MIN;
        literals += length < LZ_MATCH_MIN;
        at += length >= LZ_MATCH_MIN ? length : 1;
    }
    return literals < size / 2 &&
           matches * LZ_MATCH_BITS + literals * LZ_LITERAL_BITS < 8 * page_size;
}

/* Takes the text from the budgets; false if it exceeds them. */
static bool spend_budget(struct qres_remix *remix,
                         const struct qres_buffer *stuffed) {
    if (stuffed->size > remix->long_budget) {
        return false;
    }
    if (stuffed->size <= remix->budget) {
        remix->budget -= stuffed->size;
    } else if (!has_long_strings(stuffed)) {
        return false;
    }
    remix->long_budget -= stuffed->size;
    return true;
}

/* The stuffed text of a pattern page; QRES_E_SPACE if it is not to be mixed. */
static int stuff_patterns(struct qres_reader *reader,
                          struct qres_buffer *stuffed) {
    struct qres_reader header = *reader;
    struct qres_buffer text = {0};
    struct u32_array ends = {0};
    size_t count;
    int result;

    (void)qres_reader_varint(&header);
    (void)qres_reader_bytes(&header, qres_reader_size(&header, header.size));
    count = qres_reader_size(&header, QRES_TABLE_ROWS_MAX); /* of series 0 */
    result = unpack_patterns(reader, count, &text, &ends);
    if (result == QRES_OK) {
        result = qres_buffer_put(stuffed, NULL, text.size + count);
    }
    for (size_t i = 0, at = 0; i < count && result == QRES_OK; i++) {
        for (; at < ends.items[i]; at++) {
            stuffed->data[at + i] = text.data[at];
            result = text.data[at] <= TEXT_SHIFT ? QRES_E_SPACE : result;
        }
        stuffed->data[at + i] = TEXT_END;
    }
    qres_buffer_free(&text);
    ARRAY_FREE(&ends);
    return result;
}

int qres_text_remix(struct qres_buffer *part, size_t from,
                    struct qres_remix *remix) {
    struct qres_buffer stuffed = {0};
    struct qres_buffer page = {0};
    struct qres_reader reader;
    size_t size = part->size - from;
    int result;

    if (size < 2 * remix->gain_min || (part->data[from] != PAGE_MODEL &&
                                       part->data[from] != QRES_PAGE_PATTERN)) {
        return QRES_OK;
    }
    qres_reader_init(&reader, part->data + from + 1, size - 1);
    if (qres_reader_varint(&reader) > remix->long_budget ||
        (remix->source.size != 0 &&
         !loses_to_lz(remix->source.text, remix->source.size, size))) {
        return QRES_OK;
    }
    reader.position = 0;
    result = part->data[from] == PAGE_MODEL
                 ? get_stuffed(&reader, PAGE_MODEL, &stuffed)
                 : stuff_patterns(&reader, &stuffed);
    if (result == QRES_OK) {
        result = spend_budget(remix, &stuffed)
                     ? pack_mixed(&stuffed, size - remix->gain_min, &page)
                     : QRES_E_SPACE;
    }
    if (result == QRES_OK) {
        memcpy(part->data + from, page.data, page.size);
        part->size = from + page.size;
        remix->pages++;
    }
    qres_buffer_free(&stuffed);
    qres_buffer_free(&page);
    return result == QRES_E_SPACE ? QRES_OK : result;
}
