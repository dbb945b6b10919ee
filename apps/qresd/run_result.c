/*
 * run_result.c: what a run came to.
 *
 * Program: qresd.
 */
#include "run_result.h"

int run_result_say(const struct source *sources, size_t count) {
    int code = 0;

    for (size_t i = 0; i < count; i++) {
        const struct source *source = &sources[i];
        unsigned long long rows =
            source->safe[KEPT_ROWS] + source->put[KEPT_ROWS];
        unsigned long long texts =
            source->safe[KEPT_TEXT] + source->put[KEPT_TEXT];
        unsigned long long lost =
            source->read[KEPT_ROWS] + source->read[KEPT_TEXT] - rows - texts;

        if (texts == 0) {
            news("%s: %llu rows safe", source->name, rows);
        } else {
            news("%s: %llu rows safe, %llu line%s of text", source->name, rows,
                 texts, texts == 1 ? "" : "s");
        }
        if (lost != 0) {
            news("%s: %llu rows lost: %s", source->name, lost,
                 source->table != NULL ? source->table->fault.reason
                                       : source->fault.reason);
        }
        source_report_drops(source);
        if (lost != 0 || source->dropped != 0 ||
            (source->kind == SOURCE_STDIN && source->read_error != 0)) {
            code = 3;
        }
    }
    return code;
}

int run_result_of_test(const struct source *sources, size_t count,
                       bool is_stopped) {
    int code = 0;

    for (size_t i = 0; i < count; i++) {
        if (sources[i].read[KEPT_ROWS] == 0 && !is_stopped) {
            news("%s: no row came", sources[i].name);
            code = 3;
        }
    }
    return code;
}
