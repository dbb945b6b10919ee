/*
 * qresd_options.h: the command line of the recorder.
 *
 * Program: qresd.
 */
#ifndef QRESD_OPTIONS_H
#define QRESD_OPTIONS_H

#include "settings.h"

struct qresd_options {
    struct settings *settings;    /* receives the keys; the caller frees it */
    const char *config;           /* the last configuration file; or NULL */
    const char *uplink_stream;    /* of the last --uplinks; or NULL */
    struct uplink_settings early; /* the schemas before the first --uplinks */
    const char *help_topic;       /* the word after --help; or NULL */
    bool show;
    bool test;
    bool check_notifications;
    bool tend;
    bool trust_clock;
    bool help;
    bool version;
};

/*
 * Reads the arguments of main and the configuration files that they name, then
 * validates the settings. Returns false after logging a usage error.
 */
bool qresd_options_parse(struct qresd_options *options, int count,
                         char **words);

/*
 * Implements `qresd help [TOPIC|man|bash|settings]`; `topic` may be NULL.
 * Returns false after logging a usage error, which follows the summary if
 * `falls_back`.
 */
bool qresd_print_help(const char *topic, bool falls_back);

/* Logs the reason with a pointer to --help. */
void qresd_usage_error(const char *reason);

/* Such a recorder starts despite an exposed secret, and raises an alert. */
bool qresd_must_keep_recording(const struct qresd_options *options);

#endif
