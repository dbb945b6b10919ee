/*
 * fuzz_tombstones.c: the payloads of the files that deletions write.
 *
 * Tests: fuzz of modules series/store and archive.
 */
#include "day_files.h"
#include "fuzz.h"
#include "store_series_private.h"

static void check_tombstone(const struct tombstones *all,
                            const struct tombstone *one) {
    struct qres_cell key =
        one->keys.count != 0 ? name_table_at(&one->keys, 0) : qres_cell_of("");
    struct time_ranges deleted = {0};
    struct ns_range same;

    tombstones_find(all, all->floor + 1, key, &deleted);
    FUZZ_REQUIRE(deleted.list.size == 0);
    tombstones_find(all, one->bound, key, &deleted);
    FUZZ_REQUIRE(time_ranges_find(&deleted, one->range.first, &same));
    FUZZ_REQUIRE(same.last >= one->range.last);
    time_ranges_free(&deleted);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size) {
    struct day_cuts cuts = {.count = 2};
    struct tombstones all = {0};

    if (tombstones_parse(&all, (struct qres_cell){data, size}) == QRES_OK &&
        all.pending.count != 0) {
        check_tombstone(&all, &all.pending.items[all.pending.count - 1]);
    }
    tombstones_free(&all);
    if (qres_buffer_put(&cuts.bytes, data, size) == QRES_OK) {
        FUZZ_REQUIRE(day_cuts_move(&cuts, 0, 1, 100) <= 100);
    }
    qres_buffer_free(&cuts.bytes);
    return 0;
}
