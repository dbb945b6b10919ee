/*
 * encoder_setup.c: the encoder's memory, its columns and their texts.
 *
 * Room: file. Spec: spec/format.md 3, 4.
 */
#include "encoder.h"

#include <string.h>

/* ---- memory --------------------------------------------------------- */

/* Hands out aligned pieces; with no base it only counts. */
struct carver {
    uint8_t *base;
    size_t used;
    int error;
};

static void *carve(struct carver *carver, size_t count, size_t size) {
    size_t bytes;
    size_t start = carver->used;

    if (qres_size_multiply(count, size, &bytes) != QRES_OK ||
        qres_size_add(bytes, 7, &bytes) != QRES_OK ||
        qres_size_add(start, bytes & ~(size_t)7, &carver->used) != QRES_OK) {
        carver->error = QRES_E_LIMIT;
        return NULL;
    }
    return carver->base != NULL ? carver->base + start : NULL;
}

#define GROUP_HEAD_MAX 16 /* bytes: version, rows */
#define PAGE_HEAD_MAX  (4 + QRES_PAGE_EXTRA)

/* Rows whose cells, and whose raw pages in one chunk, any reader takes. */
static size_t rows_that_fit(const struct qres_encoder_config *config) {
    size_t room = QRES_PAYLOAD_MAX - GROUP_HEAD_MAX -
                  (size_t)config->column_count * PAGE_HEAD_MAX;
    size_t most = QRES_CELLS_MAX / config->column_count;
    size_t row_size = 0;

    for (uint32_t i = 0; i < config->column_count; i++) {
        row_size += qres_type_width((enum qres_type)config->columns[i].type);
    }
    if (row_size != 0 && room / row_size < most) {
        most = room / row_size;
    }
    return most < QRES_ROWS_MAX ? most : QRES_ROWS_MAX;
}

static uint32_t choose_rows(const struct qres_encoder_config *config) {
    size_t fit = rows_that_fit(config);

    if (config->rows != 0) {
        return config->rows;
    }
    return (uint32_t)(fit < QRES_ROWS_DEFAULT_AT(config->level)
                          ? fit
                          : QRES_ROWS_DEFAULT_AT(config->level));
}

/* Names and notes of all columns and of the table. */
static size_t text_total(const struct qres_encoder_config *config) {
    size_t size = config->note_size;

    for (uint32_t i = 0; i < config->column_count; i++) {
        size +=
            (size_t)config->columns[i].name_size + config->columns[i].note_size;
    }
    return size;
}

/* A step must fit the rest of its front end. */
static int check_front(const struct qres_column *column) {
    return column->front.step == 0
               ? QRES_OK
               : qres_front_check((enum qres_type)column->type, &column->front);
}

/* Zero is any version that there is. */
static int is_format(unsigned format) {
    uint8_t magic[QRES_MAGIC_SIZE];

    return format == 0 || qres_magic_pack_format(magic, format) == QRES_OK;
}

static int uses_pipeline(const struct qres_encoder_config *config) {
    return config->level == QRES_LEVEL_STANDARD ||
           (config->level == QRES_LEVEL_ARCHIVE &&
            config->transforms == QRES_TRANSFORMS_THOROUGH &&
            config->format >= QRES_FORMAT_PIPELINE);
}

/* The lowest version that reads the file. */
static unsigned needed_format(const struct qres_encoder_config *config) {
    unsigned least = uses_pipeline(config)               ? QRES_FORMAT_PIPELINE
                     : config->level == QRES_LEVEL_QUICK ? QRES_FORMAT_QUICK
                     : config->level == QRES_LEVEL_ARCHIVE ? QRES_FORMAT_LANES
                                                           : QRES_FORMAT_FIRST;

    return config->needs > least ? config->needs : least;
}

/* Whether the level uses neither transforms nor other columns. */
static int is_columnwise(const struct qres_encoder_config *config) {
    return config->level == QRES_LEVEL_FAST ||
           config->level == QRES_LEVEL_QUICK;
}

static int check_config(const struct qres_encoder_config *config) {
    if (config->columns == NULL || config->column_count == 0 ||
        config->column_count > QRES_COLUMNS_MAX ||
        config->level > QRES_LEVEL_STANDARD ||
        config->note_size > QRES_NOTE_MAX || config->note_max > QRES_NOTE_MAX ||
        config->blob_max > QRES_PAYLOAD_MAX ||
        crew_check(&config->crew) != QRES_OK || !is_format(config->format) ||
        !is_format(config->needs) ||
        (config->format != 0 && needed_format(config) > config->format) ||
        (config->prior.digest != NULL && config->prior.bytes == NULL)) {
        return QRES_E_ARG;
    }
    for (uint32_t i = 0; i < config->column_count; i++) {
        if (config->columns[i].type >= QRES_TYPE_COUNT ||
            config->columns[i].scale > QRES_PLACES_MAX ||
            config->columns[i].name_size > QRES_NAME_MAX ||
            config->columns[i].note_size > QRES_NOTE_MAX ||
            check_front(&config->columns[i]) != QRES_OK) {
            return QRES_E_ARG;
        }
    }
    return text_total(config) <= QRES_NOTE_MAX &&
                   config->rows <= rows_that_fit(config)
               ? QRES_OK
               : QRES_E_ARG;
}

static size_t alphabet_room(uint32_t rows) {
    return rows / QRES_ALPHABET_SHARE < QRES_ALPHABET_MAX
               ? rows / QRES_ALPHABET_SHARE + 1
               : QRES_ALPHABET_MAX;
}

/* So many groups that each worker has two pages of them. A pipeline encodes one
 * at a time. */
static uint32_t choose_ring(const struct qres_encoder_config *config) {
    uint32_t wanted = 2 * crew_size(&config->crew);

    return crew_size(&config->crew) == 1 || uses_pipeline(config)
               ? 1
               : (wanted + config->column_count - 1) / config->column_count;
}

/* The columns of a group. */
static void place_slots(struct qres_encoder *encoder, struct slot *slots,
                        uint32_t count, size_t alphabet,
                        struct carver *carver) {
    for (uint32_t i = 0; i < count; i++) {
        int64_t *cells = carve(carver, encoder->rows, sizeof *cells);
        uint8_t *memory = carve(carver, encoder->page_max, 1);
        int16_t *signal = carve(carver, encoder->rows, sizeof *signal);
        int64_t *values = carve(carver, alphabet, sizeof *values);

        if (carver->base != NULL) {
            memset(&slots[i], 0, sizeof slots[i]);
            slots[i].cells = cells;
            slots[i].memory = memory;
            slots[i].signal = signal;
            slots[i].alphabet = values;
        }
    }
}

static void place_ring(struct qres_encoder *encoder, uint32_t count,
                       size_t alphabet, struct carver *carver) {
    encoder->ring = carve(carver, encoder->ring_size, sizeof *encoder->ring);
    for (uint32_t g = 0; g < encoder->ring_size; g++) {
        struct slot *slots = carve(carver, count, sizeof *slots);
        uint8_t *blobs = carve(carver, encoder->blob_max, 1);

        if (carver->base != NULL) {
            encoder->ring[g].slots = slots;
            encoder->ring[g].blobs = blobs;
        }
        place_slots(encoder, slots, count, alphabet, carver);
    }
}

/* Pages, detection and links take turns. */
static size_t work_size(const struct qres_encoder *encoder) {
    size_t size = QRES_PAGE_WORK_SIZE_AT(encoder->rows, encoder->level);

    size = size < QRES_LINK_WORK_SIZE ? QRES_LINK_WORK_SIZE : size;
    return size < QRES_DETECT_WORK_SIZE ? QRES_DETECT_WORK_SIZE : size;
}

static void place_benches(struct qres_encoder *encoder, uint32_t count,
                          struct carver *carver) {
    encoder->benches = carve(carver, count, sizeof *encoder->benches);
    for (uint32_t i = 0; i < count; i++) {
        struct workbench bench = {0};

        bench.work = carve(carver, work_size(encoder), 1);
        bench.spare = carve(carver, QRES_ALPHABET_MAX, sizeof *bench.spare);
        bench.trial = carve(carver, encoder->trial_max, 1);
        bench.signal = carve(carver, encoder->rows, sizeof *bench.signal);
        if (carver->base != NULL) {
            encoder->benches[i] = bench;
        }
    }
}

static int uses_steps(const struct qres_encoder *encoder,
                      const struct qres_encoder_config *config) {
    return uses_pipeline(config) ||
           (config->transforms && !is_columnwise(config) &&
            (config->format == 0 || config->format >= QRES_FORMAT_TRANSFORMS) &&
            encoder->rows >= QRES_TRANSFORM_ROWS_MIN);
}

static void place_transforms(struct qres_encoder *encoder,
                             const struct qres_encoder_config *config,
                             struct carver *carver) {
    if (!uses_steps(encoder, config)) {
        return;
    }
    encoder->plans =
        carve(carver, config->column_count, sizeof *encoder->plans);
    if (carver->base != NULL) {
        memset(encoder->plans, 0,
               config->column_count * sizeof *encoder->plans);
    }
    for (uint32_t i = 0; i < crew_size(&config->crew); i++) {
        uint8_t *memory = carve(
            carver, PAGE_TRIAL_SIZE + QRES_TRANSFORM_ENCODE_SIZE(encoder->rows),
            1);
        void *order = carve(carver, 1, KEY_ORDER_SIZE(encoder->rows));

        if (carver->base != NULL) {
            encoder->benches[i].page_trial = memory;
            encoder->benches[i].transform_work = memory + PAGE_TRIAL_SIZE;
            encoder->benches[i].order = key_order_at(order, encoder->rows);
        }
    }
}

/* Places every array. */
static int place(struct qres_encoder *encoder,
                 const struct qres_encoder_config *config,
                 struct carver *carver) {
    uint32_t count = config->column_count;
    size_t index =
        INDEX_HEAD_MAX + INDEX_GROUP_MAX + (size_t)count * INDEX_COLUMN_MAX;
    void *index_memory;
    size_t alphabet;

    encoder->level = config->level;
    encoder->format = (uint16_t)needed_format(config);
    encoder->rows = choose_rows(config);
    encoder->ring_size = (uint8_t)choose_ring(config);
    alphabet = alphabet_room(encoder->rows);
    encoder->blob_max = config->blob_max;
    encoder->text_max = text_total(config) + config->note_max;
    encoder->page_max = QRES_PAGE_BOUND((size_t)encoder->rows, 8);
    encoder->trial_max =
        encoder->page_max + encoder->text_max + 64 + alphabet * 12;
    encoder->effort = carve(carver, 1, sizeof *encoder->effort);
    encoder->streams = carve(carver, count, sizeof *encoder->streams);
    encoder->schema.columns =
        carve(carver, count, sizeof *encoder->schema.columns);
    for (uint32_t i = 0; i < count; i++) {
        int64_t *values = carve(carver, alphabet, sizeof *values);

        if (carver->base != NULL) {
            memset(&encoder->streams[i], 0, sizeof encoder->streams[i]);
            encoder->streams[i].alphabet = values;
        }
    }
    place_ring(encoder, count, alphabet, carver);
    place_benches(encoder, crew_size(&config->crew), carver);
    place_transforms(encoder, config, carver);
    encoder->page_sizes = carve(carver, count, sizeof *encoder->page_sizes);
    encoder->text = carve(carver, encoder->text_max, 1);
    index = index < 65536 ? 65536 : index;
    index_memory = carve(carver, index, 1);
    if (carver->base != NULL) {
        qres_index_begin(&encoder->index, index_memory, index, count,
                         config->row_offset);
    }
    encoder->out_size = encoder->text_max +
                        (size_t)count * (64 + alphabet * 12) + index + 4096 +
                        (size_t)count * QRES_VARINT_MAX;
    encoder->out = carve(carver, encoder->out_size, 1);
    return carver->error;
}

int qres_encoder_size(const struct qres_encoder_config *config, size_t *size) {
    struct qres_encoder encoder;
    struct carver carver = {NULL, sizeof encoder, QRES_OK};
    int error = check_config(config);

    if (error == QRES_OK) {
        error = place(&encoder, config, &carver);
    }
    if (error == QRES_OK) {
        *size = carver.used;
    }
    return error;
}

/* ---- names and notes ------------------------------------------------ */

static const uint8_t *keep_text(struct qres_encoder *encoder,
                                const uint8_t *text, size_t size) {
    uint8_t *kept = encoder->text + encoder->text_size;

    QRES_ASSERT(size <= encoder->text_max - encoder->text_size);
    if (size != 0) {
        memcpy(kept, text, size);
    }
    encoder->text_size += size;
    return kept;
}

static void keep_column(struct qres_encoder *encoder,
                        struct qres_column *column) {
    column->name = keep_text(encoder, column->name, column->name_size);
    column->note = keep_text(encoder, column->note, column->note_size);
}

/* A front end with a step is the caller's choice, others are looked for. */
static void take_front(const struct qres_encoder *encoder,
                       struct stream_column *stream) {
    struct qres_front *front = &stream->column.front;

    stream->given = front->step != 0;
    stream->known = stream->given;
    if (!stream->given) {
        memset(front, 0, sizeof *front);
    }
    /* These pages choose their own mapping; the schema only has to be valid. */
    if (!stream->given &&
        (encoder->level == QRES_LEVEL_QUICK || encoder->is_pipeline)) {
        stream->known = 1;
        if (stream->column.type == QRES_TYPE_F32 ||
            stream->column.type == QRES_TYPE_F64) {
            front->base = QRES_BASE_ORDERED;
        }
    }
}

static void choose_effort(const struct qres_encoder_config *config,
                          struct effort *effort) {
    enum effort_kind kind =
        config->level == QRES_LEVEL_BEST ? EFFORT_BEST : EFFORT_EDGE;

    if (config->level == QRES_LEVEL_STANDARD) {
        kind = EFFORT_STANDARD;
    } else if (config->level == QRES_LEVEL_ARCHIVE) {
        kind = config->transforms == QRES_TRANSFORMS_THOROUGH ? EFFORT_TABLE
               : config->blob_max != 0                        ? EFFORT_BRIEF
                                                              : EFFORT_ARRAY;
    } else if (config->transforms == QRES_TRANSFORMS_THOROUGH) {
        kind = EFFORT_BEST;
    }
    *effort = qres_efforts[kind];
    if (config->format < QRES_FORMAT_QUICK && !uses_pipeline(config)) {
        effort->quick_share = 0;
    }
}

int qres_encoder_init(struct qres_encoder **encoder_out,
                      const struct qres_encoder_config *config, void *memory,
                      size_t size) {
    struct qres_encoder *encoder = memory;
    struct carver carver = {memory, sizeof *encoder, QRES_OK};
    size_t needed;
    int error = qres_encoder_size(config, &needed);

    if (error != QRES_OK || needed > size) {
        return error != QRES_OK ? error : QRES_E_SPACE;
    }
    memset(encoder, 0, sizeof *encoder);
    error = place(encoder, config, &carver);
    QRES_ASSERT(error == QRES_OK);
    encoder->is_pipeline = uses_pipeline(config);
    encoder->schema.column_count = config->column_count;
    encoder->schema.version = config->schema_version;
    encoder->schema.note_size = (uint32_t)config->note_size;
    encoder->schema.note = keep_text(encoder, config->note, config->note_size);
    for (uint32_t i = 0; i < config->column_count; i++) {
        struct stream_column *stream = &encoder->streams[i];

        stream->column = config->columns[i];
        take_front(encoder, stream);
        stream->column.reference_count = 0;
        stream->column.prior = config->prior.bytes;
        keep_column(encoder, &stream->column);
        encoder->row_size =
            (uint16_t)(encoder->row_size +
                       qres_type_width(
                           (enum qres_type)config->columns[i].type));
    }
    choose_effort(config, encoder->effort);
    encoder->crew = config->crew;
    encoder->page = (uint16_t)config->column_count;
    encoder->no_cross = config->no_cross || is_columnwise(config);
    encoder->linked = encoder->no_cross;
    /* A prior is for range pages. */
    encoder->is_swift = config->format >= QRES_FORMAT_SWIFT &&
                        config->level == QRES_LEVEL_EDGE &&
                        config->prior.bytes == NULL;
    encoder->is_append = config->offset != 0;
    encoder->offset = config->offset;
    encoder->index_offset = config->index_offset;
    encoder->schema_due = 1;
    encoder->magic_due = !encoder->is_append;
    encoder->prior = config->prior;
    *encoder_out = encoder;
    return error;
}

/* Moves all texts together, through the idle output buffer. */
static void compact_text(struct qres_encoder *encoder) {
    uint8_t *old = encoder->out;

    QRES_ASSERT(encoder->out_end == 0);
    memcpy(old, encoder->text, encoder->text_size);
    encoder->schema.note = old + (encoder->schema.note - encoder->text);
    for (uint32_t i = 0; i < encoder->schema.column_count; i++) {
        struct qres_column *column = &encoder->streams[i].column;

        column->name = old + (column->name - encoder->text);
        column->note = old + (column->note - encoder->text);
    }
    encoder->text_size = 0;
    encoder->schema.note =
        keep_text(encoder, encoder->schema.note, encoder->schema.note_size);
    for (uint32_t i = 0; i < encoder->schema.column_count; i++) {
        keep_column(encoder, &encoder->streams[i].column);
    }
}

/* Bytes of names and notes if `column` had `size` of them. */
static size_t changed_size(const struct qres_encoder *encoder,
                           const struct stream_column *stream, size_t size) {
    size += encoder->schema.note_size;
    for (uint32_t i = 0; i < encoder->schema.column_count; i++) {
        const struct stream_column *other = &encoder->streams[i];

        if (other != stream) {
            size += (size_t)other->column.name_size + other->column.note_size;
        }
    }
    return size;
}

int qres_encoder_change(struct qres_encoder *encoder, uint32_t index,
                        const struct qres_column *changed) {
    struct stream_column *stream;
    struct qres_column column = *changed;
    size_t text_size = (size_t)column.name_size + column.note_size;

    if (index >= encoder->schema.column_count ||
        column.type >= QRES_TYPE_COUNT || column.scale > QRES_PLACES_MAX ||
        column.name_size > QRES_NAME_MAX || column.note_size > QRES_NOTE_MAX ||
        check_front(&column) != QRES_OK) {
        return QRES_E_ARG;
    }
    if (encoder->out_end != 0 || encoder->row_count != 0 ||
        encoder->gathered != 0) {
        return QRES_E_STATE;
    }
    stream = &encoder->streams[index];
    if (changed_size(encoder, stream, text_size) > QRES_NOTE_MAX) {
        return QRES_E_LIMIT;
    }
    if (text_size > encoder->text_max - encoder->text_size) {
        stream->column.name_size = 0;
        stream->column.note_size = 0;
        compact_text(encoder);
        if (text_size > encoder->text_max - encoder->text_size) {
            return QRES_E_SPACE;
        }
    }
    column.prior = encoder->prior.bytes;
    column.reference_count = 0;
    encoder->linked = encoder->no_cross;
    keep_column(encoder, &column);
    encoder->row_size =
        (uint16_t)(encoder->row_size +
                   qres_type_width((enum qres_type)column.type) -
                   qres_type_width((enum qres_type)stream->column.type));
    stream->column = column;
    take_front(encoder, stream);
    encoder->schema_due = 1;
    return QRES_OK;
}
