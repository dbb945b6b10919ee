/*
 * proof_file.c: proofs and openings as JSON.
 *
 * Host room: proof.
 */
#include "proof_file.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "json_look.h"
#include "output.h"
#include "secret_file.h"

enum { TEXT_MAX = 4096 };

/* ---- hexadecimal digits -------------------------------------------------- */

static void print_hex(const uint8_t *bytes, size_t size, char *out) {
    static const char digits[] = "0123456789abcdef";

    for (size_t i = 0; i < size; i++) {
        out[2 * i] = digits[bytes[i] >> 4];
        out[2 * i + 1] = digits[bytes[i] & 15];
    }
    out[2 * size] = '\0';
}

static int digit_of(char letter) {
    return letter >= '0' && letter <= '9'   ? letter - '0'
           : letter >= 'a' && letter <= 'f' ? letter - 'a' + 10
                                            : -1;
}

/* Bytes at `text`; their count, at most `max`. */
static size_t read_hex(const char *text, uint8_t *out, size_t max) {
    size_t size = 0;

    while (size < max && digit_of(text[0]) >= 0 && digit_of(text[1]) >= 0) {
        out[size++] = (uint8_t)(digit_of(text[0]) << 4 | digit_of(text[1]));
        text += 2;
    }
    return size;
}

/* The bytes of a member, which has so many digits and no more. */
static size_t member_bytes(const char *object, const char *key, uint8_t *out,
                           size_t max) {
    const char *value = json_member(object, key);
    size_t size;

    if (value == NULL || *value != '"') {
        return 0;
    }
    size = read_hex(value + 1, out, max);
    return value[1 + 2 * size] == '"' ? size : 0;
}

static uint64_t member_number(const char *object, const char *key) {
    const char *value = json_member(object, key);

    return value == NULL || digit_of(*value) < 0 ? 0
                                                 : strtoull(value, NULL, 10);
}

/* ---- proofs -------------------------------------------------------------- */

bool proof_sender_is_valid(const char *name) {
    size_t size = strspn(name, "abcdefghijklmnopqrstuvwxyz"
                               "ABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789._-");

    return size > 0 && size <= PROOF_SENDER_MAX && name[size] == '\0';
}

void proof_file_context(const struct proof_file *file,
                        struct proof_context *context) {
    static const char purpose[] = "qres/1/proof-sender";
    size_t size = strlen(file->sender);

    *context =
        (struct proof_context){.round = file->round, .purpose = PROOF_UPLOAD};
    memcpy(context->parent, file->parent, sizeof context->parent);
    if (size != 64 || read_hex(file->sender, context->sender, 32) != 32) {
        struct qres_blake3 hash;

        qres_blake3_init_derive(&hash, purpose, sizeof purpose - 1);
        qres_blake3_push(&hash, file->sender, size);
        qres_blake3_pull(&hash, 0, context->sender, 32);
    }
}

int proof_file_write(const struct proof_file *file, const char *path,
                     bool force, struct fault *fault) {
    char parent[65];
    char commitment[2 * POINT_SIZE + 1];
    char proof[2 * NORM_PROOF_SIZE_MAX + 1];
    char text[TEXT_MAX];
    struct output output;
    int size;
    int result = output_open(&output, path, force, fault);

    print_hex(file->parent, sizeof file->parent, parent);
    print_hex(file->commitment, POINT_SIZE, commitment);
    print_hex(file->proof, file->size, proof);
    size = snprintf(text, sizeof text,
                    "{\"format\": \"qres-proof\",\n \"version\": 1,\n"
                    " \"sender\": \"%s\",\n \"round\": %" PRIu64 ",\n"
                    " \"values\": %" PRIu32 ",\n \"bound_squared\": %" PRIu64
                    ",\n \"parent\": \"%s\",\n \"commitment\": \"%s\",\n"
                    " \"proof\": \"%s\"}\n",
                    file->sender, file->round, file->dimension,
                    file->bound_squared, parent, commitment, proof);
    if (result == QRES_OK) {
        result = output_write(&output, text, (size_t)size, fault);
    }
    if (result == QRES_OK) {
        result = output_commit(&output, fault);
    }
    output_close(&output);
    return result;
}

/* A file's bytes as text; longer ones are none of these. */
static int read_text(const char *path, char *text, struct fault *fault) {
    struct input in;
    size_t size = 0;
    int result = input_open(&in, path, fault);

    if (result == QRES_OK) {
        result = input_read(&in, text, TEXT_MAX - 1, &size, fault);
    }
    text[size] = '\0';
    input_close(&in);
    return result;
}

static bool take_sender(const char *text, char *sender) {
    const char *value = json_member(text, "sender");
    size_t size = value != NULL && *value == '"' ? strcspn(value + 1, "\"") : 0;

    if (size > PROOF_SENDER_MAX) {
        return false;
    }
    memcpy(sender, value != NULL ? value + 1 : "", size);
    sender[size] = '\0';
    return proof_sender_is_valid(sender);
}

int proof_file_take(struct proof_file *file, const char *text,
                    struct fault *fault) {
    *file = (struct proof_file){.round = member_number(text, "round")};
    if (!json_is(json_member(text, "format"), "qres-proof")) {
        return fault_set(fault, QRES_E_DATA, "is no proof");
    }
    if (json_number(text, "version") > 1) {
        return fault_set(fault, QRES_E_VERSION, "is a proof of a later kind");
    }
    file->dimension = (uint32_t)member_number(text, "values");
    file->bound_squared = member_number(text, "bound_squared");
    file->size = member_bytes(text, "proof", file->proof, sizeof file->proof);
    if (json_number(text, "version") != 1 || !take_sender(text, file->sender) ||
        file->size == 0 ||
        member_bytes(text, "parent", file->parent, 32) != 32 ||
        member_bytes(text, "commitment", file->commitment, POINT_SIZE) !=
            POINT_SIZE) {
        return fault_set(fault, QRES_E_DATA, "is a damaged proof");
    }
    return QRES_OK;
}

int proof_file_read(struct proof_file *file, const char *path,
                    struct fault *fault) {
    char text[TEXT_MAX];
    int result = read_text(path, text, fault);

    return result == QRES_OK ? proof_file_take(file, text, fault) : result;
}

/* ---- what opens them ----------------------------------------------------- */

int proof_secret_write(const struct proof_secret *secret, const char *path,
                       struct fault *fault) {
    char blinding[2 * SCALAR_SIZE + 1];
    char text[TEXT_MAX];
    int size;
    int result;

    print_hex(secret->blinding.bytes, SCALAR_SIZE, blinding);
    size = snprintf(text, sizeof text,
                    "{\"format\": \"qres-opening\",\n \"version\": 1,\n"
                    " \"blinding\": \"%s\",\n \"values\": [",
                    blinding);
    for (uint32_t i = 0; i < secret->dimension; i++) {
        size += snprintf(text + size, sizeof text - (size_t)size, "%s%" PRId32,
                         i == 0 ? "" : ", ", secret->values[i]);
    }
    size += snprintf(text + size, sizeof text - (size_t)size, "]");
    if (secret->is_learned) {
        print_hex(secret->nonce, sizeof secret->nonce, blinding);
        size += snprintf(text + size, sizeof text - (size_t)size,
                         ",\n \"nonce\": \"%s\"", blinding);
    }
    size += snprintf(text + size, sizeof text - (size_t)size, "}\n");
    result = secret_file_write(path, (const uint8_t *)text, (size_t)size);
    ristretto_wipe(blinding, sizeof blinding);
    ristretto_wipe(text, sizeof text);
    if (result == QRES_E_EXISTS) {
        return fault_set(fault, result,
                         "exists, and may open another proof: name a new file");
    }
    return result == QRES_OK ? result : fault_system(fault, "cannot write");
}

static int take_secret(struct proof_secret *secret, const char *text) {
    const char *values = json_member(text, "values");
    const char *value = NULL;
    uint8_t blinding[SCALAR_SIZE];

    *secret = (struct proof_secret){.dimension = 0};
    if (!json_is(json_member(text, "format"), "qres-opening")) {
        return QRES_E_DATA;
    }
    if (json_number(text, "version") > 1) {
        return QRES_E_VERSION;
    }
    if (json_number(text, "version") != 1 ||
        member_bytes(text, "blinding", blinding, SCALAR_SIZE) != SCALAR_SIZE ||
        scalar_decode(&secret->blinding, blinding) != QRES_OK) {
        return QRES_E_DATA;
    }
    secret->is_learned =
        member_bytes(text, "nonce", secret->nonce, sizeof secret->nonce) ==
        sizeof secret->nonce;
    while ((value = json_next(values, value)) != NULL) {
        long long number = strtoll(value, NULL, 10);

        if (secret->dimension == NORM_DIMENSION_MAX || number < INT32_MIN ||
            number > INT32_MAX) {
            return QRES_E_DATA;
        }
        secret->values[secret->dimension++] = (int32_t)number;
    }
    return secret->dimension != 0 ? QRES_OK : QRES_E_DATA;
}

int proof_secret_read(struct proof_secret *secret, const char *path,
                      struct fault *fault) {
    char text[TEXT_MAX];
    size_t size = 0;
    int result =
        secret_file_read(path, (uint8_t *)text, sizeof text - 1, &size);

    if (result == QRES_E_STATE) {
        /* A matter of the file system, and no fault of this program. */
        return fault_set(fault, QRES_E_IO, "others can read it: chmod 600");
    }
    if (result == QRES_E_IO || result == QRES_E_FOUND) {
        return fault_system(fault, "cannot open");
    }
    text[size] = '\0';
    if (result == QRES_OK) {
        result = take_secret(secret, text);
    }
    if (result == QRES_E_VERSION) {
        (void)fault_set(fault, result, "opens proofs of a later kind");
    } else if (result != QRES_OK) {
        result = fault_set(fault, QRES_E_DATA, "opens no proof");
    }
    ristretto_wipe(text, sizeof text);
    return result;
}
