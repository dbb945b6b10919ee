/*
 * release.c: what a member may say of its model.
 *
 * Room: privacy. Spec: spec/privacy.md 3.
 */
#include "gaussian.h"

#include <string.h>

static int32_t saturate(int64_t value) {
    return value > INT32_MAX   ? INT32_MAX
           : value < INT32_MIN ? INT32_MIN
                               : (int32_t)value;
}

int qres_release_make(const struct qres_release *release, int32_t *values,
                      const int32_t *common, size_t count,
                      const struct qres_random *random) {
    struct noise_source source = {.error = QRES_E_ARG};

    QRES_ASSERT(count >= 1 && count <= QRES_LENGTH_MAX);
    if (release->bound != 0 && release->variance != 0 &&
        release->variance <= QRES_GAUSSIAN_VARIANCE_MAX) {
        qres_noise_open(&source, random);
    }
    for (size_t i = 0; i < count; i++) {
        values[i] = saturate((int64_t)values[i] - common[i]);
    }
    qres_clip(values, count, release->bound);
    for (size_t i = 0; i < count && source.error == QRES_OK; i++) {
        /* Noise is below 2^35. */
        values[i] = saturate((int64_t)values[i] + common[i] +
                             qres_noise_draw(&source, release->variance));
    }
    if (source.error != QRES_OK) {
        memset(values, 0, count * sizeof *values);
    }
    return source.error;
}
