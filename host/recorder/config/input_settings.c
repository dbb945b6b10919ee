/*
 * input_settings.c: validates the settings key and those of timestamps.
 *
 * Module: recorder/config.
 */
#include "recorder_config_private.h"

#include <string.h>

#include "device_message.h"
#include "row_time.h"
#include "source_type.h"
#include "text_time.h"

bool input_settings_check_key(const char *value, char reason[REASON_SIZE]) {
    struct qres_cell name;
    size_t count = 0;

    for (const char *rest = value; message_key_next(&rest, &name);) {
        if (name.size == 0 || name.size > SERIES_NAME_MAX ||
            ++count > SERIES_TAG_COUNT_MAX) {
            return setting_refuse(reason, "invalid key value", value,
                                  "expected 1 to 64 field names of 1 to 255 "
                                  "bytes, separated by commas, as in model,id");
        }
    }
    return true;
}

bool input_settings_check_time(const char *value, char reason[REASON_SIZE]) {
    return (value[strspn(value, " \t")] != '\0' &&
            strlen(value) <= SERIES_NAME_MAX) ||
           setting_refuse(reason, "invalid time value", value,
                          "expected a field name of 1 to 255 bytes, such as "
                          "received_at or params.ts");
}

bool input_settings_check_zone(const char *value, char reason[REASON_SIZE]) {
    struct time_zone *zone;
    struct fault fault = {0};

    if (time_zone_open(&zone, value, &fault) != QRES_OK) {
        (void)snprintf(reason, REASON_SIZE, "invalid time-zone value: %s",
                       fault.reason);
        return false;
    }
    time_zone_close(zone);
    return true;
}

bool input_settings_check_dates(const char *value, char reason[REASON_SIZE]) {
    return qres_date_order_of_name(value) != QRES_ORDER_NONE ||
           setting_refuse(reason, "invalid date-order value", value,
                          "expected dmy, mdy or ymd");
}

uint8_t input_settings_mark(const char *value) {
    if (strcmp(value, "point") == 0) {
        return '.';
    }
    return strcmp(value, "comma") == 0 ? ',' : 0;
}

bool input_settings_check_mark(const char *value, char reason[REASON_SIZE]) {
    return input_settings_mark(value) != 0 ||
           setting_refuse(reason, "invalid decimal-mark value", value,
                          "expected point or comma");
}

static bool is_time_a_tag(const struct stream_setting *stream) {
    struct qres_cell name;

    for (const char *rest = stream->key;
         stream->time != NULL && message_key_next(&rest, &name);) {
        if (name.size == strlen(stream->time) &&
            memcmp(name.text, stream->time, name.size) == 0) {
            return true;
        }
    }
    return false;
}

static bool check_stream(const struct stream_setting *stream,
                         char reason[REASON_SIZE]) {
    bool is_joined = stream->part != NULL ||
                     (stream->type != NULL && stream->type->is_joined);
    const char *given = stream->key != NULL         ? "key"
                        : stream->time != NULL      ? "time"
                        : stream->time_zone != NULL ? "time-zone"
                                                    : NULL;

    if (is_joined && given != NULL) {
        (void)snprintf(reason, REASON_SIZE,
                       "stream %.80s: %s is not available for a stream joined "
                       "from NAME/PART sources; record each source as its own "
                       "stream",
                       stream->name, given);
        return false;
    }
    if (stream->arrival_time &&
        (is_joined || stream->time != NULL || stream->by_name ||
         stream->uplinks.is_enabled || stream->link != NULL)) {
        (void)snprintf(reason, REASON_SIZE,
                       "stream %.80s: arrival-time cannot be combined with "
                       "NAME/PART sources, time, by-name, uplinks or link; "
                       "remove one of them",
                       stream->name);
        return false;
    }
    if (is_time_a_tag(stream)) {
        (void)snprintf(reason, REASON_SIZE,
                       "stream %.80s: the timestamp field \"%.80s\" is also in "
                       "key, so each row would be a new series; remove it from "
                       "key",
                       stream->name, stream->time);
        return false;
    }
    return true;
}

bool input_settings_check(const struct settings *settings,
                          char reason[REASON_SIZE]) {
    for (size_t i = 0; i < settings->count; i++) {
        if (!check_stream(&settings->streams[i], reason)) {
            return false;
        }
    }
    return true;
}
