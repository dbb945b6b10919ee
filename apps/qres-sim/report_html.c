/*
 * report_html.c: runs as one page that needs nothing else.
 *
 * Program: qres-sim.
 */
#include <stdlib.h>
#include <string.h>

#include "outcome.h"
#include "plot.h"

static const char style[] =
    ":root{--ink:#1b2733;--soft:#5b6b7b;--line:#d9e0e7;--paper:#fff;"
    "--page:#f3f6f9;--blue:#2472c8;--green:#1a8a5a;--red:#c8352b;"
    "--amber:#d08700;--purple:#8250c4;--grey:#93a1af}\n"
    "@media(prefers-color-scheme:dark){:root{--ink:#e6edf3;--soft:#9fb0c0;"
    "--line:#2c3947;--paper:#16202b;--page:#0d141c;--blue:#5aa2f0;"
    "--green:#3fbf87;--red:#f0685e;--amber:#e8ae3c;--purple:#b08ae8}}\n"
    "*{box-sizing:border-box}body{margin:0;background:var(--page);"
    "color:var(--ink);font:15px/1.5 system-ui,sans-serif}\n"
    "main{max-width:1100px;margin:0 auto;padding:28px 20px 60px}\n"
    "h1{font-size:26px;margin:0}h2{font-size:19px;margin:0}"
    "h3{font-size:14px;margin:0 0 4px;font-weight:600}\n"
    ".sub{color:var(--soft);margin:2px 0 18px}section{background:var(--paper);"
    "border:1px solid var(--line);border-radius:12px;padding:20px;"
    "margin:18px 0}\n"
    ".plots{display:grid;grid-template-columns:repeat(auto-fit,"
    "minmax(440px,1fr));gap:22px;margin-top:18px}\n"
    "svg{width:100%;height:auto;display:block}svg text{fill:var(--soft);"
    "font:11px system-ui,sans-serif}\n"
    "ul{list-style:none;padding:0;margin:12px 0}li{padding:3px 0}"
    "li b{display:inline-block;min-width:44px;text-align:center;color:#fff;"
    "border-radius:5px;font-size:12px;margin-right:10px}\n"
    ".yes{background:#1a8a5a}.no{background:#c8352b}"
    ".info{background:#5b6b7b}"
    "code{background:var(--page);border:1px solid var(--line);"
    "border-radius:6px;padding:3px 8px;font-size:13px;"
    "overflow-wrap:anywhere}\n"
    ".banner{padding:12px 18px;border-radius:10px;color:#fff;font-weight:600;"
    "margin:16px 0}.figures{display:flex;flex-wrap:wrap;gap:10px 34px;"
    "margin:14px 0}.figures div{color:var(--soft);font-size:13px}"
    ".figures strong{display:block;color:var(--ink);font-size:20px}\n"
    "@media(max-width:520px){.plots{grid-template-columns:1fr}}\n";

static void put_text(FILE *file, const char *text) {
    for (; *text != '\0'; text++) {
        const char *safe = *text == '<'   ? "&lt;"
                           : *text == '&' ? "&amp;"
                           : *text == '"' ? "&quot;"
                                          : NULL;

        if (safe != NULL) {
            (void)fputs(safe, file);
        } else {
            (void)fputc(*text, file);
        }
    }
}

/* ---- what is drawn ------------------------------------------------------- */

static double equal_share(const struct outcome *outcome, uint32_t i) {
    const struct sim_row *row = &outcome->rows[i];

    return row->awake != 0 ? 100.0 * row->equal / row->awake : 0;
}

static double sent_rate(const struct outcome *outcome, uint32_t i) {
    const struct sim_scenario *scenario = outcome->scenario;

    return (double)outcome->rows[i].sent_bytes * 1e6 /
           (double)scenario->swarm.period_us / scenario->world.nodes;
}

static double awake_count(const struct outcome *outcome, uint32_t i) {
    return outcome->rows[i].awake;
}

static double cost_bits(const struct outcome *outcome, uint32_t i) {
    return (double)outcome->rows[i].cost / 256;
}

static double healed_share(const struct outcome *outcome, uint32_t i) {
    const struct sim_row *row = &outcome->rows[i];

    return row->stormed != 0 ? 100.0 * row->healed / row->stormed : 100;
}

static void put_plots(FILE *file, const struct outcome *outcome) {
    const struct sim_scenario *scenario = outcome->scenario;

    (void)fputs("<div class=plots>\n", file);
    plot_line(file, outcome,
              &(struct plot){"Nodes with the same global model, %", "--blue",
                             equal_share, 100});
    plot_line(
        file, outcome,
        &(struct plot){"Traffic sent per node, B/s", "--purple", sent_rate, 0});
    if (scenario->swarm.learns) {
        plot_regimes(file, outcome);
        plot_line(
            file, outcome,
            &(struct plot){"Median bits per sample", "--green", cost_bits, 0});
    }
    if (scenario->zone.radius != 0) {
        plot_line(file, outcome,
                  &(struct plot){"Nodes in the storm that have recovered, %",
                                 "--green", healed_share, 100});
    }
    if (scenario->faults.until_us != 0 || scenario->join.share != 0) {
        plot_line(file, outcome,
                  &(struct plot){"Nodes awake", "--amber", awake_count,
                                 scenario->world.nodes});
    }
    if (scenario->committee.coefficients == 0) {
        plot_kinds(file, outcome);
    }
    plot_ends(file, outcome);
    (void)fputs("</div>\n", file);
}

static void put_figure(FILE *file, double value, const char *unit,
                       const char *name) {
    (void)fprintf(file, "<div><strong>%.*f %s</strong>%s</div>\n",
                  value < 10 && value != (double)(int)value ? 2 : 0, value,
                  unit, name);
}

static void put_command(FILE *file, const struct session *session,
                        const struct outcome *outcome) {
    char *command = replay_text(session->options, outcome->scenario);

    put_text(file, command != NULL ? command : "");
    free(command);
}

static void put_outcome(FILE *file, const struct session *session,
                        const struct outcome *outcome) {
    const struct sim_verdict *verdict = &outcome->verdict;

    (void)fputs("<section>\n<h2>", file);
    put_text(file, outcome->scenario->name);
    (void)fprintf(file, "</h2>\n<div class=sub>%u nodes, seed %u</div>\n<ul>",
                  outcome->scenario->world.nodes,
                  outcome->scenario->world.seed);
    for (uint32_t i = 0; i < verdict->count; i++) {
        bool broken = verdict->findings[i].broken != 0;

        (void)fprintf(file, "<li><b class=%s>%s</b>", broken ? "no" : "yes",
                      broken ? "FAIL" : "ok");
        put_text(file, verdict->findings[i].text);
        (void)fputs("</li>\n", file);
    }
    for (uint32_t i = 0; i < verdict->measurement_count; i++) {
        (void)fputs("<li><b class=info>info</b>", file);
        put_text(file, verdict->measurements[i]);
        (void)fputs("</li>\n", file);
    }
    (void)fputs("</ul>\n<div class=figures>\n", file);
    put_figure(file, (double)verdict->bytes_mean / 86400, "B/s",
               "mean traffic per node");
    put_figure(file, (double)verdict->bytes_worst / 86400, "B/s",
               "traffic of the busiest node");
    put_figure(file, (double)verdict->total.sent / 1e6, "M", "datagrams");
    put_figure(file, (double)outcome->events / 1e6, "M", "events");
    put_figure(file, outcome->seconds, "s", "run time");
    (void)fputs("</div>\n<code>", file);
    put_command(file, session, outcome);
    (void)fputs("</code>\n", file);
    put_plots(file, outcome);
    (void)fputs("</section>\n", file);
}

enum exit_code report_html(const struct session *session, const char *path) {
    FILE *file = report_open(path);
    const char *name = session->scenarios.runs[0].name;

    if (file == NULL) {
        return EXIT_CODE_IO;
    }
    (void)fprintf(file,
                  "<!doctype html>\n<html lang=en><meta charset=utf-8>\n"
                  "<meta name=viewport content=\"width=device-width\">\n"
                  "<title>qres-sim: %.*s</title>\n<style>%s</style>\n<main>\n"
                  "<h1>%.*s</h1>\n<p class=sub>",
                  (int)strcspn(name, "/"), name, style, (int)strcspn(name, "/"),
                  name);
    put_text(file, session->scenarios.runs[0].purpose);
    (void)fprintf(
        file,
        "</p>\n"
        "<div class=\"banner %s\">%s</div>\n"
        "<p class=sub>Simulated by qres-sim %s with %s signatures; digest ",
        session->violations == 0 ? "yes" : "no",
        session->violations == 0 ? "All checks passed"
                                 : "At least one check failed",
        QRES_VERSION_TEXT,
        sim_signature_names[session->scenarios.runs[0].swarm.signatures]);
    print_digest(file, session->digest);
    (void)fputs(".</p>\n", file);
    for (uint32_t i = 0; i < session->count; i++) {
        put_outcome(file, session, &session->outcomes[i]);
    }
    (void)fputs("</main>\n</html>\n", file);
    return report_close(file, path);
}
