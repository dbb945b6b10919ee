/*
 * proof_file.c: proofs and openings as JSON.
 *
 * Module: swarm/proof.
 */
#include "swarm_proof.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base_collections.h"
#include "base_json.h"
#include "fault.h"
#include "input.h"
#include "output.h"
#include "secret_file.h"
#include "swarm_crypto.h"

enum { TEXT_MAX = 8192 }; /* an opening takes up to 13 bytes per value */

/* ---- hexadecimal digits -------------------------------------------------- */

/* Only lower-case digits are valid. Returns the size, at most `max`. */
static size_t read_hex(const char *text, uint8_t *out, size_t max) {
    size_t size = strspn(text, "0123456789abcdef") / 2;

    return scalar_read_hex(text, out, size < max ? size : max);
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

    return value == NULL || !is_ascii_digit(*value) ? 0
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
    char text[TEXT_MAX];
    struct json json = {.memory = text, .memory_size = sizeof text};
    struct output output;
    int result = output_open(&output, path, force, fault);

    json_open(&json, NULL, '{');
    json_text(&json, "format", "qres-proof");
    json_count(&json, "version", 1);
    json_text(&json, "sender", file->sender);
    json_count(&json, "round", file->round);
    json_count(&json, "values", file->dimension);
    json_count(&json, "bound_squared", file->bound_squared);
    json_hex(&json, "parent", file->parent, sizeof file->parent);
    json_hex(&json, "commitment", file->commitment, POINT_SIZE);
    json_hex(&json, "proof", file->proof, file->size);
    json_close(&json, '}');
    if (result == QRES_OK) {
        result = output_write(&output, text, json.size, fault);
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
        return fault_set(fault, QRES_E_DATA,
                         "not a proof file from `qres proof make`");
    }
    if (json_number(text, "version") > 1) {
        return fault_set(fault, QRES_E_VERSION,
                         "the proof has a newer format than this program "
                         "reads; upgrade qres");
    }
    file->dimension = (uint32_t)member_number(text, "values");
    file->bound_squared = member_number(text, "bound_squared");
    file->size = member_bytes(text, "proof", file->proof, sizeof file->proof);
    if (json_number(text, "version") != 1 || !take_sender(text, file->sender) ||
        file->size == 0 ||
        member_bytes(text, "parent", file->parent, 32) != 32 ||
        member_bytes(text, "commitment", file->commitment, POINT_SIZE) !=
            POINT_SIZE) {
        return fault_set(fault, QRES_E_DATA,
                         "corrupt proof file; ask the sender for another copy");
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
    char text[TEXT_MAX];
    struct json json = {.memory = text, .memory_size = sizeof text};
    int result;

    json_open(&json, NULL, '{');
    json_text(&json, "format", "qres-opening");
    json_count(&json, "version", 1);
    json_hex(&json, "blinding", secret->blinding.bytes, SCALAR_SIZE);
    json_open_compact(&json, "values", '[');
    for (uint32_t i = 0; i < secret->dimension; i++) {
        json_integer(&json, NULL, secret->values[i]);
    }
    json_close(&json, ']');
    if (secret->is_learned) {
        json_hex(&json, "nonce", secret->nonce, sizeof secret->nonce);
    }
    json_close(&json, '}');
    result = secret_file_write(path, (const uint8_t *)text, json.size);
    ristretto_wipe(text, sizeof text);
    if (result == QRES_E_EXISTS) {
        return fault_set(fault, result,
                         "already exists and is not overwritten, because it "
                         "may hold the secret needed to audit an earlier "
                         "proof; give --opening a new file name");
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
        return fault_set(fault, QRES_E_IO, "%s", SECRET_FILE_ADVICE(path));
    }
    if (result == QRES_E_IO || result == QRES_E_FOUND) {
        return fault_system(fault, "cannot open");
    }
    text[size] = '\0';
    if (result == QRES_OK) {
        result = take_secret(secret, text);
    }
    if (result == QRES_E_VERSION) {
        (void)fault_set(fault, result,
                        "the --opening file has a newer format than this "
                        "program reads; upgrade qres");
    } else if (result != QRES_OK) {
        result = fault_set(fault, QRES_E_DATA,
                           "corrupt, or not the secret file written by `qres "
                           "proof make --opening`");
    }
    ristretto_wipe(text, sizeof text);
    return result;
}
