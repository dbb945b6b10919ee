/*
 * record_client.c: compares a recorded schema with inference, for one table.
 *
 * Usage: record_client OUT GROUP THREADS BOUND TIME FORMAT FILE...; "-" leaves
 * BOUND, TIME or FORMAT unset. Compresses the first file with a schema record,
 * however small it is, and appends the others. After each file it writes OUT,
 * verifies it, and requires the same output with and without the record. Prints
 * one word per file. For recorded_schemas.py.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "append_job.h"
#include "compress_job.h"
#include "fault.h"
#include "file_container_private.h"
#include "qres-files.h"
#include "thread_pool.h"

static void insist(bool holds, const char *problem) {
    if (!holds) {
        printf("%s\n", problem);
        exit(1);
    }
}

static int collect(void *context, const void *bytes, size_t size) {
    return qres_buffer_put(context, bytes, size);
}

static void collect_text(struct qres_buffer *out, const char *text) {
    text = text != NULL ? text : "(none)";
    insist(collect(out, text, strlen(text) + 1) == QRES_OK, "out of memory");
}

static void collect_export(struct qres_buffer *out,
                           const struct qres_file *file, enum qres_form form,
                           const char *start) {
    struct qres_counts counts;
    const struct qres_selection selection = {.start = start, .counts = &counts};
    struct qres_error error = {0};

    (void)qres_file_export(file, &selection, form, collect, out, &error);
    collect_text(out, error.text);
    collect_text(out, counts.time_name);
    collect_text(out, counts.time_format);
    collect_text(out, counts.other_format);
}

/* Everything that depends on the schema. */
static struct qres_buffer observe(const struct qres_buffer *bytes) {
    const struct qres_options options = {.bytes = bytes->data,
                                         .size = bytes->size};
    struct qres_buffer out = {0};
    const struct qres_info *info;
    struct qres_file *file;

    insist(qres_open(&file, NULL, &options, NULL) == QRES_OK, "cannot open");
    collect_export(&out, file, QRES_JSONL, NULL);
    collect_export(&out, file, QRES_NPY, NULL);
    collect_export(&out, file, QRES_CSV, "2025-04-01 00:00");
    info = qres_file_info(file);
    for (uint64_t i = 0; i < info->field_count; i++) {
        const struct qres_field *field = &info->fields[i];
        const char kind[] = {(char)('a' + field->kind), '\0'};

        collect_text(&out, kind);
        collect_text(&out, field->unit);
        collect_text(&out, field->zone);
    }
    qres_file_close(file);
    return out;
}

/* Removes the chunk before END if it is META; false if it is not. */
static bool strip_record(struct qres_buffer *file) {
    size_t end = file->size - QRES_END_SIZE;
    struct qres_chunk_view view = {0};

    for (size_t at = QRES_MAGIC_SIZE; at < end; at += view.size) {
        insist(qres_chunk_unpack(file->data + at, end - at, FILE_CHUNK_MAX,
                                 &view) == QRES_OK,
               "damaged chunk");
    }
    if (view.type != QRES_CHUNK_META || view.payload[0] != 's') {
        return false;
    }
    memmove(file->data + end - view.size, file->data + end, QRES_END_SIZE);
    file->size -= view.size;
    return true;
}

static void note_open_dates(void *context, const struct qres_error *notice) {
    *(bool *)context |= strstr(notice->text, "its dates match both") != NULL;
}

/* Of the row time: the column `time`, or by default the detected one. */
static bool is_time_open(const struct qres_buffer *bytes, const char *time) {
    bool is_open = false;
    const struct qres_options options = {.bytes = bytes->data,
                                         .size = bytes->size,
                                         .time = time,
                                         .notice = note_open_dates,
                                         .context = &is_open};
    struct qres_buffer text = {0};
    struct qres_file *file;

    if (qres_open(&file, NULL, &options, NULL) == QRES_OK) {
        (void)qres_file_export(file, NULL, QRES_NPY, collect, &text, NULL);
        qres_file_close(file);
    }
    qres_buffer_free(&text);
    return is_open;
}

/* A record cannot tell that a column is text because its dates are open. */
static bool has_open_dates(const struct qres_buffer *bytes) {
    const struct qres_options options = {.bytes = bytes->data,
                                         .size = bytes->size};
    bool is_open = is_time_open(bytes, NULL);
    const struct qres_info *info;
    struct qres_file *file;

    insist(qres_open(&file, NULL, &options, NULL) == QRES_OK, "cannot open");
    info = qres_file_info(file);
    for (uint64_t i = 0; i < info->field_count && !is_open; i++) {
        is_open = info->fields[i].kind == QRES_TEXT &&
                  is_time_open(bytes, info->fields[i].name);
    }
    qres_file_close(file);
    return is_open;
}

static const char *compare(const struct qres_buffer *file, const char *path) {
    const struct qres_options options = {.bytes = file->data,
                                         .size = file->size};
    struct qres_buffer stripped = {0};
    struct qres_checked checked;
    struct qres_error error = {0};
    FILE *out = fopen(path, "wb");
    bool is_recorded;

    insist(out != NULL && fwrite(file->data, file->size, 1, out) == 1 &&
               fclose(out) == 0 &&
               collect(&stripped, file->data, file->size) == QRES_OK,
           "cannot write");
    insist(qres_verify(NULL, &options, &checked, &error) == QRES_OK,
           error.text);
    is_recorded = strip_record(&stripped);
    if (is_recorded) {
        struct qres_buffer recorded = observe(file);
        struct qres_buffer inferred = observe(&stripped);

        insist(recorded.size == inferred.size &&
                   memcmp(recorded.data, inferred.data, recorded.size) == 0,
               "the output differs without the record");
        qres_buffer_free(&recorded);
        qres_buffer_free(&inferred);
    }
    qres_buffer_free(&stripped);
    if (is_recorded) {
        return "recorded";
    }
    return has_open_dates(file) ? "ambiguous" : "inferred";
}

/* Adds the chunks for one input to `file`; false if the input is refused. */
static bool add_input(struct qres_buffer *file, const struct pack_job *wish,
                      const char *path) {
    const struct input_choice choice = {0};
    struct compress_job job = {.pack = *wish};
    struct append_job append = {0};
    struct pack_counts counts;
    struct fault fault = {0};
    struct input before;
    struct input in;
    struct output out;
    bool is_added;

    insist(input_open(&in, path, &fault) == QRES_OK, fault.reason);
    input_memory(&before, file->data, file->size);
    output_memory(&out);
    job.pack.in = &in;
    job.pack.out = &out;
    is_added =
        file->size == 0
            ? compress_job_open(&job, &choice, &fault) == QRES_OK &&
                  pack(&job.pack, &counts, &fault) == QRES_OK
            : append_job_open(&append, &before, NULL, &fault) == QRES_OK &&
                  append_job_pack(&append, &job.pack, 0, 0, &counts, &fault) ==
                      QRES_OK;
    append_job_close(&append);
    compress_job_close(&job);
    insist(!is_added || collect(file, out.memory, (size_t)out.size) == QRES_OK,
           "out of memory");
    output_close(&out);
    input_close(&in);
    return is_added;
}

static const char *optional(const char *argument) {
    return strcmp(argument, "-") != 0 ? argument : NULL;
}

int main(int count, char **arguments) {
    struct pack_job wish = {.format = QRES_FORMAT_NEWEST, .record_min = 1};
    struct qres_threads *threads = NULL;
    struct qres_buffer file = {0};

    insist(count > 7, "too few arguments");
    wish.group = (uint32_t)strtoul(arguments[2], NULL, 10);
    if (strcmp(arguments[3], "2") == 0) {
        insist(qres_threads_open(&threads, 2) == QRES_OK, "no threads");
    }
    wish.crew = qres_threads_crew(threads);
    wish.choice.absolute = optional(arguments[4]);
    wish.time.columns = optional(arguments[5]);
    wish.time.format = optional(arguments[6]);
    for (int i = 7; i < count; i++) {
        if (!add_input(&file, &wish, arguments[i])) {
            printf("refused\n");
            break;
        }
        printf("%s\n", compare(&file, arguments[1]));
        memset(&wish.choice, 0, sizeof wish.choice);
        memset(&wish.time, 0, sizeof wish.time);
    }
    qres_buffer_free(&file);
    qres_threads_close(threads);
    return 0;
}
