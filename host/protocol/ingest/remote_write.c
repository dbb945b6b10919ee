/*
 * remote_write.c: parses requests of Prometheus remote write 1.0.
 *
 * Module: protocol/ingest. The Protocol Buffers message is read in place. A
 * generated decoder would allocate each label and sample of the whole request.
 */
#include "remote_write.h"

#include <math.h>

#include "qres/bits.h"
#include "qres/fix.h"

#define SAMPLE_UNIT_NS INT64_C(1000000)

/* A tag is 8 times the number of a field, plus its wire type. */
enum {
    PROTO_VARINT = 0,
    PROTO_FIXED64 = 1,
    PROTO_BYTES = 2,
    PROTO_FIXED32 = 5,
    PROM_SERIES = 8 * 1 + PROTO_BYTES,
    PROM_SERIES_V2 = 8 * 5 + PROTO_BYTES,
    PROM_LABEL = 8 * 1 + PROTO_BYTES,
    PROM_LABEL_NAME = 8 * 1 + PROTO_BYTES,
    PROM_LABEL_VALUE = 8 * 2 + PROTO_BYTES,
    PROM_SAMPLE = 8 * 2 + PROTO_BYTES,
    PROM_SAMPLE_VALUE = 8 * 1 + PROTO_FIXED64,
    PROM_SAMPLE_TIME = 8 * 2 + PROTO_VARINT
};

struct proto_field {
    uint64_t tag;
    uint64_t number;        /* of a varint */
    struct qres_cell bytes; /* of the other types */
};

/* Unlike in QRES formats, a varint may be padded. */
static uint64_t read_proto_varint(struct qres_reader *in) {
    uint64_t value = 0;

    for (unsigned shift = 0; shift < 64; shift += 7) {
        uint8_t byte = qres_reader_u8(in);

        value |= (uint64_t)(byte & 0x7f) << shift;
        if (byte < 0x80) {
            return value;
        }
    }
    in->error = QRES_E_DATA;
    return 0;
}

/* False at the end and at an invalid field, which stays in `rest`. */
static bool take_proto_field(struct qres_cell *rest,
                             struct proto_field *field) {
    struct qres_reader in = {.data = rest->text, .size = rest->size};
    uint64_t size = 0;

    *field = (struct proto_field){.tag = read_proto_varint(&in)};
    switch (field->tag % 8) {
    case PROTO_VARINT:
        field->number = read_proto_varint(&in);
        break;
    case PROTO_FIXED64:
        size = 8;
        break;
    case PROTO_BYTES:
        size = read_proto_varint(&in);
        break;
    case PROTO_FIXED32:
        size = 4;
        break;
    default:
        return false;
    }
    if (in.error != QRES_OK || field->tag < 8 || size > in.size - in.position) {
        return false;
    }
    field->bytes = (struct qres_cell){in.data + in.position, (size_t)size};
    rest->text += in.position + field->bytes.size;
    rest->size -= in.position + field->bytes.size;
    return true;
}

/* ---- checking ----------------------------------------------------------- */

/* Whether it is a message whose fields 1 and 2, if any, have these tags. */
static bool has_proto_tags(struct qres_cell rest, unsigned first,
                           unsigned second) {
    struct proto_field field;

    while (take_proto_field(&rest, &field)) {
        if (field.tag / 8 <= 2 && field.tag != first && field.tag != second) {
            return false;
        }
    }
    return rest.size == 0;
}

static bool is_prom_series(struct qres_cell rest) {
    bool is_valid = has_proto_tags(rest, PROM_LABEL, PROM_SAMPLE);
    struct proto_field field;

    while (is_valid && take_proto_field(&rest, &field)) {
        if (field.tag == PROM_LABEL) {
            is_valid =
                has_proto_tags(field.bytes, PROM_LABEL_NAME, PROM_LABEL_VALUE);
        } else if (field.tag == PROM_SAMPLE) {
            is_valid = has_proto_tags(field.bytes, PROM_SAMPLE_VALUE,
                                      PROM_SAMPLE_TIME);
        }
    }
    return is_valid;
}

int remote_write_check(struct qres_cell request, struct fault *fault) {
    while (request.size != 0) {
        struct proto_field field;

        if (!take_proto_field(&request, &field) ||
            (field.tag / 8 == PROM_SERIES / 8 &&
             (field.tag != PROM_SERIES || !is_prom_series(field.bytes)))) {
            return fault_set(
                fault, QRES_E_DATA,
                "invalid remote write request: expected a "
                "prometheus.WriteRequest with Content-Encoding: snappy");
        }
        if (field.tag == PROM_SERIES_V2) {
            return fault_set(fault, QRES_E_VERSION,
                             "remote write 2.0 is not supported; set "
                             "protobuf_message to prometheus.WriteRequest");
        }
    }
    return QRES_OK;
}

/* ---- rows --------------------------------------------------------------- */

/* The last occurrence applies, and a missing field is zero or empty. */
static struct proto_field find_proto_field(struct qres_cell rest,
                                           unsigned tag) {
    struct proto_field found = {.bytes = qres_cell_of("")};
    struct proto_field field;

    while (take_proto_field(&rest, &field)) {
        if (field.tag == tag) {
            found = field;
        }
    }
    return found;
}

/* The builder keeps an error, which then applies to each sample. */
static void read_prom_labels(struct remote_write *parser,
                             struct qres_cell rest) {
    struct proto_field label;

    series_builder_reset(&parser->builder);
    parser->measurement = qres_cell_of("prom_metric_not_specified");
    while (take_proto_field(&rest, &label)) {
        if (label.tag == PROM_LABEL) {
            struct qres_cell name =
                find_proto_field(label.bytes, PROM_LABEL_NAME).bytes;
            struct qres_cell value =
                find_proto_field(label.bytes, PROM_LABEL_VALUE).bytes;

            series_builder_tag(&parser->builder, name, value);
            if (value.size != 0 && qres_cell_is(name, "__name__")) {
                parser->measurement = value;
            }
        }
    }
    (void)series_builder_join(&parser->builder, &parser->key,
                              &(struct fault){0});
}

static int read_prom_sample(struct remote_write *parser,
                            struct qres_cell sample, struct series_row *row,
                            struct fault *fault) {
    const struct fault *labels = &parser->builder.fault;
    struct qres_cell bits = find_proto_field(sample, PROM_SAMPLE_VALUE).bytes;
    int64_t time_ms =
        (int64_t)find_proto_field(sample, PROM_SAMPLE_TIME).number;
    const struct series_value value = {
        .type = SERIES_FLOAT,
        .natural = bits.size != 0 ? qres_load64(bits.text) : 0};

    /* A staleness marker is a NaN too. */
    if (!isfinite(value.real)) {
        return QRES_OK;
    }
    if (labels->result != QRES_OK) {
        return fault_set(fault, labels->result, "%s", labels->reason);
    }
    if (time_ms > INT64_MAX / SAMPLE_UNIT_NS ||
        time_ms < INT64_MIN / SAMPLE_UNIT_NS) {
        return fault_set(fault, QRES_E_DATA,
                         "out-of-range timestamp %lld: expected milliseconds "
                         "within the years 1678 to 2261",
                         (long long)time_ms);
    }
    parser->field = (struct series_field){qres_cell_of("value"), value};
    *row = (struct series_row){.time_ns = time_ms * SAMPLE_UNIT_NS,
                               .key = parser->key,
                               .has_own_time = true,
                               .fields = &parser->field,
                               .field_count = 1};
    return QRES_OK;
}

int remote_write_next(struct remote_write *parser, struct qres_cell *rest,
                      struct qres_cell *measurement, struct series_row *row,
                      struct fault *fault) {
    struct proto_field field;
    bool has_sample = false;

    if (parser->unread.size == 0) {
        parser->after = *rest;
        if (take_proto_field(&parser->after, &field) &&
            field.tag == PROM_SERIES) {
            read_prom_labels(parser, field.bytes);
            parser->unread = field.bytes;
        }
    }
    while (!has_sample && take_proto_field(&parser->unread, &field)) {
        has_sample = field.tag == PROM_SAMPLE;
    }
    if (parser->unread.size == 0) {
        *rest = parser->after;
    }
    *measurement = parser->measurement;
    *row = (struct series_row){0};
    return has_sample ? read_prom_sample(parser, field.bytes, row, fault)
                      : QRES_OK;
}

void remote_write_free(struct remote_write *parser) {
    series_builder_free(&parser->builder);
}
