/*
 * test_host_dataset_rules.c: which files, columns and types a dataset has.
 *
 * Tests: spec/inference.md. Each table is read whole, and also file by
 * file with a preset.
 */
#define _XOPEN_SOURCE 700 /* NOLINT: the name is reserved for this use */

#include "made_table.h"

#include <ftw.h>
#include <sys/stat.h>

#include "file_dataset_private.h"
#include "table_batch.h"

#define TEXT_SIZE 4096
#define ONE       "v\n1\n"
#define TWO       "v\n2\n"
#define THREE     "v\n3\n"
#define JUNE_1    "2025-06-01 00:00:00"
#define JUNE_2    "2025-06-02 00:00:00"
#define TWO_DAYS  "t,v\n" JUNE_1 ",1\n" JUNE_2 ",2\n"
#define DRY_DAYS  "t,v\n" JUNE_1 ",0\n" JUNE_2 ",0\n"
#define TWO_ROWS  "|2025-06-01T00:00:00,1|2025-06-02T00:00:00,2"
#define DRY_ROWS  "|2025-06-01T00:00:00,0|2025-06-02T00:00:00,0"
#define SEGMENT   "20261201-20261220_1500-88200_20261221.qres"

static struct qres_error error;
static char notices[TEXT_SIZE];

static void must(int result) {
    if (result != QRES_OK) {
        fail_msg("%s", error.text);
    }
}

static void add_text(char *out, const char *text, size_t size) {
    size_t used = strlen(out);

    assert_true(used + size < TEXT_SIZE);
    (void)snprintf(out + used, TEXT_SIZE - used, "%.*s", (int)size, text);
}

static void on_notice(void *context, const struct qres_error *notice) {
    (void)context;
    add_text(notices, notice->text, strlen(notice->text));
}

static const struct qres_text_hints first_line = {.header = "1"};
static const struct qres_options listening = {.notice = on_notice};

static void enter_scratch(void **state) {
    (void)make_path(state);
    (void)stpcpy(path + strlen(path), "XXXXXX");
    assert_non_null(mkdtemp(path));
    assert_int_equal(chdir(path), 0);
    notices[0] = '\0';
}

static int remove_entry(const char *name, const struct stat *status, int kind,
                        struct FTW *walk) {
    (void)status;
    (void)kind;
    (void)walk;
    return remove(name);
}

static void leave_scratch(void) {
    assert_int_equal(chdir(".."), 0);
    assert_int_equal(nftw(path, remove_entry, 8, FTW_DEPTH | FTW_PHYS), 0);
}

/* A text that begins with '>' is the target of a symbolic link. */
static void save(const char *name, const char *text) {
    const struct qres_options input = {
        .bytes = text, .size = strlen(text), .hints = &first_line};
    char parent[200];
    FILE *file;

    for (const char *at = name; (at = strchr(at + 1, '/')) != NULL;) {
        (void)snprintf(parent, sizeof parent, "%.*s", (int)(at - name), name);
        (void)mkdir(parent, 0700);
    }
    if (text[0] == '>') {
        assert_int_equal(symlink(text + 1, name), 0);
    } else if (strstr(name, ".qres") != NULL && text[0] != '\0') {
        must(qres_compress_file(NULL, name, NULL, &input, NULL, &error));
    } else {
        file = fopen(name, "w");
        assert_true(file != NULL && fputs(text, file) >= 0);
        assert_int_equal(fclose(file), 0);
    }
}

static void print_schema(const struct qres_dataset_info *info, char *out) {
    for (uint64_t i = 0; i < info->field_count; i++) {
        struct batch_type type =
            batch_type_of(&info->fields[i], &info->types[i]);
        char room[BATCH_TYPE_NAME_SIZE];
        const char *name = batch_type_name(&type, room);

        add_text(out, " ", i != 0);
        add_text(out, info->fields[i].name, strlen(info->fields[i].name));
        add_text(out, ":", 1);
        add_text(out, name, strlen(name));
    }
}

/* Appends "|a,b" for each row; a null is "-". The query has all columns. */
static void print_rows_of(const struct qres_dataset *dataset,
                          const struct qres_query *query, char *out) {
    const struct qres_dataset_info *info = qres_dataset_describe(dataset);
    uint64_t count = info->field_count;
    const struct qres_batch *batch;
    struct qres_scan *scan;

    must(qres_scan_open(dataset, query, &scan, &error));
    while (must(qres_scan_next(scan, &batch, &error)), batch->row_count != 0) {
        for (uint64_t i = 0; i < batch->row_count * count; i++) {
            struct batch_type type = scan->groups.plan.columns[i % count].type;
            struct series_value value =
                batch_value_at(&type, &batch->cells[i % count], i / count);
            char text[BATCH_TEXT_SIZE];

            add_text(out, i % count == 0 ? "|" : ",", 1);
            if (value.type == SERIES_NULL) {
                add_text(out, "-", 1);
            } else if (value.type != SERIES_STRING) {
                add_text(out, text, batch_text_write(&type, &value, 0, text));
            } else if (value.text.size != 0) {
                add_text(out, (const char *)value.text.text, value.text.size);
            }
        }
    }
    qres_scan_close(scan);
}

static void expect_rows(const struct qres_dataset *dataset,
                        const struct qres_query *query, const char *rows) {
    char found[TEXT_SIZE] = "";

    print_rows_of(dataset, query, found);
    assert_string_equal(found, rows);
}

static void expect_notice(const char *words) {
    if (words == NULL ? notices[0] != '\0' : strstr(notices, words) == NULL) {
        fail_msg("notices: %s", notices);
    }
    notices[0] = '\0';
}

/* ---- listing, partitions and types -------------------------------------- */

static const struct rule_case {
    const char *name;
    const char *files[16]; /* pairs of a path and a text */
    const char *inputs[3];
    const char *table;
    const char *notice;
    struct qres_dataset_plan plan;
    const char *refusal; /* `table` is then the partial result; or NULL */
} rule_cases[] = {
    {"subdirectories and text tables",
     {"d/b/c/x.qres", TWO, "d/A.CSV", ONE, "d/e.jsonl", "{\"v\":3}\n"},
     {"d"},
     .table = "v:int64|1|2|3"},
    {"hidden and temporary entries",
     {"d/a.qres", ONE, "d/a.csv", ONE, "d/.git/b.qres", TWO,
      "d/_temporary/b.qres", TWO, "d/b.qres.tmp", TWO, "d/c.qres-tail", ""},
     {"d/"},
     .table = "v:int64|1"},
    {"another format",
     {"d/a.qres", ONE, "d/s/b.dat", TWO},
     {"d"},
     .table = "v:int64|1",
     .refusal = "b.dat: holds rows"},
    {"files without rows of the table",
     {"d/a.qres", ONE, "d/notes.txt", "Moved.\nTested.\n", "d/b.dat", "w\n2\n",
      "d/c.csv", "", "d/_old/d.csv", "w\n2\n"},
     {"d"},
     .table = "v:int64|1"},
    {"text that continues its copy",
     {"a.qres", ONE, "a.csv", ONE "2\n"},
     {"."},
     .table = "v:int64|1|2"},
    {"text that differs from its copy",
     {"a.qres", ONE, "a.csv", TWO "3\n"},
     {"."},
     .table = "v:int64|1",
     .refusal = "a.csv: differs from a.qres"},
    {"an unfinished merge",
     {"d/a.qres", ONE, "d/.qres-undo/journal", ""},
     {"d"},
     .table = "v:int64|1",
     .refusal = "a merge is running"},
    {"a Delta Lake table",
     {"d/a.qres", ONE, "d/t/_delta_log/0.json", ""},
     {"d"},
     .refusal = "deltalake"},
    {"a Delta Lake log beside the files",
     {"d/a.qres", ONE, "d/_delta_log/0.json", ""},
     {"d"},
     .refusal = "deltalake"},
    {"a partition of an Iceberg table",
     {"data/k=1/a.parquet", ONE, "metadata/v1.metadata.json", ""},
     {"data/k=1"},
     .refusal = "pyiceberg"},
    {"links to directories",
     {"d/real/a.qres", ONE, "d/latest", ">real", "d/real/up", ">../..", "d/z",
      ">../disk", "disk/b.qres", TWO, "disk/loop", ">.", "c.qres", THREE},
     {"d"},
     .table = "v:int64 f:string|1,d/real/a.qres|2,d/z/b.qres",
     .plan.filename = "f"},
    {"streams below a root",
     {"s/archive/a/2025-06-01.qres", ONE, "s/archive/a/series/1.qres", THREE,
      "s/archive/a/old/1.qres", THREE, "s/copy/series/" SEGMENT, THREE,
      "s/own/series/1.qres", TWO},
     {"**/*.qres"},
     .table = "v:int64|1|2",
     .refusal = "partial reads the rest"},
    {"a copy within a stream",
     {"archive/a/2025-06-01.qres", ONE, "archive/a/old/2025-06-01.qres", ONE,
      "archive/2025/06/2025-06-02.qres", TWO},
     {"archive"},
     .table = "v:int64|2|1",
     .refusal = "archive/a/old/: a recorder ignores"},
    {"series below a root",
     {"archive/a/1.qres", ONE, "archive/b/series/" SEGMENT, TWO},
     {"archive"},
     .table = "v:int64|1",
     .refusal = "archive/b/series/: the rows with tags"},
    {"a stream with daily files and series",
     {"archive/a/2025-06-01.qres", ONE, "archive/a/series/" SEGMENT, TWO},
     {"archive/a"},
     .table = "v:int64|1",
     .refusal = "`qres query`"},
    {"a stream whose rows with tags are still in the log",
     {"archive/a/2025-06-01.qres", ONE, "archive/a/series/record.lock", ""},
     {"archive/a"},
     .table = "v:int64|1",
     .refusal = "`qres query`"},
    {"segments that a pattern matches",
     {"archive/a/series/" SEGMENT, TWO},
     {"archive/*/series/*.qres"},
     .table = "v:int64|2",
     .refusal = "can contain deleted and replaced rows"},
    {"two recursive wildcards",
     {"a/raw/raw/1.qres", ONE, "raw/2.qres", TWO, "b/3.qres", THREE},
     {"**/raw/**/*.qres"},
     .table = "v:int64|1|2"},
    {"a log beside its file",
     {"a.qres", ONE, "a.qres-tail", ""},
     {"a.qres", "a.qres-tail"},
     .table = "v:int64|1"},
    {"types of partition keys",
     {"d/n=-7/m=01/day=2025-06-01/t=2025-06-01/a.qres", ONE,
      "d/n=8/m=12/day=NULL/t=2025-06-02 03%3A00%3A00/a.qres", TWO},
     {"d"},
     .table = "v:int64 n:int64 m:string day:date "
              "t:timestamp[us]|1,-7,01,2025-06-01,2025-06-01T00:00:00|2,8,12,-,"
              "2025-06-02T03:00:00"},
    {"escaped, empty, null and missing keys",
     {"a.qres", ONE, "k=/a.qres", ONE, "k=5%ab/a.qres", TWO,
      "k=__HIVE_DEFAULT_PARTITION__/a.qres", TWO, "k=a%2Fb+%C3%A4=/x=1.qres",
      THREE},
     {"."},
     .table = "v:int64 k:string|1,-|1,|2,5%ab|2,-|3,a/b+ä="},
    {"an impossible date",
     {"k=2025-13-45/a.qres", ONE},
     {"*/*"},
     .table = "v:int64 k:string|1,2025-13-45",
     "does not fit"},
    {"keys above the root",
     {"a=1/b=2/x.qres", ONE},
     {"a=1"},
     .table = "v:int64 b:int64|1,2"},
    {"keys of a list",
     {"a=1/b=2/x.qres", ONE, "a=1/b=23/x.qres", TWO},
     {"a=1/b=23", "a=1/b=2"},
     .table = "v:int64 b:int64|2,23|1,2"},
    {"no keys of one file",
     {"a=1/x.qres", ONE},
     {"a=1/x.qres"},
     .table = "v:int64|1"},
    {"all keys",
     {"a=1/x.qres", ONE},
     {"a=1/x.qres"},
     .table = "v:int64 a:int64|1,1",
     .plan.partitioning = QRES_PARTITIONS_ALL},
    {"no keys",
     {"a=1/x.qres", ONE},
     {"."},
     .table = "v:int64|1",
     .plan.partitioning = QRES_PARTITIONS_NONE},
    {"a key that is also stored",
     {"v=7/a.qres", "v\n1.5\n", "v=8/a.qres", "w\n2\n"},
     {"."},
     .table = "v:float64 w:int64|1.5,-|8,2"},
    {"names in two cases",
     {"a.qres", ONE, "b.qres", "V\n2\n"},
     {"."},
     .table = "v:int64|1|2"},
    {"both cases in a later file",
     {"a.qres", ONE, "b.qres", "V\n2\n", "c.qres", "V,v\n3,4\n"},
     {"."},
     .table = "v:int64 V:int64|1,-|-,2|4,3"},
    {"a unit in one file",
     {"a.qres", "v,w\n1 kg,0\n", "b.qres", "v,w\n2,0\n"},
     {"."},
     .table = "v:string w:int64|1 kg,0|2,0",
     "has kg in earlier files"},
    {"two decimal marks",
     {"a.qres", "v;w\n20,3;0\n", "b.qres", "v;w\n2.5;0\n"},
     {"."},
     .table = "v:float64 w:int64|20.3,0|2.5,0"},
    {"one date order",
     {"a.qres", "t,v\n02/01/2000 05:00,1\n", "b.qres",
      "t,v\n02/13/2000 05:00,2\n"},
     {"."},
     .table =
         "t:timestamp[ns] v:int64|2000-02-01T05:00:00,1|2000-02-13T05:00:00,2"},
    {"text that was joined",
     {"1.csv", "t,v\n" JUNE_1 ",1\n", "2.csv", "t,v\n" JUNE_2 ",2\n", "3.csv",
      "t,v\n" JUNE_2 ",3\n", "june.qres", "t,v\n" JUNE_1 ",1\n" JUNE_2 ",2\n"},
     {"*"},
     .table = "t:timestamp[ns] "
              "v:int64|2025-06-02T00:00:00,3|2025-06-01T00:00:00,1|2025-06-"
              "02T00:00:00,2"},
    {"equal rows at two sites",
     {"s1/a.csv", TWO_DAYS, "s2/a.qres", TWO_DAYS},
     {"."},
     .table = "t:timestamp[ns] v:int64" TWO_ROWS,
     .refusal = "first rows too"},
    {"two sensors with constant readings",
     {"a.csv", DRY_DAYS, "b.qres", DRY_DAYS},
     {"."},
     .table = "t:timestamp[ns] v:int64" DRY_ROWS,
     .refusal = "first rows too"},
    {"constant readings at two sites",
     {"s1/a.csv", DRY_DAYS, "s2/a.qres", DRY_DAYS},
     {"."},
     .table = "t:timestamp[ns] v:int64" DRY_ROWS DRY_ROWS},
    {"two equal texts and one copy",
     {"raw/a.csv", TWO_DAYS, "raw/b.csv", TWO_DAYS, "c.qres", TWO_DAYS},
     {"."},
     .table = "t:timestamp[ns] v:int64" TWO_ROWS,
     .refusal = "b.csv: ./c.qres seems"},
    {"text that was sorted",
     {"a.qres", TWO_DAYS, "b.csv", "t,v\n" JUNE_2 ",2\n" JUNE_1 ",1\n"},
     {"."},
     .table = "t:timestamp[ns] v:int64" TWO_ROWS,
     .refusal = "first rows too"},
    {"equal rows in two partitions",
     {"k=1/a.csv", "t,v\n" JUNE_1 ",1\n", "k=2/a.qres", "t,v\n" JUNE_1 ",1\n"},
     {"."},
     .table = "t:timestamp[ns] v:int64 "
              "k:int64|2025-06-01T00:00:00,1,1|2025-06-01T00:00:00,1,2"},
};

static void print_with_presets(const struct qres_dataset *whole,
                               struct qres_dataset_plan plan,
                               const struct qres_query *query, char *out) {
    const struct dataset_preset preset = dataset_preset_of(whole);

    assert_int_equal(chdir(".."), 0);
    for (uint64_t i = 0; i < whole->info.file_count; i++) {
        const struct qres_input input = {.path = whole->info.paths[i]};
        struct qres_dataset *part;

        plan.inputs = &input;
        plan.input_count = 1;
        must(dataset_open_preset(&part, &plan, NULL, &preset, &error));
        print_rows_of(part, query, out);
        qres_dataset_close(part);
    }
    assert_int_equal(chdir(path), 0);
}

static void files_form_the_table(void **state) {
    const struct rule_case *own = *state;
    struct qres_dataset_plan plan = own->plan;
    struct qres_input inputs[3] = {{0}};
    struct qres_options options = listening;
    struct qres_dataset *dataset;
    char whole[TEXT_SIZE] = "";
    char parts[TEXT_SIZE] = "";

    enter_scratch(state);
    for (size_t i = 0; own->files[i] != NULL; i += 2) {
        save(own->files[i], own->files[i + 1]);
    }
    for (plan.inputs = inputs; own->inputs[plan.input_count] != NULL;
         plan.input_count++) {
        inputs[plan.input_count].path = own->inputs[plan.input_count];
    }
    if (own->refusal != NULL) {
        assert_int_equal(
            qres_dataset_open_plan(&dataset, &plan, &options, &error),
            QRES_E_DATA);
        assert_non_null(strstr(error.text, own->refusal));
        options.partial = 1;
    }
    if (own->table == NULL) {
        assert_int_equal(
            qres_dataset_open_plan(&dataset, &plan, &options, &error),
            QRES_E_DATA);
        leave_scratch();
        return;
    }
    must(qres_dataset_open_plan(&dataset, &plan, &options, &error));
    expect_notice(own->refusal != NULL ? "partial" : own->notice);
    print_schema(&dataset->info, whole);
    print_rows_of(dataset, NULL, whole);
    assert_string_equal(whole, own->table);
    print_with_presets(dataset, plan, NULL, parts);
    assert_string_equal(parts, strchr(own->table, '|'));
    qres_dataset_close(dataset);
    leave_scratch();
}

/* ---- words among numbers ------------------------------------------------ */

#define DAY_COUNT 12
#define DAY_ROWS  100

static const struct word_case {
    const char *name;
    const char *word;
    const char *suffix; /* of the numbers */
    unsigned day;
    unsigned count;
    uint64_t kind;
} word_cases[] = {
    {"a word on the first day", "ERR", ".5", 0, 1, QRES_F64},
    {"words on the last day", "off", "", 11, 4, QRES_I64},
    {"a code among decimal commas", "E07", ",25", 1, 1, QRES_TEXT},
    {"a word among units", "ERR", ".5 kW", 2, 1, QRES_F64},
    {"too many words", "ERR", ".5", 1, 5, QRES_TEXT},
    {"a day of words", "ERR", ".5", 0, DAY_ROWS, QRES_TEXT},
};

static void save_days(const struct word_case *own) {
    static char all[DAY_COUNT * TEXT_SIZE];
    char *end = stpcpy(all, "n;v\n");

    for (unsigned day = 0; day < DAY_COUNT; day++) {
        char text[TEXT_SIZE] = "n;v\n";
        char line[40];

        for (unsigned row = 0; row < DAY_ROWS; row++) {
            int size =
                day == own->day && DAY_ROWS - row <= own->count
                    ? snprintf(line, sizeof line, "%u;%s\n", row, own->word)
                    : snprintf(line, sizeof line, "%u;%u%s\n", row, day + row,
                               own->suffix);

            add_text(text, line, (size_t)size);
        }
        (void)snprintf(line, sizeof line, "d/%02u.qres", day);
        save(line, text);
        end = stpcpy(end, text + strlen("n;v\n"));
    }
    save("joined.qres", all);
}

static struct qres_dataset *open_path(const char *name, uint64_t memory_max) {
    const struct qres_options options = {.notice = on_notice,
                                         .memory_max = memory_max};
    const char *const paths[] = {name, NULL};
    struct qres_dataset *dataset;

    must(qres_dataset_open(&dataset, paths, &options, &error));
    return dataset;
}

static void words_count_as_in_a_joined_file(void **state) {
    static const struct qres_filter filters[] = {
        {"n", QRES_GREATER, {.kind = QRES_I64, .integer = DAY_ROWS - 7}, 0},
        {"v", QRES_IS_NULL, {0}, 0}};
    const struct word_case *own = *state;

    enter_scratch(state);
    save_days(own);
    for (unsigned round = 0; round < 4; round++) {
        const struct qres_query query = {.filters = filters,
                                         .filter_count = 1 + round / 2};
        const struct qres_query texts = {
            .first_row = (own->day + UINT64_C(1)) * DAY_ROWS - 1,
            .end_row = (own->day + UINT64_C(1)) * DAY_ROWS,
            .as = QRES_AS_TEXT};
        struct qres_dataset *dataset = open_path("joined.qres", 0);
        char rows[TEXT_SIZE] = "";
        char parts[TEXT_SIZE] = "";

        assert_int_equal(dataset->info.fields[1].kind, own->kind);
        print_rows_of(dataset, &query, rows);
        qres_dataset_close(dataset);
        notices[0] = '\0';
        dataset = open_path("d", round % 2 * UINT64_C(100000));
        assert_int_equal(dataset->info.fields[1].kind, own->kind);
        expect_rows(dataset, &query, rows);
        if (own->kind == QRES_TEXT) {
            expect_notice("read as text");
        } else {
            assert_string_equal(notices, "");
        }
        print_with_presets(dataset, (struct qres_dataset_plan){0}, &query,
                           parts);
        assert_string_equal(parts, rows);
        (void)snprintf(rows, sizeof rows, "|99,%s", own->word);
        expect_rows(dataset, &texts, rows);
        qres_dataset_close(dataset);
    }
    leave_scratch();
}

static void declared_types_apply_where_the_column_is(void **state) {
    struct qres_text_hints hints = {.column_types = "v=integer,w=real"};
    const struct qres_options options = {.hints = &hints};
    const char *const paths[] = {".", NULL};
    struct qres_dataset *dataset;

    enter_scratch(state);
    save("a.qres", "v,n\nERR,1\n5,2\n");
    save("b.csv", "w,n\n0.5,3\noff,4\n");
    save("c.qres", "n\n5\n");
    must(qres_dataset_open(&dataset, paths, &options, &error));
    expect_rows(dataset, NULL, "|-,1,-|5,2,-|-,3,0.5|-,4,-|-,5,-");
    qres_dataset_close(dataset);
    hints.column_types = "v=integer,x=real";
    assert_int_equal(qres_dataset_open(&dataset, paths, &options, &error),
                     QRES_E_ARG);
    assert_non_null(strstr(error.text, "unknown column or type in 'x=real'"));
    leave_scratch();
}

/* ---- shortcuts for small files ------------------------------------------ */

static void a_shared_header_changes_no_value(void **state) {
    static const char *const texts[] = {
        "a,b\n0.30000000000000004,1.5\n1e-07,NA\n", "a,b\n3,NA\n1e+20,NA\n",
        "a,b\n4,7\nNA,8\n", "c,a\nNA,0.5\nNA,\n",
        "c,a\n9007199254740993,\n5,\n"};
    struct qres_dataset *dataset;
    char singly[TEXT_SIZE] = "";

    enter_scratch(state);
    for (char name[] = "0.qres"; name[0] < '5'; name[0]++) {
        save(name, texts[name[0] - '0']);
    }
    dataset = open_path(".", 0);
    expect_notice(NULL);
    assert_int_equal(dataset->info.fields[2].kind, QRES_I64);
    print_with_presets(dataset, (struct qres_dataset_plan){0}, NULL, singly);
    assert_non_null(strstr(singly, "|4,7,-|-,8,-|0.5,-,-|"));
    expect_rows(dataset, NULL, singly);
    qres_dataset_close(dataset);
    leave_scratch();
}

static void typed_nulls_decide_no_type(void **state) {
    static const struct qres_field field = {.name = "v", .kind = QRES_TIME};
    static const struct qres_plan plan = {.fields = &field, .field_count = 1};
    static const int64_t value;
    static const uint8_t absent;
    const struct qres_cells cells = {&value, &absent, NULL};
    struct qres_appender *appender;

    enter_scratch(state);
    must(qres_appender_open(&appender, "a.qres", &plan, NULL, &error));
    must(qres_appender_push(appender, &cells, 1, &error));
    must(qres_appender_finish(appender, &error));
    qres_appender_close(appender);
    save("b.qres", ONE);
    for (unsigned is_last = 0; is_last < 2; is_last++) {
        struct qres_dataset *dataset = open_path(".", 0);

        expect_notice(NULL);
        assert_int_equal(dataset->info.fields[0].kind, QRES_I64);
        expect_rows(dataset, NULL, is_last ? "|1|-" : "|-|1");
        qres_dataset_close(dataset);
        (void)rename("a.qres", "c.qres");
    }
    leave_scratch();
}

/* ---- queries and inputs ------------------------------------------------- */

static void keys_and_row_ranges_prune_files(void **state) {
    const struct qres_filter filters[] = {
        {"k", QRES_EQUAL, {.kind = QRES_TEXT, .text = "b", .size = 1}, 0},
        {"V", QRES_GREATER, {.kind = QRES_I64, .integer = 1}, 0}};
    struct qres_dataset *dataset;
    struct qres_file *file = NULL;

    enter_scratch(state);
    for (char name[] = "k=a/x.qres"; name[2] <= 'l'; name[2]++) {
        save(name, name[2] == 'b' ? "V\n1\n2\n3\n" : "v\n4\n5\n");
    }
    dataset = open_path(".", 100000);
    assert_int_equal(unlink("k=a/x.qres"), 0);
    expect_rows(dataset,
                &(struct qres_query){.filters = filters, .filter_count = 2},
                "|2,b|3,b");
    expect_rows(dataset, &(struct qres_query){.first_row = 4, .end_row = 8},
                "|3,b|4,c|5,c|4,d");
    expect_rows(dataset, &(struct qres_query){.first_row = 25}, "");
    assert_int_equal(qres_dataset_column(dataset, 1, 0), 0);
    assert_int_equal(qres_dataset_column(dataset, 1, 1), -1);
    assert_int_equal(qres_dataset_file(dataset, 0, &file, NULL), QRES_E_FOUND);
    assert_int_equal(qres_dataset_file(dataset, 12, &file, NULL), QRES_E_ARG);
    must(qres_dataset_file(dataset, 1, &file, &error));
    qres_dataset_close(dataset);
    assert_string_equal(qres_file_info(file)->fields[0].name, "V");
    qres_file_close(file);
    leave_scratch();
}

static void a_text_that_grew_under_another_name_is_refused(void **state) {
    const char *const paths[] = {".", NULL};
    char text[TEXT_SIZE] = "t,v\n";
    struct qres_dataset *dataset;

    enter_scratch(state);
    for (unsigned i = 0; i < 40; i++) {
        char line[40];

        add_text(text, line,
                 (size_t)snprintf(line, sizeof line,
                                  "2025-06-01 00:%02u:00,%u\n", i, i));
        if (i >= 38) {
            save(i == 38 ? "june.qres" : "today.csv", text);
        }
    }
    assert_int_equal(qres_dataset_open(&dataset, paths, NULL, &error),
                     QRES_E_DATA);
    assert_non_null(strstr(error.text, "today.csv: ./june.qres seems"));
    leave_scratch();
}

static int64_t read_text_at(void *text, uint64_t offset, void *out,
                            size_t size) {
    assert_non_null(text);
    if (size == 0 || offset >= strlen(text)) {
        return 0;
    }
    memcpy(out, (const char *)text + offset, 1);
    return 1;
}

#define REMOTE(name, text)                                                     \
    {                                                                          \
        .path = "m://b/" name, .read = read_text_at, .context = (text),        \
        .listed_in = "m://b"                                                   \
    }

static void the_caller_lists_and_reads_files(void **state) {
    char texts[2][8] = {ONE, TWO};
    const struct qres_input inputs[] = {
        REMOTE("k=y/a.csv", texts[1]),
        REMOTE("k=x/a.csv", texts[0]),
        REMOTE(".old/a.csv", NULL),
        REMOTE("_temporary/a.csv", NULL),
        REMOTE("series/sequence-0", NULL),
        REMOTE("README.md", NULL),
        REMOTE("archive/a/0ld/2025-06-01.qres", NULL),
        REMOTE("archive/a/2025-06-01.qres-tail", NULL),
        {.path = "memory", .bytes = THREE, .size = strlen(THREE)}};
    const struct qres_input segment = REMOTE("series/" SEGMENT, NULL);
    struct qres_dataset_plan plan = {.inputs = inputs, .input_count = 9};
    struct qres_dataset *dataset;

    (void)state;
    assert_int_equal(qres_dataset_open_plan(&dataset, &plan, NULL, &error),
                     QRES_E_DATA);
    assert_non_null(strstr(error.text, "0ld/: a recorder ignores"));
    must(qres_dataset_open_plan(&dataset, &plan,
                                &(struct qres_options){.partial = 1}, &error));
    expect_rows(dataset, NULL, "|1,x|2,y|3,-");
    qres_dataset_close(dataset);
    plan = (struct qres_dataset_plan){.inputs = &segment, .input_count = 1};
    assert_int_equal(qres_dataset_open_plan(&dataset, &plan, NULL, &error),
                     QRES_E_DATA);
    assert_non_null(strstr(error.text, "`qres query`"));
}

static int refuse_b(void *context, const char *name) {
    (void)context;
    return strchr(name, 'b') != NULL;
}

static int delete_b(void *context, uint64_t done, uint64_t total) {
    (void)context;
    (void)done;
    (void)total;
    (void)unlink("b.qres");
    return 0;
}

static void faults_of_plans_and_files(void **state) {
    const struct qres_options deleting = {.progress = delete_b};
    const struct qres_options partial = {.notice = on_notice, .partial = 1};
    const struct qres_input input = {.path = "."};
    struct qres_dataset_plan plan = {
        .inputs = &input, .input_count = 1, .filename = "V"};
    struct qres_dataset *dataset;
    struct stat status;

    enter_scratch(state);
    save("a.qres", ONE);
    save("b.qres", TWO);
    assert_int_equal(qres_dataset_open_plan(&dataset, &plan, NULL, NULL),
                     QRES_E_ARG);
    plan.filename = NULL;
    plan.authorize = refuse_b;
    assert_int_equal(qres_dataset_open_plan(&dataset, &plan, NULL, NULL),
                     QRES_E_CANCEL);
    plan.authorize = NULL;
    assert_int_equal(stat("b.qres", &status), 0);
    assert_int_equal(truncate("b.qres", status.st_size - 1), 0);
    assert_int_equal(qres_dataset_open_plan(&dataset, &plan, NULL, NULL),
                     QRES_E_END);
    must(qres_dataset_open_plan(&dataset, &plan, &partial, &error));
    expect_notice("b.qres: truncated file");
    expect_rows(dataset, NULL, "|1|2");
    qres_dataset_close(dataset);
    must(qres_dataset_open_plan(&dataset, &plan, &deleting, &error));
    expect_rows(dataset, NULL, "|1");
    qres_dataset_close(dataset);
    leave_scratch();
}

int main(void) {
    static struct rows rows;

    ROWS_TABLE(&rows, files_form_the_table, rule_cases);
    ROWS_TABLE(&rows, words_count_as_in_a_joined_file, word_cases);
    ROWS_TEST(&rows, declared_types_apply_where_the_column_is);
    ROWS_TEST(&rows, a_shared_header_changes_no_value);
    ROWS_TEST(&rows, typed_nulls_decide_no_type);
    ROWS_TEST(&rows, keys_and_row_ranges_prune_files);
    ROWS_TEST(&rows, a_text_that_grew_under_another_name_is_refused);
    ROWS_TEST(&rows, the_caller_lists_and_reads_files);
    ROWS_TEST(&rows, faults_of_plans_and_files);
    return rows_run("host_dataset_rules", &rows);
}
