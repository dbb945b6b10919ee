/*
 * stream_command.c: qres stream: telemetry that is silent where it can be.
 *
 * Program: qres.
 */
#include <string.h>

#include "base_platform.h"
#include "choices.h"
#include "interrupt.h"
#include "radio_telemetry.h"
#include "sample_set.h"
#include "stream_simulate.h"
#include "uplink_message.h"

/* The link by itself, for a receiver that gets datagrams. */
static int write_link(const struct telemetry_link *link, const char *path,
                      const struct options *options, struct fault *fault) {
    struct output out = {.fd = -1};
    int result = interrupt_open(&out, path, options->force, fault);

    if (result == QRES_OK) {
        result = telemetry_link_write(link, &out, fault);
    }
    return output_finish(&out, result, fault);
}

static int send_all(struct telemetry_ends *ends,
                    const struct telemetry_link *link,
                    const struct sample_set *set, const struct options *options,
                    struct fault *fault) {
    const struct telemetry_choice choice = choice_of_telemetry(options);
    struct output out = {.fd = -1};
    int result;

    if (strcmp(options->operands[0], "link") == 0) {
        return write_link(link, options->output, options, fault);
    }
    if (options->udp != NULL) {
        result = write_link(link, options->link, options, fault);
        return result == QRES_OK
                   ? telemetry_send_udp(ends, link, set, &choice, fault)
                   : result;
    }
    result = interrupt_open(&out, options->output, options->force, fault);
    if (result == QRES_OK) {
        result = telemetry_send_file(ends, link, set, &out, fault);
    }
    return output_finish(&out, result, fault);
}

static enum exit_code send_stream(const char *path,
                                  const struct options *options) {
    struct telemetry_choice choice = choice_of_telemetry(options);
    struct telemetry_link link = {0};
    struct telemetry_ends ends = {0};
    struct fault fault = {0};
    struct sample_set set;
    const struct sample_choice samples = choice_of_samples(options);
    const char *output = options->udp != NULL ? options->link : options->output;
    int result = sample_set_load(&set, path, &samples, &fault);

    choice.one_way |= options->udp == NULL; /* nobody asks through a pipe */
    if (result == QRES_OK) {
        result = telemetry_link_learn(&link, &set, &choice, &fault);
    }
    if (result == QRES_OK) {
        result = telemetry_ends_open(&ends, &link, &choice, &fault);
    }
    if (result == QRES_OK) {
        result = send_all(&ends, &link, &set, options, &fault);
    }
    telemetry_ends_close(&ends);
    telemetry_link_free(&link);
    sample_set_close(&set);
    return result == QRES_OK
               ? EXIT_CODE_DONE
               : fault_say(&fault, fault.is_output ? output : path);
}

/* What was whole is kept, whatever was wrong with the rest or ended it. */
static int receive_rows(struct telemetry_ends *ends,
                        const struct telemetry_link *link, struct input *in,
                        const struct options *options, struct fault *fault) {
    struct telemetry_choice choice = choice_of_telemetry(options);
    struct output out = {.fd = -1};
    struct fault late = {0};
    int result = interrupt_open(&out, options->output, options->force, fault);

    if (result == QRES_OK) {
        choice.stop = platform_catch_interrupts();
        in->stop = choice.stop;
        result = options->udp != NULL
                     ? telemetry_receive_udp(ends, link, &choice, &out, fault)
                     : telemetry_receive_file(ends, link, in, &out, fault);
        if (result == QRES_E_END && platform_was_interrupted()) {
            *fault = late;
            result = QRES_OK; /* a frame was on its way */
        }
        if (!fault->is_output && output_commit(&out, &late) != QRES_OK) {
            *fault = late;
            result = late.result;
        }
    }
    output_close(&out);
    return result;
}

static enum exit_code receive_stream(const char *path,
                                     const struct options *options) {
    const struct telemetry_choice choice = choice_of_telemetry(options);
    struct telemetry_link link = {0};
    struct telemetry_ends ends = {0};
    struct fault fault = {0};
    struct input in;
    int result = input_open(&in, path, &fault);

    if (result == QRES_OK) {
        result = telemetry_link_take(&link, &in, &fault);
        if (result == QRES_OK) {
            result = telemetry_ends_open(&ends, &link, &choice, &fault);
        }
        if (result == QRES_OK) {
            result = receive_rows(&ends, &link, &in, options, &fault);
        }
        input_close(&in);
    }
    telemetry_ends_close(&ends);
    telemetry_link_free(&link);
    return result == QRES_OK
               ? EXIT_CODE_DONE
               : fault_say(&fault, fault.is_output ? options->output : path);
}

static bool is_device_valid(const char *name) {
    return uplink_device_is_valid(qres_cell_of(name));
}

enum exit_code run_stream(const struct options *options) {
    const char *action = options->operands[0];
    const char *path = options->operands[1];

    if (options->device != NULL &&
        (strcmp(action, "send") != 0 || options->udp == NULL)) {
        return say_usage("stream", "--device applies only to send with --udp");
    }
    if (options->device != NULL && !is_device_valid(options->device)) {
        return say_usage("stream",
                         "invalid --device value '%.80s': expected 1 to 64 "
                         "printable ASCII characters without a space",
                         options->device);
    }
    if (strcmp(action, "link") == 0) {
        return options->output != NULL
                   ? send_stream(path, options)
                   : say_usage(
                         "stream",
                         "stream link requires an output file; use -o OUT");
    }
    if (strcmp(action, "simulate") == 0) {
        return stream_simulate(path, options);
    }
    if (strcmp(action, "send") != 0 && strcmp(action, "receive") != 0) {
        return say_usage(
            "stream",
            "unknown action '%s': expected send, receive, simulate or link",
            action);
    }
    if (strcmp(action, "receive") == 0) {
        return options->output != NULL
                   ? receive_stream(path, options)
                   : say_usage(
                         "stream",
                         "stream receive requires an output file; use -o OUT");
    }
    if (options->udp != NULL ? options->link == NULL
                             : options->output == NULL) {
        return say_usage("stream", "stream send requires either -o OUT, or "
                                   "both --udp HOST:PORT and --link FILE, "
                                   "where it writes the receiver's settings");
    }
    return send_stream(path, options);
}
