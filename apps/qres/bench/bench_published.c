/*
 * bench_published.c: the series that figures of QRES were published on.
 *
 * Program: qres. Those figures stood on values rounded to two decimals
 * beforehand, which was not said with them. Here each series is coded as it
 * is, and as what is at most 0.005 off, and the others get the same values.
 */
#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base_json.h"
#include "bench.h"

#define BOUND 0.005
#define SCALE 100.0 /* 1 / (2 * BOUND) */
#define PEERS 2

static const char *const peer_names[PEERS] = {"zstd", "xz"};

struct subject {
    const char *name;
    const char *set;
    const char *column; /* NULL: all */
    double said;        /* 0: no figure is known */
};
static const struct subject subjects[] = {
    {"SmoothSine (proxy)", "smoothsine_proxy", "SmoothSine_Proxy", 31.8},
    {"Wafer (proxy)", "published_proxies", "Wafer_Proxy", 4.98},
    {"Wafer", "wafer", NULL, 4.98},
    {"ECG5000 (proxy)", "published_proxies", "ECG5000_Proxy", 4.98},
    {"ECG5000", "ecg5000", NULL, 4.98},
    {"ItalyPower (proxy)", "published_proxies", "ItalyPowerDemand_Proxy", 0},
    {"ItalyPower", "italypower", NULL, 0},
    {"Jena", "jena_2016h1", NULL, 0},
    {"ETTh1", "etth1", NULL, 0},
};
#define SUBJECTS (sizeof subjects / sizeof subjects[0])

/* Bytes of one form of the values. */
struct form {
    uint64_t samples;
    uint64_t own; /* in the width that the values need */
    uint64_t coded[BENCH_LEVELS_MAX];
    uint64_t peers[PEERS]; /* 0: not built in */
};

enum { EXACT32, EXACT64, BOUNDED, FORMS };

struct row {
    struct form forms[FORMS];
    double off; /* the largest distance, in the bounded form */
    bool is_measured;
};

/* ---- the values --------------------------------------------------------- */

static int load(struct sample_set *set, const struct subject *subject,
                const char *folder, struct fault *fault) {
    const struct sample_choice samples = {.view = VIEW_F64};
    struct public_files files;
    int result = public_files_find(&files, folder, subject->set, fault);

    memset(set, 0, sizeof *set);
    if (result == QRES_OK && files.count != 0) {
        result = sample_set_load(set, files.paths[0], &samples, fault);
        set->path = subject->set;
    }
    public_files_free(&files);
    if (result == QRES_OK && set->rows != 0 && subject->column != NULL) {
        result = sample_set_pick(set, subject->column, fault);
    }
    return result;
}

/* The nearest multiples of 1 / SCALE, and how far they are. */
static void put_bound(struct sample_set *set, double *off) {
    size_t count = (size_t)set->rows * set->series_count;

    for (size_t i = 0; i < count; i++) {
        uint64_t bits = qres_load64(set->samples + 8 * i);
        double value;
        double rounded;

        memcpy(&value, &bits, sizeof value);
        rounded = nearbyint(value * SCALE) / SCALE;
        *off = fmax(*off, fabs(rounded - value));
        memcpy(&bits, &rounded, sizeof bits);
        qres_store64(set->samples + 8 * i, bits);
    }
}

/* ---- the others --------------------------------------------------------- */

/* What a peer makes of a column as bytes of its floats, or as integers. */
static int code_peers(const struct sample_set *column, struct form *form,
                      struct fault *fault) {
    int result = QRES_OK;

    for (size_t i = 0; result == QRES_OK && i < PEERS; i++) {
        const struct peer *peer =
            peer_find(peer_names[i], strlen(peer_names[i]));
        struct figures figures = {0};

        if (peer != NULL) {
            result = peer_code(peer, column, &figures, fault);
        }
        if (result == QRES_OK && peer != NULL &&
            (form->peers[i] == 0 || figures.coded < form->peers[i])) {
            form->peers[i] = figures.coded;
        }
    }
    return result;
}

/* A column of `set`; its numbers are those of `exact`. */
static int measure_column(const struct sample_set *set,
                          const struct sample_set *exact, uint32_t index,
                          struct form *form, struct fault *fault) {
    struct form best = {0};
    struct sample_set column = *set;
    size_t width = qres_type_width(set->type);
    double *values = malloc((size_t)set->rows * sizeof *values + 1);
    double scale;
    uint32_t own;
    int result = QRES_E_MEMORY;

    column.series_count = 1;
    column.samples = malloc((size_t)set->rows * width + 1);
    if (values == NULL || column.samples == NULL) {
        result = fault_set(fault, QRES_E_MEMORY, "out of memory");
        goto done;
    }
    for (uint64_t row = 0; row < set->rows; row++) {
        memcpy(column.samples + row * width,
               set->samples + (row * set->series_count + index) * width, width);
    }
    sample_set_values(exact, index, values);
    own = own_width(values, (size_t)set->rows, (uint32_t)width, &scale);
    result = code_peers(&column, &best, fault);
    if (result == QRES_OK && sample_set_integers(values, scale, own, &column)) {
        result = code_peers(&column, &best, fault);
    }
    form->samples += set->rows;
    form->own += set->rows * own;
    for (size_t i = 0; i < PEERS; i++) {
        form->peers[i] += best.peers[i];
    }
done:
    free(values);
    free(column.samples);
    return result;
}

static int measure_form(const struct sample_set *set,
                        const struct sample_set *exact, struct form *form,
                        struct fault *fault) {
    int result = QRES_OK;

    for (size_t i = 0; result == QRES_OK && i < bench_level_count; i++) {
        struct bench_coder coder = {.level = bench_levels[i].level};
        struct figures figures = {0};

        result = bench_code(set, &coder, &figures, fault);
        form->coded[i] = figures.coded;
    }
    for (uint32_t i = 0; result == QRES_OK && i < set->series_count; i++) {
        result = measure_column(set, exact, i, form, fault);
    }
    return result;
}

static int measure_single(const struct sample_set *exact, struct form *form,
                          struct fault *fault) {
    struct sample_set single;
    int result = sample_set_single(exact, &single, fault);

    if (result == QRES_OK) {
        result = measure_form(&single, exact, form, fault);
    }
    free(single.samples);
    return result;
}

static int measure(const struct subject *subject, const struct options *options,
                   struct row *row, struct fault *fault) {
    struct sample_set set;
    int result = load(&set, subject, options->operands[0], fault);

    row->is_measured = result == QRES_OK && set.rows != 0;
    if (row->is_measured) {
        result = measure_form(&set, &set, &row->forms[EXACT64], fault);
    }
    if (row->is_measured && result == QRES_OK) {
        result = measure_single(&set, &row->forms[EXACT32], fault);
    }
    if (row->is_measured && result == QRES_OK) {
        put_bound(&set, &row->off);
        result = measure_single(&set, &row->forms[BOUNDED], fault);
    }
    sample_set_close(&set);
    return result;
}

/* ---- the tables --------------------------------------------------------- */

struct figure {
    const char *title;   /* in JSON */
    const char *heading; /* in the text report */
    int form;
    bool of_own_width;
};
static const struct figure figures_shown[] = {
    {"lossless, ratio to float32", "Lossless, relative to float32", EXACT32,
     false},
    {"lossless, ratio to the width that the values need",
     "Lossless, relative to the narrowest integer type", EXACT64, true},
    {"at most 0.005 off, ratio to float32",
     "Error bound 0.005, relative to float32", BOUNDED, false},
    {"at most 0.005 off, ratio to the width that the values need",
     "Error bound 0.005, relative to the narrowest integer type", BOUNDED,
     true},
};
#define FIGURES (sizeof figures_shown / sizeof figures_shown[0])

static double ratio_of(const struct figure *figure, const struct form *form,
                       uint64_t coded) {
    uint64_t raw = figure->of_own_width ? form->own : 4 * form->samples;

    return coded != 0 ? (double)raw / (double)coded : 0;
}

static const char *peer_label(size_t index) {
    const struct peer *peer =
        peer_find(peer_names[index], strlen(peer_names[index]));

    return peer != NULL ? peer->label : peer_names[index];
}

static void print_head(const struct figure *figure) {
    (void)printf("\n%s\n\n%-18s  %6s", figure->heading, "",
                 figure->of_own_width ? "bytes" : "");
    for (size_t i = 0; i < bench_level_count; i++) {
        (void)printf("  %12s", bench_levels[i].label);
    }
    for (size_t i = 0; i < PEERS; i++) {
        (void)printf("  %8s", peer_label(i));
    }
    if (figure->form == BOUNDED && !figure->of_own_width) {
        (void)printf("  %9s  %9s", "published", "max error");
    }
    (void)printf("\n");
}

static void print_row(const struct figure *figure,
                      const struct subject *subject, const struct row *row) {
    const struct form *form = &row->forms[figure->form];

    (void)printf("%-18s  ", subject->name);
    if (figure->of_own_width) {
        (void)printf("%6.2f", (double)form->own / (double)form->samples);
    } else {
        (void)printf("%6s", "");
    }
    for (size_t i = 0; i < bench_level_count; i++) {
        (void)printf("  %12.2f", ratio_of(figure, form, form->coded[i]));
    }
    for (size_t i = 0; i < PEERS; i++) {
        (void)printf("  %8.2f", ratio_of(figure, form, form->peers[i]));
    }
    if (figure->form == BOUNDED && !figure->of_own_width) {
        if (subject->said > 0) {
            (void)printf("  %9.2f", subject->said);
        } else {
            (void)printf("  %9s", "");
        }
        (void)printf("  %9.7f", row->off);
    }
    (void)printf("\n");
}

static void print_json(const struct row rows[SUBJECTS]) {
    struct json json = {0};

    json_open(&json, NULL, '[');
    for (size_t i = 0; i < SUBJECTS * FIGURES; i++) {
        const struct row *row = &rows[i / FIGURES];
        const struct figure *figure = &figures_shown[i % FIGURES];
        const struct form *form = &row->forms[figure->form];

        if (!row->is_measured) {
            continue;
        }
        json_open(&json, NULL, '{');
        json_text(&json, "series", subjects[i / FIGURES].name);
        json_text(&json, "figure", figure->title);
        json_count(&json, "samples", form->samples);
        json_count(&json, "own_bytes", form->own);
        for (size_t k = 0; k < bench_level_count; k++) {
            json_real(&json, bench_levels[k].name,
                      ratio_of(figure, form, form->coded[k]), 3);
        }
        for (size_t k = 0; k < PEERS; k++) {
            json_real(&json, peer_label(k),
                      ratio_of(figure, form, form->peers[k]), 3);
        }
        json_close(&json, '}');
    }
    json_close(&json, ']');
}

static void print_text(const struct row rows[SUBJECTS]) {
    (void)printf(
        "Compression ratios on the datasets of the published benchmark, both "
        "lossless\nand rounded to two decimals. Other codecs receive the same "
        "values as floats or\nintegers, whichever they compress better. All "
        "round trips were verified.\n");
    for (size_t k = 0; k < FIGURES; k++) {
        print_head(&figures_shown[k]);
        for (size_t i = 0; i < SUBJECTS; i++) {
            if (rows[i].is_measured) {
                print_row(&figures_shown[k], &subjects[i], &rows[i]);
            }
        }
    }
}

enum exit_code bench_published(const struct options *options) {
    struct row rows[SUBJECTS] = {0};
    enum exit_code worst = EXIT_CODE_DONE;
    bool any = false;

    for (size_t i = 0; i < SUBJECTS; i++) {
        struct fault fault = {0};

        if (measure(&subjects[i], options, &rows[i], &fault) != QRES_OK) {
            enum exit_code code = fault_say(&fault, subjects[i].set);

            worst = code > worst ? code : worst;
            rows[i].is_measured = false;
        } else if (!rows[i].is_measured) {
            say("bench: skipped dataset %s: not found in %s; see "
                "\"Benchmarks\" in the manual for its source",
                subjects[i].set, options->operands[0]);
        }
        any = any || rows[i].is_measured;
    }
    if (!any && worst == EXIT_CODE_DONE) {
        say("bench: %s: no datasets of the published benchmark found in this "
            "directory",
            options->operands[0]);
        return EXIT_CODE_IO;
    }
    if (options->json) {
        print_json(rows);
    } else {
        print_text(rows);
    }
    return worst;
}
