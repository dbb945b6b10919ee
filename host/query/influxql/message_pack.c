/*
 * message_pack.c: answers an InfluxQL request in MessagePack.
 *
 * Module: query/influxql. It converts the JSON response, whose pieces end
 * between tokens. MessagePack has the length of an array before its items, and
 * the libraries for it need that length in advance. Here it is filled in
 * afterwards, and a long response waits in a temporary file.
 */
#include "query_influxql.h"

#include <stdlib.h>
#include <unistd.h>

#include "base_json.h"
#include "directories.h"
#include "fault.h"
#include "row_queue.h"

#define PACKED_DEPTH_MAX   8
#define PACKED_MEMORY_SIZE ((size_t)1 << 20)

enum packed_type {
    PACKED_NIL = 0xc0,
    PACKED_FALSE = 0xc2,
    PACKED_TRUE = 0xc3,
    PACKED_FLOAT64 = 0xcb,
    PACKED_UINT64 = 0xcf,
    PACKED_INT64 = 0xd3,
    PACKED_STRING32 = 0xdb,
    PACKED_ARRAY32 = 0xdd,
    PACKED_MAP32 = 0xdf
};

struct packed_response {
    struct fault *fault;
    struct qres_buffer bytes; /* that follow those of the file */
    struct output file;
    uint64_t file_size;
    uint64_t file_size_max;
    unsigned depth;
    uint64_t length_offsets[PACKED_DEPTH_MAX + 1];
    uint32_t item_counts[PACKED_DEPTH_MAX + 1]; /* keys included */
};

static void pack_big_endian(uint64_t value, uint8_t *out, size_t size) {
    for (; size-- > 0; value >>= 8) {
        out[size] = (uint8_t)value;
    }
}

static int pack_item(struct packed_response *response, enum packed_type type,
                     uint64_t value, size_t size) {
    uint8_t item[9] = {(uint8_t)type};

    response->item_counts[response->depth]++;
    pack_big_endian(value, item + 1, size);
    return qres_buffer_put(&response->bytes, item, 1 + size);
}

static int pack_string(struct packed_response *response,
                       struct qres_cell quoted) {
    const struct qres_cell body = {quoted.text + 1, quoted.size - 2};
    struct qres_buffer *bytes = &response->bytes;
    size_t start;

    RETURN_IF_ERROR(pack_item(response, PACKED_STRING32, 0, 4));
    start = bytes->size;
    RETURN_IF_ERROR(qres_buffer_put(bytes, NULL, body.size));
    bytes->size = start + json_token_unescape(body, bytes->data + start);
    pack_big_endian(bytes->size - start, bytes->data + start - 4, 4);
    return QRES_OK;
}

/* A comma or a bracket follows the literal. */
static int pack_literal(struct packed_response *response,
                        struct qres_cell literal) {
    const char *text = (const char *)literal.text;

    if (text[0] >= 'a') {
        return pack_item(response,
                         text[0] == 'n'   ? PACKED_NIL
                         : text[0] == 't' ? PACKED_TRUE
                                          : PACKED_FALSE,
                         0, 0);
    }
    if (memchr(text, '.', literal.size) != NULL ||
        memchr(text, 'e', literal.size) != NULL) {
        double real = strtod(text, NULL);
        uint64_t bits;

        memcpy(&bits, &real, sizeof bits);
        return pack_item(response, PACKED_FLOAT64, bits, 8);
    }
    /* For a negative number, strtoull() returns the two's complement. */
    return pack_item(response, text[0] == '-' ? PACKED_INT64 : PACKED_UINT64,
                     strtoull(text, NULL, 10), 8);
}

static int store_packed(struct packed_response *response, const uint8_t *bytes,
                        size_t size, uint64_t offset) {
    return file_write_at(response->file.fd, bytes, size, offset)
               ? QRES_OK
               : fault_system(response->fault,
                              "cannot write the temporary file");
}

static int begin_packed(struct packed_response *response,
                        enum packed_type type) {
    QRES_ASSERT(response->depth < PACKED_DEPTH_MAX);
    RETURN_IF_ERROR(pack_item(response, type, 0, 4));
    response->item_counts[++response->depth] = 0;
    response->length_offsets[response->depth] =
        response->file_size + response->bytes.size - 4;
    return QRES_OK;
}

static int end_packed(struct packed_response *response, bool is_map) {
    uint64_t offset = response->length_offsets[response->depth];
    uint8_t length[4];

    if (response->depth == 0) {
        return QRES_E_MEMORY; /* nothing else leaves gaps in the JSON */
    }
    pack_big_endian(response->item_counts[response->depth--] / (is_map ? 2 : 1),
                    length, sizeof length);
    if (offset < response->file_size) {
        return store_packed(response, length, sizeof length, offset);
    }
    memcpy(response->bytes.data + (size_t)(offset - response->file_size),
           length, sizeof length);
    return QRES_OK;
}

static int pack_token(struct packed_response *response,
                      struct json_token token) {
    switch (token.kind) {
    case JSON_TOKEN_LITERAL:
        return pack_literal(response, token.span);
    case JSON_TOKEN_STRING:
        return pack_string(response, token.span);
    case JSON_TOKEN_OBJECT:
        return begin_packed(response, PACKED_MAP32);
    case JSON_TOKEN_ARRAY:
        return begin_packed(response, PACKED_ARRAY32);
    case JSON_TOKEN_OBJECT_END:
    case JSON_TOKEN_ARRAY_END:
        return end_packed(response, token.kind == JSON_TOKEN_OBJECT_END);
    case JSON_TOKEN_COLON:
    case JSON_TOKEN_COMMA:
    case JSON_TOKEN_END:
    default:
        return QRES_OK;
    }
}

static int spill_packed(struct packed_response *response) {
    if (response->file_size + response->bytes.size > response->file_size_max) {
        return fault_set(
            response->fault, QRES_E_ARG,
            "the MessagePack response exceeds the limit of %llu bytes; "
            "omit the parameter chunked, or accept application/json",
            (unsigned long long)response->file_size_max);
    }
    if (response->file_size == 0) {
        RETURN_IF_ERROR(row_queue_scratch(&response->file, response->fault));
    }
    RETURN_IF_ERROR(store_packed(response, response->bytes.data,
                                 response->bytes.size, response->file_size));
    response->file_size += response->bytes.size;
    response->bytes.size = 0;
    return QRES_OK;
}

static int pack_piece(void *context, const void *bytes, size_t size) {
    struct packed_response *response = context;
    struct json_scanner scanner = {.input = {bytes, size}};
    struct json_token token;
    int result = response->fault->result;

    while (result == QRES_OK &&
           (token = json_token_next(&scanner)).kind != JSON_TOKEN_END) {
        result = pack_token(response, token);
    }
    if (result == QRES_OK && response->bytes.size > PACKED_MEMORY_SIZE) {
        result = spill_packed(response);
    }
    return fault_code(response->fault, result);
}

static int send_packed(const struct packed_response *response,
                       const struct influxql_request *request) {
    for (uint64_t offset = 0; offset < response->file_size;) {
        uint8_t piece[8192];
        ssize_t size =
            pread(response->file.fd, piece, sizeof piece, (off_t)offset);

        if (size <= 0) {
            return fault_system(response->fault,
                                "cannot read the temporary file");
        }
        RETURN_IF_ERROR(request->write(request->context, piece, (size_t)size));
        offset += (uint64_t)size;
    }
    return request->write(request->context, response->bytes.data,
                          response->bytes.size);
}

int message_pack_run(const struct influxql_request *request,
                     struct fault *fault) {
    struct packed_response response = {
        .fault = fault,
        .file.fd = -1,
        .file_size_max =
            PACKED_MEMORY_SIZE + INFLUXQL_SPILL_SIZE * request->point_max};
    struct influxql_request json = *request;
    struct fault cause = {0};

    json.format = INFLUXQL_JSON;
    json.marks_floats = true;
    json.write = pack_piece;
    json.on_warning = NULL;
    json.context = &response;
    (void)influxql_run(&json, &cause);
    if (response.item_counts[0] == 0 || cause.result == QRES_E_MEMORY) {
        *fault = cause;
    } else if (fault->result == QRES_OK) {
        (void)fault_code(fault, send_packed(&response, request));
    }
    output_close(&response.file);
    qres_buffer_free(&response.bytes);
    return fault->result;
}
