/*
 * time_zone.c: reads the system's time zone database.
 *
 * Module: text/time. Format: TZif, RFC 8536. The C library converts only
 * in the zone of the process, whereas each stream has its own.
 */
#include "text_time_private.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "base_platform.h"
#include "fault.h"
#include "input.h"
#include "time_zone.h"

#define DATABASE       "/usr/share/zoneinfo"
#define LOCAL_FILE     "/etc/localtime"
#define FILE_SIZE_MAX  262144 /* the largest zones have 4 KB */
#define ZONE_PATH_SIZE 4096
#define HEADER_SIZE    44
#define TYPE_SIZE      6
#define OFFSET_MAX_S   93599 /* RFC 8536 3.2 */
#define TIME_MAX_S     (INT64_C(1) << 60)

struct transition {
    int64_t utc_s;
    int32_t offset_s; /* from then on */
};

struct time_zone {
    struct zone_rule rule; /* from the last transition on */
    int32_t first_offset_s;
    size_t count;
    struct transition transitions[]; /* [count], ascending */
};

/* ---- TZif --------------------------------------------------------------- */

struct data_block {
    const uint8_t *times; /* followed by their type numbers and the types */
    size_t time_size;
    uint32_t time_count;
    uint32_t type_count;
    uint32_t leap_count;
    bool has_successor; /* version 2 or later */
};

static uint32_t load_be32(const uint8_t *at) {
    return (uint32_t)at[0] << 24 | (uint32_t)at[1] << 16 |
           (uint32_t)at[2] << 8 | at[3];
}

static int64_t load_signed(const uint8_t *at, size_t size) {
    int64_t value = at[0] < 0x80 ? at[0] : at[0] - 0x100;

    for (size_t i = 1; i < size; i++) {
        value = value * 256 + at[i];
    }
    return value;
}

/* Removes a header and its data from `rest`. */
static bool take_block(struct qres_cell *rest, size_t time_size,
                       struct data_block *block) {
    const uint8_t *header = rest->text;
    uint64_t size;

    if (rest->size < HEADER_SIZE || memcmp(header, "TZif", 4) != 0) {
        return false;
    }
    *block = (struct data_block){.times = header + HEADER_SIZE,
                                 .time_size = time_size,
                                 .leap_count = load_be32(header + 28),
                                 .time_count = load_be32(header + 32),
                                 .type_count = load_be32(header + 36),
                                 .has_successor = header[4] != 0};
    size = HEADER_SIZE + (uint64_t)block->time_count * (time_size + 1) +
           (uint64_t)block->type_count * TYPE_SIZE +
           (uint64_t)block->leap_count * (time_size + 4) +
           load_be32(header + 20) + load_be32(header + 24) +
           load_be32(header + 40);
    if (size > rest->size) {
        return false;
    }
    rest->text += size;
    rest->size -= (size_t)size;
    return true;
}

static bool read_type(const struct data_block *block, size_t type,
                      int32_t *offset_s) {
    const uint8_t *types =
        block->times + block->time_count * (block->time_size + 1);

    if (type >= block->type_count) {
        return false;
    }
    *offset_s = (int32_t)load_signed(types + type * TYPE_SIZE, 4);
    return *offset_s >= -OFFSET_MAX_S && *offset_s <= OFFSET_MAX_S;
}

static bool read_transitions(struct time_zone *zone,
                             const struct data_block *block) {
    const uint8_t *types = block->times + block->time_count * block->time_size;

    if (!read_type(block, 0, &zone->first_offset_s)) {
        return false;
    }
    zone->count = block->time_count;
    zone->rule.standard_s = zone->first_offset_s;
    for (size_t i = 0; i < zone->count; i++) {
        struct transition *next = &zone->transitions[i];

        next->utc_s =
            load_signed(block->times + i * block->time_size, block->time_size);
        if (!read_type(block, types[i], &next->offset_s) ||
            (i != 0 && next->utc_s <= next[-1].utc_s)) {
            return false;
        }
        zone->rule.standard_s = next->offset_s;
    }
    return true;
}

/* A rule between line feeds. Without one, the last offset continues. */
static bool read_footer(struct time_zone *zone, struct qres_cell rest) {
    const uint8_t *end = rest.size < 2 || rest.text[0] != '\n'
                             ? NULL
                             : memchr(rest.text + 1, '\n', rest.size - 1);

    if (end == NULL) {
        return false;
    }
    rest = (struct qres_cell){rest.text + 1, (size_t)(end - rest.text) - 1};
    return rest.size == 0 || zone_rule_parse(&zone->rule, rest);
}

int time_zone_parse(struct time_zone **zone, struct qres_cell file,
                    struct fault *fault) {
    struct data_block block;

    *zone = NULL;
    if (file.size > FILE_SIZE_MAX || !take_block(&file, 4, &block) ||
        (block.has_successor && !take_block(&file, 8, &block))) {
        return fault_set(fault, QRES_E_DATA, "not a complete TZif file");
    }
    if (block.leap_count != 0) {
        return fault_set(fault, QRES_E_DATA, "the zone counts leap seconds");
    }
    *zone =
        calloc(1, sizeof **zone + block.time_count * sizeof(struct transition));
    if (*zone == NULL) {
        return fault_code(fault, QRES_E_MEMORY);
    }
    if (!read_transitions(*zone, &block) ||
        (block.time_size == 8 && !read_footer(*zone, file))) {
        free(*zone);
        *zone = NULL;
        return fault_set(fault, QRES_E_DATA, "corrupt TZif file");
    }
    return QRES_OK;
}

/* ---- names -------------------------------------------------------------- */

static int open_rule(struct time_zone **zone, struct zone_rule rule,
                     struct fault *fault) {
    *zone = calloc(1, sizeof **zone);
    if (*zone == NULL) {
        return fault_code(fault, QRES_E_MEMORY);
    }
    (*zone)->rule = rule;
    return QRES_OK;
}

/* QRES_E_FOUND has no reason in `fault`, so that the caller can try another. */
static int open_file(struct time_zone **zone, const char *path,
                     struct fault *fault) {
    struct fault cause = {0};
    struct platform_status status;
    uint8_t *bytes = NULL;
    size_t size;
    int result;

    if (platform_stat(path, &status) != 0 || status.kind != PLATFORM_REGULAR ||
        status.size > FILE_SIZE_MAX) {
        return QRES_E_FOUND;
    }
    result = input_read_all(path, &bytes, &size, &cause);
    if (result == QRES_OK) {
        result = time_zone_parse(zone, (struct qres_cell){bytes, size}, &cause);
    }
    free(bytes);
    return result == QRES_OK
               ? QRES_OK
               : fault_set(fault,
                           result == QRES_E_MEMORY ? result : QRES_E_DATA,
                           "cannot use the time zone file %s: %s; choose "
                           "another zone or reinstall tzdata",
                           path, cause.reason);
}

/* A name has no dots, so it cannot leave the database. */
static int open_named(struct time_zone **zone, const char *name,
                      struct fault *fault) {
    static const char allowed[] = "ABCDEFGHIJKLMNOPQRSTUVWXYZ"
                                  "abcdefghijklmnopqrstuvwxyz0123456789/_+-";
    const char *directory = platform_getenv("TZDIR");
    char path[ZONE_PATH_SIZE];

    if (directory == NULL || directory[0] == '\0') {
        directory = DATABASE;
    }
    if (name[0] == '/' || name[strspn(name, allowed)] != '\0' ||
        snprintf(path, sizeof path, "%s/%s", directory, name) >=
            (int)sizeof path) {
        return QRES_E_FOUND;
    }
    return open_file(zone, path, fault);
}

/* Follows tzset(3), except that an invalid TZ is an error rather than UTC. */
static int open_local(struct time_zone **zone, struct fault *fault) {
    const char *variable = platform_getenv("TZ");
    const char *name = variable == NULL ? LOCAL_FILE : variable;
    struct zone_rule rule = {0};
    int result;

    name += name[0] == ':';
    result = name[0] == '/' ? open_file(zone, name, fault)
                            : open_named(zone, name, fault);
    if (result != QRES_E_FOUND) {
        return result;
    }
    if (variable != NULL && name[0] != '\0' && strcmp(name, "UTC") != 0 &&
        !zone_rule_parse(&rule, qres_cell_of(name))) {
        return fault_set(
            fault, QRES_E_FOUND,
            "unknown time zone '%.60s' in the variable TZ; correct "
            "it, or name the zone instead of 'local'",
            name);
    }
    return open_rule(zone, rule, fault);
}

/* +02, +0200 or +02:00 */
static bool parse_offset(const char *text, int32_t *offset_s) {
    size_t size = strlen(text);
    struct qres_moment moment;

    if (strspn(text, "+-0123456789:") != size ||
        !qres_moment_read_whole("%z", qres_cell_of(text), &moment) ||
        text[size - 2] > '5') {
        return false;
    }
    *offset_s = moment.offset_s;
    return true;
}

int time_zone_open(struct time_zone **zone, const char *name,
                   struct fault *fault) {
    struct zone_rule rule = {0};
    int result;

    *zone = NULL;
    if (strcasecmp(name, "UTC") == 0 || parse_offset(name, &rule.standard_s)) {
        return open_rule(zone, rule, fault);
    }
    if (strcmp(name, "local") == 0) {
        return open_local(zone, fault);
    }
    result = open_named(zone, name, fault);
    return result != QRES_E_FOUND
               ? result
               : fault_set(fault, result,
                           "unknown time zone '%.60s'; expected UTC, local, an "
                           "offset such as +02:00, or a name from the tzdata "
                           "package such as Europe/Berlin",
                           name);
}

void time_zone_close(struct time_zone *zone) {
    free(zone);
}

/* ---- conversion --------------------------------------------------------- */

int32_t time_zone_offset(const struct time_zone *zone, int64_t utc_s) {
    size_t low = 0; /* becomes the number of transitions up to `utc_s` */

    if (zone == NULL) {
        return 0;
    }
    for (size_t high = zone->count; low < high;) {
        size_t middle = low + (high - low) / 2;

        if (zone->transitions[middle].utc_s <= utc_s) {
            low = middle + 1;
        } else {
            high = middle;
        }
    }
    if (low == zone->count) {
        return zone_rule_offset(&zone->rule, utc_s);
    }
    return low == 0 ? zone->first_offset_s
                    : zone->transitions[low - 1].offset_s;
}

int64_t time_zone_to_utc(const struct time_zone *zone, int64_t local_s,
                         int64_t near_s) {
    int32_t before_s;
    int32_t after_s;
    int64_t first_s;
    int64_t second_s;

    if (zone == NULL || local_s < -TIME_MAX_S || local_s > TIME_MAX_S) {
        return local_s;
    }
    before_s = time_zone_offset(zone, local_s - OFFSET_MAX_S);
    after_s = time_zone_offset(zone, local_s + OFFSET_MAX_S);
    first_s = local_s - before_s;
    second_s = local_s - after_s;
    if (before_s == after_s || time_zone_offset(zone, second_s) != after_s) {
        return first_s;
    }
    if (time_zone_offset(zone, first_s) != before_s) {
        return second_s;
    }
    return near_s <= first_s + (second_s - first_s) / 2 ? first_s : second_s;
}
