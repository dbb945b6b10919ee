/*
 * files.c: measurements and neighbours that a scenario takes from files.
 *
 * Simulator. A table is CSV with a line of names: numbers with a decimal
 * point, which become whole ones by the most decimals that a column has.
 */
#include "files.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "qres/base.h"
#include "shelf.h"

#define LINE_SIZE    4096
#define COLUMNS_MAX  64
#define DECIMALS_MAX 6

static int fail(char *error, int result, const char *path, const char *what) {
    (void)snprintf(error, SIM_ERROR_SIZE, "%s: %s", path, what);
    return result;
}

/* ---- columns ------------------------------------------------------------- */

/* The chosen columns, by number from 0; all in a row if none are named. */
static uint32_t choose(const char *text, uint32_t chosen[COLUMNS_MAX]) {
    uint32_t count = 0;

    while (*text != '\0' && count < COLUMNS_MAX) {
        char *end = NULL;
        unsigned long number = strtoul(text, &end, 10);

        if (end == text) {
            return 0;
        }
        chosen[count++] = (uint32_t)number;
        text = end + strspn(end, " ,");
    }
    return count;
}

/* A cell as a whole number of 10^-DECIMALS_MAX. */
static int read_cell(const char *text, int64_t *value) {
    int sign = *text == '-' ? -1 : 1;
    int64_t number = 0;
    int decimals = -1;
    const char *at = text + (*text == '-');

    if (*at < '0' || *at > '9') {
        return 0;
    }
    for (; (*at >= '0' && *at <= '9') || *at == '.'; at++) {
        if (*at == '.') {
            decimals = 0;
        } else if (decimals < DECIMALS_MAX && number < INT64_MAX / 10000000) {
            number = number * 10 + (*at - '0');
            decimals += decimals >= 0;
        }
    }
    for (decimals = decimals < 0 ? 0 : decimals; decimals < DECIMALS_MAX;
         decimals++) {
        number *= 10;
    }
    *value = sign * number;
    return 1;
}

/* NULL: the row has none of that number. */
static const char *find_cell(const char *row, uint32_t column) {
    for (; column != 0; column--) {
        row += strcspn(row, ",;\t\n");
        if (*row == '\n' || *row == '\0') {
            return NULL;
        }
        row++;
    }
    return row;
}

/* Without the zeros that all samples of a column end with. */
static void shorten(int64_t *samples, uint32_t count) {
    for (int i = 0; i < DECIMALS_MAX; i++) {
        for (uint32_t k = 0; k < count; k++) {
            if (samples[k] % 10 != 0) {
                return;
            }
        }
        for (uint32_t k = 0; k < count; k++) {
            samples[k] /= 10;
        }
    }
}

static const char *next_line(const char *line) {
    line += strcspn(line, "\n");
    return line + (*line != '\0');
}

static uint32_t count_lines(const char *text) {
    uint32_t count = 0;

    for (; *text != '\0'; text = next_line(text)) {
        count++;
    }
    return count;
}

/* One sample a row; a gap holds the last value. */
static void read_column(const char *row, uint32_t column, int64_t *samples,
                        uint32_t count) {
    for (uint32_t i = 0; i < count; i++, row = next_line(row)) {
        const char *cell = find_cell(row, column);

        if (cell == NULL || !read_cell(cell, &samples[i])) {
            samples[i] = i != 0 ? samples[i - 1] : 0;
        }
    }
    shorten(samples, count);
}

static int read_columns(const struct sim_sensor_part *sensors, const char *text,
                        struct sim_files *files, char *error) {
    uint32_t chosen[COLUMNS_MAX];
    uint32_t lines = count_lines(text);

    files->column_count = choose(sensors->columns, chosen);
    if (files->column_count == 0 || lines < 3) {
        return fail(error, QRES_E_DATA, sensors->data,
                    "expected a header row, at least two data rows, and column "
                    "numbers in sensors.columns");
    }
    files->row_count = lines - 1;
    files->samples = calloc((size_t)files->column_count * files->row_count,
                            sizeof *files->samples);
    if (files->samples == NULL) {
        return fail(error, QRES_E_MEMORY, sensors->data, "out of memory");
    }
    for (uint32_t i = 0; i < files->column_count; i++) {
        if (find_cell(text, chosen[i]) == NULL) {
            return fail(error, QRES_E_DATA, sensors->data,
                        "sensors.columns lists a column that the file does not "
                        "have; columns are numbered from 0");
        }
        read_column(next_line(text), chosen[i],
                    files->samples + (size_t)i * files->row_count,
                    files->row_count);
    }
    return QRES_OK;
}

/* Text that the caller frees; NULL: it cannot be read. */
static char *read_text(const char *path) {
    FILE *file = fopen(path, "rb");
    char *text = NULL;
    long size;

    if (file == NULL) {
        return NULL;
    }
    if (fseek(file, 0, SEEK_END) == 0 && (size = ftell(file)) >= 0 &&
        fseek(file, 0, SEEK_SET) == 0) {
        text = calloc((size_t)size + 1, 1);
    }
    if (text != NULL && fread(text, 1, (size_t)size, file) != (size_t)size) {
        free(text);
        text = NULL;
    }
    (void)fclose(file);
    return text;
}

/* The weather that the program brings, or a file. */
static int read_data(const struct sim_sensor_part *sensors,
                     struct sim_files *files, char *error) {
    char *text;
    int result;

    if (strcmp(sensors->data, "jena") == 0) {
        return read_columns(sensors, sim_jena, files, error);
    }
    if (strcmp(sensors->data, "stations") == 0) {
        return read_columns(sensors, sim_stations, files, error);
    }
    text = read_text(sensors->data);
    if (text == NULL) {
        return fail(error, QRES_E_IO, sensors->data,
                    "cannot read the file given in sensors.data");
    }
    result = read_columns(sensors, text, files, error);
    free(text);
    return result;
}

/* ---- edges --------------------------------------------------------------- */

static void join(struct sim_files *files, size_t bit) {
    files->edges[bit / 8] |= (uint8_t)(1u << bit % 8);
}

static int read_edges(const struct sim_world_part *world, FILE *file,
                      struct sim_files *files, char *error) {
    size_t nodes = world->nodes;
    char line[LINE_SIZE];

    files->edges = calloc((nodes * nodes + 7) / 8, 1);
    if (files->edges == NULL) {
        return fail(error, QRES_E_MEMORY, world->edges,
                    "out of memory; reduce world.nodes");
    }
    while (fgets(line, sizeof line, file) != NULL) {
        char *end = NULL;
        unsigned long a = strtoul(line, &end, 10);
        unsigned long b = strtoul(end, &end, 10);

        if (end == line || a >= nodes || b >= nodes) {
            return fail(
                error, QRES_E_DATA, world->edges,
                "expected two node numbers below world.nodes on each line");
        }
        join(files, a * nodes + b);
        join(files, b * nodes + a);
    }
    return QRES_OK;
}

/* ---- both ---------------------------------------------------------------- */

static int read_all(const struct sim_scenario *scenario,
                    struct sim_files *files, char *error) {
    int result = QRES_OK;
    FILE *file;

    if (scenario->sensors.stream == SIM_STREAM_DATA) {
        result = read_data(&scenario->sensors, files, error);
    }
    if (result == QRES_OK && scenario->world.layout == SIM_LAYOUT_EDGES) {
        file = fopen(scenario->world.edges, "r");
        if (file == NULL) {
            return fail(error, QRES_E_IO, scenario->world.edges,
                        "cannot read the file given in world.edges");
        }
        result = read_edges(&scenario->world, file, files, error);
        (void)fclose(file);
    }
    return result;
}

int sim_files_open(struct sim_scenario *scenario, char error[SIM_ERROR_SIZE]) {
    int result;

    scenario->files = calloc(1, sizeof *scenario->files);
    if (scenario->files == NULL) {
        return fail(error, QRES_E_MEMORY, scenario->name, "out of memory");
    }
    result = read_all(scenario, scenario->files, error);
    if (result != QRES_OK) {
        sim_files_close(scenario);
    }
    return result;
}

void sim_files_close(struct sim_scenario *scenario) {
    if (scenario->files != NULL) {
        free(scenario->files->samples);
        free(scenario->files->edges);
        free(scenario->files);
        scenario->files = NULL;
    }
}
