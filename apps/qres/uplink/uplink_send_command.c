/*
 * uplink_send_command.c: `qres uplink send FILE` simulates a sensor.
 *
 * Program: qres.
 */
#include <inttypes.h>
#include <poll.h>
#include <stdio.h>
#include <string.h>

#include "radio_telemetry.h"
#include "uplink_actions.h"
#include "uplink_arguments.h"
#include "wall_clock.h"

#define DATAGRAM_GAP_MS 2 /* so that the receiver's socket does not overflow */

enum uplink_output {
    OUTPUT_LINE,
    OUTPUT_TTN,
    OUTPUT_CHIRPSTACK,
    OUTPUT_ENVELOPE
};

struct frame_output {
    struct qres_cell device;
    enum uplink_message_format format;
    const char *address; /* NULL: standard output */
    struct udp_peer peer;
    double pace_ms;
    int64_t start_ms;
    struct qres_buffer message;
};

static void wait_for_tick(const struct frame_output *output, uint64_t tick) {
    int64_t due_ms =
        output->start_ms + (int64_t)(output->pace_ms * (double)(tick - 1));
    int64_t rest_ms;

    while ((rest_ms = due_ms - (int64_t)monotonic_ms()) > 0) {
        (void)poll(NULL, 0, (int)(rest_ms < 1000 ? rest_ms : 1000));
    }
}

static int send_datagram(struct frame_output *output) {
    uint8_t ignored[UDP_DATAGRAM];

    udp_peer_send(&output->peer, output->message.data, output->message.size);
    (void)udp_peer_hear(&output->peer,
                        (int64_t)monotonic_ms() + DATAGRAM_GAP_MS, ignored);
    return QRES_OK;
}

static int deliver_frame(void *context, struct qres_cell bytes, int64_t time_ns,
                         uint64_t tick) {
    struct frame_output *output = context;
    const struct uplink_frame frame = {
        .device = output->device, .bytes = bytes, .time_ns = time_ns};
    int result;

    output->message.size = 0;
    result = uplink_message_write(&frame, output->format, &output->message);
    if (result != QRES_OK) {
        return result;
    }
    wait_for_tick(output, tick);
    if (output->address != NULL) {
        return send_datagram(output);
    }
    (void)printf("%.*s\n", (int)output->message.size, output->message.data);
    if (output->pace_ms > 0) {
        (void)fflush(stdout);
    }
    return ferror(stdout) == 0 ? QRES_OK : QRES_E_CANCEL;
}

static enum exit_code open_output(const struct options *options,
                                  int64_t period_ns,
                                  struct frame_output *output) {
    const struct uplink_options *uplink = &options->uplink;
    const char *device = uplink->device != NULL ? uplink->device : "sensor";
    const enum uplink_message_format formats[] = {
        [OUTPUT_LINE] = UPLINK_FORMAT_TIMED_LINE,
        [OUTPUT_TTN] = UPLINK_FORMAT_TTN,
        [OUTPUT_CHIRPSTACK] = UPLINK_FORMAT_CHIRPSTACK,
        [OUTPUT_ENVELOPE] =
            options->udp != NULL ? UPLINK_FORMAT_DATAGRAM : UPLINK_FORMAT_LINE};
    struct fault fault = {0};

    output->device = qres_cell_of(device);
    if (!uplink_device_is_valid(output->device)) {
        return say_usage("uplink",
                         "invalid --device value '%s': expected 1 to 64 "
                         "printable ASCII characters without a space",
                         device);
    }
    output->format = formats[uplink->format];
    if (uplink->pace != OPTION_NOT_GIVEN) {
        output->pace_ms = uplink->pace;
    } else if (uplink->format == OUTPUT_ENVELOPE) {
        /* The receiver takes the time of these frames from its own clock. */
        output->pace_ms = (double)period_ns / 1e6;
    }
    output->address = options->udp;
    if (options->udp != NULL &&
        udp_peer_open(&output->peer, options->udp, &fault) != QRES_OK) {
        return fault_say(&fault, options->udp);
    }
    output->start_ms = (int64_t)monotonic_ms();
    return EXIT_CODE_DONE;
}

static void say_counts(const struct planner_sensor_counts *counts) {
    say("sent %" PRIu64 " rows in %" PRIu64 " frames (%" PRIu64
        " bytes); the link lost %" PRIu64,
        counts->rows, counts->frames, counts->bytes, counts->lost_frames);
    if (counts->rounded_values != 0) {
        say("values rounded to the schema's steps: %zu",
            counts->rounded_values);
    }
    if (counts->missing_values != 0) {
        say("cells without a number that were sent as missing: %zu",
            counts->missing_values);
    }
    if (counts->excess_values != 0) {
        say("values too large for 32 bits that were sent as missing: %zu",
            counts->excess_values);
    }
    if (counts->filled_rows != 0) {
        say("rows of missing values added for gaps in the timestamps: %" PRIu64,
            counts->filled_rows);
    }
    if (counts->reboots != 0) {
        say("reboots where the timestamps jump or do not advance: %" PRIu64,
            counts->reboots);
    }
}

static enum exit_code run_sensor(const struct options *options,
                                 const struct planner_sensor *sensor,
                                 const struct planner_table *table) {
    const struct frame_output *output = sensor->context;
    struct planner_sensor_counts counts;
    struct fault fault = {0};
    int result = planner_sensor_run(sensor, table, &counts, &fault);

    if (result == QRES_E_CANCEL) {
        return EXIT_CODE_IO; /* main() reports the error of standard output */
    }
    if (result != QRES_OK) {
        return uplink_say_fault(options, &fault);
    }
    if (!options->quiet) {
        say_counts(&counts);
    }
    if (output->peer.is_refused) {
        say("no receiver at --udp %s, so frames were lost; start qresd first",
            options->udp);
        return EXIT_CODE_IO;
    }
    if (counts.overflow_rows != 0) {
        say("rows dropped because the radio cannot keep up at SF%u: %" PRIu64
            "; " UPLINK_LOAD_ADVICE,
            sensor->firmware.busy_factor, counts.overflow_rows);
    }
    if (counts.dropped_rows != 0) {
        say("rows dropped because they exceed the largest frame: %" PRIu64
            "; send fewer columns, or give them priors",
            counts.dropped_rows);
    }
    return counts.dropped_rows + counts.overflow_rows != 0 ? EXIT_CODE_NO
                                                           : EXIT_CODE_DONE;
}

enum exit_code run_uplink_send(const struct options *options) {
    struct uplink_schema schema;
    struct planner_table table = {0};
    struct frame_output output = {0};
    struct planner_sensor sensor = {
        .schema = &schema,
        .now_ns = wall_clock_ns() / SERIES_SECOND_NS * SERIES_SECOND_NS,
        .deliver = deliver_frame,
        .context = &output};
    struct fault fault = {0};
    double loss = 0;
    enum exit_code code = uplink_argument_schema(options, &schema);

    if (code == EXIT_CODE_DONE) {
        code = uplink_argument_loss(options, &loss);
    }
    if (code == EXIT_CODE_DONE) {
        code = uplink_argument_firmware(options, PLANNER_NO_REGION, &schema,
                                        schema.column_count, &sensor.firmware);
    }
    if (code == EXIT_CODE_DONE &&
        planner_bounds_parse(options->bound, &schema, &sensor.firmware,
                             &fault) != QRES_OK) {
        code = say_usage("uplink", "%s", fault.reason);
    }
    if (code == EXIT_CODE_DONE) {
        code = uplink_argument_table(options, &schema, &table);
    }
    if (code == EXIT_CODE_DONE) {
        code = open_output(options, schema.period_ns, &output);
    }
    if (sensor.firmware.rates != 0) {
        struct planner_firmware *firmware = &sensor.firmware;

        firmware->busy_factor =
            planner_region_factor(options->uplink.region, firmware->payload);
        firmware->ring =
            firmware->ring != 0 ? firmware->ring : PLANNER_DEFAULT_RING;
    }
    if (code == EXIT_CODE_DONE) {
        uplink_say_silence(&schema, sensor.firmware);
        planner_link_init(&sensor.link, loss, options->uplink.burst,
                          options->seed);
        code = run_sensor(options, &sensor, &table);
    }
    udp_peer_close(&output.peer);
    qres_buffer_free(&output.message);
    planner_table_free(&table);
    return code;
}
