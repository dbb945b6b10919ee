/*
 * lives.c: what minds make of the columns of files.
 *
 * Bench. Usage: lives CSV... Prints a table in Markdown, a row a file. Each
 * column that begins with a number (decimals count to hundredths) is a
 * stream of its own. Bits are those of spec/gene.md 6.2, of the samples behind
 * the first 1,000; `model` is the neuron's bank alone. For the reboot a mind
 * is packed half way and unpacked, and its next 256 samples cost `warm`;
 * `cold` is a mind that begins there. Behind the table: two ways of a made
 * stream, A for long, B for long, and A again. Exits 1 if warm is not cheaper
 * than cold, or minds are not cheaper than models.
 */
#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "qres/mind.h"

#define COLUMNS_MAX 32
#define ROWS_MAX    350000
#define SKIPPED     1000
#define AFTER       256
#define LIVES       20

static int64_t samples[COLUMNS_MAX][ROWS_MAX];
static struct qres_mind_desk desk;

struct table {
    unsigned columns;
    unsigned rows;
};

static struct table read_csv(const char *path) {
    static char line[65536];
    struct table table = {0, 0};
    int is_number[COLUMNS_MAX] = {0};
    FILE *file = fopen(path, "r");

    if (file == NULL || fgets(line, sizeof line, file) == NULL) {
        exit(2);
    }
    while (table.rows < ROWS_MAX && fgets(line, sizeof line, file) != NULL) {
        const char *cell = line;

        table.columns = 0;
        for (unsigned i = 0; i < COLUMNS_MAX && cell != NULL; i++) {
            char *end;
            double value = strtod(cell, &end);

            if (table.rows == 0) {
                is_number[i] = end != cell && strchr(",\r\n", *end) != NULL;
            }
            if (is_number[i]) {
                samples[table.columns++][table.rows] = llround(value * 100);
            }
            cell = strchr(cell, ',');
            cell = cell != NULL ? cell + 1 : NULL;
        }
        table.rows++;
    }
    (void)fclose(file);
    return table;
}

struct result {
    double model; /* bits a sample */
    double mind;
    double warm;
    double cold;
    double storm; /* share of the samples */
    unsigned installed;
    unsigned taken_back;
    size_t size; /* bytes, the largest */
};

static double bits_of(const struct qres_cost *cost) {
    return (double)cost->bits / 65536 / cost->count;
}

static double run_model(const int64_t *column, unsigned rows) {
    struct qres_cost cost = {0, 0, 0};
    struct qres_model model;

    qres_model_init(&model, column[0], qres_model_scale(column, 64));
    for (unsigned i = 1; i < rows; i++) {
        if (i == SKIPPED) {
            cost.bits = cost.count = 0;
        }
        qres_cost_note(&cost, column[i] - qres_model_predict(&model));
        qres_model_learn(&model, column[i]);
    }
    return bits_of(&cost);
}

/* The next samples of a mind; the one before them tells it the place. */
static double run_on(struct qres_mind *mind, const int64_t *column,
                     unsigned rows) {
    struct qres_cost cost = {0, 0, 0};

    (void)qres_mind_push(mind, &desk, column[0]);
    for (unsigned i = 1; i <= rows; i++) {
        qres_cost_note(&cost, column[i] - qres_mind_predict(mind));
        (void)qres_mind_push(mind, &desk, column[i]);
    }
    return bits_of(&cost);
}

static void reboot(const struct qres_mind *mind, const int64_t *column,
                   struct result *result) {
    static uint8_t bytes[QRES_MIND_PACKED_MAX];
    struct qres_mind woken;
    size_t size;

    if (qres_mind_pack(mind, bytes, sizeof bytes, &size) != QRES_OK ||
        qres_mind_unpack(&woken, &desk, bytes, size) != QRES_OK) {
        exit(3);
    }
    result->size = size > result->size ? size : result->size;
    result->warm += run_on(&woken, column, AFTER);
    qres_mind_init(&woken, NULL);
    result->cold += run_on(&woken, column, AFTER);
}

static void run_mind(const int64_t *column, unsigned rows,
                     struct result *result) {
    const struct qres_mind_config config = {.seed = 1};
    struct qres_cost cost = {0, 0, 0};
    struct qres_mind mind;
    unsigned storm = 0;

    qres_mind_init(&mind, &config);
    for (unsigned i = 0; i < rows; i++) {
        if (i == SKIPPED) {
            cost.bits = cost.count = 0;
        }
        if (i == rows / 2) {
            reboot(&mind, column + i, result);
        }
        qres_cost_note(&cost, column[i] - qres_mind_predict(&mind));
        (void)qres_mind_push(&mind, &desk, column[i]);
        storm += qres_mind_regime(&mind) == QRES_REGIME_STORM;
    }
    result->mind += bits_of(&cost);
    result->storm += (double)storm / rows;
    result->installed += mind.evolution.counts.installed;
    result->taken_back += mind.evolution.counts.rolled_back;
}

static int run_file(const char *path) {
    struct table table = read_csv(path);
    struct result sum = {0};
    const char *name = strrchr(path, '/');
    double n = table.columns;

    if (table.columns == 0 || table.rows < 2 * SKIPPED) {
        return 1;
    }
    for (unsigned i = 0; i < table.columns; i++) {
        sum.model += run_model(samples[i], table.rows);
        run_mind(samples[i], table.rows, &sum);
    }
    printf("| %s | %u | %u | %.3f | %.3f | %.1f %% | %u | %u | %.3f | %.3f | "
           "%zu |\n",
           name != NULL ? name + 1 : path, table.columns, table.rows,
           sum.model / n, sum.mind / n, 100 * sum.storm / n, sum.installed,
           sum.taken_back, sum.warm / n, sum.cold / n, sum.size);
    return sum.warm < sum.cold && sum.mind < 1.001 * sum.model;
}

/* ---- A, B, A --------------------------------------------------------------*/

struct way {
    int64_t mean;
    int64_t pace; /* thousandths that stay of the distance to it */
    int64_t size; /* of the noise */
};

static int64_t draw(struct qres_rng *rng, int64_t low, int64_t high) {
    return low + (int64_t)qres_rng_below(rng, (uint64_t)(high - low + 1));
}

/* Lives `count` samples of a way; bits a sample behind the first `skipped`. */
static double live(struct qres_mind *mind, const struct way *way,
                   struct qres_rng *rng, unsigned count, unsigned skipped) {
    struct qres_cost cost = {0, 0, 0};

    for (unsigned i = 0; i < count; i++) {
        int64_t last = mind->model.last;
        int64_t sample = way->mean + (last - way->mean) * way->pace / 1000 +
                         draw(rng, -way->size, way->size) +
                         draw(rng, -way->size, way->size);

        if (i == skipped) {
            cost.bits = cost.count = 0;
        }
        qres_cost_note(&cost, sample - qres_mind_predict(mind));
        (void)qres_mind_push(mind, &desk, sample);
    }
    return bits_of(&cost);
}

/* What A costs when it comes back, in percent of before. */
static double come_back(int is_dreamless) {
    double sum = 0;

    for (uint64_t seed = 1; seed <= LIVES; seed++) {
        const struct qres_mind_config config = {
            .seed = seed, .is_dreamless = is_dreamless != 0};
        struct qres_mind mind;
        struct qres_rng rng;
        struct way a, b;
        double before;

        qres_rng_init(&rng, seed, 1);
        a = (struct way){-draw(&rng, 600, 1600), draw(&rng, 500, 950),
                         draw(&rng, 10, 60)};
        b = (struct way){draw(&rng, 600, 1600), -draw(&rng, 200, 900),
                         draw(&rng, 10, 60)};
        qres_mind_init(&mind, &config);
        before = live(&mind, &a, &rng, 6000, 5000);
        (void)live(&mind, &b, &rng, 16000, 0);
        sum += live(&mind, &a, &rng, 320, 64) / before;
    }
    return 100 * sum / LIVES;
}

int main(int argc, char **argv) {
    int ok = argc > 1;

    printf("| file | columns | rows | predictor bank, bits per sample | stream "
           "learner, bits per sample | time in storm | genes installed | genes "
           "rolled back | restored learner, bits per sample | new learner, "
           "bits per sample | saved state, bytes |\n"
           "|---|--:|--:|--:|--:|--:|--:|--:|--:|--:|--:|\n");
    for (int i = 1; i < argc; i++) {
        ok &= run_file(argv[i]);
    }
    printf(
        "\nWhen an earlier pattern returns, it needs %.1f %% of its previous "
        "bits per sample with generative replay, and %.1f %% without.\n",
        come_back(0), come_back(1));
    return !ok;
}
