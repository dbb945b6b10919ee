/*
 * node_sink.c: passes the rows of one stream to the node of a neighbourhood.
 *
 * Module: recorder/sink.
 */
#include <string.h>

#include "monitor_sink.h"
#include "sink_table.h"

/* The setting `speaks` names the stream. */
static bool accepts(const struct stream *stream,
                    const struct sink_context *context) {
    const struct settings *settings = context->settings;
    char name[STREAM_NAME_SIZE];

    return settings->join_count != 0 && settings_speaker_name(settings, name) &&
           strcmp(name, stream->config.name) == 0;
}

static void put_row(struct sink *sink, const struct stream_row *row) {
    struct membership *membership = sink->context->membership;

    if (membership != NULL) {
        membership_row(membership, monitor_sink_gauges(sink->stream),
                       row->header, row->cells, row->time_s);
    }
}

static void put_series(struct sink *sink, const struct series_row *row,
                       const uint32_t *numbers, int64_t now_s) {
    (void)numbers;
    (void)now_s;
    if (sink->context->membership != NULL) {
        membership_series(sink->context->membership, row);
    }
}

const struct sink_type node_sink = {
    .accepts = accepts, .put = put_row, .put_series = put_series};
