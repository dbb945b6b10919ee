/*
 * fuzz_events.c: a log of events, and the node that lives by it.
 *
 * Tests: fuzz of host room member. The first byte: bit 0 sets checksums right,
 * so that the node gets what was changed. What a log says of the past of a node
 * may be wrong, and must not bring down who replays it.
 */
#include "fuzz.h"
#include "qres/bits.h"
#include "swarm_member_private.h"

enum { EVENTS = 400 };

/* Records up to the first whose size is not that of the bytes there are. */
static void fix_sums(uint8_t *bytes, size_t size) {
    size_t at = 0;

    while (at < size) {
        size_t start =
            at +
            (event_reader_knows(bytes + at, size - at) ? EVENT_MARK_SIZE : 0);
        struct qres_reader in;
        size_t body;

        if (start >= size) {
            return;
        }
        qres_reader_init(&in, bytes + start, size - start);
        (void)qres_reader_u8(&in);
        body = (size_t)qres_reader_varint(&in);
        if (in.error != 0 || in.size - in.position < 4 ||
            in.size - in.position - 4 < body) {
            return;
        }
        at = start + in.position + body;
        qres_store32(bytes + at,
                     qres_crc32c(0, bytes + start, in.position + body));
        at += 4;
    }
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size) {
    static struct event_replay replay;
    struct dice dice = {data, size};
    unsigned head = dice_u8(&dice);
    uint8_t *copy = fuzz_copy(dice.data, dice.size);
    enum event_look look;
    size_t before = 0;

    if (head & 1) {
        fix_sums(copy, dice.size);
    }
    event_replay_open(&replay, copy, dice.size);
    for (unsigned i = 0; i < EVENTS; i++) {
        look = event_replay_look(&replay);
        FUZZ_REQUIRE(look != EVENT_LOOK_MISSING);
        FUZZ_REQUIRE(replay.reader.position <= dice.size);
        if (look == EVENT_LOOK_END) {
            FUZZ_REQUIRE(replay.reader.position == dice.size);
            break;
        }
        FUZZ_REQUIRE(replay.reader.position > before);
        before = replay.reader.position;
        if (look == EVENT_LOOK_EVENT) {
            (void)event_replay_handle(&replay);
        }
    }
    event_replay_close(&replay);
    free(copy);
    return 0;
}
