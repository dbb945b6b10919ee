/*
 * run_result.c: what a run came to.
 *
 * Program: qresd.
 */
#include "run_result.h"

#include <stdio.h>

#include "recorder_source.h"
#include "source_type.h"

#define MEASUREMENTS_LISTED_MAX 10 /* more are summed up in one line */

struct tally {
    unsigned long long rows;
    unsigned long long texts;
    unsigned long long lost;
    const char *reason; /* if rows were lost */
};

static const char *plural(unsigned long long count) {
    return count == 1 ? "" : "s";
}

static void add_stream(struct tally *tally, const struct stream *stream) {
    const struct stream_stats *stats = &stream->stats;
    uint64_t rows =
        stats->durable[STREAM_ROWS] + stream->writer.appended[STREAM_ROWS];
    uint64_t texts =
        stats->durable[STREAM_TEXT] + stream->writer.appended[STREAM_TEXT];
    uint64_t lost =
        stats->read[STREAM_ROWS] + stats->read[STREAM_TEXT] - rows - texts;

    tally->rows += rows;
    tally->texts += texts;
    tally->lost += lost;
    if (lost != 0) {
        tally->reason = stream_owner(stream)->writer.fault.reason;
    }
}

/* Returns whether rows were lost. */
static bool report_tally(const char *name, const struct tally *tally) {
    if (tally->texts == 0) {
        news("%s: %llu row%s synced", name, tally->rows, plural(tally->rows));
    } else {
        news("%s: %llu row%s synced, %llu unparsed line%s", name, tally->rows,
             plural(tally->rows), tally->texts, plural(tally->texts));
    }
    if (tally->lost != 0) {
        news("%s: %llu rows lost: %s", name, tally->lost, tally->reason);
    }
    return tally->lost != 0;
}

/* Returns whether input was lost. */
static bool report_source(const struct source *source) {
    unsigned long long passed = source->measurements.row_count;
    struct tally tally = {0};
    char name[STREAM_NAME_SIZE];
    bool has_loss = false;

    stream_name_list(source->stream.config.state, source->stream.config.name,
                     name);
    add_stream(&tally, &source->stream);
    if (passed != 0) {
        news("%s: %llu row%s passed to the streams of measurements", name,
             passed, plural(passed));
    }
    if (passed == 0 || tally.rows + tally.texts + tally.lost != 0) {
        has_loss = report_tally(name, &tally);
    }
    if (source->uplinks != NULL) {
        has_loss |= uplink_input_report_loss(source->uplinks);
    }
    return (source->type->report_loss != NULL &&
            source->type->report_loss(source)) ||
           has_loss;
}

int run_result_say(const struct source *sources, size_t count) {
    size_t listed = 0;
    size_t active = 0; /* measurements */
    struct tally others = {0};
    bool has_loss = false;

    while (listed < count && sources[listed].own_name == NULL) {
        listed++;
    }
    for (size_t i = listed; i < count; i++) {
        active += !sources[i].is_dormant;
    }
    if (active <= MEASUREMENTS_LISTED_MAX) {
        listed = count;
    }
    for (size_t i = 0; i < count; i++) {
        if (i < listed) {
            has_loss |= !sources[i].is_dormant && report_source(&sources[i]);
        } else {
            add_stream(&others, &sources[i].stream);
        }
    }
    if (listed != count) {
        char name[48];

        (void)snprintf(name, sizeof name, "%zu measurements", active);
        has_loss |= report_tally(name, &others);
    }
    return has_loss ? 3 : 0;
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
