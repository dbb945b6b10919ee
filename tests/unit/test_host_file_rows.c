/*
 * test_host_file_rows.c: rows and columns through qres-files.h.
 *
 * Tests: host room file. A row is a table of text, a selection, and what comes
 * of it: cells parted by a space, rows by '|', batches by '/'.
 */
#include "made_file.h"

/* ---- columns ------------------------------------------------------------ */

struct fields_case {
    const char *name;
    const char *text;
    const char *fields; /* name:kind, with unit and zone */
};

static const struct fields_case fields_cases[] = {
    {"kinds",
     "time,n,x,s\n2025-06-01 00:00,1,1.5,a\n2025-06-01 01:00,2,2.5,b\n",
     "time:time n:i64 x:f64 s:text"},
    {"names that come twice", "a,a,a_2,\n1,2,3,4\n2,3,4,5\n",
     "a:i64 a_2:i64 a_2_2:i64 c3:i64"},
    {"quotes in names", "\"a \"\"b\"\"\",\"c,d\"\n1,2\n2,3\n",
     "a \"b\":i64 c,d:i64"},
    {"no names", "1,2.5\n2,3.5\n", "c0:i64 c1:f64"},
    {"a zone",
     "t,x\n2025-06-01T00:00:00+02:00,1\n2025-06-01T01:00:00+02:00,2\n",
     "t:time@+02:00 x:i64"},
    {"two zones",
     "t,x\n2025-03-30T01:00:00+01:00,1\n2025-03-30T03:00:00+02:00,2\n",
     "t:time@UTC x:i64"},
    {"counts stay numbers",
     "time,x\n1748736000,1\n1748736060,2\n1748736120,3\n", "time:i64 x:i64"},
    {"far years", "t,x\n1066-10-14 12:00:00,1\n9999-12-31 00:00:00,2\n",
     "t:time_us x:i64"},
    {"units", "x\n1.5 kWh\n2.5 kWh\n", "x:f64[kWh]"},
    {"nothing", "a,b\n,1\n,2\n", "a:f64 b:i64"},
};

static const char *const kinds[] = {"f64",  "f32",  "i8",     "i16", "i32",
                                    "i64",  "u8",   "u16",    "u32", "u64",
                                    "text", "time", "time_us"};

static void has_fields(void **state) {
    const struct fields_case *row = *state;
    struct qres_file *file = open_bytes(row->text, strlen(row->text));
    const struct qres_info *info = qres_file_info(file);
    struct shown shown = {0};

    for (uint64_t i = 0; i < info->field_count; i++) {
        const struct qres_field *field = &info->fields[i];

        show(&shown, "%s%s:%s", i != 0 ? " " : "", field->name,
             kinds[field->kind]);
        if (field->unit != NULL) {
            show(&shown, "[%s]", field->unit);
        }
        if (field->zone != NULL) {
            show(&shown, "@%s", field->zone);
        }
    }
    assert_string_equal(shown.text, row->fields);
    qres_file_close(file);
}

/* ---- rows --------------------------------------------------------------- */

struct rows_case {
    const char *name;
    const char *text;
    struct qres_selection what;
    const char *rows;
};

#define FOUR  "t,x\n2025-06-01,1\n2025-06-02,2\n2025-06-03,3\n2025-06-04,4\n"
#define MIXED "n,x,s\n1,1.5,a\n,NA,\n3,-2.5,\"b, \"\"c\"\"\"\n"

static const char *const only_x[] = {"x", NULL};
static const char *const only_s[] = {"s", NULL};
static const char *const turned[] = {"s", "n", NULL};

static const struct rows_case rows_cases[] = {
    {"as they are", MIXED, {0}, "1 1.5 'a'|- - -''|3 -2.5 'b, \"c\"'/"},
    {"in another order", MIXED, {.names = turned}, "'a' 1|-'' -|'b, \"c\"' 3/"},
    {"as numbers", MIXED, {.as = QRES_AS_F64}, "1 1.5 -|- - -|3 -2.5 -/"},
    {"as text",
     MIXED,
     {.as = QRES_AS_TEXT},
     "'1' '1.5' 'a'|-'' -'NA' -''|'3' '-2.5' 'b, \"c\"'/"},
    {"texts that are numbers",
     "s\n007\n1.5.2\n008\n",
     {.names = only_s, .as = QRES_AS_F64},
     "7|-|8/"},
    {"decimals stay as text",
     "x\n1.50\n2.00\n",
     {.as = QRES_AS_TEXT},
     "'1.50'|'2.00'/"},
    {"some rows",
     FOUR,
     {.names = only_x, .first_row = 1, .end_row = 3},
     "2|3/"},
    {"from a row on", FOUR, {.names = only_x, .first_row = 3}, "4/"},
    {"behind the last row", FOUR, {.names = only_x, .first_row = 9}, ""},
    {"by time",
     FOUR,
     {.names = only_x, .start = "2025-06-02", .stop = "2025-06-04"},
     "2|3/"},
    {"by time and rows",
     FOUR,
     {.names = only_x, .start = "2025-06-02", .first_row = 2},
     "3|4/"},
    {"two at a time", "x\n1\n2\n3\n4\n5\n", {.batch_rows = 2}, "1|2/3|4/5/"},
    {"texts two at a time",
     "s,n\naa,1\nb,2\nccc,3\n",
     {.names = only_s, .batch_rows = 2},
     "'aa'|'b'/'ccc'/"},
    {"all at once", "x\n1\n2\n3\n", {.batch_rows = UINT64_MAX}, "1|2|3/"},
    {"times",
     "t,x\n2025-06-01 00:00:00.5,1\n,2\n",
     {0},
     "1748736000500000000 1|- 2/"},
    {"times as numbers",
     "t,x\n2025-06-01 00:00:00.5,1\n,2\n",
     {.as = QRES_AS_F64},
     "1748736000.5 1|- 2/"},
    {"times of a zone",
     "t\n2025-06-01T02:00:00+02:00\n2025-06-01T03:00:00+02:00\n",
     {0},
     "1748736000000000000|1748739600000000000/"},
    {"far years",
     "t,x\n1066-10-14 12:00:00,1\n9999-12-31 00:00:00,2\n",
     {0},
     "-28502712000000000 1|253402214400000000 2/"},
    {"the ends of int64",
     "n\n9223372036854775807\n-9223372036854775807\n1\n",
     {0},
     "9223372036854775807|-9223372036854775807|1/"},
    {"a remark between rows", "a,b\n1,2\nbroken\n3,4\n", {0}, "1 2|3 4/"},
    {"no rows", "a,b\n", {0}, ""},
};

static uint64_t kind_of(const struct qres_info *info, const char *name) {
    uint64_t i = 0;

    while (strcmp(info->fields[i].name, name) != 0) {
        i++;
    }
    return info->fields[i].kind;
}

static void show_row(struct shown *shown, const struct qres_selection *what,
                     const struct qres_info *info,
                     const struct qres_batch *batch, uint64_t row) {
    for (uint64_t i = 0; i < info->field_count; i++) {
        const char *name =
            what->names != NULL ? what->names[i] : info->fields[i].name;

        if (name == NULL) {
            break;
        }
        show(shown, "%s", i != 0 ? " " : "");
        show_cell(shown, &batch->cells[i],
                  what->as == QRES_AS_F64    ? QRES_F64
                  : what->as == QRES_AS_TEXT ? QRES_TEXT
                                             : kind_of(info, name),
                  row);
    }
}

static void gives_rows(void **state) {
    const struct rows_case *row = *state;
    struct qres_file *file = open_bytes(row->text, strlen(row->text));
    const struct qres_info *info = qres_file_info(file);
    const struct qres_batch *batch = NULL;
    struct qres_error error = {0};
    struct qres_rows *rows = NULL;
    struct shown shown = {0};

    if (qres_file_read(file, &row->what, &rows, &error) != QRES_OK) {
        fail_msg("%s", error.text);
    }
    while (qres_rows_next(rows, &batch, &error) == QRES_OK &&
           batch->row_count != 0) {
        for (uint64_t i = 0; i < batch->row_count; i++) {
            show(&shown, "%s", i != 0 ? "|" : "");
            show_row(&shown, &row->what, info, batch, i);
        }
        show(&shown, "/");
    }
    assert_int_equal(error.code, QRES_OK);
    assert_string_equal(shown.text, row->rows);
    qres_rows_close(rows);
    qres_file_close(file);
}

static void refuses_malformed_rows(void **state) {
    static const char text[] = "a,b\n1,2\n3,4\n5,6,7\n8,9\n10,11\n";
    struct qres_options options = {.bytes = text, .size = sizeof text - 1};
    const struct qres_batch *batch;
    struct qres_error error;
    struct qres_file *file;
    struct qres_rows *rows;

    (void)state;
    for (; options.partial < 2; options.partial++) {
        assert_int_equal(qres_open(&file, NULL, &options, NULL), QRES_OK);
        assert_int_equal(qres_file_read(file, NULL, &rows, NULL), QRES_OK);
        if (options.partial == 0) {
            assert_int_equal(qres_rows_next(rows, &batch, &error), QRES_E_DATA);
            assert_non_null(strstr(error.text, "line 4 is malformed"));
        } else {
            assert_int_equal(qres_rows_next(rows, &batch, NULL), QRES_OK);
            assert_int_equal(batch->row_count, 4);
            assert_int_equal(batch->left_out, 1);
        }
        qres_rows_close(rows);
        qres_file_close(file);
    }
}

/* ---- arrays ------------------------------------------------------------- */

static void reads_npy(void **state) {
    static const uint8_t array[] =
        "\x93NUMPY\x01\x00\x36\x00"
        "{'descr':'<i2','fortran_order':False,'shape':(2,2)}  \n"
        "\x01\x00\xff\xff\x00\x80\x03\x00";
    struct qres_file *file = open_bytes(array, sizeof array - 1);
    const struct qres_batch *batch;
    struct qres_selection numbers = {.as = QRES_AS_F64};
    struct qres_rows *rows;

    (void)state;
    assert_true(qres_file_info(file)->field_count == 2);
    assert_true(qres_file_info(file)->row_count == 2);
    assert_true(qres_file_info(file)->fields[1].kind == QRES_I16);
    assert_int_equal(qres_file_read(file, NULL, &rows, NULL), QRES_OK);
    assert_int_equal(qres_rows_next(rows, &batch, NULL), QRES_OK);
    assert_true(batch->row_count == 2);
    assert_int_equal(((const int16_t *)batch->cells[0].values)[1], -32768);
    assert_int_equal(((const int16_t *)batch->cells[1].values)[0], -1);
    qres_rows_close(rows);
    assert_int_equal(qres_file_read(file, &numbers, &rows, NULL), QRES_OK);
    /* Rows live on without their file. */
    qres_file_close(file);
    assert_int_equal(qres_rows_next(rows, &batch, NULL), QRES_OK);
    assert_true(((const double *)batch->cells[0].values)[1] == -32768.0);
    qres_rows_close(rows);
}

int main(void) {
    static struct rows tests;

    ROWS_TABLE(&tests, has_fields, fields_cases);
    ROWS_TABLE(&tests, gives_rows, rows_cases);
    ROWS_TEST(&tests, refuses_malformed_rows);
    ROWS_TEST(&tests, reads_npy);
    return rows_run("host_file_rows", &tests);
}
