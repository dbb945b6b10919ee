/*
 * test_crypto_golden.c: swarms as the reference wrote and signed them.
 *
 * Tests: rooms trust and swarm. Spec: spec/protocol.md 1 to 6; the vectors
 * are written by spec/reference/swarm.py.
 */
#include "rows.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "qres/window.h"

#include "swarm_crypto.h"

enum { LINE_MAX = 4096, MEMBERS_MAX = 20, SLOTS_MAX = 300, SALT = 7 };

static char line[LINE_MAX];
static char text[LINE_MAX];
static struct qres_signer signer;
static struct qres_swarm_policy policy;
static struct qres_certificate members[MEMBERS_MAX];
static size_t member_count;
static uint8_t bytes[SLOTS_MAX][QRES_SLOT_SIZE_MAX(QRES_DIMENSION_MAX)];
static struct qres_slot slots[SLOTS_MAX];
static size_t slot_count;
static struct qres_window *window;
static struct qres_state found;
static unsigned seen[8]; /* lines of each kind */

static size_t read_hex(const char *hex, uint8_t *out, size_t max) {
    size_t size = 0;
    unsigned byte;

    while (sscanf(hex + 2 * size, "%2x", &byte) == 1) {
        assert_true(size < max);
        out[size++] = (uint8_t)byte;
    }
    return size;
}

static void open_signer(void) {
    static struct node_keys keys;

    signer = node_keys_signer(&keys);
}

static void take_policy(void) {
    uint8_t in[QRES_POLICY_SIZE];

    assert_int_equal(sscanf(line, "policy %4095s", text), 1);
    assert_int_equal(read_hex(text, in, sizeof in), sizeof in);
    assert_int_equal(qres_policy_read(&policy, &signer, in), QRES_OK);
    member_count = 0;
    slot_count = 0;
}

static void take_certificate(void) {
    struct qres_certificate *own = &members[member_count++];
    uint8_t in[QRES_CERTIFICATE_SIZE];
    uint8_t same[QRES_CERTIFICATE_SIZE];

    assert_true(member_count <= MEMBERS_MAX);
    assert_int_equal(sscanf(line, "certificate %4095s", text), 1);
    assert_int_equal(read_hex(text, in, sizeof in), sizeof in);
    assert_int_equal(qres_certificate_unpack(own, in), QRES_OK);
    assert_int_equal(qres_certificate_check(own, &policy, &signer), 1);
    qres_certificate_pack(own, same);
    assert_memory_equal(in, same, sizeof in);
}

static int judge(struct qres_slot *slot, uint64_t round, size_t size) {
    int result = qres_slot_read(slot, &policy, round, bytes[slot_count], size);
    size_t i = 0;

    if (result != QRES_OK) {
        return result;
    }
    assert_int_equal(slot->size, size);
    assert_int_equal(slot->round, round);
    while (members[i].serial != slot->author) {
        i++;
        assert_true(i < member_count);
    }
    return qres_slot_check(slot, &policy, &members[i], &signer);
}

static void take_slot(void) {
    struct qres_slot *slot = &slots[slot_count];
    uint8_t name[QRES_SLOT_NAME];
    char result[24];
    char id[33];
    uint64_t round;
    uint64_t ticket;

    assert_true(slot_count < SLOTS_MAX);
    assert_int_equal(sscanf(line,
                            "slot %" SCNu64 " %23s %4095s %" SCNu64 " %32s",
                            &round, result, text, &ticket, id),
                     5);
    assert_string_equal(
        qres_result_name(judge(
            slot, round, read_hex(text, bytes[slot_count], sizeof bytes[0]))),
        result);
    if (strcmp(result, "QRES_OK") == 0) {
        assert_true(slot->ticket == ticket);
        assert_int_equal(read_hex(id, name, sizeof name), sizeof name);
        assert_memory_equal(slot->name, name, sizeof name);
        slot_count++;
    }
}

static void take_window(void) {
    uint64_t round;
    uint64_t sum;
    uint32_t count;
    uint32_t banned;

    assert_int_equal(
        sscanf(line, "window %" SCNu64 " %" SCNu32 " %" SCNu32 " %" SCNu64,
               &round, &count, &banned, &sum),
        4);
    free(window);
    window = malloc(qres_window_size(&policy));
    assert_non_null(window);
    qres_window_init(window, &policy, round);
    for (size_t i = 0; i < slot_count; i++) {
        (void)qres_window_add(window, &slots[i]);
    }
    assert_int_equal(window->banned_count, banned);
    assert_int_equal(window->count, count);
    assert_true(qres_window_digest(window, SALT) == sum);
}

static void take_state(void) {
    uint8_t digest[QRES_BLAKE3_SIZE];
    uint64_t round;
    unsigned authors;
    unsigned dropped;
    unsigned error;

    assert_int_equal(sscanf(line, "state %" SCNu64 " %u %u %u %64s", &round,
                            &authors, &dropped, &error, text),
                     5);
    assert_int_equal(qres_window_state(window, round, &found), authors >= 5);
    assert_int_equal(found.authors, authors);
    assert_int_equal(found.dropped, dropped);
    assert_int_equal(found.error, error);
    assert_int_equal(read_hex(text, digest, sizeof digest), sizeof digest);
    assert_memory_equal(found.digest, digest, sizeof digest);
}

static void take_numbers(const int32_t *values) {
    char *at = strchr(line, ' ');

    for (unsigned i = 0; i < policy.dimension; i++) {
        assert_int_equal(strtol(at, &at, 10), values[i]);
    }
    assert_int_equal(*at, '\n');
}

static void reproduce(const char *path) {
    FILE *file = fopen(path, "r");

    assert_non_null(file);
    open_signer();
    memset(seen, 0, sizeof seen);
    while (fgets(line, sizeof line, file) != NULL) {
        static const char kinds[] = "pcswtmv"; /* t: state */
        char kind = strncmp(line, "state", 5) == 0 ? 't' : line[0];
        const char *at = strchr(kinds, kind);

        if (kind == '#' || kind == '\n') {
            continue;
        }
        assert_non_null(at);
        seen[at - kinds]++;
        switch (kind) {
        case 'p':
            take_policy();
            break;
        case 'c':
            take_certificate();
            break;
        case 's':
            take_slot();
            break;
        case 'w':
            take_window();
            break;
        case 't':
            take_state();
            break;
        default:
            take_numbers(kind == 'm' ? found.values : found.variance);
            break;
        }
    }
    (void)fclose(file);
    free(window);
    window = NULL;
    for (size_t i = 0; i < 7; i++) {
        assert_true(seen[i] >= 2);
    }
}

static void golden_swarms_are_reproduced(void **state) {
    (void)state;
    reproduce("tests/golden/1.0/swarm.txt");
}

static void golden_storms_are_reproduced(void **state) {
    (void)state;
    reproduce("tests/golden/1.1/storms.txt");
}

int main(void) {
    static struct rows rows;

    ROWS_TEST(&rows, golden_swarms_are_reproduced);
    ROWS_TEST(&rows, golden_storms_are_reproduced);
    return rows_run("golden", &rows);
}
