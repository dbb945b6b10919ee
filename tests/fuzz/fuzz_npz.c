/*
 * fuzz_npz.c: models in .npz files.
 *
 * Tests: fuzz of host/swarm/member. A model that is accepted can be rebuilt,
 * written and read again. The input is also tried as the only member of an
 * archive, because mutations rarely pass a checksum.
 */
#include "fault.h"
#include "fuzz.h"
#include "model_file.h"
#include "output.h"
#include "swarm_member_private.h"

static void check_round_trip(struct model_file *model) {
    const struct qres_training training = {.weights = model->weights,
                                           .gain = 256,
                                           .coefficients = 1,
                                           .projection = QRES_PROJECTION_FIXED,
                                           .fraction_bits = 8};
    uint8_t digests[2][MODEL_DIGEST_SIZE];
    struct fault fault = {0};
    struct model_file again;
    const struct model_change change = {model, model, &again};
    struct output out;
    int32_t value = 12345;

    output_memory(&out);
    FUZZ_REQUIRE(model_file_rebuild(model, model, &training, &value, &fault) ==
                 QRES_OK);
    FUZZ_REQUIRE(model_file_write(model, &out, &fault) == QRES_OK);
    FUZZ_REQUIRE(model_file_parse(&again, out.memory, (size_t)out.size,
                                  &fault) == QRES_OK);
    FUZZ_REQUIRE(model_file_match(&again, model, &fault) == QRES_OK);
    FUZZ_REQUIRE(model_file_project(&change, &training, &value, &fault) ==
                 QRES_OK);
    FUZZ_REQUIRE(value == 0);
    FUZZ_REQUIRE(model_file_digest(model, digests[0]) == QRES_OK);
    FUZZ_REQUIRE(model_file_digest(&again, digests[1]) == QRES_OK);
    FUZZ_REQUIRE(memcmp(digests[0], digests[1], MODEL_DIGEST_SIZE) == 0);
    model_file_free(&again);
    output_close(&out);
}

/* Unpacking a packed model changes only what packing has rounded. */
static void check_packing(struct model_file *model) {
    const size_t size = model_file_packed_size(model);
    uint8_t *packed = malloc(2 * size);
    struct fault fault = {0};

    FUZZ_REQUIRE(packed != NULL);
    model_file_pack(model, model, packed);
    FUZZ_REQUIRE(model_file_unpack(model, model, packed, size, &fault) ==
                 QRES_OK);
    model_file_pack(model, model, packed + size);
    FUZZ_REQUIRE(memcmp(packed, packed + size, size) == 0);
    free(packed);
}

static void check_file(const uint8_t *data, size_t size) {
    static const enum model_mode modes[] = {
        MODEL_EXACT, MODEL_STATISTICS_LOCAL_IF_NAMED, MODEL_STATISTICS_AVERAGED,
        MODEL_STATISTICS_TRAINED};
    struct fault fault = {0};
    struct model_file model;

    if (model_file_parse(&model, data, size, &fault) == QRES_OK) {
        for (size_t i = 0; i < sizeof modes / sizeof modes[0]; i++) {
            model_file_assign_roles(&model, modes[i]);
            if (model.weights != 0 &&
                model_file_match(&model, &model, &fault) == QRES_OK) {
                (modes[i] == MODEL_EXACT ? check_packing
                                         : check_round_trip)(&model);
            }
        }
        model_file_free(&model);
    } else {
        FUZZ_REQUIRE(fault.reason[0] != '\0');
    }
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size) {
    char name[] = "w.npy";
    struct zip_member member = {name, fuzz_copy(data, size), size, ""};
    const struct zip_archive archive = {&member, 1, 1};
    struct fault fault = {0};
    struct output out;

    check_file(member.bytes, size);
    output_memory(&out);
    if (zip_archive_write(&archive, &out, &fault) == QRES_OK) {
        check_file(out.memory, (size_t)out.size);
    }
    output_close(&out);
    free(member.bytes);
    return 0;
}
