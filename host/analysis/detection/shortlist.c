/*
 * shortlist.c: a quick preselection of neighbours in a large network.
 *
 * Module: analysis/detection.
 */
#include "analysis_detection_private.h"

#include <float.h>
#include <math.h>
#include <stdlib.h>

#define LANES       16 /* a fixed count lets compilers vectorise the loops */
#define SAMPLES_MAX 160
#define COMMON_MIN  12 /* samples */

static size_t place_of(const struct shortlist *list, size_t sensor,
                       size_t hour) {
    return (sensor / LANES * list->watcher->hour_count + hour) * LANES +
           sensor % LANES;
}

static void fill_sensor(struct shortlist *list, size_t index) {
    const struct watcher *watcher = list->watcher;
    const struct watch_post *post = &watcher->posts[index];
    double middle = (double)post->view.middle;
    double lift =
        post->view.is_amount ? (double)post->view.lift : fabs(middle) / 2 + 16;
    float *logarithms = list->values + watcher->hour_count * list->width;

    for (size_t hour = 0; hour < watcher->hour_count; hour++) {
        double mean = (double)post->means[hour];
        size_t at = place_of(list, index, hour);

        if (post->means[hour] != SENSOR_NONE && !post->words[hour].is_outlier) {
            list->values[at] =
                (float)sensor_value(&watcher->sensors[index], mean - middle);
            logarithms[at] = (float)log2(fmax(mean, 0) + lift);
            list->weights[at] = 1;
        }
    }
}

int shortlist_open(struct shortlist *list, const struct watcher *watcher) {
    size_t blocks = watcher->sensor_count / LANES + 1;
    size_t row_size = blocks * LANES * sizeof(float);

    *list = (struct shortlist){
        .watcher = watcher,
        .width = blocks * LANES,
        .values = calloc(2 * watcher->hour_count + 1, row_size),
        .weights = calloc(watcher->hour_count + 1, row_size),
        .distances = calloc(blocks * LANES, sizeof(float))};
    if (list->values == NULL || list->weights == NULL ||
        list->distances == NULL) {
        return QRES_E_MEMORY;
    }
    for (size_t i = 0; i < watcher->sensor_count; i++) {
        fill_sensor(list, i);
    }
    return QRES_OK;
}

void shortlist_close(struct shortlist *list) {
    free(list->values);
    free(list->weights);
    free(list->distances);
}

/* The hours at which a sensor is compared, as offsets into a block. */
struct samples {
    size_t rows[SAMPLES_MAX];
    float own[SAMPLES_MAX];
    size_t count;
};

static void choose_samples(const struct shortlist *list, const float *values,
                           size_t own, size_t hours, struct samples *samples) {
    size_t hour_count = list->watcher->hour_count;
    size_t known = 0;
    size_t seen = 0;

    for (size_t hour = 0; hour < hour_count && known < hours; hour++) {
        known += list->weights[place_of(list, own, hour)] > 0;
    }
    samples->count = 0;
    for (size_t hour = 0; seen < known; hour++) {
        if (!(list->weights[place_of(list, own, hour)] > 0)) {
            continue;
        }
        if (seen++ * SAMPLES_MAX >= samples->count * known) {
            samples->rows[samples->count] = hour * LANES;
            samples->own[samples->count++] = values[place_of(list, own, hour)];
        }
    }
}

static void measure_block(const struct samples *samples, const float *values,
                          const float *weights, float *distances) {
    float count[LANES] = {0};
    float mean[LANES] = {0};
    float deviation[LANES] = {0};

    for (size_t i = 0; i < samples->count; i++) {
        const float *value = values + samples->rows[i];
        const float *weight = weights + samples->rows[i];

        for (size_t k = 0; k < LANES; k++) {
            count[k] += weight[k];
            mean[k] += weight[k] * (samples->own[i] - value[k]);
        }
    }
    for (size_t k = 0; k < LANES; k++) {
        mean[k] /= count[k] > 0 ? count[k] : 1;
    }
    for (size_t i = 0; i < samples->count; i++) {
        const float *value = values + samples->rows[i];
        const float *weight = weights + samples->rows[i];

        for (size_t k = 0; k < LANES; k++) {
            deviation[k] +=
                weight[k] * fabsf(samples->own[i] - value[k] - mean[k]);
        }
    }
    for (size_t k = 0; k < LANES; k++) {
        distances[k] =
            count[k] >= COMMON_MIN ? deviation[k] / count[k] : FLT_MAX;
    }
}

void shortlist_measure(struct shortlist *list, size_t own, size_t hours) {
    const struct watcher *watcher = list->watcher;
    const float *values = list->values;
    struct samples samples;

    if (watcher->posts[own].view.is_amount) {
        values += watcher->hour_count * list->width;
    }
    choose_samples(list, values, own, hours, &samples);
    for (size_t at = 0; at < list->width; at += LANES) {
        measure_block(&samples, values + place_of(list, at, 0),
                      list->weights + place_of(list, at, 0),
                      list->distances + at);
    }
}
