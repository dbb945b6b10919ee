/*
 * module_digest.c: one digest of what the module computes.
 *
 * Bindings: wasm. A table of made numbers goes through all that the module
 * does. The same code runs as a native program, and both digests are equal.
 */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "module_digest.h"
#include "qres/fix.h"
#include "qres/hash.h"

#define ROWS      600
#define LINE_SIZE 80
#define SEED      2026

/* Integers only: no printf of this world spells those differently. */
static size_t make_text(char *text) {
    static const char *const states[] = {"ok", "low", "high", ""};
    struct qres_rng random;
    uint32_t level = 101325;
    size_t size = 0;

    qres_rng_init(&random, SEED, 0);
    size += (size_t)snprintf(text, LINE_SIZE, "time,level_hpa,load,state\n");
    for (unsigned i = 0; i < ROWS; i++) {
        uint32_t wave = (i % 144 < 72 ? i % 72 : 72 - i % 72) * (i % 5);

        level += (uint32_t)qres_rng_below(&random, 21) - 10;
        size += (size_t)snprintf(
            text + size, LINE_SIZE, "%u,%u.%02u,%u,%s\n", 1766300000 + 600 * i,
            (level + wave) / 100, (level + wave) % 100,
            (unsigned)qres_rng_below(&random, 1 + i), states[i % 7 & 3]);
    }
    return size;
}

static void fold_numbers(struct qres_blake3 *hash, const double *values,
                         size_t count) {
    for (size_t i = 0; i < count; i++) {
        uint8_t bytes[8];
        uint64_t bits;

        memcpy(&bits, &values[i], sizeof bits);
        qres_store64(bytes, values[i] == values[i] ? bits : UINT64_MAX);
        qres_blake3_push(hash, bytes, sizeof bytes);
    }
}

static void fold_words(struct qres_blake3 *hash, const int32_t *words,
                       size_t count) {
    for (size_t i = 0; i < count; i++) {
        uint8_t bytes[4];

        qres_store32(bytes, (uint32_t)words[i]);
        qres_blake3_push(hash, bytes, sizeof bytes);
    }
}

/* A column as it is read, sent and guessed. */
static bool fold_column(struct qres_blake3 *hash, struct module_table *table,
                        uint32_t column) {
    double *values = module_numbers(table, column);
    struct replay *replay = module_replay(table, column, 0.5);
    struct guesses *guesses = module_guesses(table, column);
    bool is_done = values != NULL && replay != NULL && guesses != NULL;

    if (is_done) {
        fold_numbers(hash, values, ROWS);
        fold_numbers(hash, replay->expected, (size_t)4 * ROWS);
        fold_words(hash, (const int32_t *)replay->bytes, ROWS);
        fold_numbers(hash, guesses->values, (size_t)4 * ROWS);
        fold_words(hash, guesses->changes,
                   (size_t)(2 * QRES_LAG_COUNT + 5) * ROWS);
    }
    free(values);
    module_replay_free(replay);
    module_guesses_free(guesses);
    return is_done;
}

static bool fold_table(struct qres_blake3 *hash, char *text, size_t size) {
    /* The table takes the text over. */
    struct module_table *table =
        module_open("digest", (uint8_t *)text, size, false, false);
    bool is_done = table != NULL;

    if (is_done) {
        qres_blake3_push(hash, table->bytes, table->size);
        for (uint32_t i = 1; i < 3; i++) {
            is_done = fold_column(hash, table, i) && is_done;
        }
    }
    module_close(table);
    return is_done;
}

EXPORT("digest") const char *module_digest(void) {
    static char digest[17];
    static struct qres_blake3 hash;
    char *text = malloc((size_t)(ROWS + 1) * LINE_SIZE);
    uint8_t bytes[8];

    qres_blake3_init(&hash);
    if (text == NULL || !fold_table(&hash, text, make_text(text))) {
        return "";
    }
    qres_blake3_pull(&hash, 0, bytes, sizeof bytes);
    (void)snprintf(digest, sizeof digest, "%016" PRIx64, qres_load64(bytes));
    return digest;
}
