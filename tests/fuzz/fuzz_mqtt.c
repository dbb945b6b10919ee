/*
 * fuzz_mqtt.c: any bytes as a broker URL, credentials, patterns and a topic.
 *
 * Tests: fuzz of host/protocol/mqtt. The first line is a URL and a topic, and
 * the others are patterns. Exactly one filter must match a topic that any of
 * the patterns matches, and never more than one.
 */
#include "fault.h"
#include "fuzz.h"
#include "protocol_mqtt.h"

#define PATTERN_COUNT_MAX 16

static void check_url(const char *text) {
    struct fault fault = {0};
    struct mqtt_url url;

    if (mqtt_url_parse(&url, text, &fault) == QRES_OK) {
        FUZZ_REQUIRE(strchr(text, '@') == NULL);
        FUZZ_REQUIRE(url.address.port != 0 && url.address.host[0] != '\0');
    } else {
        FUZZ_REQUIRE(fault.reason[0] != '\0');
    }
}

static void check_credentials(const uint8_t *data, size_t size) {
    struct mqtt_credentials credentials = {.user = NULL};

    size = size < sizeof credentials.text ? size : sizeof credentials.text;
    memcpy(credentials.text, data, size);
    if (mqtt_credentials_parse(&credentials, size)) {
        FUZZ_REQUIRE(mqtt_text_is_valid(credentials.user));
        FUZZ_REQUIRE(credentials.password == NULL ||
                     strlen(credentials.user) + strlen(credentials.password) <
                         size);
    }
}

static bool matches(const char *pattern, const char *topic) {
    struct mqtt_match match;
    size_t size = 0;

    if (!mqtt_pattern_match(pattern, topic, &match)) {
        return false;
    }
    for (size_t i = 0; i < match.count; i++) {
        size += match.wildcards[i].value.size;
    }
    FUZZ_REQUIRE(size <= strlen(topic));
    return true;
}

static void check_filters(const char *topic, char *rest) {
    struct string_array filters = {0};
    bool is_wanted = false;
    size_t copies = 0;

    for (unsigned i = 0; rest != NULL && i < PATTERN_COUNT_MAX; i++) {
        const char *pattern = rest;
        struct fault fault = {0};

        rest = strchr(rest, '\n');
        if (rest != NULL) {
            *rest++ = '\0';
        }
        if (mqtt_pattern_check(pattern, &fault) == QRES_OK) {
            is_wanted |= matches(pattern, topic);
            FUZZ_REQUIRE(mqtt_filters_add(&filters, pattern) == QRES_OK);
        }
    }
    for (size_t i = 0; i < filters.count; i++) {
        copies += mqtt_pattern_match(filters.items[i], topic, NULL);
    }
    FUZZ_REQUIRE(copies <= 1 && (copies == 1 || !is_wanted));
    string_array_free(&filters);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size) {
    char *text;
    char *rest;

    if (size == 0) {
        return 0;
    }
    text = fuzz_memory(size + 1);
    memcpy(text, data, size);
    text[size] = '\0';
    rest = strchr(text, '\n');
    if (rest != NULL) {
        *rest++ = '\0';
    }
    check_url(text);
    check_credentials(data, size);
    check_filters(text, rest);
    free(text);
    return 0;
}
