/*
 * packets_command.c: qres packets: rows as packets of a link, and back.
 *
 * Program: qres.
 */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base_json.h"
#include "choices.h"
#include "interrupt.h"
#include "options.h"
#include "radio_telemetry.h"
#include "sample_set.h"
#include "visible.h"

static void report(const struct packet_link *own,
                   const struct packet_counts *counts,
                   const struct options *options, const char *path,
                   const char *out) {
    uint64_t raw = counts->rows * own->row_size;
    double ratio = counts->packet_bytes != 0
                       ? (double)raw / (double)counts->packet_bytes
                       : 0;
    struct json json = {0};

    if (options->json) {
        json_open(&json, NULL, '{');
        json_text(&json, "input", path);
        json_text(&json, "output", out);
        json_count(&json, "columns", own->schema.column_count);
        json_count(&json, "rows", counts->rows);
        json_count(&json, "raw_bytes", raw);
        json_count(&json, "schema_bytes", QRES_MAGIC_SIZE + own->chunk_size);
        json_count(&json, "packet_bytes", counts->packet_bytes);
        json_count(&json, "packets", counts->packets);
        json_count(&json, "cold_packets", counts->cold);
        json_count(&json, "refused_packets", counts->refused);
        json_count(&json, "lost_packets", counts->lost);
        json_real(&json, "ratio", ratio, 3);
        json_close(&json, '}');
    } else if (!options->quiet) {
        visible_print(
            stderr,
            "%s: %" PRIu64 " packets (%" PRIu64 " cold), %" PRIu64
            " -> %" PRIu64 " bytes (ratio %.2f), link header %zu bytes\n",
            out, counts->packets, counts->cold, raw, counts->packet_bytes,
            ratio, QRES_MAGIC_SIZE + own->chunk_size);
    }
}

/* ---- encode ------------------------------------------------------------- */

static enum exit_code encode(const char *path, const struct options *options) {
    struct packet_link own = {0};
    struct packet_counts counts = {0};
    struct fault fault = {0};
    struct sample_set set;
    struct output out = {.fd = -1};
    const struct packet_choice choice = choice_of_packets(options);
    const struct sample_choice samples = choice_of_samples(options);
    int result;

    if (options->link != NULL &&
        packet_link_take(&own, options->link, &fault) != QRES_OK) {
        packet_link_free(&own);
        return fault_say(&fault, options->link);
    }
    result = sample_set_load(&set, path, &samples, &fault);
    if (result == QRES_OK) {
        result = options->link != NULL
                     ? packet_link_fits(&own, &set, &fault)
                     : packet_link_learn(&own, &set, &choice, &fault);
    }
    if (result == QRES_OK) {
        result = interrupt_open(&out, options->output, options->force, &fault);
    }
    if (result == QRES_OK) {
        result =
            packet_file_write(&own, &set, options->cold ? 1 : options->resync,
                              &out, &counts, &fault);
    }
    result = output_finish(&out, result, &fault);
    if (result == QRES_OK) {
        report(&own, &counts, options, path, options->output);
    }
    packet_link_free(&own);
    sample_set_close(&set);
    return result == QRES_OK
               ? EXIT_CODE_DONE
               : fault_say(&fault, fault.is_output ? options->output : path);
}

/* ---- decode ------------------------------------------------------------- */

/* What was wrong with packets, when all that was whole is written. */
static enum exit_code say_damage(const char *path,
                                 const struct packet_counts *counts) {
    enum exit_code code = fault_say(&counts->damage, path);

    say("%s: %" PRIu64 " packets decoded, %" PRIu64 " rejected", path,
        counts->packets, counts->refused);
    return code;
}

static enum exit_code decode(const char *path, const struct options *options) {
    struct packet_link own = {0};
    struct packet_counts counts = {0};
    struct fault fault = {0};
    struct output out = {.fd = -1};
    uint8_t *file = NULL;
    size_t size = 0;
    int result = input_read_all(path, &file, &size, &fault);

    if (result == QRES_OK) {
        result = packet_link_read(&own, file, size, &fault);
    }
    if (result == QRES_OK) {
        result = interrupt_open(&out, options->output, options->force, &fault);
    }
    if (result == QRES_OK) {
        result = packet_file_read(&own, file, size, &out, &counts, &fault);
    }
    if (result == QRES_OK && (counts.packets != 0 || counts.refused == 0)) {
        result = output_commit(&out, &fault);
    }
    if (result == QRES_OK && (counts.refused == 0 || options->json)) {
        report(&own, &counts, options, path, options->output);
    }
    output_close(&out);
    packet_link_free(&own);
    free(file);
    if (result != QRES_OK) {
        return fault_say(&fault, fault.is_output ? options->output : path);
    }
    return counts.refused == 0 ? EXIT_CODE_DONE : say_damage(path, &counts);
}

enum exit_code run_packets(const struct options *options) {
    const char *action = options->operands[0];
    const char *path = options->operands[1];

    if (options->output == NULL) {
        return say_usage("packets",
                         "packets requires an output file; use -o OUT");
    }
    if (options->json && strcmp(options->output, "-") == 0) {
        return say_usage("packets", "--json and -o - both write to standard "
                                    "output; give -o a file name");
    }
    if (options->link != NULL && strcmp(action, "decode") == 0) {
        return say_usage("packets",
                         "--link applies only to encode; omit it, because IN "
                         "contains the settings that decode requires");
    }
    if (options->link != NULL && (options->packet_rows != 0 ||
                                  options->learn != 0 || options->has_level)) {
        return say_usage(
            "packets",
            "--link cannot be combined with --rows, --learn or --level, "
            "because it reuses the settings of that packet file");
    }
    if (strcmp(action, "encode") == 0) {
        return encode(path, options);
    }
    if (strcmp(action, "decode") == 0) {
        return decode(path, options);
    }
    return say_usage("packets",
                     "unknown action '%s': expected encode or decode", action);
}
