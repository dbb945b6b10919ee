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
        const struct stream *stream = &source->stream;
        const struct stream_stats *stats = &stream->stats;
        const char *name = stream->config.name;
        unsigned long long rows =
            stats->durable[STREAM_ROWS] + stream->writer.appended[STREAM_ROWS];
        unsigned long long texts =
            stats->durable[STREAM_TEXT] + stream->writer.appended[STREAM_TEXT];
        unsigned long long lost =
            stats->read[STREAM_ROWS] + stats->read[STREAM_TEXT] - rows - texts;

        if (texts == 0) {
            news("%s: %llu row%s synced", name, rows, rows == 1 ? "" : "s");
        } else {
            news("%s: %llu row%s synced, %llu unparsed line%s", name, rows,
                 rows == 1 ? "" : "s", texts, texts == 1 ? "" : "s");
        }
        if (lost != 0) {
            news("%s: %llu rows lost: %s", name, lost,
                 stream_owner(stream)->writer.fault.reason);
            code = 3;
        }
        if (source->type->report_loss != NULL &&
            source->type->report_loss(source)) {
            code = 3;
        }
    }
    return code;
}

int run_result_of_test(const struct source *sources, size_t count,
                       bool is_stopped) {
    int code = 0;

    for (size_t i = 0; i < count; i++) {
        if (sources[i].stream.stats.read[STREAM_ROWS] == 0 && !is_stopped) {
            news("%s: no row received; check the source and its format",
                 sources[i].stream.config.name);
            code = 3;
        }
    }
    return code;
}
