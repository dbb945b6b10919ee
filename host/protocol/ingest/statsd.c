/*
 * statsd.c: parses NAME[,TAG=VALUE]:VALUE[:VALUE]|TYPE[|@RATE][|#TAG:VALUE].
 *
 * Module: protocol/ingest.
 */
#include "protocol_ingest_private.h"

#include <ctype.h>
#include <stdio.h>
#include <string.h>

#define SHOWN_MAX 60  /* bytes of a value in a message */
#define LATEST_S  4e9 /* the year 2096 */

struct metric {
    struct qres_cell name;
    struct qres_cell name_tags;
    struct qres_cell values;
    const char *type;
    struct qres_cell extensions;
};

/* Removes the text up to `mark` from `rest`, whose text is NULL at the end. */
static struct qres_cell take_until(struct qres_cell *rest, int mark) {
    const uint8_t *end = memchr(rest->text, mark, rest->size);
    struct qres_cell first = *rest;

    *rest = (struct qres_cell){NULL, 0};
    if (end != NULL) {
        size_t size = (size_t)(end - first.text);

        *rest = (struct qres_cell){end + 1, first.size - size - 1};
        first.size = size;
    }
    return first;
}

static const char *find_type(struct qres_cell code) {
    static const char *const types[][2] = {
        {"c", "counter"}, {"g", "gauge"},        {"ms", "timing"},
        {"s", "set"},     {"d", "distribution"}, {"h", "histogram"}};

    for (size_t i = 0; i < sizeof types / sizeof *types; i++) {
        if (qres_cell_same(code, qres_cell_of(types[i][0]))) {
            return types[i][1];
        }
    }
    return NULL;
}

static bool split_metric(struct qres_cell line, struct metric *metric) {
    metric->values = take_until(&line, '|');
    if (line.text == NULL) {
        return false;
    }
    metric->type = find_type(take_until(&line, '|'));
    metric->extensions = line;
    metric->name_tags = take_until(&metric->values, ':');
    metric->name = take_until(&metric->name_tags, ',');
    return metric->type != NULL && metric->values.size != 0 &&
           metric->name.size != 0;
}

bool statsd_detect(struct qres_cell line) {
    struct metric metric;
    bool has_letter = false;

    if (!split_metric(line, &metric)) {
        return false;
    }
    /* "2026-12-20T10:15|c" is a row with pipes. */
    for (size_t i = 0; i < metric.name.size; i++) {
        uint8_t byte = metric.name.text[i];

        has_letter |= byte >= 0x80 || (isalpha(byte) != 0 && byte != 'T');
    }
    return has_letter || isalpha(metric.name.text[0]) != 0;
}

static void add_tags(struct series_builder *builder, struct qres_cell tags,
                     int mark) {
    while (tags.text != NULL) {
        struct qres_cell value = take_until(&tags, ',');
        struct qres_cell name = take_until(&value, mark);

        if (name.size != 0) {
            series_builder_tag(builder, name,
                               value.text != NULL ? value
                                                  : qres_cell_of("true"));
        }
    }
}

static int fail(struct fault *fault, const char *what, struct qres_cell text) {
    return fault_set(
        fault, QRES_E_DATA, "invalid StatsD %s '%.*s'; expected a number", what,
        text.size < SHOWN_MAX ? (int)text.size : SHOWN_MAX, text.text);
}

/* Unknown extensions are ignored, as DogStatsD does. */
static int add_extension(struct series_builder *builder,
                         const struct metric *metric, struct qres_cell text,
                         struct series_row *row, struct fault *fault) {
    struct qres_cell rest = {text.text + 1, text.size - 1};
    struct series_value value = device_message_value(rest);
    char name[SERIES_NAME_MAX + sizeof ".sample_rate"];

    if (text.text[0] == '#') {
        add_tags(builder, rest, ':');
    } else if (text.text[0] == '@') {
        if (value.type != SERIES_FLOAT) {
            return fail(fault, "sample rate", rest);
        }
        (void)snprintf(name, sizeof name, "%.*s.sample_rate",
                       (int)metric->name.size, metric->name.text);
        series_builder_field(builder, qres_cell_of(name), value);
    } else if (text.text[0] == 'T') {
        if (value.type != SERIES_FLOAT || value.real < 0 ||
            value.real > LATEST_S) {
            return fail(fault, "timestamp", rest);
        }
        /* Not its own time: two counts of one second must not merge. */
        row->time_ns = (int64_t)value.real * SERIES_SECOND_NS;
    }
    return QRES_OK;
}

static int build_row(struct series_builder *builder,
                     const struct metric *metric, struct qres_cell text,
                     struct series_row *row, struct fault *fault) {
    struct series_value value = device_message_value(text);
    struct qres_cell extensions = metric->extensions;
    const char *type = metric->type;

    if (strcmp(type, "set") == 0) {
        value = (struct series_value){.type = SERIES_STRING, .text = text};
    } else if (text.size == 0 || value.type == SERIES_STRING ||
               value.type == SERIES_BOOLEAN) {
        return fail(fault, "value", text);
    } else if (strcmp(type, "gauge") == 0 && text.text[0] == '+') {
        type = "gauge_delta";
    }
    series_builder_reset(builder);
    series_builder_field(builder, metric->name, value);
    add_tags(builder, metric->name_tags, '=');
    while (extensions.text != NULL) {
        struct qres_cell each = take_until(&extensions, '|');

        if (each.size != 0 &&
            add_extension(builder, metric, each, row, fault) != QRES_OK) {
            return QRES_E_DATA;
        }
    }
    series_builder_tag(builder, qres_cell_of("metric_type"),
                       qres_cell_of(type));
    return series_builder_finish(builder, row, fault);
}

int statsd_parse(struct series_builder *builder, struct qres_cell line,
                 int64_t now_ns, series_row_put *put, void *context,
                 struct fault *fault) {
    struct metric metric;
    int result = QRES_OK;

    if (!split_metric(line, &metric)) {
        return fault_set(fault, QRES_E_DATA, "expected NAME:VALUE|TYPE");
    }
    /* The first pass only checks. A member of a set may contain colons. */
    for (int pass = 0; pass < 2; pass++) {
        int mark = strcmp(metric.type, "set") == 0 ? '|' : ':';
        struct qres_cell values = metric.values;

        while (result == QRES_OK && values.text != NULL) {
            struct series_row row = {.time_ns = now_ns};

            result = build_row(builder, &metric, take_until(&values, mark),
                               &row, fault);
            if (result == QRES_OK && pass == 1) {
                result = put(context, &row, fault);
            }
        }
    }
    return result;
}
