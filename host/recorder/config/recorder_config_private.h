/*
 * recorder_config_private.h: declarations that only this module uses.
 *
 * Module: recorder/config.
 */
#ifndef QRES_HOST_RECORDER_CONFIG_PRIVATE_H
#define QRES_HOST_RECORDER_CONFIG_PRIVATE_H

#include "setting_keys.h"

/* ==== Privacy settings (terms.c) ========================================== */

enum terms_key {
    TERMS_EPSILON, /* privacy */
    TERMS_DELTA,   /* privacy-delta, and so on */
    TERMS_RELEASES,
    TERMS_BOUND,
    TERMS_BLOCKS,
    TERMS_DAYS
};

/* False: `reason` says what is wanted. */
bool terms_put(struct privacy_terms *terms, enum terms_key key,
               const char *name, const char *value, char reason[REASON_SIZE]);
/* The value of a term, or its default. */
double terms_get(struct privacy_terms terms, enum terms_key key);
/* Whether they say how to be private, but not that the node is to be. */
bool terms_are_idle(const struct privacy_terms *terms);

/* ==== Uplink settings (uplink_settings.c) ================================= */

/* Whether they suit each other and their streams, once all are known. */
bool uplink_settings_check(const struct settings *settings,
                           char reason[REASON_SIZE]);

/* ==== Settings (settings.c) =============================================== */

/* The type of source that a key selects, or NULL. */
const struct source_type *settings_source_type(const struct settings *settings,
                                               const char *key);
/* A stream without a source; NULL: there is none. */
const char *settings_idle(const struct settings *settings);

/* ==== Input settings (input_settings.c) =================================== */

/*
 * Validates the settings key and those of timestamps. Each function returns
 * false with the reason.
 */

bool input_settings_check_key(const char *value, char reason[REASON_SIZE]);
bool input_settings_check_time(const char *value, char reason[REASON_SIZE]);
/* Reads the zone's file. */
bool input_settings_check_zone(const char *value, char reason[REASON_SIZE]);
bool input_settings_check_dates(const char *value, char reason[REASON_SIZE]);
bool input_settings_check_mark(const char *value, char reason[REASON_SIZE]);
/* Whether they suit each other and their streams, once all are known. */
bool input_settings_check(const struct settings *settings,
                          char reason[REASON_SIZE]);

/* ==== Setting keys (setting_keys.c) ======================================= */

struct setting_topic {
    const char *title;
    const char *section; /* that --show prints above its keys; or NULL */
    /* As for a key, but for all of them; `target` is a struct settings. */
    bool (*is_shown)(const void *target);
};

extern const struct setting_topic setting_topics[TOPIC_COUNT];

/* Frees the strings of a struct stream_setting, or else a struct settings. */
void setting_keys_free(void *target, bool is_stream);

/* ==== Setting values (setting_values.c) =================================== */

/* The member of `target` that stores the value of the key. */
void *setting_member(const struct setting_key *key, void *target);

/* For `put` of a struct setting_key. */
bool setting_store_text(const struct setting_key *key, void *target,
                        const char *value, char reason[REASON_SIZE]);
bool setting_store_choice(const struct setting_key *key, void *target,
                          const char *value, char reason[REASON_SIZE]);
bool setting_store_size(const struct setting_key *key, void *target,
                        const char *value, char reason[REASON_SIZE]);
bool setting_store_count(const struct setting_key *key, void *target,
                         const char *value, char reason[REASON_SIZE]);
bool setting_store_days(const struct setting_key *key, void *target,
                        const char *value, char reason[REASON_SIZE]);
bool setting_store_days_or_zero(const struct setting_key *key, void *target,
                                const char *value, char reason[REASON_SIZE]);
bool setting_store_body_size(const struct setting_key *key, void *target,
                             const char *value, char reason[REASON_SIZE]);
bool setting_store_join(const struct setting_key *key, void *target,
                        const char *value, char reason[REASON_SIZE]);
bool setting_store_term(const struct setting_key *key, void *target,
                        const char *value, char reason[REASON_SIZE]);
bool setting_store_by_name(const struct setting_key *key, void *target,
                           const char *value, char reason[REASON_SIZE]);

/* For `check` of a struct setting_key. */
bool setting_check_listen(const char *value, char reason[REASON_SIZE]);
bool setting_check_contacts(const char *value, char reason[REASON_SIZE]);
bool setting_check_http(const char *value, char reason[REASON_SIZE]);
bool setting_check_sync(const char *value, char reason[REASON_SIZE]);
bool setting_check_sensitivity(const char *value, char reason[REASON_SIZE]);
bool setting_check_anomaly_peers(const char *value, char reason[REASON_SIZE]);
bool setting_check_late_after(const char *value, char reason[REASON_SIZE]);
bool setting_check_notify_repeat(const char *value, char reason[REASON_SIZE]);
bool setting_check_dashboard_url(const char *value, char reason[REASON_SIZE]);
bool setting_check_heartbeat_interval(const char *value,
                                      char reason[REASON_SIZE]);
bool setting_check_notify_daily(const char *value, char reason[REASON_SIZE]);
bool setting_check_command(const char *value, char reason[REASON_SIZE]);
bool setting_check_hosts(const char *value, char reason[REASON_SIZE]);

/* Replaces `*text` with a copy of a value that is not empty. */
bool setting_put_text(char **text, const char *key, const char *value,
                      char reason[REASON_SIZE]);
/* Whether the value is one of the choices of the key, which has some. */
bool setting_check_choices(const struct setting_key *key, const char *value,
                           char reason[REASON_SIZE]);

/* ==== Predictor settings (predictor_settings.c) =========================== */

/* The setting `predictor`, STREAM:COLUMN=FILE. */

bool predictor_settings_put(const struct setting_key *key, void *target,
                            const char *value, char reason[REASON_SIZE]);
/* Whether each names a stream that can exist. */
bool predictor_settings_check(const struct settings *settings,
                              char reason[REASON_SIZE]);
void predictor_settings_free(struct settings *settings);

/* ==== Presets (presets.c) ================================================= */

#define PRESET_NAMES "minimal production high-security"

/* ==== Series settings (series_settings.c) ================================= */

bool series_settings_put(const struct setting_key *key, void *target,
                         const char *value, char reason[REASON_SIZE]);
const char *series_settings_get(const void *target, size_t index);
void series_settings_free(struct settings *settings);

/* ==== Rule settings (rule_settings.c) ===================================== */

bool rule_settings_put(const struct setting_key *key, void *target,
                       const char *value, char reason[REASON_SIZE]);
const char *rule_settings_get(const void *target, size_t index);
void rule_settings_free(struct settings *settings);

/* ==== Settings forward (settings_forward.c) =============================== */

#define HTTP_INTERVAL_DEFAULT "10s"
#define MQTT_INTERVAL_DEFAULT "1m" /* larger batches compress better */

/* Stores a key whose offset is an enum forward_option. */
bool settings_forward_put(const struct setting_key *key, void *target,
                          const char *value, char reason[REASON_SIZE]);
bool settings_forward_check_site(const char *value, char reason[REASON_SIZE]);
bool settings_forward_check_topic(const char *value, char reason[REASON_SIZE]);

/* Whether the keys fit together. */
bool settings_forward_check(const struct settings *settings,
                            char reason[REASON_SIZE]);

/* ==== Settings MQTT (settings_mqtt.c) ===================================== */

/* The values of single keys. False: `reason` has the error. */
bool settings_mqtt_check_url(const char *value, char reason[REASON_SIZE]);
bool settings_mqtt_check_id(const char *value, char reason[REASON_SIZE]);
bool settings_mqtt_check_events(const char *value, char reason[REASON_SIZE]);

#endif
