/*
 * settings_show.c: the settings as they hold, and who said each.
 *
 * Program: qresd.
 */
#include "settings_show.h"

#include <inttypes.h>
#include <string.h>

#include "mqtt_topic.h"
#include "settings_forward.h"
#include "settings_mqtt.h"

struct shown {
    const struct settings *settings;
    FILE *out;
};

/* The quote that keeps " ;" from starting a comment; or "". */
static const char *choose_quote(const char *value) {
    return strstr(value, " ;") == NULL && strstr(value, "\t;") == NULL ? ""
           : strchr(value, '"') == NULL                                ? "\""
                                                                       : "'";
}

static void show_line(const struct shown *shown,
                      const struct setting_origin *origin, const char *name,
                      const char *value) {
    int width = value == NULL ? 0 : (int)(strlen(name) + strlen(value));
    const char *quote;

    if (value == NULL) {
        return;
    }
    quote = strcmp(name, "exec") == 0 ? "" : choose_quote(value);
    (void)fprintf(shown->out, "%s = %s%s%s%*s ; ", name, quote, value, quote,
                  width < 34 ? 34 - width : 0, "");
    if (origin == NULL) {
        (void)fputs("default\n", shown->out);
    } else if (origin->preset != NULL) {
        (void)fprintf(shown->out, "preset %s\n", origin->preset);
    } else if (origin->file != NULL) {
        (void)fprintf(shown->out, "%s:%u\n", origin->file, origin->line);
    } else {
        (void)fputs("command line\n", shown->out);
    }
}

/* `name` is what `key` is called below its heading. */
static void show_text(const struct shown *shown, const char *key,
                      const char *name, const char *value) {
    show_line(shown, settings_origin(shown->settings, key), name, value);
}

static void show_number(const struct shown *shown, const char *key,
                        const char *name, double value) {
    char text[32];

    (void)snprintf(text, sizeof text, "%.15g", value);
    show_text(shown, key, name, text);
}

static void show_choice(const struct shown *shown, const char *key, bool is) {
    show_text(shown, key, key, is ? "yes" : "no");
}

static void show_privacy(const struct shown *shown) {
    struct privacy_terms terms = shown->settings->privacy;

    (void)fputs("\n[privacy]\n", shown->out);
    if (terms.epsilon > 0) {
        privacy_terms_complete(&terms);
        show_number(shown, "privacy", "epsilon", terms.epsilon);
        show_number(shown, "privacy-releases", "releases", terms.releases);
        show_number(shown, "privacy-days", "days",
                    (double)terms.standing_s / 86400);
        show_number(shown, "privacy-delta", "delta", terms.delta);
        show_number(shown, "privacy-bound", "bound", terms.bound);
    } else {
        show_text(shown, "privacy", "epsilon", "off");
    }
    show_choice(shown, "masked", shown->settings->masked);
    if (shown->settings->masked) {
        show_choice(shown, "proofs-always", shown->settings->proofs_always);
    }
}

static void show_members(const struct shown *shown) {
    const struct settings *settings = shown->settings;

    for (size_t i = 0; i < settings->join_count; i++) {
        show_text(shown, "join", "join", settings->joins[i]);
    }
    if (settings->join_count != 0) {
        show_text(shown, "listen", "listen",
                  settings->listen == NULL ? LISTEN_PORT : settings->listen);
    }
    show_text(shown, "speaks", "speaks", settings->speaks);
    for (size_t i = 0; i < settings->predictor_count; i++) {
        show_text(shown, "predictor", "predictor",
                  settings->predictors[i].text);
    }
    show_text(shown, "first-estimate", "first-estimate",
              settings->first_estimate);
    show_text(shown, "record-events", "record-events", settings->record_events);
    if (settings->record_events != NULL) {
        show_number(shown, "events-size", "events-size",
                    (double)(settings->events_size == 0
                                 ? EVENTS_SIZE
                                 : settings->events_size));
    }
}

static void show_stream_text(const char *key, const char *value, FILE *out) {
    if (value != NULL) {
        (void)fprintf(out, "%s = %s%s%s\n", key, choose_quote(value), value,
                      choose_quote(value));
    }
}

static void show_mqtt(const struct shown *shown) {
    const struct mqtt_settings *mqtt = &shown->settings->mqtt;
    const char *const values[][2] = {
        {"mqtt", mqtt->url},
        {"mqtt-client-id", mqtt->client_id},
        {"mqtt-credentials-file", mqtt->credentials_file},
        {"mqtt-ca-file", mqtt->ca_file},
        {"mqtt-cert-file", mqtt->cert_file},
        {"mqtt-key-file", mqtt->key_file},
        {"mqtt-events", mqtt->events},
        {"mqtt-naming", settings_mqtt_naming(shown->settings)}};

    for (size_t i = 0; mqtt->url != NULL && i < sizeof values / sizeof *values;
         i++) {
        show_text(shown, values[i][0], values[i][0], values[i][1]);
    }
}

static void show_forwarding(const struct shown *shown) {
    const struct forward_settings *forward = &shown->settings->forward;

    show_text(shown, "site", "site", forward->site);
    for (size_t i = 0; i < forward->count; i++) {
        const struct forward_target *target = &forward->targets[i];

        for (unsigned k = 0; k < FORWARD_OPTION_COUNT; k++) {
            show_line(
                shown,
                target->options[k] != NULL ? &forward->origins[i][k] : NULL,
                settings_forward_key(k), settings_forward_value(target, k));
        }
    }
    show_text(shown, "receive", "receive", forward->receive);
    show_text(shown, "receive-secret-file", "receive-secret-file",
              forward->receive_secret_file);
}

/* A key that can repeat has each of its arguments on a line of `places`. */
static void show_source(const struct source_type *type, const char *places,
                        FILE *out) {
    char place[MQTT_PATTERN_SIZE_MAX + 1];

    while (type->can_repeat && strchr(places, '\n') != NULL) {
        int size = (int)strcspn(places, "\n");

        (void)snprintf(place, sizeof place, "%.*s", size, places);
        (void)fprintf(out, "%s = %s%s%s\n", type->key, choose_quote(place),
                      place, choose_quote(place));
        places += size + 1;
    }
    (void)fprintf(out, "%s = %s%s%s\n", type->key, choose_quote(places), places,
                  choose_quote(places));
}

static void show_uplinks(const struct uplink_settings *uplinks, FILE *out) {
    if (!uplinks->is_enabled) {
        return;
    }
    (void)fputs("uplinks = yes\n", out);
    for (size_t i = 0; i < uplinks->schema_count; i++) {
        show_stream_text("schema", uplinks->schemas[i], out);
    }
    if (uplinks->port != 0) {
        (void)fprintf(out, "uplink-port = %u\n", uplinks->port);
    }
    (void)fprintf(out, "max-devices = %u\n",
                  uplink_settings_max_devices(uplinks));
}

static void show_stream(const struct stream_setting *stream,
                        const struct stream_setting *streams, FILE *out) {
    const char *place = stream->place == NULL ? "yes" : stream->place;

    if (stream->type->is_joined) {
        return;
    }
    if (stream->part == NULL) {
        (void)fprintf(out, "\n[stream %s]\n", stream->name);
    } else {
        (void)fprintf(out, "\n[stream %s/%s]\n", streams[stream->table].name,
                      stream->part);
    }
    show_source(stream->type, place, out);
    if (stream->by_name) {
        (void)fputs("by-name = yes\n", out);
    }
    show_stream_text("key", stream->key, out);
    show_stream_text("time", stream->time, out);
    show_stream_text("time-zone", stream->time_zone, out);
    show_stream_text("date-order", stream->date_order, out);
    show_uplinks(&stream->uplinks, out);
    show_stream_text("link", stream->link, out);
}

void settings_show(const struct settings *settings, const char *state,
                   FILE *out) {
    const struct shown shown = {settings, out};

    show_text(&shown, "preset", "preset", settings->preset);
    show_text(&shown, "state", "state", state);
    if (settings->keep_days != 0) {
        show_number(&shown, "keep-days", "keep-days", settings->keep_days);
    }
    if (settings->keep_hours_days != 0) {
        show_number(&shown, "keep-hours-days", "keep-hours-days",
                    settings->keep_hours_days);
    }
    if (settings->keep_size != 0) {
        show_number(&shown, "keep-size", "keep-size",
                    (double)settings->keep_size);
    }
    show_number(&shown, "watch-days", "watch-days",
                settings_watch_days(settings));
    show_number(&shown, "max-streams", "max-streams",
                settings_max_streams(settings));
    show_number(&shown, "max-series", "max-series",
                settings_max_series(settings));
    show_text(&shown, "sync", "sync",
              settings->sync != NULL ? settings->sync : SYNC_DEFAULT);
    show_text(&shown, "anomaly-sensitivity", "anomaly-sensitivity",
              settings->anomaly_sensitivity != NULL
                  ? settings->anomaly_sensitivity
                  : "1");
    show_text(&shown, "exec", "exec", settings->exec);
    show_mqtt(&shown);
    show_forwarding(&shown);
    show_members(&shown);
    if (settings->join_count != 0) {
        show_privacy(&shown);
    }
    (void)fputs("\n[security]\n", out);
    show_text(&shown, "http", "http", settings->http);
    show_text(&shown, "token-file", "token-file", settings->token_file);
    show_text(&shown, "read-token-file", "read-token-file",
              settings->read_token_file);
    if (settings->max_query_seconds != 0) {
        show_number(&shown, "max-query-seconds", "max-query-seconds",
                    settings->max_query_seconds);
    }
    if (settings->max_query_points != 0) {
        show_number(&shown, "max-query-points", "max-query-points",
                    settings->max_query_points);
    }
    show_text(&shown, "dashboard", "dashboard", settings->dashboard);
    show_choice(&shown, "token-always", settings->token_always);
    show_choice(&shown, "http-read-only", settings->http_read_only);
    show_choice(&shown, "influx", settings->influx);
    show_text(&shown, "http-hosts", "http-hosts", settings->http_hosts);
    if (settings->http != NULL || settings->max_body != 0 ||
        settings->max_rate != 0) {
        show_number(&shown, "max-body", "max-body",
                    (double)settings_max_body(settings));
        show_number(&shown, "max-rate", "max-rate",
                    settings_max_rate(settings));
    }
    for (size_t i = 0; i < settings->count; i++) {
        show_stream(&settings->streams[i], settings->streams, out);
    }
}
