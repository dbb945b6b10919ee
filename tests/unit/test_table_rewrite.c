/*
 * test_table_rewrite.c: tables in another spelling, line by line.
 *
 * Tests of host/text. Spec: spec/table.md 8.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "rows.h"
#include "rewrite_round.h"
#include "text_codec_private.h"

/* ---- texts ----------------------------------------------------------- */

struct text_row {
    const char *name;
    const char *text;
    const char *lines; /* with | for tabs; NULL: it is not rewritten */
};

#define OBJECT(a, b) "{\"a\":" a ",\"b\":" b "}\n"

static const struct text_row text_rows[] = {
    {"cells that end below each other", "  7  12.5\n 12   9.0\n100 -99.5\n",
     "7|12.5\n12|9.0\n100|-99.5\n"},
    {"cells that begin below each other", "ab  1\nabc 2\na   30\n",
     "ab|1\nabc|2\na|30\n"},
    {"letters of two bytes", "\xc3\xa9   1\nab  2\na   3\n",
     "\xc3\xa9|1\nab|2\na|3\n"},
    {"single spaces", "1 20 3\n10 2 30\n5 5 5\n", "1|20|3\n10|2|30\n5|5|5\n"},
    {"spaces at the end", "1   2  \n10  20 \n3   4  \n", "1|2\n10|20\n3|4\n"},
    {"CRLF and no last ending", "1  2\r\n3  4\r\n5  6", "1|2\r\n3|4\r\n5|6"},
    {"a cell that is not there", " 1  2  3\n 4     6\n 7  8  9\n 5  5  5\n",
     "1|2|3\n4||6\n7|8|9\n5|5|5\n"},
    {"cells that touch", " 1  2  3\n 4 56  7\n 8 9910\n 5  5  5\n 1  1  1\n",
     "1|2|3\n4|56|7\n 8 9910\n5|5|5\n1|1|1\n"},
    {"another run of spaces", " 1  2\n 3  4\n 5   6\n 7  8\n 9  9\n",
     "1|2\n3|4\n5|   6\n7|8\n9|9\n"},
    {"a tab among spaces", "1  2\n3  4\n5\t 6\n7  8\n9  9\n",
     "1|2\n3|4\n5|\v 6\n7|8\n9|9\n"},
    {"a line with as many tabs", "1  2\n3  4\n5  6\n7  8\n\t\n",
     "1|2\n3|4\n5|6\n7|8\n\x1b|\t\n"},
    {"a line that begins with the mark", "1  2\n3  4\n5  6\n7  8\n\x1b\tx\t\n",
     "1|2\n3|4\n5|6\n7|8\n\x1b|\x1b\tx\t\n"},
    {"prose", "it is 5 now\nand it was\nnot so late before\n", NULL},
    {"words alone", "a b\nc d\ne f\n", NULL},
    {"commas", "1,2\n3,4\n5,6\n", NULL},
    {"times with spaces in them",
     "2025-06-01 00:00,1\n2025-06-01 00:10,2\n"
     "2025-06-01 00:20,3\n",
     NULL},
    {"padded cells between commas", "1,   5,  7\n2,  55,  8\n3, 555,  9\n",
     NULL},
    {"lines that end in CR", "a,b\r1,2\r3,4", "a,b\n1,2\n3,4"},
    {"CR, and a final LF", "a,b\r1,2\r3,4\n", "a,b\n1,2\n3,4\r"},
    {"spaces and CR", "1  2\r3  4\r5  6\r", "1|2\n3|4\n5|6\n"},
    {"objects", OBJECT("1", "\"x\"") OBJECT("2", "null") OBJECT("3", "[1,2]"),
     "\"a\"|\"b\"\n1|\"x\"\n2|null\n3|[1,2]\n"},
    {"a key that is not there",
     OBJECT("1", "2") "{\"b\":3}\n{\"a\":4}\n" OBJECT("5", "6"),
     "\"a\"|\"b\"\n1|2\n|3\n4|\n5|6\n"},
    {"quotes and backslashes",
     OBJECT("\"\\\"\"", "\"\\\\\"") OBJECT("\"\"", "\"\\\\\\\"x\"")
         OBJECT("\"\\n\"", "\"\\u0041\""),
     "\"a\"|\"b\"\n\"\"\"\"|\"\\\\\"\n\"\"|\"\\\\\"\"x\"\n\"\\n\"|"
     "\"\\u0041\"\n"},
    {"two orders", OBJECT("1", "2") "{\"b\":3,\"a\":4}\n" OBJECT("5", "6"),
     "\"a\"|\"b\"|order\n1|2|a\n4|3|b\n5|6|a\n"},
    {"objects of one key", "{\"v\":1}\n{\"v\":2}\n\n{\"v\":3}\n",
     "\"v\"\n1\n2\n\x1b|\n3\n"},
    {"inner objects",
     OBJECT("{\"x\":1,\"y\":{\"z\":2}}", "{\"x\":3}")
         OBJECT("{\"y\":{\"z\":4}}", "null") OBJECT("{\"x\":5}", "{}"),
     "\"a.x\"|\"a.y.z\"|\"b\"|\"b.x\"\n1|2||3\n|4|null|\n5||{}|\n"},
    {"inner objects with their own spacing",
     OBJECT("{ \"x\": 1, \"y\": 2 }", "3") OBJECT("{ \"y\": 4 }", "5")
         OBJECT("{ \"x\": 6 }", "7"),
     "\"a.x\"|\"a.y\"|\"b\"\n1|2|3\n|4|5\n6||7\n"},
    {"inner objects whose spacing varies",
     OBJECT("{\"x\":1}", "2") OBJECT("{\"x\": 3}", "4")
         OBJECT("{\"x\":5}", "6"),
     "\"a.x\"|\"b\"\n1|2\n{\"a\":{\"x\": 3},\"b\":4}\n5|6\n"},
    {"a minified array", "[{\"a\":1,\"b\":[2]},{\"a\":3}]",
     "\"a\"|\"b\"\n1|[2]\n3|\n"},
    {"an array in an envelope",
     "{\"id\": [{\"n\": 7}], \"rows\": [{\"a\": \"]\"}, {\"a\": 3}]}\n",
     "\"a\"\n\"]\"\n3\n"},
    {"an indented array",
     "[\r\n {\r\n  \"a\": {\r\n   \"x\": [\r\n    1,\r\n    {},\r\n    {\r\n   "
     "  \"y\": 2\r\n    }\r\n   ]\r\n  }\r\n }\r\n]",
     "\"a.x\"\n[1,{},{\"y\":2}]\n"},
    {"an array on one line among indented ones",
     "[{\n \"a\": [\n  1\n ]\n},{\n \"a\": [2]\n}]",
     "\"a\"\n[1]\n\x1b|,{\x1bJ \"a\": [2]\x1bJ}\n"},
    {"elements that are not objects", "[{\"a\":1,\"b\":2},null,{\"a\":3}]",
     "\"a\"|\"b\"\n1|2\n\x1b,null\n3|\n"},
    {"a truncated array", "[{\"a\":1},{\"a\":2},{\"a",
     "\"a\"\n1\n2\n\x1b|,{\"a\n"},
    {"indented objects without an array",
     "{\n\t\"a\": 1\n}\n{\n\t\"a\": 2\n}\n", "\"a\"\n1\n2\n"},
    {"an array of arrays", "[[1],[2]]", NULL},
    {"a key twice",
     OBJECT("1", "2") OBJECT("3", "4") OBJECT("5", "6") "{\"a\":1,\"a\":1}\n",
     "\"a\"|\"b\"\n1|2\n3|4\n5|6\n{\"a\":1,\"a\":1}\n"},
    {"half an object",
     OBJECT("1", "2") OBJECT("3", "4") OBJECT("5", "6") "{\"a\":1,\"b",
     "\"a\"|\"b\"\n1|2\n3|4\n5|6\n{\"a\":1,\"b"},
};

static void text_is_rewritten(void **state) {
    const struct text_row *row = *state;
    struct qres_cell text = {(const uint8_t *)row->text, strlen(row->text)};
    struct qres_rewrite how = {0};
    bool found;

    assert_int_equal(rewrite_find(&how, text, &found), QRES_OK);
    assert_int_equal(found, row->lines != NULL);
    for (size_t piece = 1; found && piece <= text.size; piece += 6) {
        struct qres_buffer lines = {0};
        struct qres_buffer back = {0};
        struct qres_cell cells;

        assert_int_equal(rewrite_all(&how, false, text, piece, &lines),
                         QRES_OK);
        cells.text = lines.data;
        cells.size = lines.size;
        assert_int_equal(rewrite_all(&how, true, cells, piece, &back), QRES_OK);
        assert_int_equal(back.size, text.size);
        assert_memory_equal(back.data, text.text, text.size);
        assert_int_equal(lines.size, strlen(row->lines));
        for (size_t i = 0; i < lines.size; i++) {
            assert_int_equal(lines.data[i], row->lines[i] == '|'
                                                ? '\t'
                                                : (uint8_t)row->lines[i]);
        }
        qres_buffer_free(&lines);
        qres_buffer_free(&back);
    }
    qres_rewrite_free(&how);
}

/* ---- long lines ------------------------------------------------------ */

struct long_row {
    const char *name;
    size_t size; /* of the cell in the middle */
};

static const struct long_row long_rows[] = {
    {"a line of the longest kind", QRES_TABLE_LINE_MAX - 4},
    {"a line that is too long", QRES_TABLE_LINE_MAX + 1},
    {"a line of three times that", 3 * QRES_TABLE_LINE_MAX},
};

static void long_line_comes_back(void **state) {
    static const char around[] = "1  2\n3  4\n5  6\n7  8\n9  9\n";
    const struct long_row *row = *state;
    struct qres_cell some = {(const uint8_t *)around, sizeof around - 1};
    struct qres_rewrite how = {0};
    struct qres_buffer text = {0};
    struct qres_buffer lines = {0};
    struct qres_buffer back = {0};
    struct qres_cell cells;
    bool found;

    assert_int_equal(rewrite_find(&how, some, &found), QRES_OK);
    assert_true(found);
    assert_int_equal(qres_buffer_put(&text, around, some.size), QRES_OK);
    assert_int_equal(qres_buffer_put(&text, NULL, row->size), QRES_OK);
    memset(text.data + some.size, 'x', row->size);
    assert_int_equal(qres_buffer_put(&text, "  5\n1  2", 8), QRES_OK);
    cells.text = text.data;
    cells.size = text.size;
    assert_int_equal(rewrite_all(&how, false, cells, 60000, &lines), QRES_OK);
    cells.text = lines.data;
    cells.size = lines.size;
    assert_int_equal(rewrite_all(&how, true, cells, 50000, &back), QRES_OK);
    assert_int_equal(back.size, text.size);
    assert_memory_equal(back.data, text.data, text.size);
    qres_buffer_free(&text);
    qres_buffer_free(&lines);
    qres_buffer_free(&back);
    qres_rewrite_free(&how);
}

/* ---- notes ----------------------------------------------------------- */

struct note_row {
    const char *name;
    uint8_t bytes[32];
    size_t size;
    int result;
    const char *lines;
    const char *text;
};

static const struct note_row note_rows[] = {
    {"the example of spaces",
     {0x01, 3, 0x0f, 0x27, 0},
     5,
     QRES_OK,
     "7\t12.5\n12\t9.0\n",
     "  7  12.5\n 12   9.0\n"},
    {"the example of JSON",
     {2, 0, 6, 2, '{', 2, ':', 2, ',', 2, '}', 6, '"', 't', '"', 6, '"', 'v',
      '"'},
     19,
     QRES_OK,
     "t\tv\n1\t2.5\n\t3\n\t\n",
     "{\"t\":1,\"v\":2.5}\n{\"v\":3}\n}\n"},
    {"the example of nested JSON",
     {3,   0, 10,  2, '{', 2,   ':', 2,  ',', 2,   '}', 2, '{', 2,   ':', 2,
      ',', 2, '}', 6, '"', 't', '"', 14, '"', 'a', '"', 9, '"', 'v', '"'},
     31,
     QRES_OK,
     "t\ta.v\n1\t2.5\n\t3\n4\t\n",
     "{\"t\":1,\"a\":{\"v\":2.5}}\n{\"a\":{\"v\":3}}\n{\"t\":4}\n"},
    {"CR and LF", {0x10}, 1, QRES_OK, "a\nb\r", "a\rb\n"},
    {"nothing", {0}, 0, QRES_E_END, NULL, NULL},
    {"a kind to come", {7}, 1, QRES_E_VERSION, NULL, NULL},
    {"a layer to come", {0x80, 9}, 2, QRES_E_VERSION, NULL, NULL},
    {"no columns", {1, 1, 0}, 3, QRES_E_DATA, NULL, NULL},
    {"gaps that run out", {1, 3, 0x0f}, 3, QRES_E_END, NULL, NULL},
    {"text that runs out", {1, 2, 8, 'a'}, 4, QRES_E_END, NULL, NULL},
    {"bytes behind", {1, 2, 0, 0, 0}, 5, QRES_E_DATA, NULL, NULL},
    {"bytes behind CR", {0x10, 0}, 2, QRES_E_DATA, NULL, NULL},
    {"an edge too far",
     {1, 2, 0x81, 0x80, 0x10, 0},
     6,
     QRES_E_LIMIT,
     NULL,
     NULL},
    {"a key at an edge", {2, 0, 5, 0, 0, 0, 0, 5}, 8, QRES_E_DATA, NULL, NULL},
    {"16 orders", {2, 16, 5, 0, 0, 0, 0, 0}, 8, QRES_E_DATA, NULL, NULL},
    {"an order with a column twice",
     {2, 1, 6, 0, 0, 0, 0, 0, 0, 1, 1},
     11,
     QRES_E_DATA,
     NULL,
     NULL},
    {"an order beyond the columns",
     {2, 1, 6, 0, 0, 0, 0, 0, 0, 1, 2},
     11,
     QRES_E_LIMIT,
     NULL,
     NULL},
};

static void note_is_read(void **state) {
    const struct note_row *row = *state;
    struct qres_rewrite how = {0};
    struct qres_buffer back = {0};

    assert_int_equal(qres_rewrite_unpack(&how, row->bytes, row->size),
                     row->result);
    if (row->result == QRES_OK) {
        struct qres_cell lines = {(const uint8_t *)row->lines,
                                  strlen(row->lines)};

        assert_int_equal(rewrite_all(&how, true, lines, 5, &back), QRES_OK);
        assert_int_equal(back.size, strlen(row->text));
        assert_memory_equal(back.data, row->text, back.size);
    }
    qres_buffer_free(&back);
    qres_rewrite_free(&how);
}

/* The fast path requires spare capacity, which an empty buffer lacks. */
static void short_cells_join_like_others(void **state) {
    static const char bytes[] = "\t0123456789.-ab \v\f\xc3\xa9";

    (void)state;
    for (unsigned seed = 1; seed <= 5000; seed++) {
        struct qres_rewrite rewrite = {.columns = 12, .keys = 12};
        struct qres_buffer out[2] = {{0}};
        uint64_t random = seed;
        uint8_t text[120];

        for (uint32_t i = 0; i <= rewrite.columns; i++) {
            unsigned kind = (unsigned)(random_u64(&random) % 16);

            assert_int_equal(
                kind < 4
                    ? qres_rewrite_add(&rewrite, qres_cell_of(&"\t  "[kind]))
                    : qres_rewrite_edge(&rewrite,
                                        kind % 2 == 0 ? QRES_GAP_START
                                                      : QRES_GAP_END,
                                        14 * i + kind),
                QRES_OK);
        }
        for (size_t i = 0; i < sizeof text; i++) {
            text[i] = (uint8_t)bytes[random_u64(&random) % (4 + seed % 18)];
        }
        assert_int_equal(qres_buffer_put(&out[1], NULL, seed % 300), QRES_OK);
        out[1].size = 0;
        for (size_t i = 0; i < 2; i++) {
            assert_int_equal(
                qres_spaces_join(
                    &rewrite, (struct qres_cell){text, sizeof text}, &out[i]),
                QRES_OK);
        }
        if (out[0].size != out[1].size ||
            memcmp(out[0].data, out[1].data, out[0].size) != 0) {
            fail_msg("seed %u", seed);
        }
        qres_buffer_free(&out[0]);
        qres_buffer_free(&out[1]);
        qres_rewrite_free(&rewrite);
    }
}

static void put_text(struct qres_buffer *out, const char *text) {
    assert_int_equal(qres_buffer_put(out, text, strlen(text)), QRES_OK);
}

/* Keys are optional, and some change places, repeat or have other spacing. */
static void put_object(struct qres_buffer *out, uint64_t *random,
                       unsigned depth) {
    static const char *const keys[] = {"\"a\":",
                                       "\"b\\\"\":",
                                       "\"first of two long keys\":",
                                       "\"other of two long keys\":",
                                       "\"e\":",
                                       "\"a\": "};
    static const char *const values[] = {
        "1",
        "-2.5",
        "1e+5",
        "null",
        "12:30",
        "\"\"",
        "\"a\\\"\"",
        "\"\\\\\"",
        "{}",
        "[1, {\"a\":\"]\"}]",
        "123456789012345678901234567890123",
        "\"a string that fills a whole block,}\\\"\"",
        "\"a\tb\"",
        "[1,\t2]",
        "{ }",
        "\"open",
        ""};
    const char *before = "{";

    for (unsigned i = 0; i < 5; i++) {
        uint64_t dice = random_u64(random) >> 8;
        size_t key = dice % 16 == 0 ? (size_t)(dice / 16 % 6) : i;

        if (i != 0 && dice % 4 == 1) {
            continue;
        }
        put_text(out, before);
        put_text(out, keys[key]);
        before = ",";
        dice >>= 16;
        if (key == 1 && depth < 2 && dice % 4 != 0) {
            put_object(out, random, depth + 1);
        } else {
            put_text(out, values[dice / 16 % (dice % 16 == 0 ? 17 : 12)]);
        }
    }
    put_text(out, "}");
}

/* A new rewriter knows no gaps, so it tokenises the line and restores it. */
static void known_gaps_cut_like_new_ones(void **state) {
    (void)state;
    for (unsigned seed = 1; seed <= 21 / THINNED; seed++) {
        struct qres_buffer text = {0};
        struct qres_buffer out[2] = {{0}};
        struct qres_rewrite how = {0};
        struct qres_rewriter rewriter = {.how = &how};
        uint64_t random = seed;
        bool found;

        for (unsigned i = 0; i < 300; i++) {
            put_object(&text, &random, seed % 3);
            put_text(&text, "\n");
        }
        assert_int_equal(rewrite_find(&how, qres_buffer_view(&text), &found),
                         QRES_OK);
        assert_true(found && how.order_count != 0);
        for (size_t at = 0; at < text.size;) {
            struct qres_cell line =
                qres_text_next_line(qres_buffer_view(&text), &at);
            struct qres_rewriter fresh = {.how = &how};

            out[0].size = out[1].size = 0;
            if (qres_rewriter_cut(&rewriter, line, &out[0]) !=
                    qres_rewriter_cut(&fresh, line, &out[1]) ||
                !qres_cell_same(qres_buffer_view(&out[0]),
                                qres_buffer_view(&out[1]))) {
                fail_msg("seed %u: %.*s", seed, (int)line.size, line.text);
            }
            qres_rewriter_free(&fresh);
        }
        qres_rewriter_free(&rewriter);
        qres_rewrite_free(&how);
        qres_buffer_free(&out[0]);
        qres_buffer_free(&out[1]);
        qres_buffer_free(&text);
    }
}

int main(void) {
    static struct rows rows;

    ROWS_TABLE(&rows, text_is_rewritten, text_rows);
    ROWS_TABLE(&rows, long_line_comes_back, long_rows);
    ROWS_TABLE(&rows, note_is_read, note_rows);
    ROWS_TEST(&rows, short_cells_join_like_others);
    ROWS_TEST(&rows, known_gaps_cut_like_new_ones);
    return rows_run("table rewrite", &rows);
}
