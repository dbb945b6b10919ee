/*
 * bench_public.c: every level on the public sets, against the best peers.
 *
 * Program: qres. The peers' figures are published ones (bench/peers.csv);
 * ours are measured here: whole files, decoded and compared.
 */
#include <inttypes.h>
#include <math.h>
#include <stdio.h>
#include <string.h>

#include "base_json.h"
#include "bench.h"
#include "choices.h"

#define PACKET_ROWS 256

struct row {
    const struct public_set *set;
    struct reference best; /* ratio 0: none */
    struct figures levels[BENCH_LEVELS_MAX];
    struct reference best_block; /* of as many rows as a packet */
    struct figures packets;
    bool is_measured;
};

struct summary {
    const struct options *options;
    const char *folder;
    const char *table; /* of the peers' figures */
    struct json json;
    struct row rows[PUBLIC_SETS];
};

/* ---- measuring ---------------------------------------------------------- */

static int measure_file(struct summary *summary, struct row *row,
                        const char *path, struct fault *fault) {
    struct sample_set set;
    const struct sample_choice samples = choice_of_samples(summary->options);
    int result = sample_set_load(&set, path, &samples, fault);

    for (size_t i = 0; result == QRES_OK && i < bench_level_count; i++) {
        struct bench_coder coder = {.level = bench_levels[i].level,
                                    .group = summary->options->group};
        struct figures figures;

        result = bench_code(&set, &coder, &figures, fault);
        if (result == QRES_OK) {
            figures_add(&row->levels[i], &figures);
        }
    }
    if (result == QRES_OK && summary->options->view != VIEW_F64) {
        struct figures figures;

        result = bench_packets(&set, PACKET_ROWS, &figures, fault);
        figures_add(&row->packets, &figures);
    }
    sample_set_close(&set);
    return result;
}

static enum exit_code measure_row(struct summary *summary, struct row *row) {
    struct public_files files;
    struct fault fault = {0};
    const char *path = row->set->name;
    int result =
        public_files_find(&files, summary->folder, row->set->name, &fault);

    for (size_t i = 0; result == QRES_OK && i < files.count; i++) {
        path = files.paths[i];
        result = measure_file(summary, row, path, &fault);
    }
    row->is_measured = result == QRES_OK && files.count != 0;
    if (result == QRES_OK && files.count == 0) {
        say("bench: skipped dataset %s: not found in %s; see "
            "\"Benchmarks\" in the manual for its source",
            path, summary->folder);
    }
    if (result != QRES_OK) {
        enum exit_code code = fault_say(&fault, path);

        public_files_free(&files);
        return code;
    }
    public_files_free(&files);
    return EXIT_CODE_DONE;
}

/* ---- means -------------------------------------------------------------- */

typedef double row_value(const struct row *row, size_t level);

/* Of ours to the best peer's; 0: no figure. */
static double of_best(const struct row *row, size_t level) {
    return row->best.ratio > 0
               ? figures_ratio(&row->levels[level]) / row->best.ratio
               : 0;
}

static double ratio_of(const struct row *row, size_t level) {
    return figures_ratio(&row->levels[level]);
}

static double packet_ratio(const struct row *row, size_t level) {
    (void)level;
    return row->set->is_sent ? figures_ratio(&row->packets) : 0;
}

static double packet_of_best(const struct row *row, size_t level) {
    return row->best_block.ratio > 0
               ? packet_ratio(row, level) / row->best_block.ratio
               : 0;
}

static double encode_rate(const struct row *row, size_t level) {
    return figures_encode_rate(&row->levels[level]);
}

static double decode_rate(const struct row *row, size_t level) {
    return figures_decode_rate(&row->levels[level]);
}

/* Geometric, of the rows that have a figure; `count` says how many. */
static double mean(const struct summary *summary, size_t level,
                   bool with_special, row_value *value, unsigned *count) {
    double sum = 0;

    *count = 0;
    for (size_t i = 0; i < PUBLIC_SETS; i++) {
        const struct row *row = &summary->rows[i];
        double each = row->is_measured ? value(row, level) : 0;

        if (each > 0 && (with_special || !row->set->is_special)) {
            sum += log(each);
            (*count)++;
        }
    }
    return *count != 0 ? exp(sum / *count) : 0;
}

/* ---- as text ------------------------------------------------------------ */

static void print_head(const struct summary *summary) {
    const char *view =
        summary->options->view == VIEW_F64 ? "float64" : "float32";

    (void)printf("Per level: compression ratio against %s, then that ratio "
                 "divided by the\nbest other codec's (stored results, "
                 "excluding context mixers below 1 MB/s).\n\n%-18s%-22s",
                 view, "", "best other codec");
    for (size_t i = 0; i < bench_level_count; i++) {
        (void)printf("  %14s", bench_levels[i].label);
    }
    (void)printf("\n");
}

static void print_row(const struct row *row) {
    if (row->best.ratio > 0) {
        (void)printf("%-18s%6.2f %-15.*s", row->set->name, row->best.ratio,
                     row->best.peer_size, row->best.peer);
    } else {
        (void)printf("%-18s%6s %-15s", row->set->name, "-", "-");
    }
    for (size_t i = 0; i < bench_level_count; i++) {
        (void)printf("  %6.2f", ratio_of(row, i));
        if (row->best.ratio > 0) {
            (void)printf("  %6.3f", of_best(row, i));
        } else {
            (void)printf("  %6s", "-");
        }
    }
    (void)printf("\n");
    (void)fflush(stdout);
}

static void print_mean(const struct summary *summary, bool with_special) {
    unsigned count = 0;

    (void)mean(summary, 0, with_special, of_best, &count);
    (void)printf("geometric mean, %2u sets%s%18s", count,
                 with_special ? " " : "*", "");
    for (size_t i = 0; i < bench_level_count; i++) {
        double all = mean(summary, i, with_special, ratio_of, &count);
        double best = mean(summary, i, with_special, of_best, &count);

        (void)printf("%s%6.2f  %6.3f", i == 0 ? "" : "  ", all, best);
    }
    (void)printf("\n");
}

static void print_packet_mean(const struct summary *summary,
                              bool with_special) {
    unsigned count;
    double all = mean(summary, 0, with_special, packet_ratio, &count);
    double best = mean(summary, 0, with_special, packet_of_best, &count);

    (void)printf("geometric mean, %2u sets%s%18s%6.2f  %6.3f\n", count,
                 with_special ? " " : "*", "", all, best);
}

static void print_packets(const struct summary *summary) {
    (void)printf(
        "\nCold packets of %d rows, including headers and checksums, compared "
        "with\nother codecs on blocks of the same size\n\n%-18s%-22s  %14s\n",
        PACKET_ROWS, "", "best other codec", "qres packets");
    for (size_t i = 0; i < PUBLIC_SETS; i++) {
        const struct row *row = &summary->rows[i];

        if (row->is_measured && row->set->is_sent) {
            (void)printf("%-18s%6.2f %-15.*s  %6.2f  %6.3f\n", row->set->name,
                         row->best_block.ratio, row->best_block.peer_size,
                         row->best_block.peer, packet_ratio(row, 0),
                         packet_of_best(row, 0));
        }
    }
    (void)printf("\n");
    print_packet_mean(summary, true);
    print_packet_mean(summary, false);
}

static void print_speeds(const struct summary *summary) {
    unsigned count;

    (void)printf("\nEncoding and decoding speed in MB/s of raw samples (CPU "
                 "time, one core)\n\n%-18s",
                 "");
    for (size_t i = 0; i < bench_level_count; i++) {
        (void)printf("  %14s", bench_levels[i].label);
    }
    for (size_t i = 0; i < PUBLIC_SETS; i++) {
        const struct row *row = &summary->rows[i];

        for (size_t k = 0; row->is_measured && k < bench_level_count; k++) {
            if (k == 0) {
                (void)printf("\n%-18s", row->set->name);
            }
            (void)printf("  %6.1f  %6.1f", encode_rate(row, k),
                         decode_rate(row, k));
        }
    }
    (void)printf("\n%-18s", "geometric mean");
    for (size_t i = 0; i < bench_level_count; i++) {
        (void)printf("  %6.1f", mean(summary, i, true, encode_rate, &count));
        (void)printf("  %6.1f", mean(summary, i, true, decode_rate, &count));
    }
    (void)printf("\n");
}

static void print_text(const struct summary *summary) {
    (void)printf("\n");
    print_mean(summary, true);
    print_mean(summary, false);
    (void)printf("* excluding");
    for (size_t i = 0; i < PUBLIC_SETS; i++) {
        if (public_sets[i].is_special) {
            (void)printf(" %s", public_sets[i].name);
        }
    }
    (void)printf("\n");
    if (summary->options->view != VIEW_F64) {
        print_packets(summary);
    }
    print_speeds(summary);
}

/* ---- as JSON ------------------------------------------------------------ */

static void print_json_row(struct json *json, const struct row *row) {
    char peer[32];

    json_open(json, NULL, '{');
    json_text(json, "name", row->set->name);
    (void)snprintf(peer, sizeof peer, "%.*s", row->best.peer_size,
                   row->best.ratio > 0 ? row->best.peer : "");
    json_text(json, "best_peer", peer);
    json_real(json, "best_ratio", row->best.ratio, 2);
    json_count(json, "raw_bytes", row->levels[0].raw);
    json_open(json, "levels", '[');
    for (size_t i = 0; i < bench_level_count; i++) {
        json_open(json, NULL, '{');
        json_text(json, "name", bench_levels[i].name);
        json_count(json, "coded_bytes", row->levels[i].coded);
        json_real(json, "ratio", ratio_of(row, i), 3);
        json_real(json, "of_best", of_best(row, i), 3);
        json_real(json, "encode_mb_s", encode_rate(row, i), 1);
        json_real(json, "decode_mb_s", decode_rate(row, i), 1);
        json_close(json, '}');
    }
    json_close(json, ']');
    if (row->packets.coded != 0) {
        json_count(json, "packet_bytes", row->packets.coded);
    }
    json_close(json, '}');
}

static void print_json_means(struct summary *summary) {
    struct json *json = &summary->json;
    unsigned count;

    json_close(json, ']');
    json_open(json, "means", '[');
    for (size_t i = 0; i < 2 * bench_level_count; i++) {
        size_t level = i / 2;
        double all = mean(summary, level, i % 2 == 0, ratio_of, &count);
        double best = mean(summary, level, i % 2 == 0, of_best, &count);

        json_open(json, NULL, '{');
        json_text(json, "name", bench_levels[level].name);
        json_count(json, "sets", count);
        json_real(json, "ratio", all, 3);
        json_real(json, "of_best", best, 3);
        json_close(json, '}');
    }
    for (size_t i = 0; i < 2 && summary->options->view != VIEW_F64; i++) {
        double all = mean(summary, 0, i == 0, packet_ratio, &count);
        double best = mean(summary, 0, i == 0, packet_of_best, &count);

        json_open(json, NULL, '{');
        json_text(json, "name", "qres packets");
        json_count(json, "sets", count);
        json_real(json, "ratio", all, 3);
        json_real(json, "of_best", best, 3);
        json_close(json, '}');
    }
    json_close(json, ']');
    json_close(json, '}');
}

/* ---- all of it ---------------------------------------------------------- */

static void begin(struct summary *summary) {
    if (summary->options->json) {
        json_open(&summary->json, NULL, '{');
        json_text(&summary->json, "view",
                  summary->options->view == VIEW_F64 ? "f64" : "f32");
        json_open(&summary->json, "sets", '[');
    } else {
        print_head(summary);
    }
}

static enum exit_code measure(struct summary *summary) {
    enum exit_code worst = EXIT_CODE_DONE;
    unsigned measured = 0;

    for (size_t i = 0; i < PUBLIC_SETS; i++) {
        struct row *row = &summary->rows[i];
        enum exit_code code;

        row->set = &public_sets[i];
        (void)reference_find(summary->table, NULL, row->set->name, &row->best);
        (void)reference_find("rows256_f32", NULL, row->set->name,
                             &row->best_block);
        code = measure_row(summary, row);
        worst = code > worst ? code : worst;
        if (!row->is_measured) {
            continue;
        }
        if (measured++ == 0) {
            begin(summary);
        }
        if (summary->options->json) {
            print_json_row(&summary->json, row);
        } else {
            print_row(row);
        }
    }
    if (measured == 0 && worst == EXIT_CODE_DONE) {
        say("bench: %s: no public datasets found in this directory",
            summary->folder);
        worst = EXIT_CODE_IO;
    }
    if (measured != 0 && summary->options->json) {
        print_json_means(summary);
    } else if (measured != 0) {
        print_text(summary);
    }
    return worst;
}

enum exit_code bench_public(const struct options *options) {
    struct summary summary = {0};

    if (options->view == VIEW_TEXT) {
        return say_usage("bench", "--view text cannot be used with --summary "
                                  "DIRECTORY; use f32 or f64");
    }
    summary.options = options;
    summary.folder = options->operands[0];
    summary.table = options->view == VIEW_F64 ? "whole_f64" : "whole_f32";
    return measure(&summary);
}
