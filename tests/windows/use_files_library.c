/*
 * use_files_library.c: calls the main functions of libqres-files.
 *
 * Tests: the DLL reads, writes and appends as the Linux library does.
 * Usage: use_files_library released/0.3/stored EMPTY_DIRECTORY
 */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <qres-files.h>
#include <qres-sensors.h>

static struct qres_error error;
#define CHECK(what)                                                            \
    ((what) ? (void)0                                                          \
            : (printf("line %d: %s: %s\n", __LINE__, #what, error.text),       \
               exit(1)))
#define GOOD(call) CHECK((call) == QRES_OK)

/* As Arrow's C stream interface lays it out; only its end is used here. */
struct ArrowArrayStream {
    void (*calls[3])(void);
    void (*release)(struct ArrowArrayStream *);
    void *private_data;
};

struct bytes {
    char data[200000];
    size_t size;
};
static struct bytes original, packed, back;
static int failures;

static const char *path(const char *folder, const char *name) {
    static char paths[4][4096];
    static unsigned turn;
    char *out = paths[turn++ % 4];

    CHECK(snprintf(out, sizeof paths[0], "%s/%s", folder, name) < 4096);
    return out;
}

static int gather(void *context, const void *bytes, size_t size) {
    struct bytes *to = context;

    CHECK(size <= sizeof to->data - to->size);
    memcpy(to->data + to->size, bytes, size);
    to->size += size;
    return 0;
}

static int64_t lend(void *context, uint64_t offset, void *out, size_t size) {
    const struct bytes *from = context;

    if (offset >= from->size) {
        return 0;
    }
    size = size < from->size - offset ? size : (size_t)(from->size - offset);
    memcpy(out, from->data + offset, size);
    return (int64_t)size;
}

static void note_failure(void *context, const struct qres_failure *what) {
    (void)context;
    failures += what->code != QRES_OK;
}

/* One day of one column, in hundredths of a degree. */
static int64_t read_day(const struct qres_file *file) {
    const char *names[] = {"Date Time", "T (degC)", NULL};
    struct qres_counts counts = {0};
    struct qres_selection day = {.names = names,
                                 .start = "2016-01-25",
                                 .stop = "2016-01-26",
                                 .batch_rows = 100,
                                 .counts = &counts};
    struct qres_rows *rows;
    const struct qres_batch *batch;
    int64_t sum = 0;
    int64_t next_s = 1453680000;

    GOOD(qres_file_read(file, &day, &rows, &error));
    do {
        GOOD(qres_rows_next(rows, &batch, &error));
        for (uint64_t i = 0; i < batch->row_count; i++, next_s += 600) {
            double value = ((const double *)batch->cells[1].values)[i];

            CHECK(((const int64_t *)batch->cells[0].values)[i] ==
                  next_s * 1000000000);
            sum += (int64_t)(value * 100 + (value < 0 ? -0.5 : 0.5));
        }
    } while (batch->row_count != 0);
    qres_rows_close(rows);
    CHECK(counts.rows == 144);
    return sum;
}

static int64_t read_stored(const char *here) {
    const char *name = path(here, "files/jena.csv-3.qres");
    const struct qres_options told = {.failure = note_failure};
    const struct qres_details *details;
    const struct qres_info *info;
    struct ArrowArrayStream stream;
    struct qres_checked checked;
    struct qres_file *file;
    int64_t sum;

    GOOD(qres_verify(name, NULL, &checked, &error));
    CHECK(checked.row_count == 1200 && checked.fault_count == 0);
    GOOD(qres_open(&file, name, NULL, &error));
    info = qres_file_info(file);
    CHECK(info->field_count == 15 && info->fields[0].kind == QRES_TIME);
    CHECK(strcmp(info->fields[2].name, "T (degC)") == 0);
    GOOD(qres_file_details(file, &details, &error));
    CHECK(details->row_count == 1200 && details->is_complete);
    CHECK(strcmp(details->origin, "csv") == 0 && details->time_count == 1);
    CHECK(strcmp(details->columns[2].meaning, "real") == 0);
    GOOD(qres_file_arrow(file, NULL, &stream, &error));
    stream.release(&stream);
    GOOD(qres_file_export(file, NULL, QRES_ORIGINAL, gather, &original, NULL));
    sum = read_day(file);
    qres_file_close(file);

    name = path(here, "files/cut.qres");
    CHECK(qres_verify(name, &told, &checked, &error) != QRES_OK);
    CHECK(error.code != QRES_OK && failures > 0 && checked.fault_count > 0);
    CHECK(qres_open(&file, path(here, "none"), NULL, &error) == QRES_E_FOUND);
    return sum;
}

/* From memory to a function, and back through another. */
static void compress_in_memory(int64_t sum) {
    const struct qres_options text = {
        .bytes = original.data, .size = original.size, .context = &packed};
    struct qres_options calls = {
        .read = lend, .context = &packed, .only_qres = 1};
    const struct qres_compression how = {.level = "edge", .write = gather};
    struct qres_compressed made;
    struct qres_file *file;

    GOOD(qres_compress_file("jena.csv", NULL, &how, &text, &made, &error));
    CHECK(made.row_count == 1200 && made.size == packed.size);
    calls.size = packed.size;
    GOOD(qres_open(&file, "jena.qres", &calls, &error));
    GOOD(qres_file_export(file, NULL, QRES_ORIGINAL, gather, &back, &error));
    CHECK(back.size == original.size);
    CHECK(memcmp(back.data, original.data, back.size) == 0);
    CHECK(read_day(file) == sum);
    qres_file_close(file);
}

/* A logger that stops without finishing, and one that goes on. */
static uint64_t record(const char *work) {
    static const char more[] = "2025-06-01T00:00:03Z,9.5,late\n";
    static const int64_t times[] = {1748736000000000000, 1748736001000000000,
                                    1748736002000000000};
    static const double values[] = {21.5, 0, -3.25};
    static const int64_t offsets[] = {0, 5, 7, 11};
    static const uint8_t present[] = {5};
    const struct qres_field fields[] = {
        {.name = "time", .kind = QRES_TIME, .zone = "UTC"},
        {.name = "temp", .kind = QRES_F64},
        {.name = "say", .kind = QRES_TEXT}};
    const struct qres_cells cells[] = {
        {.values = times},
        {.values = values, .present = present},
        {.values = "00123oka,\"b", .offsets = offsets}};
    struct qres_plan plan = {
        .fields = fields, .field_count = 3, .mode = QRES_APPEND};
    const struct qres_selection all = {.batch_rows = UINT64_MAX};
    const char *name = path(work, "log.qres");
    const struct qres_batch *batch;
    struct qres_appender *log;
    struct qres_file *file;
    struct qres_rows *rows;
    uint64_t count;

    GOOD(qres_appender_open(&log, name, &plan, NULL, &error));
    GOOD(qres_appender_push(log, cells, 3, &error));
    GOOD(qres_appender_sync(log, &error));
    qres_appender_close(log);
    plan = (struct qres_plan){.mode = QRES_APPEND};
    GOOD(qres_appender_open(&log, name, &plan, NULL, &error));
    GOOD(qres_appender_text(log, more, sizeof more - 1, &error));
    GOOD(qres_appender_finish(log, &error));
    qres_appender_close(log);

    plan = (struct qres_plan){.mode = QRES_NEW, .level = "fast"};
    CHECK(qres_appender_open(&log, name, &plan, NULL, &error) != QRES_OK);
    GOOD(qres_open(&file, name, NULL, &error));
    name = path(work, "copy.qres");
    GOOD(qres_appender_open(&log, name, &plan, NULL, &error));
    GOOD(qres_appender_file(log, file, NULL, &error));
    GOOD(qres_appender_finish(log, &error));
    qres_appender_close(log);
    qres_file_close(file);

    GOOD(qres_open(&file, name, NULL, &error));
    GOOD(qres_file_read(file, &all, &rows, &error));
    qres_file_close(file); /* rows live on */
    GOOD(qres_rows_next(rows, &batch, &error));
    count = batch->row_count;
    CHECK(memcmp(batch->cells[0].values, times, sizeof times) == 0);
    CHECK((batch->cells[1].present[0] & 15) == 13);
    CHECK(((const double *)batch->cells[1].values)[2] == -3.25);
    CHECK(memcmp(batch->cells[2].values, "00123oka,\"blate", 15) == 0);
    qres_rows_close(rows);
    return count;
}

static uint64_t compare_sensors(const char *here) {
    const char *paths[] = {path(here, "files/stations.csv-3.qres")};
    const int64_t noon_s = 1458475200;
    const struct qres_sensors_found *found;
    struct qres_expected said;
    struct qres_sensors *sensors;
    uint64_t count;
    int is_found = 0;

    GOOD(qres_sensors_open(&sensors, paths, 1, NULL, &error));
    found = qres_sensors_info(sensors);
    for (uint64_t i = 0; i < found->event_count; i++) {
        is_found |= strcmp(found->events[i].column, "Dongsi") == 0 &&
                    found->events[i].trouble == QRES_TROUBLE_SUSPECT &&
                    found->events[i].to_s == QRES_LASTS;
    }
    GOOD(qres_sensors_expect(sensors, 1, &noon_s, 1, &said));
    CHECK(is_found && said.low < said.value && said.value < said.high);
    count = found->column_count;
    qres_sensors_close(sensors);
    return count;
}

int main(int count, char **words) {
    int64_t sum;

    CHECK(count == 3);
    sum = read_stored(words[1]);
    compress_in_memory(sum);
    printf("day %" PRId64 ", text %zu, rows %" PRIu64 ", sensors %" PRIu64 "\n",
           sum, original.size, record(words[2]), compare_sensors(words[1]));
    return 0;
}
