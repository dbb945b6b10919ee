/*
 * test_table_union.c: tables with like columns put together as one.
 *
 * Tests of host/text, table_union.h.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "fault.h"
#include "rows.h"
#include "table_union.h"

#define TEXTS 4

struct source {
    const char *text;
    size_t size;
    size_t piece; /* at most so many bytes at once */
};

static int read_source(void *context, uint8_t *out, size_t size, size_t *got) {
    struct source *source = context;

    size = size < source->piece ? size : source->piece;
    size = size < source->size ? size : source->size;
    if (size != 0) {
        memcpy(out, source->text, size);
    }
    source->text += size;
    source->size -= size;
    *got = size;
    return QRES_OK;
}

struct joining {
    const char *name;
    const char *texts[TEXTS]; /* the rest NULL */
    const char *wanted;
    const char *left_out; /* the digits of those that do not fit */
    const char *source;   /* name of its column; or NULL */
};

#define BOM "\xef\xbb\xbf"

static const struct joining joinings[] = {
    {"one table", {"a,b\n1,2\n"}, "a,b\n1,2\n", "", NULL},
    {"same header", {"a,b\n1,2\n", "a,b\n3,4\n"}, "a,b\n1,2\n3,4\n", "", NULL},
    {"no last line end",
     {"a,b\n1,2", "a,b\n3,4", "a,b\n5,6"},
     "a,b\n1,2\n3,4\n5,6\n",
     "",
     NULL},
    {"other line ends",
     {"a,b\r\n1,2\r\n", "a,b\n3,4\n", "a,b\r\n5,6"},
     "a,b\r\n1,2\r\n3,4\r\n5,6\r\n",
     "",
     NULL},
    {"CRLF without a last line end",
     {"a,b\r\n1,2", "a,b\n3,4\n"},
     "a,b\r\n1,2\r\n3,4\r\n",
     "",
     NULL},
    {"known names that end in a delimiter",
     {",a,b\nk,1,2\nk,3,4\n", "site,Mill,north\n,a,b,\nk,u,v\nk,u,v\n"},
     ",a,b\nk,1,2\nk,3,4\nk,u,v\nk,u,v\n",
     "",
     NULL},
    {"numbered names three times",
     {"name,1,b\nname,1,b\nname,1,b\n2,x,5\n3,y,6\n4,z,7\n"},
     "name,1,b\n2,x,5\n3,y,6\n4,z,7\n",
     "",
     NULL},
    {"an error below repeated names",
     {"a,b\n1,2\na,b\n#N/A,3\n4,5\n"},
     "a,b\n1,2\n#N/A,3\n4,5\n",
     "",
     NULL},
    {"ends mixed in a file",
     {"a,b\n1,2\n", "a,b\n3,4\r\n5,6\n7,8\n"},
     "a,b\n1,2\n3,4\n5,6\n7,8\n",
     "",
     NULL},
    {"names with quotes, blanks and a mark",
     {"a,b\n1,2\n", BOM "\"a\", \"b\" \n3,4\n"},
     "a,b\n1,2\n3,4\n",
     "",
     NULL},
    {"a mark stays where it was first",
     {BOM "a,b\n1,2\n", "a,b\n3,4\n"},
     BOM "a,b\n1,2\n3,4\n",
     "",
     NULL},
    {"another order",
     {"a,b,c\n1,2,3\n", "c,a,b\n6,4,5\n"},
     "a,b,c\n1,2,3\n4,5,6\n",
     "",
     NULL},
    {"a column more stands where it was",
     {"a,c\n1,3\n", "a,b,c\n4,5,6\n"},
     "a,b,c\n1,,3\n4,5,6\n",
     "",
     NULL},
    {"a column more in front",
     {"b,c\n2,3\n", "a,b,c\n4,5,6\n"},
     "a,b,c\n,2,3\n4,5,6\n",
     "",
     NULL},
    {"a column less",
     {"a,b,c\n1,2,3\n", "a,c\n4,6\n", "a,b,c\n7,8,9\n"},
     "a,b,c\n1,2,3\n4,,6\n7,8,9\n",
     "",
     NULL},
    {"a name twice",
     {"t,v,v\n1,2,3\n", "t,v,v,v\n4,5,6,7\n"},
     "t,v,v,v\n1,2,3,\n4,5,6,7\n",
     "",
     NULL},
    {"quoted names and cells move",
     {"a,\"b, \"\"x\"\"\"\n1,\"2,5\"\n", "\"b, \"\"x\"\"\",c,a\n\"u,v\",3,4\n"},
     "a,\"b, \"\"x\"\"\",c\n1,\"2,5\",\n4,\"u,v\",3\n",
     "",
     NULL},
    {"another separator",
     {"a,b\n1,x\n", "a;b\n2;y,\"z\n"},
     "a,b\n1,x\n2,\"y,\"\"z\"\n",
     "",
     NULL},
    {"decimal commas in semicolons",
     {"a;b\n1,5;2\n", "b;a\n4;3,25\n"},
     "a;b\n1,5;2\n3,25;4\n",
     "",
     NULL},
    {"a decimal comma is no point",
     {"a;b\n1,5;2\n", "a;b\n1.5;2\n", "a;b\n3;4\n"},
     "a;b\n1,5;2\n3;4\n",
     "1",
     NULL},
    {"a decimal comma is no separator",
     {"a,b\n1,2\n", "a;b\n1,5;2\n", "a;b\n3;4\n"},
     "a,b\n1,2\n3,4\n",
     "1",
     NULL},
    {"nothing and blanks",
     {"", "a,b\n1,2\n", "\n \r\n"},
     "a,b\n1,2\n",
     "",
     NULL},
    {"only nothing", {"", BOM}, "", "", NULL},
    {"headers only",
     {"a,b\n", "a,c,b", "a,b\n1,2\n"},
     "a,c,b\n1,,2\n",
     "",
     NULL},
    {"blank lines and headers again",
     {"a,b\n1,2\n\na,b\n3,4\n \n", "a,b\n5,6\n"},
     "a,b\n1,2\n3,4\n5,6\n",
     "",
     NULL},
    {"a short last row, separators too many",
     {"a,b,c\n1,2,3\n4,5\n", "a,b,c\n6,7,8,,\n9,1,2\n"},
     "a,b,c\n1,2,3\n4,5,\n6,7,8\n9,1,2\n",
     "",
     NULL},
    {"a cell too many",
     {"a,b\n1,2\n", "a,b,x\n3,4,5\n6,7,8,9\n", "a,b\n5,6\n"},
     "a,b\n1,2\n5,6\n",
     "1",
     NULL},
    {"an open quote",
     {"a,b\n1,2\n", "a,b\n3,\"4\n5,6\n", "a,b\n5,6\n"},
     "a,b\n1,2\n5,6\n",
     "1",
     NULL},
    {"an open quote that a later row seems to close",
     {"a,b,c\n1,2,3\n", "b,a,c\n3,\"4,5\n6,\"7\",8\n", "a,b,c\n5,6,7\n"},
     "a,b,c\n1,2,3\n5,6,7\n",
     "1",
     NULL},
    {"text behind a quote",
     {"a,b\n1,2\n", "a,b\n3,\"4\"x\n5,6\n7,8\n"},
     "a,b\n1,2\n",
     "1",
     NULL},
    {"a first row that looks like units",
     {"way,kind,a\nN,C,5\nS,C,6\nW,K,7\nN,K,8\n",
      "way,kind,a\nN,C,\nS,C,6\nW,K,7\nN,K,8\n"},
     "way,kind,a\nN,C,5\nS,C,6\nW,K,7\nN,K,8\nN,C,\nS,C,6\nW,K,7\nN,K,8\n",
     "",
     NULL},
    {"the rest of a row comes first",
     {"t,a,b\n1,2,3\n2,3,4\n", ",5\n3,4,5\n4,5,6\n"},
     "t,a,b\n1,2,3\n2,3,4\n,5,\n3,4,5\n4,5,6\n",
     "",
     NULL},
    {"headers of few rows and other columns",
     {"time,p1,2m\n", "Mill\ntime,2m,new,p1\n1,2,s3,s4\n",
      "2m,time,p1\n8,7,s9\n"},
     "time,p1,2m,new\n1,s4,2,s3\n7,s9,8,\n",
     "",
     NULL},
    {"another header within",
     {"a,b\n1,2\n", "a,b\n3,4\nb,a\n6,5\n"},
     "a,b\n1,2\n3,4\n5,6\n",
     "",
     NULL},
    {"another header that begins like a row",
     {"time,101\n1,2\n", "time,101\n3,4\n101,time\n6,5\n"},
     "time,101\n1,2\n",
     "1",
     NULL},
    {"a truncated last row",
     {"a,b,c\n1,2,3\n4,5", "a,b,c\n6,7,8\n"},
     "a,b,c\n1,2,3\n\"# 4,5\"\n6,7,8\n",
     "",
     NULL},
    {"a malformed row keeps the order of its header row",
     {"a,b,c\n1,2,3\nc,b,a\n6,5,4\n9,off\n3,2,1\n"},
     "a,b,c\n1,2,3\n4,5,6\n,off,9\n1,2,3\n",
     "",
     NULL},
    {"units that the first table lacks are no names",
     {"t,v\n1,2\n", "t,v\ns,m/s\n3,4\n5,6\n"},
     "t,v\n1,2\ns,m/s\n3,4\n5,6\n",
     "",
     NULL},
    {"another header in a short file",
     {"t,a,b\n1,2,3\n", "t,a,b\n4,5,6\nt,b\n7,9\n"},
     "t,a,b\n1,2,3\n4,5,6\n7,,9\n",
     "",
     NULL},
    {"rows of nulls above a repeated header row",
     {"id,v\nfan,1\npump,2\nfan,NaN\npump,\nid,v\nfan,3\n"},
     "id,v\nfan,1\npump,2\nfan,NaN\npump,\nfan,3\n",
     "",
     NULL},
    {"a row of codes below repeated names",
     {"\"Raum\"|\"value\"|\nnode-0|66e9\nRaum|value\nnode-2|88db\n"},
     "\"Raum\"|\"value\"|\nnode-0|66e9\nnode-2|88db\n",
     "",
     NULL},
    {"rows of words around reordered names",
     {"id,v\nfan,1\nfan,2\npump,ERR\nv,id\nlow,fan\n,pump\n3,fan\n"},
     "id,v\nfan,1\nfan,2\npump,ERR\nfan,low\npump,\nfan,3\n",
     "",
     NULL},
    {"rows of nulls around repeated names",
     {"a,b\n1,2\n3,4\nNaN,NaN\na,b\n,NaN\n5,6\n"},
     "a,b\n1,2\n3,4\nNaN,NaN\n,NaN\n5,6\n",
     "",
     NULL},
    {"a row of words where units may be",
     {"id,v\n,m/"
      "s\nfan,1\nfan,2\nfan,3\nfan,4\nfan,5\nfan,6\nid,v\nfan,ERR\nid,v\n,m/"
      "s\nfan,low\n"},
     "id,v\n,m/s\nfan,1\nfan,2\nfan,3\nfan,4\nfan,5\nfan,6\nfan,ERR\nfan,low\n",
     "",
     NULL},
    {"a label beside a unit",
     {"id,v\nfan,1\nfan,2\nid,v\nfan,m/s\nfan,3\n"},
     "id,v\nfan,1\nfan,2\nfan,m/s\nfan,3\n",
     "",
     NULL},
    {"exact names are matched first",
     {"t,a b,ab\n1,2,3\n", "t,ab,a b\n4,6,5\n"},
     "t,a b,ab\n1,2,3\n4,5,6\n",
     "",
     NULL},
    {"strange columns", {"a,b\n1,2\n", "x,y\n3,4\n"}, "a,b\n1,2\n", "1", NULL},
    {"lines of two cells and more",
     {"a,b\n1,\"x\ny\"\n", "b,a\n\"u\nv\",2\n"},
     "a,b\n1,\"x\ny\"\n2,\"u\nv\"\n",
     "",
     NULL},
    {"comments above the header",
     {"# x\na,b\n1,2\n", "# x\na,b\n3,4\n", "# y\nb,a\n6,5\n"},
     "# x\na,b\n1,2\n3,4\n5,6\n",
     "",
     NULL},
    {"no headers",
     {"1,2\n3,4\n", "5,6", "7,8,9\n"},
     "1,2\n3,4\n5,6\n",
     "2",
     NULL},
    {"a header comes late",
     {"1,2\n", "a,b\n3,4\n", "5,6\n"},
     "a,b\n1,2\n3,4\n5,6\n",
     "",
     NULL},
    {"rows behind those of a header",
     {"a,b\n1,2\n", "3,4\n", "5,6,7\n"},
     "a,b\n1,2\n3,4\n",
     "2",
     NULL},
    {"one column", {"a\n1\n\n3\n", "a\n4\n"}, "a\n1\n\n3\n4\n", "", NULL},
    {"source", {"a,b\n1,2\n", "b\n4\n"}, "a,b,from\n1,2,0\n,4,1\n", "", "from"},
    {"source of rows without header",
     {"1,2\n", "3,4\n"},
     "c0,c1,from\n1,2,0\n3,4,1\n",
     "",
     "from"},
};

static int feed(const struct qres_union *table, size_t index,
                const struct qres_union_part *part, struct source source,
                struct qres_buffer *out) {
    struct qres_union_feed *feed = NULL;
    uint8_t digit = (uint8_t)('0' + index);
    struct qres_cell name = {&digit, 1};
    uint8_t piece[5];
    size_t got = 1;
    int result =
        qres_union_feed_open(&feed, table, part, name, read_source, &source);

    while (result == QRES_OK && got != 0) {
        result = qres_union_feed_read(feed, piece, sizeof piece, &got);
        if (result == QRES_OK) {
            result = qres_buffer_put(out, piece, got);
        }
    }
    qres_union_feed_close(feed);
    return result;
}

static void join(const struct joining *row, size_t piece) {
    struct qres_cell source = {NULL, 0};
    struct qres_union table = {0};
    struct qres_union_part parts[TEXTS];
    struct qres_buffer out = {0};
    bool fits[TEXTS] = {false};

    if (row->source != NULL) {
        source.text = (const uint8_t *)row->source;
        source.size = strlen(row->source);
    }
    for (size_t i = 0; i < TEXTS && row->texts[i] != NULL; i++) {
        struct source text = {row->texts[i], strlen(row->texts[i]), piece};
        struct fault problem = {0};
        int result =
            qres_union_look(&table, read_source, &text, &parts[i], &problem);

        fits[i] = result == QRES_OK;
        assert_int_equal(result, strchr(row->left_out, '0' + (int)i) == NULL
                                     ? QRES_OK
                                     : QRES_E_DATA);
    }
    assert_int_equal(qres_union_settle(&table, source), QRES_OK);
    assert_int_equal(qres_union_head(&table, &out), QRES_OK);
    for (size_t i = 0; i < TEXTS; i++) {
        struct source text = {row->texts[i], 0, piece};

        if (fits[i]) {
            text.size = strlen(row->texts[i]);
            assert_int_equal(feed(&table, i, &parts[i], text, &out), QRES_OK);
        }
    }
    assert_int_equal(qres_buffer_put(&out, "", 1), QRES_OK);
    assert_string_equal((const char *)out.data, row->wanted);
    qres_buffer_free(&out);
    qres_union_free(&table);
}

static void joins(void **state) {
    join(*state, SIZE_MAX);
    join(*state, 1);
    join(*state, 3);
}

struct order {
    const char *name;
    const char *texts[TEXTS];
    size_t at; /* the first that comes too late; TEXTS: none */
};

static const struct order orders[] = {
    {"days in order",
     {"t,a\n2024-01-01,1\n", "t,a\n2024-01-02,1\n", "t,a\n2024-01-02,1\n"},
     TEXTS},
    {"days out of order",
     {"t,a\n2024-01-01,1\n", "t,a\n2024-01-03,1\n", "t,a\n2024-01-02,1\n"},
     2},
    {"month first",
     {"t,a\n01/31/2024,1\n", "t,a\n02/01/2024,1\n", "t,a\n02/02/2024,1\n"},
     TEXTS},
    {"day first",
     {"t,a\n31/01/2024,1\n", "t,a\n01/02/2024,1\n", "t,a\n02/02/2024,1\n"},
     TEXTS},
    {"the time is the second column and moves",
     {"n,t\n9,2024-01-01 10:00\n", "t,n\n2024-01-02 09:00,8\n",
      "t,n\n2024-01-01 09:00,8\n"},
     2},
    {"no times", {"t,a\n3,1\n", "t,a\n2,1\n", "t,a\n1,1\n"}, TEXTS},
};

static void tells_order(void **state) {
    const struct order *row = *state;
    struct qres_cell source = {NULL, 0};
    struct qres_union table = {0};
    struct qres_union_part parts[TEXTS];
    const struct qres_union_part *list[TEXTS];
    bool is_ascending = false;
    size_t count = 0;
    size_t at;

    for (; count < TEXTS && row->texts[count] != NULL; count++) {
        struct source text = {row->texts[count], strlen(row->texts[count]), 9};
        struct fault problem = {0};

        assert_int_equal(qres_union_look(&table, read_source, &text,
                                         &parts[count], &problem),
                         QRES_OK);
        list[count] = &parts[count];
    }
    assert_int_equal(qres_union_settle(&table, source), QRES_OK);
    assert_int_equal(
        qres_union_is_ascending(&table, list, count, &is_ascending, &at),
        QRES_OK);
    assert_int_equal(is_ascending, row->at == TEXTS);
    if (!is_ascending) {
        assert_int_equal(at, row->at);
    }
    qres_union_free(&table);
}

/* What the source gives in an error comes back, and nothing was taken in. */
static int read_nothing(void *context, uint8_t *out, size_t size, size_t *got) {
    (void)context;
    (void)out;
    (void)size;
    *got = 0;
    return QRES_E_IO;
}

static void source_fails(void **state) {
    struct qres_union table = {0};
    struct qres_union_part part;
    struct fault problem = {0};

    (void)state;
    assert_int_equal(
        qres_union_look(&table, read_nothing, NULL, &part, &problem),
        QRES_E_IO);
    assert_int_equal(table.columns.count, 0);
    qres_union_free(&table);
}

static void source_name_is_taken(void **state) {
    struct source text = {"a,b\n1,2\n", 8, 8};
    struct qres_cell source = {(const uint8_t *)"b", 1};
    struct qres_union table = {0};
    struct qres_union_part part;
    struct fault problem = {0};

    (void)state;
    assert_int_equal(
        qres_union_look(&table, read_source, &text, &part, &problem), QRES_OK);
    assert_int_equal(qres_union_settle(&table, source), QRES_E_ARG);
    qres_union_free(&table);
}

int main(void) {
    static struct rows tests;

    ROWS_TABLE(&tests, joins, joinings);
    ROWS_TABLE(&tests, tells_order, orders);
    ROWS_TEST(&tests, source_fails);
    ROWS_TEST(&tests, source_name_is_taken);
    return rows_run("union", &tests);
}
