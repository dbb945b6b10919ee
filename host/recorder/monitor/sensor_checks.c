/*
 * sensor_checks.c: how the last hourly check examined each sensor of a stream.
 *
 * Module: recorder/monitor.
 */
#include "sensor_checks.h"

#include <string.h>
#include <unistd.h>

#define CHECKS_PATH "%s/watched/%s:checks:last"

int sensor_checks_add(struct qres_buffer *list, const char *name,
                      enum watch_method method) {
    return state_file_print(list, "%d%s%c", (int)method, name, '\0');
}

const char *sensor_checks_next(struct qres_cell *rest,
                               enum watch_method *method) {
    const uint8_t *start = rest->text;
    const uint8_t *end = rest->size != 0 ? memchr(start, 0, rest->size) : NULL;

    if (end == NULL || start[0] < '0' || start[0] > '0' + WATCH_NEIGHBOURS) {
        return NULL;
    }
    *method = (enum watch_method)(start[0] - '0');
    rest->text = end + 1;
    rest->size -= (size_t)(rest->text - start);
    return (const char *)start + 1;
}

void sensor_checks_save(const char *state, const char *stream,
                        struct qres_cell list) {
    const char *path = STATE_PATH(CHECKS_PATH, state, stream);
    struct fault fault = {0};

    if (list.size == 0 || state_file_cache(path, list, 0, &fault) != QRES_OK) {
        (void)unlink(path);
    }
}

int sensor_checks_load(const char *state, const char *stream,
                       struct qres_buffer *list, struct fault *fault) {
    return state_file_read(STATE_PATH(CHECKS_PATH, state, stream), list, fault);
}
