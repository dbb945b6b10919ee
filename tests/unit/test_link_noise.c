/*
 * test_link_noise.c: the handshake against public vectors, and what it refuses.
 *
 * Tests: host room link. Spec: spec/link.md 2.
 */
#include "rows.h"

#include "noise.h"
#include "swarm_crypto.h"

#include <stdio.h>
#include <string.h>

#define VECTORS "tests/golden/1.1/noise.txt"

enum { TEXT_MAX = 128, MESSAGES = 6 };

struct text {
    uint8_t bytes[TEXT_MAX];
    size_t size;
};

struct vectors {
    struct text prologue;
    struct text caller;
    struct text caller_ephemeral;
    struct text callee;
    struct text callee_ephemeral;
    struct text payloads[MESSAGES];
    struct text messages[MESSAGES];
};

static struct text read_hex(const char *hex) {
    struct text text = {.size = strlen(hex) / 2};

    assert_true(text.size <= TEXT_MAX);
    for (size_t i = 0; i < text.size; i++) {
        unsigned byte;

        assert_int_equal(sscanf(hex + 2 * i, "%2x", &byte), 1);
        text.bytes[i] = (uint8_t)byte;
    }
    return text;
}

static struct vectors read_vectors(void) {
    struct vectors own = {0};
    const struct {
        const char *name;
        struct text *text;
    } keys[] = {{"prologue", &own.prologue},
                {"caller", &own.caller},
                {"caller_ephemeral", &own.caller_ephemeral},
                {"callee", &own.callee},
                {"callee_ephemeral", &own.callee_ephemeral}};
    char line[512];
    size_t messages = 0;
    size_t found = 0;
    FILE *file = fopen(VECTORS, "r");

    assert_non_null(file);
    while (fgets(line, sizeof line, file) != NULL) {
        char name[24] = "";
        char first[257] = "";
        char second[257] = "";

        (void)sscanf(line, "%23s %256s %256s", name, first, second);
        for (size_t i = 0; i < sizeof keys / sizeof keys[0]; i++) {
            if (strcmp(name, keys[i].name) == 0) {
                *keys[i].text = read_hex(first);
                found++;
            }
        }
        if (strcmp(name, "message") == 0) {
            assert_true(messages < MESSAGES);
            own.payloads[messages] = read_hex(first);
            own.messages[messages++] = read_hex(second);
        }
    }
    (void)fclose(file);
    assert_int_equal(found, sizeof keys / sizeof keys[0]);
    assert_int_equal(messages, MESSAGES);
    return own;
}

/* Both ends, where the vectors put them. */
struct ends {
    struct vectors vectors;
    struct qres_link_pair caller_pair;
    struct qres_link_pair callee_pair;
    struct qres_link_noise caller;
    struct qres_link_noise callee;
    struct qres_link_noise next;
    uint8_t out[TEXT_MAX];
};

static struct ends begin(void) {
    struct ends own = {.vectors = read_vectors()};
    const struct vectors *given = &own.vectors;

    qres_link_pair_derive(&own.caller_pair, &sodium_crypto,
                          given->caller.bytes);
    qres_link_pair_derive(&own.callee_pair, &sodium_crypto,
                          given->callee.bytes);
    qres_link_noise_begin(&own.caller, &sodium_crypto, given->prologue.bytes,
                          given->prologue.size, given->caller_ephemeral.bytes);
    qres_link_noise_begin(&own.callee, &sodium_crypto, given->prologue.bytes,
                          given->prologue.size, given->callee_ephemeral.bytes);
    return own;
}

static void expect(const struct text *text, const uint8_t *bytes) {
    assert_memory_equal(text->bytes, bytes, text->size);
}

/* Says the first messages of the handshake, each as the vectors have it. */
static void speak(struct ends *own, unsigned count) {
    const struct text *said = own->vectors.payloads;
    const struct text *sent = own->vectors.messages;

    qres_link_noise_write_first(&own->caller, said[0].bytes, said[0].size,
                                own->out);
    expect(&sent[0], own->out);
    assert_int_equal(qres_link_noise_read_first(&own->callee, sent[0].bytes,
                                                sent[0].size, own->out),
                     QRES_OK);
    expect(&said[0], own->out);
    if (count == 1) {
        return;
    }
    assert_int_equal(
        qres_link_noise_write_second(&own->callee, &own->callee_pair,
                                     said[1].bytes, said[1].size, own->out),
        QRES_OK);
    expect(&sent[1], own->out);
    if (count == 2) {
        return;
    }
    assert_int_equal(qres_link_noise_read_second(&own->caller, sent[1].bytes,
                                                 sent[1].size, own->out,
                                                 &own->next),
                     QRES_OK);
    own->caller = own->next;
    expect(&said[1], own->out);
    assert_memory_equal(own->caller.their_static, own->callee_pair.key,
                        NOISE_KEY_SIZE);
    assert_int_equal(
        qres_link_noise_write_third(&own->caller, &own->caller_pair,
                                    said[2].bytes, said[2].size, own->out),
        QRES_OK);
    expect(&sent[2], own->out);
}

static void vectors_are_met(void **state) {
    struct ends own = begin();
    const struct text *said = own.vectors.payloads;
    const struct text *sent = own.vectors.messages;
    struct qres_link_ciphers caller;
    struct qres_link_ciphers callee;

    (void)state;
    speak(&own, 3);
    assert_int_equal(qres_link_noise_read_third(&own.callee, sent[2].bytes,
                                                sent[2].size, own.out,
                                                &own.next),
                     QRES_OK);
    own.callee = own.next;
    expect(&said[2], own.out);
    assert_memory_equal(own.callee.their_static, own.caller_pair.key,
                        NOISE_KEY_SIZE);
    qres_link_noise_split(&own.caller, 1, &caller);
    qres_link_noise_split(&own.callee, 0, &callee);
    for (unsigned i = 3; i < MESSAGES; i++) { /* the callee begins */
        uint64_t count = (i - 3) / 2;
        const struct qres_link_ciphers *from = i % 2 == 1 ? &callee : &caller;
        const struct qres_link_ciphers *to = i % 2 == 1 ? &caller : &callee;

        qres_link_noise_seal(&sodium_crypto, from->send, count, said[i].bytes,
                             said[i].size, own.out);
        expect(&sent[i], own.out);
        assert_int_equal(qres_link_noise_open(&sodium_crypto, to->receive,
                                              count, sent[i].bytes,
                                              sent[i].size, own.out),
                         QRES_OK);
        expect(&said[i], own.out);
        assert_int_equal(qres_link_noise_open(&sodium_crypto, to->receive,
                                              count + 1, sent[i].bytes,
                                              sent[i].size, own.out),
                         QRES_E_CHECKSUM);
    }
}

/* Message 2 or 3 with one bit changed, each in turn, and then as it was. */
static void changed_messages_leave_no_trace(void **state) {
    (void)state;
    for (unsigned message = 1; message <= 2; message++) {
        struct ends own = begin();
        struct text sent = own.vectors.messages[message];
        struct qres_link_noise *reader =
            message == 1 ? &own.caller : &own.callee;
        int (*read)(const struct qres_link_noise *, const uint8_t *, size_t,
                    uint8_t *, struct qres_link_noise *) =
            message == 1 ? qres_link_noise_read_second
                         : qres_link_noise_read_third;
        struct qres_link_noise before;

        speak(&own, message + 1);
        before = *reader;
        for (size_t bit = 0; bit < 8 * sent.size; bit++) {
            sent.bytes[bit / 8] ^= (uint8_t)(1u << bit % 8);
            assert_true(
                read(reader, sent.bytes, sent.size, own.out, &own.next) != 0);
            assert_memory_equal(&before, reader, sizeof before);
            sent.bytes[bit / 8] ^= (uint8_t)(1u << bit % 8);
        }
        for (size_t size = 0; size < sent.size; size++) {
            assert_true(read(reader, sent.bytes, size, own.out, &own.next) !=
                        0);
        }
        assert_int_equal(
            read(reader, sent.bytes, sent.size, own.out, &own.next), QRES_OK);
    }
}

/* With such a key, all know what both ends would share. */
static void keys_of_small_order_are_refused(void **state) {
    struct ends own = begin();
    uint8_t zeros[NOISE_SECOND_SIZE] = {0};
    uint8_t out[NOISE_SECOND_SIZE];

    (void)state;
    assert_int_equal(
        qres_link_noise_read_first(&own.callee, zeros, NOISE_KEY_SIZE, out),
        QRES_OK);
    assert_int_equal(qres_link_noise_write_second(&own.callee, &own.callee_pair,
                                                  zeros, 0, out),
                     QRES_E_DATA);
    qres_link_noise_write_first(&own.caller, zeros, 0, out);
    assert_int_equal(qres_link_noise_read_second(&own.caller, zeros,
                                                 sizeof zeros, out, &own.next),
                     QRES_E_DATA);
}

static void prologues_must_agree(void **state) {
    struct ends own = begin();
    uint8_t sent[NOISE_SECOND_SIZE];

    (void)state;
    qres_link_noise_begin(&own.caller, &sodium_crypto, (const uint8_t *)"other",
                          5, own.vectors.caller_ephemeral.bytes);
    qres_link_noise_write_first(&own.caller, own.out, 0, sent);
    assert_int_equal(qres_link_noise_read_first(&own.callee, sent,
                                                NOISE_FIRST_SIZE, own.out),
                     QRES_OK);
    assert_int_equal(qres_link_noise_write_second(&own.callee, &own.callee_pair,
                                                  own.out, 0, sent),
                     QRES_OK);
    assert_int_equal(qres_link_noise_read_second(&own.caller, sent, sizeof sent,
                                                 own.out, &own.next),
                     QRES_E_CHECKSUM);
}

int main(void) {
    struct rows rows = {0};

    ROWS_TEST(&rows, vectors_are_met);
    ROWS_TEST(&rows, changed_messages_leave_no_trace);
    ROWS_TEST(&rows, keys_of_small_order_are_refused);
    ROWS_TEST(&rows, prologues_must_agree);
    return rows_run("noise", &rows);
}
