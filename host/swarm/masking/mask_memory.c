/*
 * mask_memory.c: bytes of that file.
 *
 * Module: swarm/masking. Spec: spec/masking.md 9.
 */
#include "mask_storage.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "fault.h"
#include "output.h"

enum {
    VERSION = 4,
    DIMENSION = 6,
    COUNT = 7,
    MARK = 8,
    SPENT = 24,
    SUMS = SPENT + MASK_HASH_SIZE,
    DEBT_SIZE = 4 + POINT_SIZE,
    SIZE_MAX_ALL = SUMS + 4 * MASK_MODEL_DIMENSION_MAX + 4 +
                   MASK_GROUP_MAX * (DEBT_SIZE + MASK_HASH_SIZE) + 2 +
                   MASK_PROVE_MAX + 4
};

void mask_update_hash(const struct mask_round *round, const int32_t *values,
                      uint8_t name[MASK_HASH_SIZE]) {
    uint8_t bytes[4 * MASK_DIMENSION_MAX];
    const struct qres_part part = {bytes, 4 * (size_t)round->rules.dimension};

    for (size_t i = 0; i < round->rules.dimension; i++) {
        qres_store32(bytes + 4 * i, (uint32_t)values[i]);
    }
    mask_hash(MASK_HASH_UPDATE, &part, 1, name, MASK_HASH_SIZE);
    ristretto_wipe(bytes, sizeof bytes);
}

void mask_memory_spend(struct mask_memory *memory,
                       const struct mask_round *round, const int32_t *values) {
    mask_update_hash(round, values, memory->spent);
}

static bool is_spent(const struct mask_memory *memory,
                     const struct mask_round *round, const int32_t *values) {
    uint8_t name[MASK_HASH_SIZE];

    mask_update_hash(round, values, name);
    return memcmp(name, memory->spent, sizeof name) == 0;
}

int mask_memory_check(const struct mask_memory *memory,
                      const struct mask_round *round, const int32_t *values) {
    const struct mask_mark *mark = &memory->mark;

    if (mark->roster > round->rules.number ||
        (mark->roster == round->rules.number && mark->round > round->number)) {
        return QRES_E_STATE;
    }
    return values != NULL && is_spent(memory, round, values) ? QRES_E_FOUND
                                                             : QRES_OK;
}

/* ---- the file ------------------------------------------------------------ */

/* The lowest version that can hold these debts. */
static uint16_t find_version(const struct mask_debts *debts) {
    static const uint8_t zeros[MASK_HASH_SIZE];

    for (unsigned i = 0; i < MASK_GROUP_MAX; i++) {
        if ((debts->owing >> i & 1u) != 0 &&
            memcmp(debts->of[i].parent, zeros, sizeof zeros) != 0) {
            return 3;
        }
    }
    return debts->owing != 0 || debts->own_size != 0 ? 2 : 1;
}

static size_t parent_size(unsigned version) {
    return version >= 3 ? MASK_HASH_SIZE : 0;
}

/* Returns the size. */
static size_t pack_debts(const struct mask_debts *debts, unsigned version,
                         uint8_t *out) {
    size_t size = 4;

    qres_store32(out, debts->owing);
    for (unsigned i = 0; i < MASK_GROUP_MAX; i++) {
        if ((debts->owing >> i & 1u) != 0) {
            qres_store32(out + size, debts->of[i].round);
            memcpy(out + size + 4, debts->of[i].commitment.bytes, POINT_SIZE);
            memcpy(out + size + DEBT_SIZE, debts->of[i].parent,
                   parent_size(version));
            size += DEBT_SIZE + parent_size(version);
        }
    }
    qres_store16(out + size, debts->own_size);
    memcpy(out + size + 2, debts->own, debts->own_size);
    return size + 2 + debts->own_size;
}

static int unpack_debts(struct mask_debts *debts, unsigned version,
                        const uint8_t *bytes, size_t size) {
    size_t at = 4;

    if (size < 6) {
        return QRES_E_DATA;
    }
    debts->owing = qres_load32(bytes);
    for (unsigned i = 0; i < MASK_GROUP_MAX; i++) {
        if ((debts->owing >> i & 1u) != 0) {
            if (size < at + DEBT_SIZE + parent_size(version) + 2) {
                return QRES_E_DATA;
            }
            debts->of[i].round = qres_load32(bytes + at);
            memcpy(debts->of[i].commitment.bytes, bytes + at + 4, POINT_SIZE);
            memcpy(debts->of[i].parent, bytes + at + DEBT_SIZE,
                   parent_size(version));
            at += DEBT_SIZE + parent_size(version);
        }
    }
    debts->own_size = qres_load16(bytes + at);
    if (debts->own_size > MASK_PROVE_MAX || size != at + 2 + debts->own_size) {
        return QRES_E_DATA;
    }
    memcpy(debts->own, bytes + at + 2, debts->own_size);
    return QRES_OK;
}

static int unpack(struct mask_memory *memory, const uint8_t *bytes,
                  size_t size) {
    struct mask_memory own = {.dimension = bytes[DIMENSION],
                              .count = bytes[COUNT]};
    size_t end = SUMS + 4 * (size_t)own.dimension;

    if (size < SUMS + 4 || memcmp(bytes, "QRMK", 4) != 0 ||
        own.dimension > MASK_MODEL_DIMENSION_MAX || size < end + 4 ||
        qres_load32(bytes + size - 4) != qres_crc32c(0, bytes, size - 4)) {
        return QRES_E_DATA;
    }
    switch (qres_load16(bytes + VERSION)) {
    case 1:
        if (size != end + 4) {
            return QRES_E_DATA;
        }
        break;
    case 2:
    case 3:
        if (unpack_debts(&own.debts, bytes[VERSION], bytes + end,
                         size - end - 4) != QRES_OK) {
            return QRES_E_DATA;
        }
        break;
    default:
        return QRES_E_DATA;
    }
    own.mark.roster = qres_load64(bytes + MARK);
    own.mark.round = qres_load64(bytes + MARK + 8);
    memcpy(own.spent, bytes + SPENT, sizeof own.spent);
    for (size_t i = 0; i < own.dimension; i++) {
        own.sums[i] = qres_int32(qres_load32(bytes + SUMS + 4 * i));
    }
    *memory = own;
    return QRES_OK;
}

int mask_memory_read(struct mask_memory *memory, const char *path,
                     struct fault *fault) {
    uint8_t bytes[SIZE_MAX_ALL + 1] = {0};
    FILE *file = fopen(path, "rbe");
    size_t size;

    if (file == NULL && errno == ENOENT) {
        memset(memory, 0, sizeof *memory);
        return QRES_OK;
    }
    if (file == NULL) {
        return fault_system(fault, "cannot read");
    }
    permissions_hide_file(fileno(file));
    size = fread(bytes, 1, sizeof bytes, file);
    (void)fclose(file);
    return unpack(memory, bytes, size) == QRES_OK
               ? QRES_OK
               : fault_set(
                     fault, QRES_E_DATA,
                     "corrupt secure aggregation state; delete this file and "
                     "restart qresd to reset it, at the risk of submitting a "
                     "model update twice, which can reveal it");
}

int mask_memory_write(const struct mask_memory *memory, const char *path,
                      struct fault *fault) {
    uint8_t bytes[SIZE_MAX_ALL] = "QRMK";
    size_t size = SUMS + 4 * (size_t)memory->dimension;
    uint16_t version = find_version(&memory->debts);
    struct output output;
    int result = output_open(&output, path, true, fault);

    permissions_hide(&output.permissions);
    qres_store16(bytes + VERSION, version);
    bytes[DIMENSION] = memory->dimension;
    bytes[COUNT] = memory->count;
    qres_store64(bytes + MARK, memory->mark.roster);
    qres_store64(bytes + MARK + 8, memory->mark.round);
    memcpy(bytes + SPENT, memory->spent, sizeof memory->spent);
    for (size_t i = 0; i < memory->dimension; i++) {
        qres_store32(bytes + SUMS + 4 * i, (uint32_t)memory->sums[i]);
    }
    if (version >= 2) {
        size += pack_debts(&memory->debts, version, bytes + size);
    }
    qres_store32(bytes + size, qres_crc32c(0, bytes, size));
    if (result == QRES_OK) {
        result = output_write(&output, bytes, size + 4, fault);
    }
    return output_finish(&output, result, fault);
}
