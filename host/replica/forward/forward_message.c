/*
 * forward_message.c: the authenticated requests and replies of two recorders.
 *
 * Module: replica/forward. Spec: spec/forwarding.md 2.
 */
#include "replica_forward_private.h"

#include <errno.h>

#include "qres/hash.h"
#include "secret_file.h"

#define SECRET_SIZE_MIN 16
#define SECRET_SIZE_MAX 1024
#define HEAD_SIZE_MAX   512 /* of a request, before its rows */

enum message_kind { KIND_NONE, KIND_HELLO, KIND_BATCH, KIND_REPLY };

static const uint8_t magic[] = {0x89, 'Q', 'F', 1};

/* ---- authentication ----------------------------------------------------- */

int forward_key_read(struct forward_key *key, const char *path,
                     struct fault *fault) {
    static const char purpose[] = "qres 2026 forwarding";
    uint8_t secret[SECRET_SIZE_MAX];
    struct qres_blake3 hash;
    size_t size = 0;
    int result = secret_file_read_watched(path, secret, sizeof secret, &size);

    if (result != QRES_OK && result != QRES_E_DATA) {
        return fault_set(fault, result, "cannot use the secret file %.100s: %s",
                         path, strerror(errno));
    }
    while (size != 0 &&
           (secret[size - 1] == '\n' || secret[size - 1] == '\r')) {
        size--;
    }
    if (size < SECRET_SIZE_MIN) {
        return fault_set(fault, QRES_E_DATA,
                         "invalid secret file %.90s: expected %d to %d bytes, "
                         "such as the output of `openssl rand -hex 32`",
                         path, SECRET_SIZE_MIN, SECRET_SIZE_MAX);
    }
    qres_blake3_init_derive(&hash, purpose, sizeof purpose - 1);
    qres_blake3_push(&hash, secret, size);
    qres_blake3_pull(&hash, 0, key->bytes, sizeof key->bytes);
    return QRES_OK;
}

/* `request_mac` is NULL unless `body` is that of a reply. */
static void authenticate(struct qres_cell body, const struct forward_key *key,
                         const uint8_t *request_mac, uint8_t *mac) {
    struct qres_blake3 hash;

    qres_blake3_init_keyed(&hash, key->bytes);
    if (request_mac != NULL) {
        qres_blake3_push(&hash, request_mac, FORWARD_MAC_SIZE);
    }
    qres_blake3_push(&hash, body.text, body.size);
    qres_blake3_pull(&hash, 0, mac, FORWARD_MAC_SIZE);
}

/* Its time does not depend on where the authenticators differ. */
static bool is_authentic(struct qres_cell bytes, const struct forward_key *key,
                         const uint8_t *request_mac) {
    uint8_t mac[FORWARD_MAC_SIZE];
    volatile uint8_t difference = 0;

    if (bytes.size < sizeof mac) {
        return false;
    }
    bytes.size -= sizeof mac;
    authenticate(bytes, key, request_mac, mac);
    for (size_t i = 0; i < sizeof mac; i++) {
        difference |= (uint8_t)(mac[i] ^ bytes.text[bytes.size + i]);
    }
    return difference == 0;
}

bool forward_request_is_authentic(struct qres_cell bytes,
                                  const struct forward_key *key) {
    return is_authentic(bytes, key, NULL);
}

/* ---- fields ------------------------------------------------------------- */

static void put_text(struct qres_writer *out, struct qres_cell text) {
    qres_writer_varint(out, text.size);
    qres_writer_bytes(out, text.text, text.size);
}

static void put_u64(struct qres_writer *out, uint64_t value) {
    uint8_t bytes[8];

    qres_store64(bytes, value);
    qres_writer_bytes(out, bytes, sizeof bytes);
}

static uint64_t take_u64(struct qres_reader *in) {
    const uint8_t *bytes = qres_reader_bytes(in, 8);

    return bytes == NULL ? 0 : qres_load64(bytes);
}

/* Returns the kind. The reader ends before the authenticator. */
static unsigned open_message(struct qres_reader *in, struct qres_cell bytes) {
    if (bytes.size < sizeof magic + FORWARD_MAC_SIZE ||
        memcmp(bytes.text, magic, sizeof magic) != 0) {
        return KIND_NONE;
    }
    qres_reader_init(in, bytes.text + sizeof magic,
                     bytes.size - sizeof magic - FORWARD_MAC_SIZE);
    return qres_reader_u8(in);
}

bool forward_message_is_one(const char *topic, struct qres_cell payload) {
    return payload.size > FORWARD_MAC_SIZE &&
           memcmp(payload.text, magic, sizeof magic - 1) == 0 &&
           (strstr(topic, FORWARD_REQUEST_LEVEL) != NULL ||
            strstr(topic, FORWARD_REPLY_LEVEL) != NULL);
}

void forward_copy_text(struct qres_cell text, char out[FORWARD_TEXT_SIZE]) {
    size_t size =
        text.size < FORWARD_TEXT_SIZE ? text.size : FORWARD_TEXT_SIZE - 1;

    while (size != 0 && text.text[size - 1] <= ' ') {
        size--;
    }
    for (size_t i = 0; i < size; i++) {
        uint8_t byte = text.text[i];

        out[i] = (char)(byte < ' ' || byte == 0x7f ? ' ' : byte);
    }
    out[size] = '\0';
}

bool forward_text_has(struct qres_cell text, const char *part) {
    size_t size = strlen(part);

    for (size_t i = 0; i + size <= text.size; i++) {
        if (text.text[i] == (uint8_t)part[0] &&
            memcmp(text.text + i, part, size) == 0) {
            return true;
        }
    }
    return false;
}

/* ---- requests ----------------------------------------------------------- */

int forward_request_write(struct forward_request *request,
                          const struct forward_key *key,
                          struct qres_buffer *out) {
    uint8_t bytes[HEAD_SIZE_MAX];
    struct qres_writer head;

    qres_writer_init(&head, bytes, sizeof bytes);
    qres_writer_bytes(&head, magic, sizeof magic);
    qres_writer_u8(&head, request->epoch != 0 ? KIND_BATCH : KIND_HELLO);
    put_text(&head, qres_cell_of(request->site));
    put_u64(&head, request->session);
    qres_writer_varint(&head, request->number);
    if (request->epoch != 0) {
        put_u64(&head, request->epoch);
        qres_writer_varint(&head, request->first);
        qres_writer_varint(&head, request->end - request->first);
        put_text(&head, request->measurement);
    }
    QRES_ASSERT(head.error == QRES_OK);
    out->size = 0;
    if (qres_buffer_put(out, bytes, head.position) != QRES_OK ||
        qres_buffer_put(out, request->rows.text, request->rows.size) !=
            QRES_OK) {
        return QRES_E_MEMORY;
    }
    authenticate(qres_buffer_view(out), key, NULL, request->mac);
    return qres_buffer_put(out, request->mac, sizeof request->mac);
}

static bool read_batch(struct forward_request *request,
                       struct qres_reader *in) {
    request->epoch = take_u64(in);
    request->first = qres_reader_varint(in);
    request->end = request->first + qres_reader_varint(in);
    request->measurement = forward_take_text(in);
    request->rows.size = in->size - in->position;
    request->rows.text = qres_reader_bytes(in, request->rows.size);
    return request->epoch != 0 && request->end > request->first &&
           request->measurement.size != 0 &&
           request->measurement.size <= STREAM_NAME_MAX;
}

bool forward_request_read(struct forward_request *request,
                          struct qres_cell bytes) {
    struct qres_reader in;
    unsigned kind = open_message(&in, bytes);
    struct qres_cell site;

    *request = (struct forward_request){.epoch = 0};
    if (kind != KIND_HELLO && kind != KIND_BATCH) {
        return false;
    }
    site = forward_take_text(&in);
    if (!forward_site_is_valid(site)) {
        return false;
    }
    memcpy(request->site, site.text, site.size);
    memcpy(request->mac, bytes.text + bytes.size - FORWARD_MAC_SIZE,
           FORWARD_MAC_SIZE);
    request->session = take_u64(&in);
    request->number = qres_reader_varint(&in);
    return (kind == KIND_HELLO || read_batch(request, &in)) &&
           in.error == QRES_OK && in.position == in.size;
}

/* ---- replies ------------------------------------------------------------ */

size_t forward_reply_write(const struct forward_reply *reply,
                           const struct forward_key *key,
                           const uint8_t mac[FORWARD_MAC_SIZE],
                           uint8_t out[FORWARD_REPLY_SIZE_MAX]) {
    struct qres_writer body;

    qres_writer_init(&body, out, FORWARD_REPLY_SIZE_MAX - FORWARD_MAC_SIZE);
    qres_writer_bytes(&body, magic, sizeof magic);
    qres_writer_u8(&body, KIND_REPLY);
    qres_writer_u8(&body, (uint8_t)reply->status);
    qres_writer_varint(&body, reply->position);
    put_text(&body, qres_cell_of(reply->text));
    QRES_ASSERT(body.error == QRES_OK);
    authenticate((struct qres_cell){out, body.position}, key, mac,
                 out + body.position);
    return body.position + FORWARD_MAC_SIZE;
}

bool forward_reply_read(struct forward_reply *reply,
                        const struct forward_key *key,
                        const uint8_t mac[FORWARD_MAC_SIZE],
                        struct qres_cell bytes) {
    struct forward_reply read;
    struct qres_reader in;
    uint8_t status;

    if (open_message(&in, bytes) != KIND_REPLY) {
        return false;
    }
    status = qres_reader_u8(&in);
    read.position = qres_reader_varint(&in);
    forward_copy_text(forward_take_text(&in), read.text);
    if (in.error != QRES_OK || in.position != in.size ||
        status > FORWARD_REJECTED || !is_authentic(bytes, key, mac)) {
        return false;
    }
    read.status = (enum forward_status)status;
    *reply = read;
    return true;
}
