/*
 * test_store.c: slots, their budget, and blobs by id.
 *
 * Tests: room store. Spec: spec/store.md. Loss of power is in
 * tests/property/power_cut.c, files are in test_host_store.c.
 */
#include "rows.h"

#include "qres/store.h"

#include <string.h>

#define SLOT_SIZE 256u
#define SECOND    UINT64_C(1000000)

/* A medium whose calls can be made to fail. */
struct medium {
    uint8_t bytes[QRES_STORE_SLOTS][SLOT_SIZE];
    unsigned calls;
    unsigned fail_at; /* this call fails; 0: none */
    int forgets;      /* bytes written come out wrong */
};

static int fails(struct medium *medium) {
    medium->calls++;
    return medium->calls == medium->fail_at;
}

static int read_slot(void *context, unsigned slot, uint32_t offset, void *out,
                     uint32_t size) {
    struct medium *medium = context;

    if (fails(medium)) {
        return QRES_E_IO;
    }
    if (offset + size > SLOT_SIZE) {
        return QRES_E_END;
    }
    memcpy(out, medium->bytes[slot] + offset, size);
    return QRES_OK;
}

static int write_slot(void *context, unsigned slot, uint32_t offset,
                      const void *bytes, uint32_t size) {
    struct medium *medium = context;

    if (fails(medium)) {
        return QRES_E_IO;
    }
    memcpy(medium->bytes[slot] + offset, bytes, size);
    medium->bytes[slot][offset] ^= medium->forgets ? 1u : 0u;
    return QRES_OK;
}

static int sync_slot(void *context, unsigned slot) {
    (void)slot;
    return fails(context) ? QRES_E_IO : QRES_OK;
}

static int erase_slot(void *context, unsigned slot) {
    struct medium *medium = context;

    if (fails(medium)) {
        return QRES_E_IO;
    }
    memset(medium->bytes[slot], 0xff, SLOT_SIZE);
    return QRES_OK;
}

static struct medium medium;
static const struct qres_storage storage = {read_slot,  write_slot, sync_slot,
                                            erase_slot, &medium,    SLOT_SIZE};
static struct qres_store store;

static void make_blank(uint8_t byte) {
    memset(&medium, 0, sizeof medium);
    memset(medium.bytes, byte, sizeof medium.bytes);
}

static void reopen(uint64_t now_us) {
    medium.fail_at = 0;
    assert_int_equal(qres_store_open(&store, &storage, NULL, now_us), QRES_OK);
}

static enum qres_save save(uint64_t now_us, const char *text) {
    enum qres_save outcome = QRES_SAVE_SPENT;

    assert_int_equal(
        qres_store_save(&store, now_us, text, (uint32_t)strlen(text), &outcome),
        QRES_OK);
    return outcome;
}

static void assert_holds(const char *text) {
    char bytes[SLOT_SIZE];
    uint32_t size = 0;

    assert_int_equal(qres_store_load(&store, bytes, sizeof bytes, &size),
                     QRES_OK);
    assert_int_equal(size, strlen(text));
    assert_memory_equal(bytes, text, size);
}

static void blank_holds_nothing(void **state) {
    uint8_t out[8] = {0};
    uint32_t size = 7;

    (void)state;
    for (unsigned i = 0; i < 2; i++) {
        make_blank(i == 0 ? 0xff : 0);
        reopen(0);
        assert_int_equal(store.damaged, 0);
        assert_int_equal(qres_store_load(&store, out, sizeof out, &size),
                         QRES_E_FOUND);
        assert_int_equal(size, 7);
    }
}

/* A failed save may have left a valid head, which must not win later. */
static void saving_after_a_failure_is_not_skipped(void **state) {
    int result = QRES_E_IO;

    (void)state;
    for (unsigned call = 1; result != QRES_OK; call++) {
        enum qres_save outcome;

        make_blank(0xff);
        reopen(0);
        assert_int_equal(save(10 * SECOND, "first"), QRES_SAVE_WRITTEN);
        medium.fail_at = medium.calls + call;
        result = qres_store_save(&store, 20 * SECOND, "second", 6, &outcome);
        medium.fail_at = 0;
        (void)save(30 * SECOND, "first");
        reopen(40 * SECOND);
        assert_holds("first");
    }
}

static void newest_wins(void **state) {
    uint64_t now = 0;

    (void)state;
    make_blank(0xff);
    reopen(0);
    for (unsigned i = 0; i < 7; i++) {
        char text[] = "save number 0";

        text[12] = (char)('0' + i);
        now += 10 * SECOND;
        assert_int_equal(save(now, text), QRES_SAVE_WRITTEN);
        assert_holds(text);
        reopen(now);
        assert_holds(text);
        assert_int_equal(store.sequence, i + 1);
        assert_int_equal(store.slot, i % 2);
    }
}

/* As spec/store.md has it. */
static void bytes_are_as_specified(void **state) {
    static const uint8_t wanted[] = {
        0x51, 0x52, 0x53, 0x53, 0x01, 0x00, 0x00, 0x00, 0x03, 0x00, 0x00,
        0x00, 0x00, 0x00, 0x00, 0x00, 0x09, 0x00, 0x00, 0x00, 0x83, 0x92,
        0x06, 0xe3, 0x7a, 0xa3, 0x00, 0x00, 0x4b, 0x57, 0x70, 0x2c, 0x31,
        0x32, 0x33, 0x34, 0x35, 0x36, 0x37, 0x38, 0x39};

    (void)state;
    make_blank(0xff);
    reopen(0);
    assert_int_equal(save(10 * SECOND, "a"), QRES_SAVE_WRITTEN);
    assert_int_equal(save(20 * SECOND, "b"), QRES_SAVE_WRITTEN);
    assert_int_equal(save(7200 * SECOND, "123456789"), QRES_SAVE_WRITTEN);
    assert_memory_equal(medium.bytes[0], wanted, sizeof wanted);
}

static void saves_when_changed_only(void **state) {
    (void)state;
    make_blank(0xff);
    reopen(0);
    assert_int_equal(save(4 * SECOND, "one"), QRES_SAVE_EARLY);
    assert_int_equal(save(5 * SECOND, "one"), QRES_SAVE_WRITTEN);
    medium.calls = 0;
    assert_int_equal(save(20 * SECOND, "one"), QRES_SAVE_UNCHANGED);
    assert_int_equal(medium.calls, 1); /* it was read */
    assert_int_equal(save(9 * SECOND, "two"), QRES_SAVE_EARLY);
    assert_int_equal(save(3 * SECOND, "two"), QRES_SAVE_EARLY); /* goes back */
    assert_int_equal(save(10 * SECOND, "two"), QRES_SAVE_WRITTEN);
    assert_holds("two");
}

/* No 24 hours have more, and restarts give none. */
static void a_day_has_96_erases(void **state) {
    static uint64_t written_at[3 * 96 + 1];
    unsigned written = 0;

    (void)state;
    make_blank(0xff);
    reopen(0);
    for (unsigned i = 1; i <= 3 * 8640; i++) {
        const char text[] = {(char)(i % 250 + 1), (char)(i / 250 + 1), 0};
        uint64_t now = i * 10 * SECOND;

        if (save(now, text) == QRES_SAVE_WRITTEN) {
            assert_in_range(written, 0, 3 * 96);
            written_at[written++] = now;
        }
        if (i % 1000 == 999) {
            reopen(now);
        }
    }
    for (unsigned i = 96; i < written; i++) {
        assert_true(written_at[i] - written_at[i - 96] >= 86400 * SECOND);
    }
    assert_int_equal(written_at[31], 320 * SECOND);
    assert_in_range(written, 32 + 3 * 50, 32 + 3 * 64);
}

static void fails_as_the_port_does(void **state) {
    enum qres_save outcome;
    unsigned calls;

    (void)state;
    make_blank(0xff);
    reopen(0);
    (void)save(5 * SECOND, "old");
    medium.calls = 0;
    (void)save(10 * SECOND, "older");
    calls = medium.calls;
    assert_int_equal(calls, 8); /* erase, write, sync and read; thrice sync */
    for (unsigned i = 1; i <= calls; i++) {
        make_blank(0xff);
        reopen(0);
        (void)save(5 * SECOND, "old");
        medium.calls = 0;
        medium.fail_at = i;
        assert_int_equal(
            qres_store_save(&store, 10 * SECOND, "older", 5, &outcome),
            QRES_E_IO);
        medium.fail_at = 0;
        assert_holds("old");
        assert_int_equal(store.damaged, 1);
        assert_int_equal(save(20 * SECOND, "older"), QRES_SAVE_WRITTEN);
        reopen(0);
        assert_holds("older");
    }
    for (unsigned i = 1; i <= 2; i++) {
        struct qres_store before = store;

        medium.calls = 0;
        medium.fail_at = i;
        assert_int_equal(qres_store_open(&store, &storage, NULL, 0), QRES_E_IO);
        assert_memory_equal(&before, &store, sizeof store);
    }
    medium.fail_at = 0;
}

static void flash_that_forgets_is_noticed(void **state) {
    enum qres_save outcome;

    (void)state;
    make_blank(0xff);
    reopen(0);
    (void)save(5 * SECOND, "kept");
    medium.forgets = 1;
    assert_int_equal(qres_store_save(&store, 10 * SECOND, "gone", 4, &outcome),
                     QRES_E_CHECKSUM);
    medium.forgets = 0;
    assert_holds("kept");
    reopen(0);
    assert_holds("kept");
    assert_int_equal(store.damaged, 0); /* it never got a head */
}

/* Damage of the newest slot, and what is then the newest. */
struct damage_row {
    const char *name;
    uint32_t at;
};
static const struct damage_row damage_rows[] = {
    {"magic", 0}, {"reserved", 7},  {"sequence", 8},
    {"size", 16}, {"checksum", 20}, {"credit", 24},
    {"crc", 28},  {"body", 32},     {"last byte", 37}};

static void damage_gives_the_one_before(void **state) {
    const struct damage_row *row = *state;
    uint8_t out[8];
    uint32_t size;

    make_blank(0xff);
    reopen(0);
    (void)save(5 * SECOND, "first");
    (void)save(10 * SECOND, "second");
    medium.bytes[1][row->at] ^= 4;
    reopen(0);
    assert_holds("first");
    assert_int_equal(store.damaged, 1);
    assert_int_equal(store.credit_us, 30 * UINT64_C(1350000000));
    medium.bytes[0][row->at < 36 ? row->at : 36] ^= 4;
    reopen(0);
    assert_int_equal(qres_store_load(&store, out, sizeof out, &size),
                     QRES_E_CHECKSUM);
}

static void rot_after_opening_is_seen(void **state) {
    uint8_t out[8];
    uint32_t size = 0;

    (void)state;
    make_blank(0xff);
    reopen(0);
    (void)save(5 * SECOND, "first");
    (void)save(10 * SECOND, "second");
    medium.bytes[1][33] ^= 1;
    assert_int_equal(qres_store_load(&store, out, sizeof out, &size),
                     QRES_E_CHECKSUM);
    assert_int_equal(size, 0);
    reopen(0);
    assert_holds("first");
}

static void later_versions_are_left_alone(void **state) {
    (void)state;
    make_blank(0xff);
    reopen(0);
    (void)save(5 * SECOND, "first");
    {
        /* The same head with version 2 and its checksum. */
        static const uint8_t head[32] = {
            0x51, 0x52, 0x53, 0x53, 0x02, 0x00, 0x00, 0x00, 0x01, 0x00, 0x00,
            0x00, 0x00, 0x00, 0x00, 0x00, 0x05, 0x00, 0x00, 0x00, 0x50, 0xa1,
            0x3e, 0x8a, 0x05, 0x00, 0x00, 0x00, 0x1a, 0x39, 0xc7, 0xa4};

        memcpy(medium.bytes[0], head, sizeof head);
    }
    assert_int_equal(qres_store_open(&store, &storage, NULL, 0),
                     QRES_E_VERSION);
}

static void arguments_are_checked(void **state) {
    struct qres_storage small = storage;
    uint8_t large[SLOT_SIZE] = {0};
    enum qres_save outcome;
    uint32_t size;

    (void)state;
    make_blank(0xff);
    small.slot_size = QRES_STORE_HEAD_SIZE;
    assert_int_equal(qres_store_open(&store, &small, NULL, 0), QRES_E_ARG);
    reopen(0);
    assert_int_equal(
        qres_store_save(&store, 9 * SECOND, large, SLOT_SIZE - 31, &outcome),
        QRES_E_SPACE);
    assert_int_equal(
        qres_store_save(&store, 9 * SECOND, large, SLOT_SIZE - 32, &outcome),
        QRES_OK);
    assert_int_equal(qres_store_load(&store, large, SLOT_SIZE - 33, &size),
                     QRES_E_SPACE);
    store.sequence = UINT64_MAX - 1;
    assert_int_equal(qres_store_save(&store, 99 * SECOND, large, 1, &outcome),
                     QRES_E_LIMIT);
}

/* ---- blobs -------------------------------------------------------------- */

static struct qres_gene_storage genes;
static uint8_t image[SLOT_SIZE];

static void name(uint8_t id[QRES_GENE_ID_SIZE], const char *text) {
    size_t size = strlen(text);

    for (size_t i = 0; i < QRES_GENE_ID_SIZE; i++) {
        id[i] = i < size ? (uint8_t)text[i] : 0;
    }
}

static int put(const char *text, const char *bytes) {
    uint8_t id[QRES_GENE_ID_SIZE];

    name(id, text);
    return qres_gene_storage_save(&genes, id, bytes, (uint32_t)strlen(bytes));
}

static void assert_blob(const char *text, const char *wanted) {
    uint8_t id[QRES_GENE_ID_SIZE];
    const uint8_t *bytes;
    uint32_t size;

    name(id, text);
    assert_int_equal(qres_gene_storage_load(&genes, id, &bytes, &size),
                     QRES_OK);
    assert_int_equal(size, strlen(wanted));
    assert_memory_equal(bytes, wanted, size);
}

static void open_genes(void) {
    reopen(0);
    assert_int_equal(
        qres_gene_storage_open(&genes, &store, image, sizeof image), QRES_OK);
}

static void blobs_come_back(void **state) {
    uint8_t id[QRES_GENE_ID_SIZE];
    enum qres_save outcome;
    const uint8_t *bytes;
    uint32_t size;

    (void)state;
    make_blank(0xff);
    open_genes();
    assert_int_equal(qres_gene_storage_list(&genes, 0, id, &size),
                     QRES_E_FOUND);
    assert_int_equal(put("season", "24"), QRES_OK);
    assert_int_equal(put("linear", "weights"), QRES_OK);
    assert_int_equal(put("zero", ""), QRES_OK);
    assert_int_equal(put("season", "one hundred"), QRES_OK);
    assert_int_equal(put("season", "9"), QRES_OK);
    assert_int_equal(qres_gene_storage_commit(&genes, 9 * SECOND, &outcome),
                     QRES_OK);
    assert_int_equal(outcome, QRES_SAVE_WRITTEN);
    memset(image, 0x55, sizeof image);
    open_genes();
    assert_blob("linear", "weights");
    assert_blob("season", "9");
    assert_blob("zero", "");
    assert_int_equal(qres_gene_storage_list(&genes, 1, id, &size), QRES_OK);
    assert_memory_equal(id, "season", 7);
    assert_int_equal(size, 1);
    assert_int_equal(qres_gene_storage_list(&genes, 3, id, &size),
                     QRES_E_FOUND);
    name(id, "linear");
    assert_int_equal(qres_gene_storage_erase(&genes, id), QRES_OK);
    assert_int_equal(qres_gene_storage_erase(&genes, id), QRES_E_FOUND);
    assert_int_equal(qres_gene_storage_load(&genes, id, &bytes, &size),
                     QRES_E_FOUND);
    assert_blob("season", "9");
    assert_int_equal(genes.size, 2 * QRES_GENE_ENTRY_EXTRA + 1);
}

static void order_of_saving_does_not_matter(void **state) {
    uint8_t first[SLOT_SIZE];
    uint32_t size;

    (void)state;
    make_blank(0xff);
    open_genes();
    (void)put("a", "1");
    (void)put("c", "333");
    (void)put("b", "22");
    memcpy(first, image, sizeof first);
    size = genes.size;
    open_genes();
    (void)put("b", "something longer");
    (void)put("c", "333");
    (void)put("a", "1");
    (void)put("b", "22");
    assert_int_equal(genes.size, size);
    assert_memory_equal(image, first, size);
}

static void blobs_fill_their_room(void **state) {
    char text[SLOT_SIZE];

    (void)state;
    make_blank(0xff);
    open_genes();
    memset(text, 'x', sizeof text);
    text[100] = 0;
    assert_int_equal(put("a", text), QRES_OK);
    text[100] = 'x';
    text[SLOT_SIZE - 136 - 36 + 1] = 0;
    assert_int_equal(put("b", text), QRES_E_SPACE);
    assert_int_equal(genes.size, 136);
    text[SLOT_SIZE - 136 - 36] = 0;
    assert_int_equal(put("b", text), QRES_OK);
    assert_int_equal(genes.size, SLOT_SIZE);
    assert_int_equal(put("a", "much less"), QRES_OK);
    assert_blob("b", text);
}

struct image_row {
    const char *name;
    uint32_t size;
    uint32_t at; /* a byte that is changed */
    uint8_t to;
};
static const struct image_row image_rows[] = {
    {"ids fall", 74, 0, 'c'},      {"equal ids", 74, 0, 'b'},
    {"cut in an id", 70, 0, 'a'},  {"cut in bytes", 73, 0, 'a'},
    {"one byte more", 75, 0, 'a'}, {"a size beyond", 74, 35, 0x80},
};

static void malformed_images_are_refused(void **state) {
    const struct image_row *row = *state;
    uint8_t bytes[80] = {0};
    struct qres_gene_storage before;
    enum qres_save outcome;

    bytes[0] = 'a';
    bytes[32] = 1;
    bytes[37] = 'b';
    bytes[69] = 1;
    bytes[row->at] = row->to;
    make_blank(0xff);
    reopen(0);
    assert_int_equal(
        qres_store_save(&store, 9 * SECOND, bytes, row->size, &outcome),
        QRES_OK);
    before = genes;
    assert_int_equal(
        qres_gene_storage_open(&genes, &store, image, sizeof image),
        QRES_E_DATA);
    assert_memory_equal(&before, &genes, sizeof genes);
    assert_int_equal(qres_gene_storage_open(&genes, &store, image, 8),
                     QRES_E_SPACE);
}

int main(void) {
    struct rows rows = {.count = 0};

    ROWS_TEST(&rows, blank_holds_nothing);
    ROWS_TEST(&rows, newest_wins);
    ROWS_TEST(&rows, saving_after_a_failure_is_not_skipped);
    ROWS_TEST(&rows, bytes_are_as_specified);
    ROWS_TEST(&rows, saves_when_changed_only);
    ROWS_TEST(&rows, a_day_has_96_erases);
    ROWS_TEST(&rows, fails_as_the_port_does);
    ROWS_TEST(&rows, flash_that_forgets_is_noticed);
    ROWS_TABLE(&rows, damage_gives_the_one_before, damage_rows);
    ROWS_TEST(&rows, rot_after_opening_is_seen);
    ROWS_TEST(&rows, later_versions_are_left_alone);
    ROWS_TEST(&rows, arguments_are_checked);
    ROWS_TEST(&rows, blobs_come_back);
    ROWS_TEST(&rows, order_of_saving_does_not_matter);
    ROWS_TEST(&rows, blobs_fill_their_room);
    ROWS_TABLE(&rows, malformed_images_are_refused, image_rows);
    return rows_run("store", &rows);
}
