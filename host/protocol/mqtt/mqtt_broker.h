/*
 * mqtt_broker.h: the address of a broker, and the files needed to log in.
 *
 * Module: protocol/mqtt. No error message contains a URL or a credential,
 * because either may be a secret.
 */
#ifndef QRES_MQTT_BROKER_H
#define QRES_MQTT_BROKER_H

#include "fault.h"
#include "net_address.h"

#define MQTT_CREDENTIALS_SIZE_MAX 8192

struct mqtt_url {
    struct net_address address;
    bool is_secure; /* mqtts:// */
};

struct mqtt_broker {
    struct mqtt_url url;
    const char *credentials_file; /* or NULL */
    const char *ca_file;          /* NULL: the system's certificate store */
    const char *cert_file;        /* of the client; or NULL */
    const char *key_file;         /* given together with `cert_file` */
};

struct mqtt_credentials {
    char text[MQTT_CREDENTIALS_SIZE_MAX + 1];
    const char *user;     /* in `text` */
    const char *password; /* in `text`; or NULL */
};

/* Parses mqtt://HOST[:PORT] or mqtts://HOST[:PORT]. Returns 0 or QRES_E_ARG. */
int mqtt_url_parse(struct mqtt_url *url, const char *text, struct fault *fault);

/*
 * Splits the first `size` bytes of `credentials->text`: one line USER:PASSWORD
 * or USER, or the user and the password on two lines. False if it is neither.
 */
bool mqtt_credentials_parse(struct mqtt_credentials *credentials, size_t size);
/* The same for a file. Returns 0, QRES_E_IO or QRES_E_DATA. */
int mqtt_credentials_read(struct mqtt_credentials *credentials,
                          const char *path, struct fault *fault);

/* Checks that the broker's files can be used. Returns 0 or their error. */
int mqtt_broker_check(const struct mqtt_broker *broker, struct fault *fault);

#endif
