/*
 * verdict.c: what a run has shown, in plain words.
 *
 * Program: qres-sim.
 */
#include <string.h>
#include <unistd.h>

#include "base_collections.h"
#include "outcome.h"

void print_digest(FILE *file, const uint8_t digest[QRES_BLAKE3_SIZE]) {
    (void)fputs(HEX_TEXT(digest, 16), file);
}

/* "5 s", "4 h": the largest unit that divides it. */
static void print_time(FILE *file, uint64_t us) {
    static const struct {
        const char *name;
        uint64_t us;
    } units[] = {{"h", UINT64_C(3600000000)},
                 {"min", 60000000},
                 {"s", 1000000},
                 {"ms", 1000}};

    for (size_t i = 0; i < 4; i++) {
        if (us % units[i].us == 0) {
            (void)fprintf(file, "%llu %s",
                          (unsigned long long)(us / units[i].us),
                          units[i].name);
            return;
        }
    }
    (void)fprintf(file, "%llu us", (unsigned long long)us);
}

/* How long it took until most held one state. */
static void print_figures(const struct outcome *outcome) {
    const struct sim_verdict *verdict = &outcome->verdict;
    uint64_t total = verdict->total.sent + verdict->total.copies;
    uint64_t arrived = verdict->total.ends[SIM_END_ARRIVED];
    bool is_many = outcome->events >= 10000;

    (void)printf(
        "        mean traffic per node: %.0f B/s (%.1f KB per day); %.0f %% of "
        "datagrams arrived\n"
        "        simulated %.*f%s events in %.1f s (%.0f per second)\n",
        (double)verdict->bytes_mean / 86400, (double)verdict->bytes_mean / 1000,
        total != 0 ? 100.0 * (double)arrived / (double)total : 0.0,
        is_many ? 2 : 0,
        is_many ? (double)outcome->events / 1e6 : (double)outcome->events,
        is_many ? " M" : "", outcome->seconds,
        (double)outcome->events / outcome->seconds);
}

void print_verdict(const struct outcome *outcome,
                   const struct sim_options *options) {
    const struct sim_scenario *scenario = outcome->scenario;
    const struct sim_verdict *verdict = &outcome->verdict;
    bool to_stdout = sim_options_talk(options);
    bool colours = isatty(STDOUT_FILENO) == 1;

    if (to_stdout) {
        (void)printf("%s: %u nodes, %u rounds of ", scenario->name,
                     scenario->world.nodes, outcome->row_count);
        print_time(stdout, scenario->swarm.period_us);
        (void)printf(", seed %u, %s signatures\n", scenario->world.seed,
                     sim_signature_names[scenario->swarm.signatures]);
        for (uint32_t i = 0; i < verdict->count; i++) {
            const struct sim_finding *finding = &verdict->findings[i];

            (void)printf("  %s%s%s  %s\n",
                         colours ? finding->broken ? "\033[31m" : "\033[32m"
                                 : "",
                         finding->broken ? "FAIL" : "ok  ",
                         colours ? "\033[0m" : "", finding->text);
        }
        for (uint32_t i = 0; i < verdict->measurement_count; i++) {
            (void)printf("  info  %s\n", verdict->measurements[i]);
        }
        print_figures(outcome);
        (void)fflush(stdout);
    }
    if (verdict->violations != 0) {
        for (uint32_t i = 0; i < verdict->count; i++) {
            if (verdict->findings[i].broken) {
                (void)fprintf(
                    stderr,
                    "check failed: %s\n"
                    "  seed %u, version %s, event %llu; to reproduce: ",
                    verdict->findings[i].text, scenario->world.seed,
                    QRES_VERSION_TEXT,
                    (unsigned long long)verdict->findings[i].event);
                print_replay(stderr, options, scenario);
                (void)fputc('\n', stderr);
            }
        }
    }
}
