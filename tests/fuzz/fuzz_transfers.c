/*
 * fuzz_transfers.c: a member that serves one payload and downloads another.
 *
 * Tests: fuzz of host module exact. The input is a list of acts of a byte and
 * its arguments. Responses fit and stay within the ration, a tick leaves
 * nothing due, and a final state is reported once and stays.
 */
#include "fuzz.h"
#include "transfer_source.h"

enum {
    ACTS = 400,
    DATAGRAM = 256,
    SERVED_PIECES = 70,
    SERVED_SIZE = (SERVED_PIECES - 1) * (DATAGRAM - TRANSFER_AT_PIECE) + 1,
    FETCHED_MAX = 40000
};

enum act { HEAR, WAIT, SET_BACK, MOVE, KINDS };

static const struct payload_key served = {0};
static unsigned drawn[2]; /* pieces, by peer */

static void check_sent(void *context, const struct qres_address *to,
                       const uint8_t *bytes, size_t size) {
    (void)context;
    FUZZ_REQUIRE(to->bytes[0] < 2 && size <= DATAGRAM);
    FUZZ_REQUIRE(transfers_is_datagram(bytes, size));
    drawn[to->bytes[0]] += bytes[0] == TRANSFER_PIECE;
    FUZZ_REQUIRE(drawn[to->bytes[0]] <= 8 * SERVED_PIECES + 64);
}

static size_t measure(void *context, const struct payload_key *key) {
    (void)context;
    return memcmp(key, &served, sizeof served) == 0 ? SERVED_SIZE : 0;
}

static bool read_part(void *context, const struct payload_key *key,
                      size_t offset, uint8_t *out, size_t size) {
    FUZZ_REQUIRE(size != 0 && offset + size <= measure(context, key));
    memset(out, 1, size);
    return true;
}

static bool hear(struct transfers *all, uint64_t now_us, struct dice *dice,
                 const struct qres_address *from) {
    struct dice part = dice_part(dice, QRES_DATAGRAM_MAX);
    uint8_t *bytes = fuzz_copy(part.data, part.size);
    bool is_final = transfers_receive(all, now_us, from, bytes, part.size);

    free(bytes);
    return is_final;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size) {
    static const struct qres_address peers[2] = {{{0}}, {{1}}};
    const struct transfer_port port = {check_sent, measure, read_part, NULL};
    struct dice dice = {data, size};
    uint64_t now_us = UINT64_C(1) << 50;
    struct transfers *all = transfers_open(&port, DATAGRAM);
    struct payload_spool *spools[2];
    struct payload_download *downloads[2];
    unsigned finals = 0;

    FUZZ_REQUIRE(all != NULL);
    memset(drawn, 0, sizeof drawn);
    for (unsigned i = 0; i < 2; i++) {
        spools[i] = spool_open(".", FETCHED_MAX);
        downloads[i] = transfer_open(all, &served, FETCHED_MAX, spools[i]);
        FUZZ_REQUIRE(spools[i] != NULL && downloads[i] != NULL);
        transfer_set_source(downloads[i], now_us, &peers[i]);
    }
    for (unsigned i = 0; i < ACTS && dice.size != 0; i++) {
        unsigned byte = dice_u8(&dice);
        unsigned which = byte / KINDS % 2;

        if (byte % KINDS == HEAR) {
            finals += hear(all, now_us, &dice, &peers[which]);
        } else if (byte % KINDS == WAIT) {
            now_us += dice_u16(&dice) * UINT64_C(1000);
        } else if (byte % KINDS == SET_BACK) {
            now_us -= dice_u16(&dice) * UINT64_C(1000);
        } else {
            unsigned peer = dice_u8(&dice) % 3;

            transfer_set_source(downloads[which], now_us,
                                peer < 2 ? &peers[peer] : NULL);
        }
        transfers_tick(all, now_us);
        transfers_tick(all, now_us); /* a probe can free the shared pacer */
        FUZZ_REQUIRE(transfers_due(all) > now_us);
    }
    for (unsigned i = 0; i < 2; i++) {
        finals -= transfer_get_state(downloads[i], now_us) >= TRANSFER_COMPLETE;
        transfer_close(downloads[i]);
        spool_close(spools[i]);
    }
    FUZZ_REQUIRE(finals == 0 && transfers_due(all) == UINT64_MAX);
    transfers_close(all);
    return 0;
}
