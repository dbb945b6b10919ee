/*
 * reboot.c: what a model costs after a loss of power, against a cold one.
 *
 * Bench. Usage: reboot CSV FOLDER [RESULT]. Each column of the CSV that has
 * numbers teaches a model its first half; the models are saved, a process of
 * its own loads them, and the time from its start to the first prediction is
 * taken. Then 64 samples are coded, on from there and cold. Prints TAP;
 * exits 1 if a model came back otherwise, a process predicted otherwise, or
 * cold was cheaper. Times are printed and decide nothing.
 */
#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

#include "qres/memory.h"
#include "qres/residual.h"
#include "store_folder.h"

#define COLUMNS_MAX 64
#define ROWS_MAX    100000
#define AFTER       64
#define SCALED      256 /* samples that a known scale comes from */
#define STARTS      21
#define IMAGE_MAX   (COLUMNS_MAX * (QRES_MODEL_SIZE + QRES_GENE_ENTRY_EXTRA))

static int64_t samples[COLUMNS_MAX][ROWS_MAX];
static unsigned column_count;
static size_t row_count;
static struct qres_model models[COLUMNS_MAX];
static uint8_t image[IMAGE_MAX];

static uint64_t now_ns(void) {
    struct timespec now;

    (void)clock_gettime(CLOCK_MONOTONIC, &now);
    return (uint64_t)now.tv_sec * 1000000000u + (uint64_t)now.tv_nsec;
}

/* Hundredths; a column whose first value is no number is left out. */
static void read_csv(const char *path) {
    static char line[65536];
    FILE *file = fopen(path, "r");
    int is_number[COLUMNS_MAX + 1] = {0};

    if (file == NULL || fgets(line, sizeof line, file) == NULL) {
        exit(2);
    }
    while (row_count < ROWS_MAX && fgets(line, sizeof line, file) != NULL) {
        unsigned out = 0;
        unsigned field = 0;
        char *rest = line;

        for (char *text = strsep(&rest, ",\n");
             text != NULL && field < COLUMNS_MAX;
             text = strsep(&rest, ",\n"), field++) {
            char *end;
            double value = strtod(text, &end);

            if (row_count == 0) {
                is_number[field] = end != text && *end == '\0';
            }
            if (is_number[field]) {
                samples[out++][row_count] = llround(value * 100);
            }
        }
        column_count = out;
        row_count++;
    }
    (void)fclose(file);
}

static void name_of(unsigned column, uint8_t id[QRES_GENE_ID_SIZE]) {
    memset(id, 0, QRES_GENE_ID_SIZE);
    (void)snprintf((char *)id, QRES_GENE_ID_SIZE, "model %02u", column);
}

static int open_genes(struct store_folder *folder, struct qres_store *store,
                      struct qres_gene_storage *genes, const char *path) {
    const struct qres_store_config config = {QRES_STORE_UNLIMITED, 1};
    struct qres_storage storage;
    int error = store_folder_open(folder, path, "reboot", &storage);

    if (error == QRES_OK) {
        error = qres_store_open(store, &storage, &config, 0);
    }
    return error == QRES_OK
               ? qres_gene_storage_open(genes, store, image, sizeof image)
               : error;
}

static int save_models(const char *path) {
    struct store_folder folder;
    struct qres_store store;
    struct qres_gene_storage genes;
    enum qres_save outcome;
    int error = open_genes(&folder, &store, &genes, path);

    for (unsigned i = 0; error == QRES_OK && i < column_count; i++) {
        uint8_t bytes[QRES_MODEL_SIZE];
        uint8_t id[QRES_GENE_ID_SIZE];

        name_of(i, id);
        qres_model_pack(&models[i], bytes);
        error = qres_gene_storage_save(&genes, id, bytes, sizeof bytes);
    }
    if (error == QRES_OK) {
        error = qres_gene_storage_commit(&genes, 10, &outcome);
    }
    store_folder_close(&folder);
    return error;
}

static int load_models(const char *path, unsigned count) {
    struct store_folder folder;
    struct qres_store store;
    struct qres_gene_storage genes;
    int error = open_genes(&folder, &store, &genes, path);

    for (unsigned i = 0; error == QRES_OK && i < count; i++) {
        uint8_t id[QRES_GENE_ID_SIZE];
        const uint8_t *bytes;
        uint32_t size;

        name_of(i, id);
        error = qres_gene_storage_load(&genes, id, &bytes, &size);
        if (error == QRES_OK) {
            error = size == QRES_MODEL_SIZE
                        ? qres_model_unpack(&models[i], bytes)
                        : QRES_E_DATA;
        }
    }
    store_folder_close(&folder);
    return error;
}

/* A process that has just begun: loads, predicts, says how long it took. */
static int be_reborn(char **argv) {
    uint64_t begun = strtoull(argv[3], NULL, 10);
    unsigned count = (unsigned)strtoul(argv[4], NULL, 10);
    int64_t prediction = 0;

    if (load_models(argv[2], count) != QRES_OK) {
        return 1;
    }
    for (unsigned i = 0; i < count; i++) {
        prediction ^= qres_model_predict(&models[i]);
    }
    (void)printf("%llu %lld\n", (unsigned long long)(now_ns() - begun),
                 (long long)prediction);
    return 0;
}

/* What a child of this program says, started now. */
static int hear_child(const char *self, const char *path, char *answer,
                      size_t size) {
    char begun[32];
    char count[16];
    int pipes[2];
    int status = 1;
    ssize_t got;
    pid_t child;

    if (pipe(pipes) != 0) {
        return 0;
    }
    (void)snprintf(count, sizeof count, "%u", column_count);
    (void)snprintf(begun, sizeof begun, "%llu", (unsigned long long)now_ns());
    child = fork();
    if (child == 0) {
        (void)dup2(pipes[1], STDOUT_FILENO);
        (void)execl(self, self, "reborn", path, begun, count, (char *)NULL);
        _exit(2);
    }
    (void)close(pipes[1]);
    got = read(pipes[0], answer, size - 1);
    (void)close(pipes[0]);
    answer[got > 0 ? got : 0] = '\0';
    return child > 0 && waitpid(child, &status, 0) == child && status == 0;
}

/* Nanoseconds from fork to the first predictions; 0 if they are wrong. */
static uint64_t start_again(const char *self, const char *path) {
    char answer[128];
    char *rest;
    long long wanted = 0;
    unsigned long long taken;

    for (unsigned i = 0; i < column_count; i++) {
        wanted ^= qres_model_predict(&models[i]);
    }
    if (!hear_child(self, path, answer, sizeof answer)) {
        return 0;
    }
    taken = strtoull(answer, &rest, 10);
    return strtoll(rest, NULL, 10) == wanted ? taken : 0;
}

/* Bits of the samples from `from` on, by the coder of level 1. */
static double cost_of(struct qres_model *model, unsigned column, size_t from) {
    static uint8_t out[16 * AFTER];
    struct qres_residual_coder coder;
    struct qres_range_encoder range;

    qres_residual_init(&coder, NULL);
    qres_range_encoder_init(&range, out, sizeof out);
    for (size_t i = from; i < from + AFTER; i++) {
        int64_t x = samples[column][i];

        qres_residual_put(&coder, &range,
                          qres_sub64_wrap(x, qres_model_predict(model)),
                          qres_model_spread(model), qres_model_lean(model));
        qres_model_learn(model, x);
    }
    return qres_range_encoder_finish(&range) == QRES_OK
               ? 8.0 * (double)range.position
               : 1e9;
}

static int by_size(const void *a, const void *b) {
    const uint64_t *x = a;
    const uint64_t *y = b;

    return (*x > *y) - (*x < *y);
}

static double teach(size_t half) {
    for (unsigned i = 0; i < column_count; i++) {
        qres_model_init(&models[i], samples[i][0],
                        qres_model_scale(samples[i], SCALED));
        for (size_t row = 1; row < half; row++) {
            qres_model_learn(&models[i], samples[i][row]);
        }
    }
    return (double)column_count * AFTER;
}

static const char *processor_name(void) {
    static char name[128] = "unknown processor";
    char line[256];
    FILE *file = fopen("/proc/cpuinfo", "r");

    if (file == NULL) {
        return name;
    }
    while (fgets(line, sizeof line, file) != NULL) {
        if (sscanf(line, "model name : %127[^\n]", name) == 1) {
            break;
        }
    }
    (void)fclose(file);
    return name;
}

static void report(const char *path, uint64_t median, uint64_t worst,
                   double warm, double cold, double known) {
    FILE *file = fopen(path, "w");

    if (file == NULL) {
        return;
    }
    (void)fprintf(
        file,
        "# Model recovery after a restart\n\n"
        "Written by `bench/reboot.c` from `samples/jena.csv` on %s.\n\n"
        "Each of %u models trains on %zu samples and is saved. A new process "
        "then loads\n"
        "the models. The last three rows give the compressed size of the next "
        "%d samples.\n"
        "An untrained model is what a device would use without saved state.\n\n"
        "| measurement | result |\n|---|---|\n"
        "| time from process start to first predictions, median of %d starts | "
        "%.2f ms |\n"
        "| slowest start | %.2f ms |\n"
        "| restored model | %.3f bits per sample |\n"
        "| untrained model with a known scale | %.3f bits per sample |\n"
        "| untrained model | %.3f bits per sample |\n",
        processor_name(), column_count, row_count / 2, AFTER, STARTS,
        (double)median / 1e6, (double)worst / 1e6, warm, known, cold);
    (void)fclose(file);
}

int main(int argc, char **argv) {
    static struct qres_model saved[COLUMNS_MAX];
    uint64_t times[STARTS];
    uint64_t median;
    double warm = 0;
    double cold = 0;
    double known = 0; /* cold, but with the scale */
    double count;
    int is_same;

    if (argc == 5 && strcmp(argv[1], "reborn") == 0) {
        return be_reborn(argv);
    }
    if (argc < 3) {
        (void)fputs("usage: reboot CSV DIRECTORY [REPORT]\n", stderr);
        return 2;
    }
    read_csv(argv[1]);
    count = teach(row_count / 2);
    if (save_models(argv[2]) != QRES_OK) {
        (void)printf("not ok 1 - cannot save the models\n1..1\n");
        return 1;
    }
    memcpy(saved, models, sizeof saved);
    for (unsigned i = 0; i < STARTS; i++) {
        times[i] = start_again(argv[0], argv[2]);
    }
    qsort(times, STARTS, sizeof times[0], by_size);
    median = times[STARTS / 2];
    memset(models, 0x55, sizeof models);
    is_same = load_models(argv[2], column_count) == QRES_OK &&
              memcmp(models, saved, column_count * sizeof models[0]) == 0;
    for (unsigned i = 0; i < column_count; i++) {
        struct qres_model anew;
        struct qres_model scaled;

        qres_model_init(&anew, samples[i][row_count / 2 - 1], 0);
        qres_model_init(&scaled, samples[i][row_count / 2 - 1],
                        qres_model_scale(samples[i], SCALED));
        known += cost_of(&scaled, i, row_count / 2) / count;
        warm += cost_of(&models[i], i, row_count / 2) / count;
        cold += cost_of(&anew, i, row_count / 2) / count;
    }
    (void)printf("# %u models, %.2f ms to the first predictions (slowest "
                 "%.2f); bits per sample: %.3f restored, %.3f untrained, %.3f "
                 "untrained with a known scale\n",
                 column_count, (double)median / 1e6,
                 (double)times[STARTS - 1] / 1e6, warm, cold, known);
    (void)printf("%s 1 - models are restored bit for bit\n"
                 "%s 2 - every restart gives the same predictions\n"
                 "%s 3 - restored models beat untrained ones\n1..3\n",
                 is_same ? "ok" : "not ok", times[0] != 0 ? "ok" : "not ok",
                 warm < cold ? "ok" : "not ok");
    if (argc > 3) {
        report(argv[3], median, times[STARTS - 1], warm, cold, known);
    }
    return !is_same || times[0] == 0 || warm >= cold;
}
