/*
 * choices.c: from struct options to those of host.
 *
 * Program: qres.
 */
#include "choices.h"

#include "format_table.h"
#include "say_counts.h"

struct input_choice choice_of_input(const struct options *options) {
    return (struct input_choice){options->type, options->channels,
                                 options->header, options->skip,
                                 options->encoding};
}

struct qres_options choice_of_table(const struct options *options) {
    return (struct qres_options){
        .notice = options->partial && !options->quiet ? say_unconverted : NULL,
        .time = options->time,
        .time_format = options->time_format,
        .hints = &options->hints,
        .partial = options->partial};
}

struct qres_options choice_of_reading(const struct options *options) {
    struct qres_options reading = choice_of_table(options);

    reading.notice = options->quiet ? NULL : say_unconverted;
    return reading;
}

struct sample_choice choice_of_samples(const struct options *options) {
    return (struct sample_choice){options->type, options->channels,
                                  options->view, choice_of_table(options)};
}

struct packet_choice choice_of_packets(const struct options *options) {
    return (struct packet_choice){options->packet_rows, options->learn,
                                  options->level};
}

struct telemetry_choice choice_of_telemetry(const struct options *options) {
    return (struct telemetry_choice){.learn = options->learn,
                                     .bound = options->bound,
                                     .period = options->period,
                                     .gene = options->gene,
                                     .store = options->store,
                                     .udp = options->udp,
                                     .device = options->device,
                                     .heartbeat = options->heartbeat,
                                     .wait = options->wait,
                                     .pace = options->pace,
                                     .one_way = options->one_way,
                                     .no_install = options->no_install};
}

enum qres_form choice_of_form_or(const struct options *options,
                                 enum qres_form otherwise) {
    enum qres_form named = options->output != NULL
                               ? format_form_of_path(options->output)
                               : QRES_ORIGINAL;

    if (options->csv || options->npy || options->jsonl) {
        return options->npy ? QRES_NPY : options->jsonl ? QRES_JSONL : QRES_CSV;
    }
    return named != QRES_ORIGINAL ? named : otherwise;
}

enum qres_form choice_of_form(const struct options *options) {
    return choice_of_form_or(options, QRES_CSV);
}

enum exit_code choice_of_prior(struct prior_file *file, const char *path) {
    struct fault fault = {0};
    struct prior_file unused;

    return prior_file_load(file != NULL ? file : &unused, path, &fault) ==
                   QRES_OK
               ? EXIT_CODE_DONE
               : fault_say(&fault, path);
}
