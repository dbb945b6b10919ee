/*
 * stream_simulate.c: qres stream simulate: what a stream would take.
 *
 * Program: qres. The work is done by "Telemetry trial" in radio_telemetry.h.
 */
#include <inttypes.h>
#include <stdio.h>

#include "base_collections.h"
#include "base_json.h"
#include "choices.h"
#include "radio_telemetry.h"
#include "sample_set.h"
#include "stream_simulate.h"
#include "telemetry_rivals.h"

static const char *const status_names[TRIAL_STATUSES] = {
    "unknown", "provisional", "confirmed", "exact"};

static void report_json(const struct telemetry_trial *trial,
                        const struct telemetry_rivals *rivals,
                        const char *path) {
    const struct qres_stream_sender *sender = &trial->ends.sender;
    uint32_t columns = trial->link->packets.schema.column_count;
    uint64_t rows = trial->set->rows;
    struct json json = {0};

    json_open(&json, NULL, '{');
    json_text(&json, "input", path);
    json_count(&json, "columns", columns);
    json_count(&json, "rows", rows);
    json_count(&json, "raw_bytes", rows * trial->link->packets.row_size);
    json_count(&json, "link_bytes", trial->link->payload_size);
    json_count(&json, "frames", trial->frames);
    json_count(&json, "bytes", trial->frame_bytes);
    json_real(&json, "bytes_a_row", (double)trial->frame_bytes / (double)rows,
              4);
    json_count(&json, "silent_rows", sender->silent);
    json_count(&json, "expected_samples", sender->expected);
    json_count(&json, "own_width_bytes", rivals->raw_bytes);
    json_count(&json, "send_on_delta_bytes", rivals->delta_bytes);
    json_count(&json, "send_on_delta_rows", rivals->delta_rows);
    json_count(&json, "keys", sender->keys);
    json_count(&json, "installs", sender->installs);
    json_count(&json, "digests", sender->digests);
    json_count(&json, "asks", trial->asks);
    json_count(&json, "ask_bytes", trial->ask_bytes);
    json_count(&json, "lost_frames", trial->lost);
    json_count(&json, "heartbeat_rows", trial->link->stream.heartbeat);
    if (trial->recovery != 0) {
        json_count(&json, "rows_to_recover", trial->recovery);
    }
    json_open(&json, "regimes", '{');
    for (unsigned i = 0; i < QRES_REGIME_COUNT; i++) {
        enum qres_regime regime = (enum qres_regime)i;

        json_open(&json, qres_regime_policy(regime)->name, '{');
        json_count(&json, "rows", trial->regimes[i]);
        json_count(&json, "silence_rows",
                   qres_stream_pace(&trial->link->stream, regime));
        json_close(&json, '}');
    }
    json_close(&json, '}');
    json_count(&json, "still_samples", trial->still);
    json_open(&json, "samples", '{');
    for (unsigned i = 0; i < TRIAL_STATUSES; i++) {
        json_count(&json, status_names[i], trial->samples[i]);
    }
    json_close(&json, '}');
    json_real(&json, "worst_error", trial->worst, 9);
    json_real(&json, "worst_error_of_bound", trial->worst_share, 4);
    json_count(&json, "broken", trial->broken);
    json_bool(&json, "ends_agree", trial->ends_agree);
    json_close(&json, '}');
}

static void report(const struct telemetry_trial *trial, const char *path) {
    const struct qres_stream_sender *sender = &trial->ends.sender;
    uint32_t columns = trial->link->packets.schema.column_count;
    double rows = (double)trial->set->rows;

    print_visible("%s", path);
    (void)printf(": %" PRIu64 " rows, %u column%s, %.1f %% of rows suppressed\n"
                 "%.1f %% of samples predicted within the error bound\n"
                 "%" PRIu64 " frames, %" PRIu64
                 " bytes (%.3f per row); lost frames: %" PRIu64
                 ", resend requests: %" PRIu64 "\n"
                 "key frames: %u, predictor updates: %u, model checksums: %u\n",
                 trial->set->rows, (unsigned)columns, columns == 1 ? "" : "s",
                 100 * (double)sender->silent / rows,
                 100 * (double)sender->expected / (rows * columns),
                 trial->frames, trial->frame_bytes,
                 (double)trial->frame_bytes / rows, trial->lost, trial->asks,
                 (unsigned)sender->keys, (unsigned)sender->installs,
                 (unsigned)sender->digests);
    for (unsigned i = 0; i < QRES_REGIME_COUNT; i++) {
        enum qres_regime regime = (enum qres_regime)i;

        if (trial->regimes[i] != 0) {
            (void)printf(
                "%12" PRIu64 " rows in regime %s, heartbeat interval %u\n",
                trial->regimes[i], qres_regime_policy(regime)->name,
                (unsigned)qres_stream_pace(&trial->link->stream, regime));
        }
    }
    if (trial->still != 0) {
        (void)printf("%12" PRIu64 " samples from stuck sensors\n",
                     trial->still);
    }
    for (unsigned i = TRIAL_STATUSES; i-- > 0;) {
        (void)printf("%12" PRIu64 " samples %s\n", trial->samples[i],
                     status_names[i]);
    }
    if (trial->recovery != 0) {
        (void)printf("%12" PRIu64 " rows to recover from the last loss\n",
                     trial->recovery);
    }
    (void)printf(
        "largest error of a confirmed sample: %.9g (%.4f of its bound)\n",
        trial->worst, trial->worst_share);
}

static int read_loss(const char *text, double *loss, struct fault *fault) {
    *loss = 0;
    return text != NULL && !scalar_parse_real(text, 0, 1, loss)
               ? fault_set(fault, QRES_E_ARG,
                           "invalid --loss value '%s': expected a probability "
                           "from 0 to 1",
                           text)
               : QRES_OK;
}

static int try_stream(struct telemetry_trial *trial, const char *path,
                      const struct options *options, struct fault *fault) {
    struct telemetry_rivals rivals;
    double loss;
    int result = read_loss(options->loss, &loss, fault);

    if (result == QRES_OK) {
        result = telemetry_trial_run(trial, loss, options->seed, fault);
    }
    if (result != QRES_OK) {
        return result;
    }
    if (options->json) {
        telemetry_rivals_count(trial->link, trial->set, &rivals);
        report_json(trial, &rivals, path);
    } else if (!options->quiet) {
        report(trial, path);
    }
    return trial->broken == 0
               ? QRES_OK
               : fault_set(fault, QRES_E_STATE,
                           "%" PRIu64
                           " samples were reported as exact or confirmed but "
                           "are not; please report this bug",
                           trial->broken);
}

enum exit_code stream_simulate(const char *path,
                               const struct options *options) {
    const struct telemetry_choice choice = choice_of_telemetry(options);
    const struct sample_choice samples = choice_of_samples(options);
    struct telemetry_link link = {0};
    struct sample_set set;
    struct telemetry_trial trial = {.link = &link, .set = &set};
    struct fault fault = {0};
    int result = sample_set_load(&set, path, &samples, &fault);

    if (result == QRES_OK) {
        result = telemetry_link_learn(&link, &set, &choice, &fault);
    }
    if (result == QRES_OK) {
        result = telemetry_ends_open(&trial.ends, &link, &choice, &fault);
    }
    if (result == QRES_OK) {
        result = try_stream(&trial, path, options, &fault);
    }
    telemetry_ends_close(&trial.ends);
    telemetry_link_free(&link);
    sample_set_close(&set);
    return result == QRES_OK ? EXIT_CODE_DONE : fault_say(&fault, path);
}
