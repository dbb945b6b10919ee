/*
 * bench_reference.c: what other compressors reach on the public sets.
 *
 * Program: qres. The rows are bench/peers.csv, put into the program by the
 * build: table, peer, what it was given, set, ratio.
 */
#include <stdlib.h>
#include <string.h>

#include "bench.h"

/* Of the build; ends with a NULL. */
extern const char *const peer_rows[];

/* Context mixers below 1 MB/s, and experiments that were no programs. */
static const char *const left_out[] = {
    "paq8px", "paq8px-wav",     "lpaq1",          "zpaq",
    "sac",    "quant+proto-rc", "quant+proto-max"};

enum { FIELD_TABLE, FIELD_PEER, FIELD_GIVEN, FIELD_SET, FIELD_RATIO, FIELDS };

struct field {
    const char *text;
    size_t size;
};

static void cut(const char *row, struct field fields[FIELDS]) {
    for (int i = 0; i < FIELDS; i++) {
        fields[i].text = row;
        fields[i].size = strcspn(row, ",");
        row += fields[i].size;
        row += *row == ',';
    }
}

static bool is_text(struct field field, const char *text) {
    return strlen(text) == field.size &&
           memcmp(field.text, text, field.size) == 0;
}

static bool is_practical(struct field peer) {
    for (size_t i = 0; i < sizeof left_out / sizeof left_out[0]; i++) {
        if (is_text(peer, left_out[i])) {
            return false;
        }
    }
    return true;
}

bool reference_find(const char *table, const char *peer, const char *set,
                    struct reference *found) {
    found->ratio = 0;
    for (size_t i = 0; peer_rows[i] != NULL; i++) {
        struct field fields[FIELDS];
        double ratio;

        cut(peer_rows[i], fields);
        if (!is_text(fields[FIELD_TABLE], table) ||
            !is_text(fields[FIELD_SET], set) ||
            !(peer != NULL ? is_text(fields[FIELD_PEER], peer)
                           : is_practical(fields[FIELD_PEER]))) {
            continue;
        }
        ratio = strtod(fields[FIELD_RATIO].text, NULL);
        if (ratio > found->ratio) {
            found->ratio = ratio;
            found->peer = fields[FIELD_PEER].text;
            found->peer_size = (int)fields[FIELD_PEER].size;
        }
    }
    return found->ratio > 0;
}
