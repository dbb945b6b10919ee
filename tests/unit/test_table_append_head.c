/*
 * test_table_append_head.c: what stands above the rows of a text that goes on a
 * table.
 *
 * Tests of host/text.
 */
#include <string.h>

#include "rows.h"
#include "text_csv.h"

#define SAME UINT32_MAX

struct row {
    const char *name;
    const char *table;
    const char *text;
    struct qres_head_choice choice; /* of the table */
    uint32_t lines;                 /* of the text that are no rows */
    uint32_t strange;
    uint32_t units;
    uint32_t other; /* column */
    uint32_t columns;
};

static const struct row rows[] = {
    {"the same", "t,v\n1,2\n3,4\n", "t,v\n5,6\n", {0, 0, 0}, 1, 0, 0, SAME, 2},
    {"no names", "t,v\n1,2\n3,4\n", "5,6\n", {0, 0, 0}, 0, 0, 0, SAME, 2},
    {"other spelling",
     "t,v\n1,2\n3,4\n",
     "\xef\xbb\xbf\"t\", v\r\n5,6\r\n",
     {0, 0, 0},
     1,
     0,
     0,
     SAME,
     2},
    {"another title",
     "Monday\nt,v\n1,2\n3,4\n",
     "Tuesday\nt,v\n5,6\n",
     {0, 0, 0},
     2,
     1,
     0,
     SAME,
     2},
    {"missing values",
     "t,v\n1,2\n3,4\n",
     "NaN,NaN\n",
     {0, 0, 0},
     0,
     0,
     0,
     SAME,
     2},
    {"words",
     "name,town\nada,london\n",
     "emmy,bonn\n",
     {0, 0, 0},
     0,
     0,
     0,
     SAME,
     2},
    {"another name", "t,v\n1,2\n3,4\n", "t,w\n5,6\n", {0, 0, 0}, 1, 0, 0, 1, 2},
    {"one more", "t,v\n1,2\n3,4\n", "t,v,w\n5,6,7\n", {0, 0, 0}, 1, 0, 0, 2, 3},
    {"one less", "t,v\n1,2\n3,4\n", "t\n5\n6\n", {0, 0, 0}, 1, 0, 0, 1, 1},
    {"the rest of a row comes first",
     "t,v,w\n1,2,3\n3,4,5\n",
     ",5\n4,5,6\n",
     {0, 0, 0},
     0,
     0,
     0,
     SAME,
     3},
    {"a first row that looks like units",
     "way,kind,v\nN,C,5\nS,C,6\nW,K,7\nN,K,8\n",
     "way,kind,v\nN,C,\nS,C,5\n",
     {0, 0, 0},
     1,
     0,
     0,
     SAME,
     3},
    {"names alone without an ending",
     "t,v\n1,2\n3,4\n",
     "t,v",
     {0, 0, 0},
     1,
     0,
     0,
     SAME,
     2},
    {"other units",
     "t,v\n[s],[C]\n1,2\n3,4\n",
     "t,v\n[s],[F]\n5,6\n",
     {0, 0, 0},
     2,
     2,
     2,
     SAME,
     2},
    {"names that look like rows",
     "1,2\n3,4\n5,6\n",
     "1,2\n7,8\n",
     {1, 0, 0},
     1,
     0,
     0,
     SAME,
     2},
    {"a title that was taken for names",
     "mill,3\nt,v\n1,2\n3,4\n",
     "mill,3\nt,v\n5,6\n",
     {1, 0, 0},
     1,
     0,
     0,
     SAME,
     2},
};

static void follows(void **state) {
    const struct row *row = *state;
    struct qres_cell text = {(const uint8_t *)row->text, strlen(row->text)};
    struct qres_cell last;
    struct qres_dialect dialect;
    struct qres_append_head follow;

    assert_int_equal(qres_dialect_detect_as(&dialect, &row->choice,
                                            (const uint8_t *)row->table,
                                            strlen(row->table), true),
                     QRES_OK);
    last.text = (const uint8_t *)row->table + dialect.head.size;
    last.size = strlen(row->table) - dialect.head.size;
    assert_int_equal(qres_dialect_append(&dialect, NULL, last, text, &follow),
                     QRES_OK);
    assert_int_equal(follow.lines, row->lines);
    assert_int_equal(follow.strange, row->strange);
    assert_int_equal(follow.units, row->units);
    assert_int_equal(follow.other, row->other);
    assert_int_equal(follow.columns, row->columns);
    qres_dialect_free(&dialect);
}

int main(void) {
    static struct rows tests;

    ROWS_TABLE(&tests, follows, rows);
    return rows_run("table_follow", &tests);
}
