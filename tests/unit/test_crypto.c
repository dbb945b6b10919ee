/*
 * test_crypto.c: keys in files, Ed25519 against public vectors.
 *
 * Tests: host room crypto. Spec: spec/protocol.md, the rule of verification.
 */
#include "rows.h"

#include "made_swarm.h"

#include "swarm_crypto.h"

#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#define VECTORS "tests/golden/1.0/ed25519.txt"

enum { LINE_MAX = 4096, VECTORS_MAX = 200 };

struct vector {
    char name[24];
    char verdict;
    uint8_t key[QRES_KEY_SIZE];
    uint8_t signature[QRES_SIGNATURE_SIZE];
    uint8_t message[1200];
    size_t size;
};

static size_t read_hex(const char *text, uint8_t *out) {
    size_t size = 0;
    unsigned byte;

    while (sscanf(text + 2 * size, "%2x", &byte) == 1) {
        out[size++] = (uint8_t)byte;
    }
    return size;
}

static void vector_gets_its_verdict(void **state) {
    const struct vector *own = *state;
    const struct qres_signer port = node_keys_signer(NULL);

    assert_int_equal(port.verify(port.context, own->key, own->message,
                                 own->size, own->signature),
                     own->verdict == 'V');
}

static void add_vectors(struct rows *rows) {
    static struct vector vectors[VECTORS_MAX];
    static char line[LINE_MAX];
    char key[65];
    char signature[129];
    static char message[LINE_MAX];
    size_t count = 0;
    FILE *file = fopen(VECTORS, "r");

    assert_non_null(file);
    while (fgets(line, sizeof line, file) != NULL) {
        struct vector *next = &vectors[count];

        if (line[0] == '#') {
            continue;
        }
        assert_true(count < VECTORS_MAX);
        assert_int_equal(sscanf(line, "%23s %c %64s %128s %4095s", next->name,
                                &next->verdict, key, signature, message),
                         5);
        assert_int_equal(read_hex(key, next->key), sizeof next->key);
        assert_int_equal(read_hex(signature, next->signature),
                         sizeof next->signature);
        next->size = read_hex(message, next->message);
        rows_add(rows, next->name, vector_gets_its_verdict, next);
        count++;
    }
    (void)fclose(file);
    assert_true(count > 100);
}

/* ---- key files ---------------------------------------------------------- */

static char path[512];

static void make_path(void) {
    const char *top = getenv("TMPDIR");

    (void)snprintf(path, sizeof path, "%s/keys_%ld", top != NULL ? top : "/tmp",
                   (long)getpid());
    (void)unlink(path);
}

static void keys_come_back(void **state) {
    struct node_keys made;
    struct node_keys read;
    struct stat status;

    (void)state;
    make_path();
    assert_int_equal(node_keys_read(&read, path), QRES_E_FOUND);
    assert_int_equal(node_keys_make(&made, path), QRES_OK);
    assert_int_equal(stat(path, &status), 0);
    assert_int_equal(status.st_mode & 0777, 0600);
    assert_int_equal(node_keys_read(&read, path), QRES_OK);
    assert_memory_equal(&made, &read, sizeof made);
    assert_int_equal(node_keys_make(&read, path), QRES_E_EXISTS);
    assert_int_equal(unlink(path), 0);
    assert_int_equal(node_keys_make(&read, path), QRES_OK);
    assert_true(memcmp(&made, &read, sizeof made) != 0);
    assert_int_equal(unlink(path), 0);
}

static void keys_faults_are_named(void **state) {
    struct node_keys keys;
    FILE *file;

    (void)state;
    make_path();
    assert_int_equal(node_keys_make(&keys, path), QRES_OK);
    assert_int_equal(chmod(path, 0640), 0);
    assert_int_equal(node_keys_read(&keys, path), QRES_E_STATE);
    assert_int_equal(chmod(path, 0600), 0);
    file = fopen(path, "r+");
    assert_non_null(file);
    assert_int_equal(fseek(file, 7, SEEK_SET), 0);
    assert_int_equal(fwrite("\0\0\0\0\0\0", 1, 6, file), 6);
    assert_int_equal(fclose(file), 0);
    assert_int_equal(node_keys_read(&keys, path), QRES_E_CHECKSUM);
    assert_int_equal(truncate(path, 39), 0);
    assert_int_equal(node_keys_read(&keys, path), QRES_E_DATA);
    assert_int_equal(unlink(path), 0);
}

/* A member with real keys says a slot, and another reads it. */
static void real_keys_sign_slots(void **state) {
    struct made_swarm swarm = made_swarm();
    struct made_member member = made_member(&swarm, 5);
    struct qres_statement said = {.values = {1, 2, 3}};
    struct qres_slot slot;
    struct node_keys keys;
    struct qres_signer port = node_keys_signer(&keys);
    uint8_t bytes[QRES_SLOT_SIZE_MAX(MADE_DIMENSION)];
    size_t size;

    (void)state;
    make_path();
    assert_int_equal(node_keys_make(&keys, path), QRES_OK);
    assert_int_equal(unlink(path), 0);
    memcpy(member.certificate.key, keys.sign_public, QRES_KEY_SIZE);
    memcpy(swarm.policy.authority, keys.sign_public, QRES_KEY_SIZE);
    qres_certificate_sign(&member.certificate, &port);
    assert_int_equal(
        qres_certificate_check(&member.certificate, &swarm.policy, &port), 1);
    size = qres_slot_write(&swarm.policy, &member.certificate, 9, &said, &port,
                           bytes);
    assert_int_equal(qres_slot_read(&slot, &swarm.policy, 9, bytes, size),
                     QRES_OK);
    assert_int_equal(
        qres_slot_check(&slot, &swarm.policy, &member.certificate, &port),
        QRES_OK);
    bytes[size - QRES_SIGNATURE_SIZE - 1] ^= 1; /* its relative error */
    assert_int_equal(
        qres_slot_check(&slot, &swarm.policy, &member.certificate, &port),
        QRES_E_CHECKSUM);
    node_keys_forget(&keys);
}

/* Without the world's secret a signature does not fit. */
static void models_are_not_forged(void **state) {
    struct modelled_signer world = {{1}, {2}};
    struct modelled_signer forger = {{3}, {2}};
    struct qres_signer honest = modelled_signer_port(&world);
    struct qres_signer other = modelled_signer_port(&forger);
    uint8_t signature[QRES_SIGNATURE_SIZE];

    (void)state;
    honest.sign(honest.context, (const uint8_t *)"said", 4, signature);
    assert_int_equal(honest.verify(honest.context, world.key,
                                   (const uint8_t *)"said", 4, signature),
                     1);
    assert_int_equal(honest.verify(honest.context, world.key,
                                   (const uint8_t *)"Said", 4, signature),
                     0);
    other.sign(other.context, (const uint8_t *)"said", 4, signature);
    assert_int_equal(honest.verify(honest.context, world.key,
                                   (const uint8_t *)"said", 4, signature),
                     0);
}

int main(void) {
    static struct rows rows;

    ROWS_TEST(&rows, models_are_not_forged);
    ROWS_TEST(&rows, keys_come_back);
    ROWS_TEST(&rows, keys_faults_are_named);
    ROWS_TEST(&rows, real_keys_sign_slots);
    add_vectors(&rows);
    return rows_run("crypto", &rows);
}
