/*
 * mqtt_topic.c: topic filters, and patterns whose wildcards have names.
 *
 * Module: protocol/mqtt.
 */
#include "protocol_mqtt.h"

#include <stdlib.h>
#include <string.h>

#include "fault.h"
#include "utf8.h"

static const char name_characters[] = "abcdefghijklmnopqrstuvwxyz"
                                      "ABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_-.";

static size_t level_size(const char *level) {
    return strcspn(level, "/");
}

/* NULL after the last level. */
static const char *next_level(const char *level) {
    const char *slash = strchr(level, '/');

    return slash == NULL ? NULL : slash + 1;
}

static bool is_same_level(const char *a, const char *b) {
    return level_size(a) == level_size(b) && memcmp(a, b, level_size(a)) == 0;
}

static bool is_wildcard(const char *level) {
    return *level == '+' || *level == '#';
}

/* ---- validation --------------------------------------------------------- */

/* Control characters and non-characters: MQTT 5, section 1.5.4. */
static bool is_disallowed(const uint8_t *at, size_t size) {
    uint32_t code = size == 1 ? at[0] : at[0] & (0x7fU >> size);

    for (size_t i = 1; i < size; i++) {
        code = code << 6 | (at[i] & 0x3fU);
    }
    return code < 0x20 || (code >= 0x7f && code <= 0x9f) ||
           (code >= 0xfdd0 && code <= 0xfdef) || (code & 0xfffe) == 0xfffe;
}

bool mqtt_text_is_valid(const char *text) {
    const uint8_t *at = (const uint8_t *)text;

    for (size_t rest = strlen(text); rest != 0;) {
        size_t size = utf8_sequence_size(at, rest);

        if (size == 0 || is_disallowed(at, size)) {
            return false;
        }
        at += size;
        rest -= size;
    }
    return *text != '\0';
}

static int check_text(const char *text, struct fault *fault) {
    return mqtt_text_is_valid(text) && strlen(text) <= MQTT_PATTERN_SIZE_MAX
               ? QRES_OK
               : fault_set(fault, QRES_E_ARG,
                           "expected 1 to %d bytes of UTF-8 without control "
                           "characters",
                           MQTT_PATTERN_SIZE_MAX);
}

int mqtt_topic_check(const char *topic, struct fault *fault) {
    return strpbrk(topic, "+#") == NULL
               ? check_text(topic, fault)
               : fault_set(fault, QRES_E_ARG,
                           "expected a topic without the wildcards + and #");
}

static bool is_name_repeated(const char *level) {
    if (level_size(level) == 1 ||
        is_same_level(level + 1, MQTT_FIELD_WILDCARD)) {
        return false;
    }
    for (const char *other = next_level(level); other != NULL;
         other = next_level(other)) {
        if (is_wildcard(other) && is_same_level(level + 1, other + 1)) {
            return true;
        }
    }
    return false;
}

/* NULL, or the problem. */
static const char *check_level(const char *level) {
    if (!is_wildcard(level)) {
        return strcspn(level, "+#") < level_size(level)
                   ? "+ and # must start a level, as in tele/+device/SENSOR"
                   : NULL;
    }
    if (1 + strspn(level + 1, name_characters) != level_size(level)) {
        return "the name of a wildcard may contain only letters, digits, '_', "
               "'-' and '.'";
    }
    if (*level == '#' && next_level(level) != NULL) {
        return "# must be the last level; use + for a single level";
    }
    return is_name_repeated(level)
               ? "two wildcards have the same name; rename one of them"
               : NULL;
}

int mqtt_pattern_check(const char *pattern, struct fault *fault) {
    size_t wildcard_count = 0;

    if (check_text(pattern, fault) != QRES_OK) {
        return QRES_E_ARG;
    }
    if (is_same_level(pattern, "$share")) {
        return fault_set(fault, QRES_E_ARG,
                         "shared subscriptions are not supported; remove "
                         "$share/GROUP/");
    }
    for (const char *level = pattern; level != NULL;
         level = next_level(level)) {
        const char *problem = check_level(level);

        if (problem != NULL) {
            return fault_set(fault, QRES_E_ARG, "%s", problem);
        }
        wildcard_count += is_wildcard(level);
    }
    return wildcard_count <= MQTT_WILDCARD_COUNT_MAX
               ? QRES_OK
               : fault_set(fault, QRES_E_ARG, "expected at most %d wildcards",
                           MQTT_WILDCARD_COUNT_MAX);
}

/* ---- matching ----------------------------------------------------------- */

/* A leading wildcard does not match topics such as $SYS/broker/uptime. */
static bool is_hidden_from(const char *topic, const char *filter) {
    return *topic == '$' && is_wildcard(filter);
}

static void capture(struct mqtt_match *match, const char *wildcard,
                    const char *value, size_t size) {
    if (match == NULL) {
        return;
    }
    QRES_ASSERT(match->count < MQTT_WILDCARD_COUNT_MAX);
    match->wildcards[match->count].name = (struct qres_cell){
        (const uint8_t *)wildcard + 1, level_size(wildcard) - 1};
    match->wildcards[match->count++].value =
        (struct qres_cell){(const uint8_t *)value, size};
}

bool mqtt_pattern_match(const char *pattern, const char *topic,
                        struct mqtt_match *match) {
    if (match != NULL) {
        match->count = 0;
    }
    if (is_hidden_from(topic, pattern)) {
        return false;
    }
    for (; pattern != NULL; pattern = next_level(pattern)) {
        if (*pattern == '#') { /* also matches its parent level */
            topic = topic == NULL ? "" : topic;
            capture(match, pattern, topic, strlen(topic));
            return true;
        }
        if (topic == NULL) {
            return false;
        }
        if (*pattern == '+') {
            capture(match, pattern, topic, level_size(topic));
        } else if (!is_same_level(pattern, topic)) {
            return false;
        }
        topic = next_level(topic);
    }
    return topic == NULL;
}

/* ---- filters ------------------------------------------------------------ */

/*
 * Writes the narrowest filter that covers two patterns; false if no topic
 * matches both. `out` needs room for both patterns and two more bytes.
 */
static bool cover(const char *a, const char *b, char *out) {
    size_t size = 0;

    for (; a != NULL || b != NULL; a = next_level(a), b = next_level(b)) {
        if ((a != NULL && *a == '#') || (b != NULL && *b == '#')) {
            memcpy(out + size, "#", 2);
            return true;
        }
        if (a == NULL || b == NULL) {
            return false;
        }
        if (*a == '+' || *b == '+') {
            out[size++] = '+';
        } else if (is_same_level(a, b)) {
            memcpy(out + size, a, level_size(a));
            size += level_size(a);
        } else {
            return false;
        }
        out[size++] = '/';
    }
    out[size - (size != 0)] = '\0';
    return true;
}

/* Sets `*out` to an allocated filter, or to NULL if they do not overlap. */
static int merge(const char *a, const char *b, char **out) {
    *out = malloc(strlen(a) + strlen(b) + 2);
    if (*out == NULL) {
        return QRES_E_MEMORY;
    }
    if (is_hidden_from(a, b) || is_hidden_from(b, a) || !cover(a, b, *out)) {
        free(*out);
        *out = NULL;
    }
    return QRES_OK;
}

int mqtt_filters_add(struct string_array *filters, const char *pattern) {
    char *filter = NULL;
    char **list;
    int result;

    RETURN_IF_ERROR(ARRAY_RESERVE(filters, 1));
    list = filters->items;
    result = merge(pattern, pattern, &filter); /* removes the names */
    for (size_t i = 0; filter != NULL && i < filters->count;) {
        char *wider;

        if (merge(filter, list[i], &wider) != QRES_OK) {
            free(filter);
            return QRES_E_MEMORY;
        }
        if (wider == NULL) {
            i++;
            continue;
        }
        free(filter);
        free(list[i]);
        list[i] = list[--filters->count];
        filter = wider;
        i = 0; /* it may now overlap earlier ones */
    }
    if (filter != NULL) {
        list[filters->count++] = filter;
    }
    return result;
}
