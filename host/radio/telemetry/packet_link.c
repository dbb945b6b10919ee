/*
 * packet_link.c: what a file of packets begins with.
 *
 * Module: radio/telemetry.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "input.h"
#include "radio_telemetry.h"
#include "sample_set.h"

#define ROWS_DEFAULT 256
#define LINK_ROWS    16384 /* from which references are found */

static int make_room(struct packet_link *own, uint32_t columns,
                     size_t alphabets, struct fault *fault) {
    own->columns = calloc(columns, sizeof *own->columns);
    own->starts = calloc(columns, 2 * sizeof *own->starts);
    own->alphabets = malloc((alphabets + 1) * sizeof *own->alphabets);
    return own->columns != NULL && own->starts != NULL && own->alphabets != NULL
               ? QRES_OK
               : fault_memory(fault);
}

/* What encoder or decoder work in. */
static int make_state(struct packet_link *own, struct fault *fault) {
    own->state_size = qres_link_memory(&own->link);
    own->state = malloc(own->state_size);
    return own->state != NULL ? QRES_OK : fault_memory(fault);
}

/* What an encoder looks for series in. */
static int make_seek(struct packet_link *own, struct fault *fault) {
    uint32_t columns = 0;

    for (uint32_t i = 0; i < own->schema.column_count; i++) {
        columns += own->starts[i].series.length != 0;
    }
    if (columns != 0) {
        own->seek_size = QRES_SEEK_SIZE(columns, own->link.rows);
        own->seek = malloc(own->seek_size);
    }
    return columns == 0 || own->seek != NULL ? QRES_OK : fault_memory(fault);
}

void packet_link_free(struct packet_link *own) {
    free(own->columns);
    free(own->starts);
    free(own->alphabets);
    free(own->odds);
    free(own->chunk);
    free(own->state);
    free(own->seek);
    free(own->file);
    memset(own, 0, sizeof *own);
}

/* ---- from samples ------------------------------------------------------- */

/* Front end of each column; their alphabets follow one another. */
static int detect_fronts(struct packet_link *own, const struct sample_set *set,
                         struct fault *fault) {
    size_t width = qres_type_width(set->type);
    int64_t *cells = malloc((size_t)set->rows * sizeof *cells + 8);
    int64_t *alphabet = malloc(QRES_ALPHABET_MAX * sizeof *alphabet);
    void *work = malloc(QRES_DETECT_WORK_SIZE);
    size_t used = 0;
    bool is_ready = cells != NULL && alphabet != NULL && work != NULL;

    for (uint32_t i = 0; is_ready && i < set->series_count; i++) {
        struct qres_front *front = &own->columns[i].front;
        size_t size;

        qres_type_load(set->type, set->samples + i * width,
                       width * set->series_count, (size_t)set->rows, cells);
        qres_front_detect(set->type, cells, (size_t)set->rows, front, alphabet,
                          work);
        size = front->alphabet_count * sizeof *alphabet;
        if (front->alphabet_count > QRES_ALPHABETS_MAX - used) {
            front->alphabet_count = 0;
        } else if (front->alphabet_count != 0) {
            memcpy(own->alphabets + used, alphabet, size);
        }
        front->alphabet =
            front->alphabet_count != 0 ? own->alphabets + used : NULL;
        used += front->alphabet_count;
    }
    free(cells);
    free(alphabet);
    free(work);
    return is_ready ? QRES_OK : fault_memory(fault);
}

/* Which columns hear of which others, from the first rows. */
static int link_columns(struct packet_link *own, const struct sample_set *set,
                        struct fault *fault) {
    size_t rows = set->rows < LINK_ROWS ? (size_t)set->rows : LINK_ROWS;
    size_t width = qres_type_width(set->type);
    int64_t *cells = malloc(rows * sizeof *cells);
    int16_t *signals = malloc(rows * QRES_LINK_COLUMNS * sizeof *signals);
    void *page_work = malloc(QRES_PAGE_WORK_SIZE(rows));
    void *link_work = malloc(QRES_LINK_WORK_SIZE);
    int result = cells != NULL && signals != NULL && page_work != NULL &&
                         link_work != NULL
                     ? QRES_OK
                     : fault_memory(fault);

    for (uint32_t first = 0; result == QRES_OK && first < set->series_count;
         first += QRES_LINK_COLUMNS) {
        struct qres_link_input input = {.rows = rows, .first = first};

        while (result == QRES_OK && input.count < QRES_LINK_COLUMNS &&
               first + input.count < set->series_count) {
            uint32_t at = first + input.count;
            int16_t *signal = signals + input.count * rows;
            struct qres_page_input page = {
                .column = &own->columns[at], .cells = cells, .count = rows};

            qres_type_load(set->type, set->samples + at * width,
                           width * set->series_count, rows, cells);
            result = qres_page_signal(&page, page_work, signal);
            input.signals[input.count++] = signal;
        }
        qres_columns_link(own->columns + first, &input, link_work);
    }
    free(cells);
    free(signals);
    free(page_work);
    free(link_work);
    return result;
}

/* Names that say more than "c3". */
static void name_columns(struct packet_link *own,
                         const struct sample_set *set) {
    for (uint32_t i = 0; i < set->series_count; i++) {
        const char *name = set->series[i].name;
        size_t size = strlen(name);
        char plain[16];

        (void)snprintf(plain, sizeof plain, "c%u", (unsigned)i);
        own->columns[i].type = (uint8_t)set->type;
        if (size <= QRES_NAME_MAX && strcmp(name, plain) != 0) {
            own->columns[i].name = (const uint8_t *)name;
            own->columns[i].name_size = (uint16_t)size;
        }
    }
}

static int learn_starts(struct packet_link *own, const struct sample_set *set,
                        size_t rows, struct fault *fault) {
    struct qres_learn_space space = {own->starts, own->odds, NULL};
    int result;

    rows = rows > set->rows ? (size_t)set->rows : rows;
    space.work =
        malloc(QRES_LEARN_SIZE(set->series_count) +
               QRES_LEARN_SERIES_SIZE(set->series_count, own->link.rows));
    if (space.work == NULL) {
        return fault_memory(fault);
    }
    result = qres_link_learn(&own->link, set->samples, rows, &space);
    free(space.work);
    return result == QRES_OK
               ? QRES_OK
               : fault_set(fault, result, "cannot create the link header: %s",
                           qres_result_text(result));
}

/* Both ends use the link as it comes back from its bytes. */
static int pack_link(struct packet_link *own, struct fault *fault) {
    size_t room = 4u << 20;
    uint8_t *payload = malloc(room);
    size_t size = 0;
    int result = QRES_E_MEMORY;

    own->chunk = malloc(room + QRES_CHUNK_EXTRA);
    if (payload != NULL && own->chunk != NULL) {
        result = qres_link_pack(&own->link, payload, room, &size);
    }
    if (result == QRES_OK) {
        result = qres_chunk_pack(QRES_CHUNK_LINK, payload, size, own->chunk,
                                 room + QRES_CHUNK_EXTRA, &own->chunk_size);
    }
    free(payload);
    return result == QRES_OK
               ? QRES_OK
               : fault_set(fault, result, "cannot create the link header: %s",
                           qres_result_text(result));
}

int packet_link_learn(struct packet_link *own, const struct sample_set *set,
                      const struct packet_choice *choice, struct fault *fault) {
    uint32_t columns = set->series_count;
    uint32_t rows =
        choice->packet_rows != 0 ? choice->packet_rows : ROWS_DEFAULT;
    size_t learned = choice->learn != 0 ? choice->learn : QRES_ROWS_MAX;
    int result;

    memset(own, 0, sizeof *own);
    own->row_size = columns * qres_type_width(set->type);
    if (rows > QRES_ROWS_MAX) {
        return fault_set(fault, QRES_E_ARG,
                         "invalid --rows value '%u': expected at most %d",
                         (unsigned)rows, QRES_ROWS_MAX);
    }
    if (set->rows == 0) {
        return fault_set(fault, QRES_E_DATA, "input contains no rows");
    }
    own->odds = malloc((size_t)columns * 2 * QRES_ODDS_MAX);
    result = make_room(own, columns, QRES_ALPHABETS_MAX, fault);
    if (result == QRES_OK && own->odds == NULL) {
        result = fault_memory(fault);
    }
    if (result != QRES_OK) {
        return result;
    }
    own->schema.column_count = columns;
    own->schema.columns = own->columns;
    own->link.schema = &own->schema;
    own->link.starts = own->starts;
    own->link.ears = qres_packet_series();
    own->link.rows = rows;
    own->link.level = (uint8_t)choice->level;
    name_columns(own, set);
    result = detect_fronts(own, set, fault);
    if (result == QRES_OK && choice->level != QRES_LEVEL_FAST && columns > 1) {
        result = link_columns(own, set, fault);
    }
    if (result == QRES_OK) {
        result = learn_starts(
            own, set, learned < QRES_ROWS_MAX ? learned : QRES_ROWS_MAX, fault);
    }
    if (result == QRES_OK) {
        result = pack_link(own, fault);
    }
    if (result == QRES_OK) {
        result = make_seek(own, fault);
    }
    return result == QRES_OK ? make_state(own, fault) : result;
}

int packet_link_encoder(struct packet_link *own, uint32_t resync,
                        struct qres_packet_encoder *encoder) {
    int result = qres_packet_encoder_init(encoder, &own->link, resync,
                                          own->state, own->state_size);

    QRES_ASSERT(own->link.schema != NULL);
    return result == QRES_OK
               ? qres_packet_encoder_seek(encoder, own->seek, own->seek_size)
               : result;
}

/* ---- from a file -------------------------------------------------------- */

static int unpack_link(struct packet_link *own,
                       const struct qres_chunk_view *view,
                       struct fault *fault) {
    struct qres_link_space space;
    size_t columns;
    size_t alphabets;
    int result = qres_link_measure(view->payload, view->payload_size, &columns,
                                   &alphabets);

    if (result == QRES_OK) {
        result = make_room(own, (uint32_t)columns, alphabets, fault);
        if (result != QRES_OK) {
            return result;
        }
        space.schema = &own->schema;
        space.columns.columns = own->columns;
        space.columns.column_max = columns;
        space.columns.alphabets = own->alphabets;
        space.columns.alphabet_max = alphabets;
        space.starts = own->starts;
        space.ears = qres_packet_series();
        result = qres_link_unpack(&own->link, &space, view->payload,
                                  view->payload_size);
    }
    if (result != QRES_OK) {
        return fault_at(fault, result, QRES_MAGIC_SIZE,
                        "cannot read the link header (the settings at the "
                        "start of a packet file): %s; obtain an intact copy",
                        qres_result_text(result));
    }
    for (uint32_t i = 0; i < own->schema.column_count; i++) {
        own->row_size += qres_type_width((enum qres_type)own->columns[i].type);
    }
    return make_state(own, fault);
}

int packet_link_read(struct packet_link *own, const uint8_t *file, size_t size,
                     struct fault *fault) {
    struct qres_chunk_view view;
    int result;

    memset(own, 0, sizeof *own);
    if (size < QRES_MAGIC_SIZE) {
        return fault_set(fault, QRES_E_END,
                         "not a packet file: too short; create one with `qres "
                         "packets encode`");
    }
    result =
        fault_magic(fault, file,
                    "not a packet file; create one with `qres packets encode`");
    if (result != QRES_OK) {
        return result;
    }
    result = qres_chunk_unpack(file + QRES_MAGIC_SIZE, size - QRES_MAGIC_SIZE,
                               QRES_PAYLOAD_MAX + QRES_CHUNK_EXTRA, &view);
    if (result == QRES_E_END) {
        return fault_at(fault, result, size,
                        "truncated file: it ends before the first packet; "
                        "obtain a complete copy");
    }
    if (result == QRES_OK && view.type != QRES_CHUNK_LINK) {
        return fault_set(
            fault, QRES_E_DATA,
            "not a packet file; use qres decompress for .qres files");
    }
    if (result != QRES_OK) {
        return fault_at(
            fault, result, 0,
            "not a packet file: %s; create one with `qres packets encode`",
            qres_result_text(result));
    }
    own->chunk_size = view.size;
    return unpack_link(own, &view, fault);
}

/* ---- for a new device --------------------------------------------------- */

int packet_link_take(struct packet_link *own, const char *path,
                     struct fault *fault) {
    uint8_t *file = NULL;
    size_t size = 0;
    int result = input_read_all(path, &file, &size, fault);

    memset(own, 0, sizeof *own);
    if (result == QRES_OK) {
        result = packet_link_read(own, file, size, fault);
    }
    own->file = file;
    if (result == QRES_OK) {
        own->chunk = malloc(own->chunk_size);
        if (own->chunk == NULL) {
            return fault_memory(fault);
        }
        memcpy(own->chunk, file + QRES_MAGIC_SIZE, own->chunk_size);
        result = make_seek(own, fault);
    }
    return result;
}

int packet_link_fits(const struct packet_link *own,
                     const struct sample_set *set, struct fault *fault) {
    if (set->rows == 0) {
        return fault_set(fault, QRES_E_DATA, "input contains no rows");
    }
    if (set->series_count != own->schema.column_count) {
        return fault_set(
            fault, QRES_E_DATA,
            "column count %u does not match the --link file, which has %u; "
            "supply the same columns, or omit --link",
            (unsigned)set->series_count, (unsigned)own->schema.column_count);
    }
    for (uint32_t i = 0; i < set->series_count; i++) {
        if (own->columns[i].type != (uint8_t)set->type) {
            return fault_set(fault, QRES_E_DATA,
                             "the type of column %u does not match the --link "
                             "file; check --type and --view",
                             (unsigned)i + 1);
        }
    }
    return QRES_OK;
}
