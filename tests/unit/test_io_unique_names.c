/*
 * test_io_unique_names.c: the three released ways to number repeated names.
 *
 * Tests: host/base/io.
 */
#include <string.h>

#include "rows.h"
#include "unique_names.h"

static const struct numbering {
    const char *name;
    enum unique_rule rule;
    const char *given; /* each name ends with a comma */
    const char *expected;
} numberings[] = {
    {"no names", UNIQUE_ALL_BY_INDEX, "", ""},
    {"distinct", UNIQUE_ALL_BY_INDEX, "a,ab,b,", "a,ab,b,"},
    {"occurrence", UNIQUE_BY_OCCURRENCE, "s,t,a,a,a,", "s,t,a,a_2,a_3,"},
    {"occurrence taken before", UNIQUE_BY_OCCURRENCE, "a,a_2,a,", "a,a_2,a_3,"},
    {"occurrence taken after", UNIQUE_BY_OCCURRENCE, "a,a,a_2,",
     "a,a_2,a_2_2,"},
    {"index", UNIQUE_BY_INDEX, "s,t,a,a,a,", "s,t,a,a_3,a_4,"},
    {"index taken", UNIQUE_BY_INDEX, "a,a,a_1,a_1_,", "a,a_1__,a_1,a_1_,"},
    {"index of empty names", UNIQUE_BY_INDEX, ",,", ",_1,"},
    {"all", UNIQUE_ALL_BY_INDEX, "s,t,a,a,", "s,t,a_2,a_3,"},
    {"all taken", UNIQUE_ALL_BY_INDEX, "a,a,a_1,a_1,",
     "a_0,a_1_,a_1_2,a_1_3,"}};

static void numbers_names(void **state) {
    const struct numbering *row = *state;
    struct unique_names list = {0};
    struct qres_buffer joined = {0};

    for (const char *at = row->given; *at != '\0'; at += strcspn(at, ",") + 1) {
        assert_true(unique_names_add(&list, at, strcspn(at, ",")));
    }
    assert_int_equal(unique_names_number(list.items, list.count, row->rule), 0);
    for (size_t i = 0; i < list.count; i++) {
        assert_int_equal(
            qres_buffer_put(&joined, list.items[i].data, list.items[i].size),
            0);
        assert_int_equal(qres_buffer_put(&joined, ",", 1), 0);
    }
    assert_int_equal(qres_buffer_put(&joined, "", 1), 0);
    assert_string_equal((const char *)joined.data, row->expected);
    qres_buffer_free(&joined);
    unique_names_free(&list);
}

int main(void) {
    static struct rows rows;

    ROWS_TABLE(&rows, numbers_names, numberings);
    return rows_run("unique_names", &rows);
}
