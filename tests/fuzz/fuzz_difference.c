/*
 * fuzz_difference.c: differences of models, and saved states with models.
 *
 * Tests: fuzz of host module exact. The first five bytes are the lengths of the
 * sections. A valid difference gives a model that survives a round trip.
 */
#include "difference.h"
#include "fuzz.h"
#include "payload_store.h"

enum { MODEL_MAX = MODEL_HEADER_SIZE + VALUE_TYPE_COUNT * 255 * 8 };

static struct difference_base base;

static void check_round_trip(const uint8_t *model) {
    static uint8_t again[MODEL_MAX];
    struct payload_spool *spool =
        spool_open("", difference_bound(&base.layout));

    FUZZ_REQUIRE(spool != NULL);
    FUZZ_REQUIRE(difference_encode(&base, model, spool) == QRES_OK);
    FUZZ_REQUIRE(difference_decode(&base, spool, again) == QRES_OK);
    FUZZ_REQUIRE(memcmp(model, again,
                        model_layout_offset(&base.layout, VALUE_TYPE_COUNT)) ==
                 0);
    spool_close(spool);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size) {
    static uint8_t parent[MODEL_MAX];
    static uint8_t model[MODEL_MAX];
    struct saved_payloads saved;
    struct payload_spool *spool;
    int result;

    if (saved_payloads_split(&saved, (struct qres_cell){data, size})) {
        FUZZ_REQUIRE(saved.state.size + saved.model.size +
                         saved.candidate.size + 12 ==
                     size);
    }
    if (size < VALUE_TYPE_COUNT || size > SPOOL_RESIDENT_MAX) {
        return 0;
    }
    for (size_t i = 0; i < sizeof parent; i++) {
        parent[i] = (uint8_t)(i * 37 & 0xbf); /* finite in every type */
    }
    for (size_t i = 0; i < VALUE_TYPE_COUNT; i++) {
        base.layout.counts[i] = data[i];
    }
    base.model = parent;
    spool = spool_open("", size);
    FUZZ_REQUIRE(spool != NULL && spool_write(spool, 0, data + VALUE_TYPE_COUNT,
                                              size - VALUE_TYPE_COUNT));
    result = difference_decode(&base, spool, model);
    FUZZ_REQUIRE(result == QRES_OK || result == QRES_E_DATA);
    FUZZ_REQUIRE(difference_decode(&base, spool, NULL) == result);
    if (result == QRES_OK) {
        check_round_trip(model);
    }
    spool_close(spool);
    return 0;
}
