/*
 * neuron_command.c: qres neuron: what the model makes of a file.
 *
 * Program: qres.
 */
#include <inttypes.h>
#include <math.h>
#include <stdio.h>
#include <string.h>

#include "analysis_drawing.h"
#include "base_collections.h"
#include "base_json.h"
#include "choices.h"
#include "interrupt.h"
#include "options.h"
#include "sample_set.h"
#include "trace.h"

#define WIDTH      72 /* places of the timeline */
#define EVENTS_MAX 12 /* that are told one by one */

/* From the least to the most that a place of the timeline should tell. */
static const uint8_t ranks[TRACE_SHADES] = {0, 2, 3, 1, 4};
static const char letters[TRACE_SHADES] = {'.', 'p', 'S', 'a', '='};
static const char *const colours[TRACE_SHADES] = {
    "\033[32m", "\033[33m", "\033[31m", "\033[36m", "\033[35m"};

static bool has_colour(void) {
    const char *no = platform_getenv("NO_COLOR");

    return platform_is_terminal(PLATFORM_STDOUT) && (no == NULL || *no == '\0');
}

/* ---- a column in words --------------------------------------------------- */

struct bar_column {
    double surprise; /* mean bits */
    unsigned shade;  /* the worst */
    bool has_spike;
    bool has_sample;
};

static void look_at(const struct trace *trace, size_t from, size_t to,
                    struct bar_column *place) {
    size_t seen = 0;

    memset(place, 0, sizeof *place);
    for (size_t i = from; i < to; i++) {
        const struct trace_row *row = &trace->rows[i];

        if (ranks[trace_shade(row)] > ranks[place->shade]) {
            place->shade = trace_shade(row);
        }
        place->has_spike = place->has_spike || row->is_spike;
        if (!isnan(row->prediction) || row->surprise != 0) {
            place->surprise += row->surprise / 256.0;
            seen++;
        }
    }
    place->has_sample = seen != 0;
    place->surprise /= seen != 0 ? (double)seen : 1;
}

static void print_bars(const struct bar_column *places, size_t count) {
    static const char *const bars[] = {
        "\xe2\x96\x81", "\xe2\x96\x82", "\xe2\x96\x83", "\xe2\x96\x84",
        "\xe2\x96\x85", "\xe2\x96\x86", "\xe2\x96\x87", "\xe2\x96\x88"};
    double low = HUGE_VAL;
    double high = -HUGE_VAL;

    for (size_t i = 0; i < count; i++) {
        if (places[i].has_sample) {
            low = fmin(low, places[i].surprise);
            high = fmax(high, places[i].surprise);
        }
    }
    (void)printf("  anomaly   ");
    for (size_t i = 0; i < count; i++) {
        double part = (places[i].surprise - low) / (high - low + 1e-9);

        (void)fputs(places[i].has_sample ? bars[(int)(part * 7.99)] : " ",
                    stdout);
    }
    if (high >= low) {
        (void)printf("  %.1f to %.1f bits", low, high);
    }
    (void)putchar('\n');
}

static void print_regimes(const struct bar_column *places, size_t count,
                          bool coloured) {
    bool spikes = false;

    (void)printf("  regime    ");
    for (size_t i = 0; i < count; i++) {
        unsigned shade = places[i].shade;
        bool begins = i == 0 || places[i - 1].shade != shade;

        if (coloured) {
            (void)printf("%s\xe2\x96\x88", begins ? colours[shade] : "");
        } else {
            (void)putchar(letters[shade]);
        }
        spikes = spikes || places[i].has_spike;
    }
    (void)printf("%s\n", coloured && count != 0 ? "\033[0m" : "");
    if (spikes) {
        (void)printf("  spikes    ");
        for (size_t i = 0; i < count; i++) {
            (void)putchar(places[i].has_spike ? '|' : ' ');
        }
        (void)putchar('\n');
    }
}

static void print_timeline(const struct trace *trace, bool coloured) {
    static struct bar_column places[WIDTH];
    size_t count = trace->count < WIDTH ? trace->count : WIDTH;

    for (size_t i = 0; i < count; i++) {
        look_at(trace, trace->count * i / count, trace->count * (i + 1) / count,
                &places[i]);
    }
    print_bars(places, count);
    print_regimes(places, count, coloured);
}

/* "row 1310: prestorm (CAUSE), storm from row 1312, until row 1499". */
static void print_event(const struct trace *trace, size_t from, size_t to) {
    size_t storm = from;

    while (storm < to && trace->rows[storm].regime != QRES_REGIME_STORM) {
        storm++;
    }
    (void)printf(
        "  row %zu: %s (%s)", from,
        qres_regime_policy((enum qres_regime)trace->rows[from].regime)->name,
        trace_cause(trace->rows[from].cause));
    if (storm > from && storm < to) {
        (void)printf(", storm from row %zu", storm);
    }
    (void)printf(", until row %zu\n", to);
}

static bool is_alarm(const struct trace_row *row) {
    return row->regime == QRES_REGIME_PRESTORM ||
           row->regime == QRES_REGIME_STORM;
}

static bool is_still(const struct trace_row *row) {
    return row->is_still != 0;
}

/* "row 1310: stuck since row 1290, until row 1500": there it moved. */
static void print_still(const struct trace *trace, size_t from, size_t to) {
    size_t since = from;

    for (size_t i = from; i-- != 0;) {
        if (isnan(trace->rows[i].value)) {
            continue;
        }
        if (trace->rows[i].value != trace->rows[from].value) {
            break;
        }
        since = i;
    }
    (void)printf("  row %zu: stuck since row %zu, until row %zu\n", from, since,
                 to);
}

/* Where what begins at a row ends; the row itself if nothing does. */
static size_t end_of(const struct trace *trace, size_t from,
                     bool (*is_on)(const struct trace_row *row)) {
    size_t to = from;

    if (from == 0 || !is_on(&trace->rows[from - 1])) {
        while (to < trace->count && is_on(&trace->rows[to])) {
            to++;
        }
    }
    return to;
}

/* They are too frequent to list beside the other events. */
static void print_trends(const struct trace *trace) {
    size_t counts[2] = {0};
    size_t last = 0;

    for (size_t i = 1; i < trace->count; i++) {
        if (trace->rows[i].trend != 0 &&
            trace->rows[i].trend != trace->rows[i - 1].trend) {
            counts[trace->rows[i].trend > 0]++;
            last = i;
        }
    }
    if (last != 0) {
        (void)printf("  trends    prestorm warnings: %zu rising, %zu falling; "
                     "the last at row %zu\n",
                     counts[1], counts[0], last);
    }
}

static void print_events(const struct trace *trace) {
    size_t count = 0;

    for (size_t i = 0; i < trace->count; i++) {
        size_t alarm_end = end_of(trace, i, is_alarm);
        size_t still_end = end_of(trace, i, is_still);

        if (alarm_end != i && ++count <= EVENTS_MAX) {
            print_event(trace, i, alarm_end);
        }
        if (still_end != i && ++count <= EVENTS_MAX) {
            print_still(trace, i, still_end);
        }
    }
    if (count > EVENTS_MAX) {
        (void)printf("  and %zu more events\n", count - EVENTS_MAX);
    }
}

static void print_gene(const struct trace *trace, const char *id) {
    (void)printf("  gene      %s\n",
                 id != NULL ? id : HEX_TEXT(trace->gene, QRES_WEIGHTS_SIZE));
}

static void print_column(const struct trace *trace, const char *gene,
                         bool only_figures, bool coloured) {
    double surprise = trace->seen > 1 ? (double)trace->surprise / 256.0 /
                                            (double)(trace->seen - 1)
                                      : 0;

    print_visible("%s: %zu samples in %zu rows, mean anomaly score %.3f bits\n",
                  trace->name, trace->seen, trace->count, surprise);
    (void)printf("  encoded   %.3f bits per sample (baselines: delta %.3f, "
                 "delta-of-delta %.3f)\n",
                 trace_bits(trace, TRACE_NEURON), trace_bits(trace, TRACE_LAST),
                 trace_bits(trace, TRACE_LINE));
    (void)printf("  samples   ");
    for (unsigned i = 0; i < QRES_REGIME_COUNT; i++) {
        (void)printf("%s %" PRIu64 ", ",
                     qres_regime_policy((enum qres_regime)i)->name,
                     trace->regimes[i]);
    }
    (void)printf("spikes %u", (unsigned)trace->spikes);
    if (trace->still != 0) {
        (void)printf(", stuck %" PRIu64, trace->still);
    }
    (void)putchar('\n');
    print_gene(trace, gene);
    if (!only_figures) {
        print_timeline(trace, coloured);
        print_trends(trace);
        print_events(trace);
    }
}

/* ---- JSON ---------------------------------------------------------------- */

/* One row a sample, each an object on a line of its own. */
static void print_trace_rows(const struct trace *trace) {
    for (size_t i = 0; i < trace->count; i++) {
        const struct trace_row *row = &trace->rows[i];
        struct json json = {0};

        json_open_compact(&json, NULL, '{');
        json_count(&json, "row", i);
        json_exact(&json, "value", row->value);
        json_exact(&json, "prediction", row->prediction);
        json_real(&json, "surprise", row->surprise / 256.0, 4);
        json_real(&json, "alarm", row->alarm / 256.0, 3);
        json_text(&json, "regime", qres_regime_policy(trace_regime(row))->name);
        json_bool(&json, "spike", row->is_spike);
        json_bool(&json, "still", row->is_still);
        json_integer(&json, "trend", row->trend);
        json_text(&json, "error_regime",
                  qres_regime_policy((enum qres_regime)row->regime)->name);
        json_close(&json, '}');
    }
}

static void put_figures(struct json *json, const struct trace *trace) {
    json_open(json, NULL, '{');
    json_text(json, "column", trace->name);
    json_count(json, "rows", trace->count);
    json_count(json, "samples", trace->seen);
    json_real(json, "surprise_bits", (double)trace->surprise / 256.0, 3);
    json_count(json, "coded_bytes", trace->coded[TRACE_NEURON]);
    json_count(json, "last_bytes", trace->coded[TRACE_LAST]);
    json_count(json, "line_bytes", trace->coded[TRACE_LINE]);
    json_count(json, "spikes", trace->spikes);
    for (unsigned i = 0; i < QRES_REGIME_COUNT; i++) {
        json_count(json, qres_regime_policy((enum qres_regime)i)->name,
                   trace->regimes[i]);
    }
    json_count(json, "still", trace->still);
    json_close(json, '}');
}

/* ---- the command --------------------------------------------------------- */

static bool is_column(const struct sample_set *set, uint32_t index,
                      const char *wanted) {
    char number[16];

    (void)snprintf(number, sizeof number, "%u", (unsigned)index);
    return wanted == NULL || strcmp(set->series[index].name, wanted) == 0 ||
           strcmp(number, wanted) == 0;
}

/* What is run and how it is told. */
struct show {
    const struct sample_set *set;
    const struct options *options;
    const char *gene; /* its id; NULL: the linear neuron */
    struct trace_plan plan;
    struct json json;
};

static int show_column(struct show *show, uint32_t index, struct fault *fault) {
    const struct options *options = show->options;
    struct trace trace;
    int result = trace_make(&trace, show->set, index, &show->plan, fault);

    if (result == QRES_OK && options->svg != NULL) {
        struct output out;

        result = interrupt_open(&out, options->svg, options->force, fault);
        if (result == QRES_OK) {
            result = trace_draw(&trace, &out, fault);
        }
        result = output_finish(&out, result, fault);
        fault->is_output = result != QRES_OK;
    }
    if (result == QRES_OK && options->json && options->summary) {
        put_figures(&show->json, &trace);
    } else if (result == QRES_OK && options->json) {
        print_trace_rows(&trace);
    } else if (result == QRES_OK && !options->quiet) {
        print_column(&trace, show->gene, options->summary, has_colour());
    }
    trace_free(&trace);
    return result;
}

/* Drawings and rows are of one column: the first, if none is named. */
static int show_all(struct show *show, struct fault *fault) {
    const struct options *options = show->options;
    bool is_list = options->json && options->summary;
    bool is_single = options->svg != NULL || (options->json && !is_list);
    uint32_t shown = 0;
    int result = QRES_OK;

    if (is_list) {
        json_open(&show->json, NULL, '[');
    }
    for (uint32_t i = 0; result == QRES_OK && i < show->set->series_count;
         i++) {
        if (is_column(show->set, i, options->column) &&
            !(is_single && shown != 0)) {
            result = show_column(show, i, fault);
            shown++;
        }
    }
    if (is_list && result == QRES_OK) {
        json_close(&show->json, ']');
    }
    if (result == QRES_OK && shown == 0) {
        result =
            options->column != NULL
                ? fault_set(fault, QRES_E_FOUND,
                            "no numeric column '%s'; --column accepts a name "
                            "or an index from 0",
                            options->column)
                : fault_set(fault, QRES_E_FOUND,
                            "no numeric columns found; check the header row "
                            "and the number format");
    }
    return result;
}

/* The program of the gene that is named, if one is. */
static int take_gene(struct show *show, struct gene_copy *copy,
                     struct qres_program *program, struct fault *fault) {
    const char *name = show->options->gene;
    int result;

    if (name == NULL) {
        return QRES_OK;
    }
    result = gene_copy_load(copy, name, show->options->store, fault);
    if (result == QRES_OK &&
        qres_gene_program(&copy->gene, program) != QRES_OK) {
        result =
            fault_set(fault, QRES_E_VERSION,
                      "a %s gene cannot be used as a predictor; give --gene a "
                      "linear or code gene, such as one from `qres gene asm`",
                      gene_kind_name(copy->gene.kind));
    }
    show->gene = copy->id;
    show->plan.program = program;
    return result;
}

enum exit_code run_neuron(const struct options *options) {
    struct sample_choice samples = choice_of_samples(options);
    const char *path = options->operands[0];
    struct qres_program program;
    struct gene_copy copy = {0};
    struct sample_set set = {0};
    struct show show = {.set = &set, .options = options};
    struct fault fault = {0};
    int result = take_gene(&show, &copy, &program, &fault);

    samples.view = VIEW_F64;
    if (result != QRES_OK) {
        path = options->gene;
    } else {
        result = sample_set_load(&set, path, &samples, &fault);
    }
    if (result == QRES_OK) {
        result = show_all(&show, &fault);
    }
    sample_set_close(&set);
    gene_copy_free(&copy);
    return result == QRES_OK
               ? EXIT_CODE_DONE
               : fault_say(&fault, fault.is_output ? options->svg : path);
}
