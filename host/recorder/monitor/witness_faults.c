/*
 * witness_faults.c: keeps the faults of the witness check, with their models.
 *
 * Module: recorder/monitor. Spec: spec/sensor_check.md 4.2.
 *
 * A fault can outlast the rows from which its model was learned. A new model
 * would take it for normal, so the original one is stored until the fault ends.
 */
#include "witness_check.h"

#include <inttypes.h>
#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "fault.h"
#include "state_file.h"

#define TIME_MAX_S 1e12

/* ---- the list ----------------------------------------------------------- */

static size_t find_place(const struct witness_faults *faults, uint64_t series) {
    size_t low = 0;

    for (size_t high = faults->list.count; low < high;) {
        size_t middle = low + (high - low) / 2;

        if (faults->list.items[middle].series < series) {
            low = middle + 1;
        } else {
            high = middle;
        }
    }
    return low;
}

struct witness_fault *witness_faults_find(const struct witness_faults *faults,
                                          uint64_t series) {
    size_t at = find_place(faults, series);

    return at < faults->list.count && faults->list.items[at].series == series
               ? &faults->list.items[at]
               : NULL;
}

bool witness_fault_covers(const struct witness_fault *fault, int64_t time_s) {
    return fault != NULL && time_s >= fault->from_s &&
           (fault->end_s == 0 || time_s < fault->end_s);
}

int witness_faults_put(struct witness_faults *faults,
                       const struct witness_fault *fault) {
    struct witness_fault *known = witness_faults_find(faults, fault->series);
    size_t at = find_place(faults, fault->series);

    faults->has_changed |= known == NULL || known->last_s != fault->last_s ||
                           known->end_s != fault->end_s ||
                           fault->has_worsened ||
                           known->has_stopped != fault->has_stopped;
    if (known == NULL) {
        return ARRAY_INSERT(&faults->list, at, *fault);
    }
    *known = *fault;
    return QRES_OK;
}

/* ---- the file ----------------------------------------------------------- */

/* The text after " NAME="; empty if the line has no such field. */
static const char *find_field(const char *line, const char *name) {
    size_t size = strlen(name);

    for (const char *at = line; (at = strchr(at, ' ')) != NULL;) {
        if (strncmp(++at, name, size) == 0 && at[size] == '=') {
            return at + size + 1;
        }
    }
    return "";
}

/* Consumes a number and a comma. Clears `*is_valid` unless it is in range. */
static double take_number(const char **text, double min, double max,
                          bool *is_valid) {
    char *end;
    double number = strtod(*text, &end);
    bool is_in_range = end != *text && number >= min && number <= max;

    *text = end + (*end == ',');
    *is_valid &= is_in_range;
    return is_in_range ? number : 0;
}

static double read_number(const char *line, const char *name, double min,
                          double max, bool *is_valid) {
    return take_number(&(const char *){find_field(line, name)}, min, max,
                       is_valid);
}

static float read_value(const char *line, const char *name, bool *is_valid) {
    return (float)read_number(line, name, -1e30, 1e30, is_valid);
}

static int64_t read_time(const char *line, const char *name, bool *is_valid) {
    return (int64_t)read_number(line, name, 0, TIME_MAX_S, is_valid);
}

bool witness_fault_parse(const char *line, struct witness_fault *fault) {
    struct witness_model *model = &fault->model;
    const char *lows = find_field(line, "shares");
    const char *highs = find_field(line, "high_shares");
    const char *peers = find_field(line, "peers");
    char *end;
    bool is_valid = true;

    *fault = (struct witness_fault){.series = strtoull(line, &end, 16)};
    is_valid &= end != line && *end == ' ';
    fault->from_s = read_time(line, "from", &is_valid);
    fault->end_s = read_time(line, "end", &is_valid);
    fault->last_s = read_time(line, "last", &is_valid);
    fault->trusted_s = read_time(line, "trusted", &(bool){true}); /* or 0 */
    fault->value = read_value(line, "value", &is_valid);
    fault->peer_value = read_value(line, "peer_value", &is_valid);
    fault->expected = read_value(line, "expected", &is_valid);
    fault->working_count =
        (unsigned)read_number(line, "working", 0, WITNESS_PEER_MAX, &is_valid);
    fault->is_counter = read_number(line, "counter", 0, 1, &is_valid) > 0;
    fault->has_stopped = read_number(line, "stopped", 0, 1, &is_valid) > 0;
    model->peak = read_value(line, "peak", &is_valid);
    model->error = (float)read_number(line, "error", 0.001, 1, &is_valid);
    model->headroom = (float)read_number(line, "headroom", 0, 1e30, &is_valid);
    for (size_t i = 0; i < WITNESS_DAY_HOURS; i++) {
        model->low_shares[i] = (uint8_t)take_number(&lows, 0, 100, &is_valid);
        /* Release 0.7 has only faults below the prediction, and omits these. */
        model->high_shares[i] =
            *highs != '\0' ? (uint8_t)take_number(&highs, 0, 255, &is_valid)
                           : 100;
    }
    while (model->peer_count < WITNESS_PEER_MAX) {
        uint64_t peer = strtoull(peers, &end, 16);

        if (*end != ':') {
            break;
        }
        peers = end + 1;
        fault->peers[model->peer_count] = peer;
        model->gains[model->peer_count++] =
            (float)take_number(&peers, -1e30, 1e30, &is_valid);
    }
    return is_valid && fault->from_s != 0;
}

int witness_faults_load(struct witness_faults *faults, const char *path,
                        struct fault *error) {
    struct string_array lines = {0};
    struct fault cause = {0};
    int result = checked_lines_read(path, &lines, &cause);
    bool is_damaged = result == QRES_E_CHECKSUM;

    result = is_damaged ? QRES_OK : result;
    for (size_t i = 0; i < lines.count && result == QRES_OK; i++) {
        struct witness_fault fault;

        if (witness_fault_parse(lines.items[i], &fault)) {
            result = fault_code(&cause, witness_faults_put(faults, &fault));
        }
    }
    faults->has_changed = is_damaged;
    string_array_free(&lines);
    return result == QRES_OK ? QRES_OK
                             : fault_set(error, result, "%s", cause.reason);
}

static int format_fault(const struct witness_fault *fault,
                        struct qres_buffer *line) {
    const struct witness_model *model = &fault->model;

    RETURN_IF_ERROR(state_file_print(
        line,
        "%016" PRIx64 " from=%" PRId64 " end=%" PRId64 " last=%" PRId64
        " trusted=%" PRId64
        " value=%.9g peer_value=%.9g expected=%.9g working=%u counter=%d"
        " stopped=%d peak=%.9g error=%.9g headroom=%.9g",
        fault->series, fault->from_s, fault->end_s, fault->last_s,
        fault->trusted_s, (double)fault->value, (double)fault->peer_value,
        (double)fault->expected, fault->working_count, fault->is_counter,
        fault->has_stopped, (double)model->peak, (double)model->error,
        (double)model->headroom));
    for (size_t i = 0; i < WITNESS_DAY_HOURS; i++) {
        RETURN_IF_ERROR(state_file_print(
            line, "%s%d", i == 0 ? " shares=" : ",", model->low_shares[i]));
    }
    for (size_t i = 0; i < WITNESS_DAY_HOURS; i++) {
        RETURN_IF_ERROR(state_file_print(line, "%s%d",
                                         i == 0 ? " high_shares=" : ",",
                                         model->high_shares[i]));
    }
    for (size_t i = 0; i < model->peer_count; i++) {
        RETURN_IF_ERROR(state_file_print(
            line, "%s%016" PRIx64 ":%.9g", i == 0 ? " peers=" : ",",
            fault->peers[i], (double)model->gains[i]));
    }
    return qres_buffer_put(line, "", 1);
}

int witness_faults_save(const struct witness_faults *faults, const char *path,
                        struct fault *error) {
    struct string_array lines = {0};
    struct qres_buffer line = {0};
    int result = QRES_OK;

    for (size_t i = 0; i < faults->list.count && result == QRES_OK; i++) {
        if (faults->list.items[i].is_kept) {
            line.size = 0;
            result = format_fault(&faults->list.items[i], &line);
            result = result == QRES_OK
                         ? string_array_add(&lines, (const char *)line.data)
                         : result;
        }
    }
    if (result == QRES_OK &&
        (faults->has_changed || lines.count != faults->list.count)) {
        result = checked_lines_write(path, &lines, true, error);
    }
    qres_buffer_free(&line);
    string_array_free(&lines);
    return fault_code(error, result);
}

/* ---- messages ----------------------------------------------------------- */

const char *witness_format(double value, double scale,
                           char out[WITNESS_NUMBER_SIZE]) {
    double size = fabs(scale);
    int decimals = 0;

    while (size < 100 && decimals < 6) {
        size *= 10;
        decimals++;
    }
    (void)snprintf(out, WITNESS_NUMBER_SIZE, "%.*f", decimals, value);
    return fabs(strtod(out, NULL)) > 0 ? out : "0";
}

static const char *format_value(float value, float scale, char *out) {
    return witness_format((double)value, (double)scale, out);
}

void witness_fault_describe(const struct witness_fault *fault,
                            char text[WITNESS_TEXT_SIZE]) {
    char numbers[3][WITNESS_NUMBER_SIZE];
    char peers[48] = "its only working peer";
    bool is_lone = fault->working_count == 1;
    bool is_other_size = fabsf(fault->expected - fault->peer_value) >
                         0.1f * fabsf(fault->expected);

    if (!(fabsf(fault->model.peak) > 0)) {
        float size = fault->value - fault->expected;

        (void)snprintf(text, WITNESS_TEXT_SIZE,
                       "reads %s, which is %s %s than on the days before%s",
                       format_value(fault->value, size, numbers[0]),
                       format_value(fabsf(size), size, numbers[1]),
                       size < 0 ? "lower" : "higher",
                       fault->working_count != 0 ? ", unlike related sensors"
                                                 : "");
        return;
    }
    if (!is_lone) {
        (void)snprintf(peers, sizeof peers, "%u peers", fault->working_count);
    }
    (void)snprintf(
        text, WITNESS_TEXT_SIZE, "%s %s%s while %s %s%s %s%s%s%s",
        fault->is_counter ? "counts" : "reads",
        format_value(fault->value, fault->expected, numbers[0]),
        fault->is_counter ? " per hour" : "", peers,
        fault->is_counter ? "count" : "read", is_lone ? "s" : " about",
        format_value(fault->peer_value, fault->peer_value, numbers[1]),
        is_other_size ? ", which predicts " : "",
        is_other_size
            ? format_value(fault->expected, fault->expected, numbers[2])
            : "",
        is_lone ? "; check both" : "");
}
