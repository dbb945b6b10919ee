/*
 * report_json.c: runs as JSON, and as rows of CSV.
 *
 * Program: qres-sim. Keys have one order; `replay` reads it back by lines.
 */
#include <stdlib.h>

#include "base_json.h"
#include "outcome.h"

enum { REPORT_DIGEST_SIZE = 16 }; /* as print_digest */

static const char *const end_names[SIM_END_COUNT] = {
    "arrived", "lost",     "out_of_reach",  "parted", "large",
    "jammed",  "sleeping", "without_power", "dropped"};

static void put_findings(struct json *json, const struct sim_verdict *verdict) {
    json_open(json, "findings", '[');
    for (uint32_t i = 0; i < verdict->count; i++) {
        json_open_compact(json, NULL, '{');
        json_bool(json, "holds", !verdict->findings[i].broken);
        json_text(json, "text", verdict->findings[i].text);
        json_close(json, '}');
    }
    json_close(json, ']');
    json_open(json, "measurements", '[');
    for (uint32_t i = 0; i < verdict->measurement_count; i++) {
        json_open_compact(json, NULL, '{');
        json_text(json, "text", verdict->measurements[i]);
        json_close(json, '}');
    }
    json_close(json, ']');
}

static void put_rows(struct json *json, const struct outcome *outcome) {
    json_open(json, "rounds", '[');
    for (uint32_t i = 0; i < outcome->row_count; i++) {
        const struct sim_row *row = &outcome->rows[i];

        json_open_compact(json, NULL, '{');
        json_real(json, "time_s", (double)row->time_us / 1e6, 3);
        json_count(json, "awake", row->awake);
        json_count(json, "joined", row->joined);
        json_count(json, "equal", row->equal);
        json_count(json, "states", row->groups);
        json_count(json, "authors", row->authors);
        json_bool(json, "changed", row->changed);
        json_count(json, "sent_bytes", row->sent_bytes);
        json_close(json, '}');
    }
    json_close(json, ']');
}

static void put_outcome(struct json *json, const struct session *session,
                        const struct outcome *outcome) {
    const struct sim_verdict *verdict = &outcome->verdict;
    char *command = replay_text(session->options, outcome->scenario);

    json_open(json, NULL, '{');
    json_text(json, "name", outcome->scenario->name);
    json_text(json, "command", command != NULL ? command : "");
    free(command);
    json_hex(json, "digest", verdict->digest, REPORT_DIGEST_SIZE);
    json_text(json, "signatures",
              sim_signature_names[outcome->scenario->swarm.signatures]);
    json_count(json, "violations", verdict->violations);
    json_count(json, "nodes", outcome->scenario->world.nodes);
    json_count(json, "events", outcome->events);
    json_count(json, "member_bytes", outcome->sizes.packed);
    json_count(json, "slots", verdict->total.notes[0]); /* QRES_NOTE_SPOKE */
    json_count(json, "datagrams", verdict->total.sent);
    json_count(json, "copies", verdict->total.copies);
    for (unsigned i = 0; i < SIM_END_COUNT; i++) {
        json_count(json, end_names[i], verdict->total.ends[i]);
    }
    json_count(json, "sent_bytes_a_day", verdict->bytes_mean);
    json_count(json, "sent_bytes_a_day_worst", verdict->bytes_worst);
    json_count(json, "received_bytes_a_day", verdict->received_mean);
    json_open_compact(json, "sent_bytes", '{');
    for (unsigned i = 0; i < WIRE_KINDS; i++) {
        json_count(json, wire_names[i], outcome->kinds[i]);
    }
    json_close(json, '}');
    put_findings(json, verdict);
    put_rows(json, outcome);
    json_close(json, '}');
}

enum exit_code report_json(const struct session *session, const char *path) {
    struct json json = {.to = report_open(path), .splits_empty = true};

    if (json.to == NULL) {
        return EXIT_CODE_IO;
    }
    json_open(&json, NULL, '{');
    json_text(&json, "version", QRES_VERSION_TEXT);
    json_count(&json, "seed", session->scenarios.runs[0].world.seed);
    json_hex(&json, "digest", session->digest, REPORT_DIGEST_SIZE);
    json_count(&json, "violations", session->violations);
    json_open(&json, "runs", '[');
    for (uint32_t i = 0; i < session->count; i++) {
        put_outcome(&json, session, &session->outcomes[i]);
    }
    json_close(&json, ']');
    json_close(&json, '}');
    return report_close(json.to, path);
}

enum exit_code report_csv(const struct session *session, const char *path) {
    FILE *file = report_open(path);

    if (file == NULL) {
        return EXIT_CODE_IO;
    }
    (void)fprintf(file, "run,time_s,awake,joined,equal,states,authors,changed,"
                        "sent_bytes,calm,prestorm,storm,adapting,evolved,"
                        "stormed,healed,cost_bits\n");
    for (uint32_t i = 0; i < session->count; i++) {
        const struct outcome *outcome = &session->outcomes[i];

        for (uint32_t k = 0; k < outcome->row_count; k++) {
            const struct sim_row *row = &outcome->rows[k];

            (void)fprintf(
                file,
                "%s,%.3f,%u,%u,%u,%u,%u,%u,%llu,%u,%u,%u,%u,%u,%u,%u,%.3f\n",
                outcome->scenario->name, (double)row->time_us / 1e6, row->awake,
                row->joined, row->equal, row->groups, row->authors,
                row->changed, (unsigned long long)row->sent_bytes,
                row->regimes[0], row->regimes[1], row->regimes[2],
                row->regimes[3], row->evolved, row->stormed, row->healed,
                (double)row->cost / 256);
        }
    }
    return report_close(file, path);
}
