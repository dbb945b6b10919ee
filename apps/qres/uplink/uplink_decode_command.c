/*
 * uplink_decode_command.c: `qres uplink decode` prints captured frames as CSV.
 *
 * Program: qres.
 */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "archive_query.h"
#include "format_table.h"
#include "uplink_actions.h"
#include "uplink_arguments.h"
#include "wall_clock.h"

#define PROBLEM_SHOWN_MAX 10
#define NOTICE_SHOWN_MAX  100

struct decoding {
    const char *name; /* of the input */
    uint64_t problem_count;
    uint64_t notice_count;
    struct qres_buffer cell;
};

static void say_problem(void *context, uint64_t line, const char *reason) {
    struct decoding *decoding = context;

    if (decoding->problem_count++ < PROBLEM_SHOWN_MAX) {
        say("%s: line %" PRIu64 ": %s", decoding->name, line, reason);
    }
}

static void say_notice(void *context, const char *text) {
    struct decoding *decoding = context;

    if (decoding->notice_count++ < NOTICE_SHOWN_MAX) {
        say("%s", text);
    }
}

static int print_row(struct decoding *decoding, const struct planner_row *row,
                     size_t column_count) {
    char text[BATCH_TEXT_SIZE];
    int result;

    decoding->cell.size = 0;
    result = csv_put_string(&decoding->cell, (const uint8_t *)row->device,
                            strlen(row->device));
    if (result != QRES_OK) {
        return result;
    }
    (void)printf("%.*s,%.*s", (int)query_print_time(row->time_ns, 0, text),
                 text, (int)decoding->cell.size, decoding->cell.data);
    for (size_t i = 0; i < column_count; i++) {
        const struct series_value *value = &row->values[i];
        size_t size =
            value->type != SERIES_NULL ? query_print_value(value, text) : 0;

        (void)printf(",%.*s", (int)size, text);
    }
    (void)printf("\n");
    return QRES_OK;
}

static int print_decoded_rows(struct decoding *decoding,
                              const struct planner_capture *capture) {
    const struct uplink_schema *schema = capture->schema;
    int result = QRES_OK;

    (void)printf("time,device");
    for (size_t i = 0; i < schema->column_count; i++) {
        if (!uplink_is_clock(schema, i)) {
            (void)printf(",%s", schema->columns[i].name);
        }
    }
    (void)printf("\n");
    for (size_t i = 0; i < capture->row_count && result == QRES_OK; i++) {
        result = print_row(decoding, planner_capture_row(capture, i),
                           schema->column_count - schema->has_clock);
    }
    (void)fflush(stdout); /* before the summary; main() checks */
    return result;
}

/* Returns whether all frames of the device were used. */
static bool say_device(const struct uplink_device_stats *stats, uint8_t check,
                       bool is_quiet) {
    int size = (int)stats->device.size;

    if (!is_quiet) {
        say("%.*s: rows: %" PRIu64 " received, %" PRIu64 " repaired, %" PRIu64
            " lost; frames: %" PRIu64 ", duplicates: %" PRIu64
            ", boots: %" PRIu64,
            size, stats->device.text, stats->received_rows,
            stats->repaired_rows, stats->lost_rows, stats->frames,
            stats->duplicate_frames, stats->boots);
    }
    if (stats->dropped_rows != 0) {
        say("%.*s: rows that the sensor dropped: %" PRIu64, size,
            stats->device.text, stats->dropped_rows);
    }
    if (stats->piece_count != 0 && stats->boots == 0) {
        say("%.*s: pieces that complete no frame: %zu; capture more frames",
            size, stats->device.text, stats->piece_count);
    }
    if (stats->waiting_frames != 0) {
        say("%.*s: frames of another schema: %zu (check byte 0x%02x; --schema "
            "has 0x%02x); pass exactly the text in the firmware",
            size, stats->device.text, stats->waiting_frames,
            stats->waiting_check, check);
    }
    if (stats->held_frames != 0) {
        say("%.*s: frames whose position no other frame confirms: %zu; capture "
            "more frames",
            size, stats->device.text, stats->held_frames);
    }
    return stats->waiting_frames == 0 && stats->held_frames == 0 &&
           (stats->piece_count == 0 || stats->boots != 0);
}

static enum exit_code say_summary(const struct decoding *decoding,
                                  const struct planner_capture *capture,
                                  bool is_quiet) {
    size_t count = uplink_receiver_device_count(capture->receiver);
    bool is_complete = decoding->problem_count == 0 && count != 0;

    if (decoding->problem_count > PROBLEM_SHOWN_MAX) {
        say("%s: further problems that are not shown: %" PRIu64, decoding->name,
            decoding->problem_count - PROBLEM_SHOWN_MAX);
    }
    if (decoding->notice_count > NOTICE_SHOWN_MAX) {
        say("%s: further messages about devices that are not shown: %" PRIu64,
            decoding->name, decoding->notice_count - NOTICE_SHOWN_MAX);
    }
    for (size_t i = 0; i < count; i++) {
        struct uplink_device_stats stats =
            uplink_receiver_stats(capture->receiver, i);

        is_complete =
            say_device(&stats, capture->schema->check, is_quiet) && is_complete;
    }
    if (count == 0) {
        say("%s: no frames found; expected JSON uplink events or lines of the "
            "form [TIME] DEVICE HEX",
            decoding->name);
    }
    if (capture->timeless_count != 0 && !is_quiet) {
        say("frames without a time of arrival: %" PRIu64
            "; the times of their rows count back from now",
            capture->timeless_count);
    }
    return is_complete ? EXIT_CODE_DONE : EXIT_CODE_NO;
}

enum exit_code run_uplink_decode(const struct options *options) {
    const char *path = options->operand_count > 1 ? options->operands[1] : "-";
    struct decoding decoding = {
        .name = strcmp(path, "-") == 0 ? "standard input" : path};
    struct uplink_schema schema;
    struct planner_capture capture = {
        .schema = &schema,
        .options = {wall_clock_ns() / SERIES_SECOND_NS * SERIES_SECOND_NS,
                    options->uplink.port},
        .report = say_problem,
        .notice = say_notice,
        .context = &decoding};
    struct fault fault = {0};
    enum exit_code code = uplink_argument_schema(options, &schema);

    if (code != EXIT_CODE_DONE) {
        return code;
    }
    if (options->operand_count > 2) {
        return say_usage("uplink",
                         "decode accepts one FILE; combine several with cat");
    }
    if (planner_capture_read(&capture, path, &fault) == QRES_OK &&
        fault_code(&fault, print_decoded_rows(&decoding, &capture)) ==
            QRES_OK) {
        code = say_summary(&decoding, &capture, options->quiet);
    } else {
        code = fault_say(&fault, decoding.name);
    }
    planner_capture_free(&capture);
    qres_buffer_free(&decoding.cell);
    return code;
}
