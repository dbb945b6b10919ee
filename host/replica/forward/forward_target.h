/*
 * forward_target.h: the URL of a target, and the files needed to reach it.
 *
 * Module: replica/forward. A valid URL contains no credential, so it may be
 * logged. No error message repeats an invalid one.
 */
#ifndef QRES_FORWARD_TARGET_H
#define QRES_FORWARD_TARGET_H

#include "mqtt_broker.h"

#define FORWARD_URL_MAX       512 /* bytes, also of a topic */
#define FORWARD_TOPIC_SIZE    (FORWARD_URL_MAX + 80) /* with level and site */
#define FORWARD_TOPIC_DEFAULT "qres"

/* The settings of a target, which are NULL unless they were given. */
enum forward_option {
    FORWARD_URL,
    FORWARD_INTERVAL,
    FORWARD_CREDENTIALS_FILE,
    FORWARD_CA_FILE,
    FORWARD_CERT_FILE,
    FORWARD_KEY_FILE,
    FORWARD_SECRET_FILE,
    FORWARD_KIND,
    FORWARD_OPTION_COUNT
};

/* What a target is, which decides the values that it gets. */
enum forward_kind {
    FORWARD_TO_UNKNOWN, /* not set, or not detected yet */
    FORWARD_TO_INFLUXDB,
    FORWARD_TO_VICTORIAMETRICS,
    FORWARD_TO_QRESD,
    FORWARD_TO_GENERIC, /* any other server for line protocol */
    FORWARD_KIND_COUNT
};

/* The values of the setting forward-kind. */
extern const char *const forward_kind_names[FORWARD_KIND_COUNT];

struct forward_target {
    char *options[FORWARD_OPTION_COUNT];
};

struct forward_url {
    bool is_mqtt;
    struct mqtt_url server; /* also of HTTP */
    /* The topic, or the complete URL to post to. */
    char place[FORWARD_URL_MAX + 32];
};

/* Returns 0 or QRES_E_ARG. */
int forward_url_parse(struct forward_url *url, const char *text,
                      struct fault *fault);
/* The URL of a target, which must be valid. */
struct forward_url forward_target_url(const struct forward_target *target);
/* Its setting. An invalid one is FORWARD_TO_UNKNOWN, like `auto`. */
enum forward_kind forward_target_kind(const struct forward_target *target);
/* Its server and files, for either protocol. It points into the target. */
struct mqtt_broker forward_target_server(const struct forward_target *target);

#endif
