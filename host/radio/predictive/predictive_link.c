/*
 * predictive_link.c: turns the samples of a predictive stream into fields.
 *
 * Module: radio/predictive. Spec: spec/predictive.md 2.
 */
#include "radio_predictive_private.h"

#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base_collections.h"
#include "row_time.h"
#include "series_run.h"
#include "unique_names.h"

#define STATUS_SUFFIX ".status"
#define NAME_SIZE_MAX 240 /* leaves room for the suffixes */

static const char exact_text[] = "exact";

/* ---- the link ----------------------------------------------------------- */

static int name_column(struct predictive_link *link, uint32_t index,
                       struct fault *fault) {
    const struct qres_column *column = &link->wire.packets.columns[index];
    struct qres_buffer *names = &link->names[2 * (size_t)index];
    struct qres_cell name = {column->name, column->name_size};
    char number[16];

    if (name.size == 0) {
        (void)snprintf(number, sizeof number, "c%u", (unsigned)index);
        name = qres_cell_of(number);
    }
    if (name.size > NAME_SIZE_MAX || memchr(name.text, 0, name.size) != NULL) {
        return fault_set(fault, QRES_E_LIMIT,
                         "the name of column %u exceeds %d bytes or contains a "
                         "NUL byte; rename the column",
                         (unsigned)index + 1, NAME_SIZE_MAX);
    }
    (void)snprintf(link->within[index], sizeof link->within[index],
                   "within %.12g",
                   (double)link->wire.bounds[index] * telemetry_unit(column));
    if (qres_buffer_put(&names[0], name.text, name.size) != QRES_OK ||
        qres_buffer_put(&names[1], name.text, name.size) != QRES_OK ||
        qres_buffer_put(&names[1], STATUS_SUFFIX, strlen(STATUS_SUFFIX)) !=
            QRES_OK) {
        return fault_code(fault, QRES_E_MEMORY);
    }
    return QRES_OK;
}

static int find_time(struct predictive_link *link, const char *time,
                     struct fault *fault) {
    for (uint32_t i = 0; i < link->column_count; i++) {
        const struct qres_buffer *name = &link->names[2 * (size_t)i];

        if (qres_cell_compare((struct qres_cell){name->data, name->size},
                              qres_cell_of(time)) != 0) {
            continue;
        }
        if (link->wire.packets.columns[i].type == QRES_TYPE_F32 ||
            link->wire.bounds[i] != 0 || link->column_count == 1) {
            return fault_set(fault, QRES_E_DATA,
                             "the timestamp column \"%.40s\" must be exact and "
                             "not the only column; use --view f64 and a bound "
                             "of 0 for it",
                             time);
        }
        link->time_column = i;
        return QRES_OK;
    }
    return fault_set(fault, QRES_E_DATA,
                     "the link has no column \"%.40s\"; set time to a column "
                     "of Unix times, or remove the setting",
                     time);
}

static int describe(struct predictive_link *link, const char *time,
                    struct fault *fault) {
    link->column_count = link->wire.packets.schema.column_count;
    link->time_column = PREDICTIVE_NO_TIME;
    if (link->wire.stream.heartbeat > PREDICTIVE_HEARTBEAT_MAX) {
        return fault_set(fault, QRES_E_LIMIT,
                         "the heartbeat of %lu rows is too long to record; "
                         "create the link with --heartbeat %d or less",
                         (unsigned long)link->wire.stream.heartbeat,
                         PREDICTIVE_HEARTBEAT_MAX);
    }
    for (uint32_t i = 0; i < link->column_count; i++) {
        if (name_column(link, i, fault) != QRES_OK) {
            return fault->result;
        }
    }
    if (unique_names_number(link->names, 2 * (size_t)link->column_count,
                            UNIQUE_BY_OCCURRENCE) != QRES_OK) {
        return fault_code(fault, QRES_E_MEMORY);
    }
    return time != NULL ? find_time(link, time, fault) : QRES_OK;
}

int predictive_link_open(struct predictive_link **link,
                         struct qres_cell payload, const char *time,
                         struct fault *fault) {
    int result;

    *link = calloc(1, sizeof **link);
    if (*link == NULL) {
        (void)fault_code(fault, QRES_E_MEMORY);
        return QRES_E_MEMORY;
    }
    result =
        telemetry_link_read(&(*link)->wire, payload.text, payload.size, fault);
    if (result == QRES_OK) {
        result = describe(*link, time, fault);
    }
    if (result != QRES_OK) {
        predictive_link_close(*link);
        *link = NULL;
    }
    return result;
}

void predictive_link_close(struct predictive_link *link) {
    if (link == NULL) {
        return;
    }
    for (unsigned i = 0; i < PREDICTIVE_FIELD_MAX; i++) {
        qres_buffer_free(&link->names[i]);
    }
    telemetry_link_free(&link->wire);
    free(link);
}

/* ---- values ------------------------------------------------------------- */

/* A float32 becomes its shortest decimal: 21.3, not 21.299999237060547. */
static struct series_value narrow_value(uint32_t bits) {
    char text[40];
    float narrow;

    memcpy(&narrow, &bits, sizeof narrow);
    (void)scalar_put_real((double)narrow, 7, text);
    return value_of_real(strtod(text, NULL));
}

static struct series_value read_value(const struct qres_column *column,
                                      const uint8_t *sample) {
    enum qres_type type = (enum qres_type)column->type;
    int64_t cell;
    double real;

    qres_type_load(type, sample, 8, 1, &cell);
    if (type == QRES_TYPE_F32) {
        return narrow_value((uint32_t)cell);
    }
    if (type == QRES_TYPE_F64) {
        memcpy(&real, &cell, sizeof real);
        return value_of_real(real);
    }
    if (column->scale != 0) {
        real = type == QRES_TYPE_U64 ? (double)(uint64_t)cell : (double)cell;
        return value_of_real(real / pow(10, column->scale));
    }
    return (struct series_value){.type = type == QRES_TYPE_U64 ? SERIES_UNSIGNED
                                                               : SERIES_INTEGER,
                                 .integer = cell};
}

size_t
predictive_link_fields(const struct predictive_link *link,
                       const uint8_t *samples, uint32_t exact,
                       struct series_field fields[PREDICTIVE_FIELD_MAX]) {
    size_t count = 0;

    for (uint32_t i = 0; i < link->column_count; i++) {
        const struct qres_column *column = &link->wire.packets.columns[i];
        const struct qres_buffer *names = &link->names[2 * (size_t)i];

        if (i != link->time_column) {
            struct series_value value = read_value(column, samples);
            struct series_value status = {
                .type = value.type == SERIES_NULL ? SERIES_NULL : SERIES_STRING,
                .text = qres_cell_of(exact >> i & 1 ? exact_text
                                                    : link->within[i])};

            fields[count++] =
                (struct series_field){{names[0].data, names[0].size}, value};
            fields[count++] =
                (struct series_field){{names[1].data, names[1].size}, status};
        }
        samples += qres_type_width((enum qres_type)column->type);
    }
    return count;
}

bool predictive_link_time(const struct predictive_link *link,
                          const uint8_t *samples, int64_t *time_ns) {
    const struct qres_column *columns = link->wire.packets.columns;
    struct series_value value;
    struct qres_moment moment;
    char text[40] = "";

    QRES_ASSERT(link->time_column < link->column_count);
    for (uint32_t i = 0; i < link->time_column; i++) {
        samples += qres_type_width((enum qres_type)columns[i].type);
    }
    value = read_value(&columns[link->time_column], samples);
    if (value.type == SERIES_FLOAT && value.real >= 1e15) {
        (void)snprintf(text, sizeof text, "%.0f", fmin(value.real, 1e20));
    } else if (value.type == SERIES_FLOAT && isfinite(value.real)) {
        (void)scalar_put_real(value.real, 15, text);
    } else if (value.type == SERIES_INTEGER || value.type == SERIES_UNSIGNED) {
        (void)snprintf(text, sizeof text, "%lld", (long long)value.integer);
    }
    if (!row_time_read("", qres_cell_of(text), &moment)) {
        return false;
    }
    *time_ns = qres_moment_utc(&moment);
    return true;
}

uint64_t predictive_row_approximate(const struct series_row *row) {
    uint64_t bits = 0;

    for (size_t i = 0; i + 1 < row->field_count && i < 64; i += 2) {
        const struct series_value *status = &row->fields[i + 1].value;

        if (status->type == SERIES_STRING &&
            qres_cell_compare(status->text, qres_cell_of(exact_text)) != 0) {
            bits |= UINT64_C(1) << i;
        }
    }
    return bits;
}
