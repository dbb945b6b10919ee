/*
 * device_identity.c: tells which series come from one physical device.
 *
 * Module: recorder/monitor. Spec: spec/behaviour.md 7.
 */
#include "stream_monitor.h"

#include <ctype.h>
#include <string.h>

static uint32_t hash_name(uint64_t seed, struct qres_cell name) {
    return name.size != 0 ? hash_bytes(seed, name) | 1 : 0;
}

/* Home Assistant names an entity DEVICE_QUANTITY, and numbers duplicates. */
static void identify_entity(struct device_identity *device,
                            struct qres_cell key) {
    struct series_key_reader reader;
    struct qres_cell domain =
        series_key_value(&reader, key, qres_cell_of("domain"));
    const bool is_sensor = qres_cell_is(domain, "sensor");
    const uint32_t seed = hash_name(0, domain);
    struct qres_cell id =
        series_key_value(&reader, key, qres_cell_of("entity_id"));
    struct qres_cell stem = id;
    size_t first = id.size;
    size_t last = id.size;
    struct qres_cell word;

    for (size_t i = 0; i < id.size; i++) {
        if (id.text[i] == '_') {
            first = i < first ? i : first;
            last = i;
        }
    }
    word = name_find_word(qres_cell_after(id, first), QUANTITY_WORDS);
    if (word.size != 0) {
        stem.size = (size_t)(word.text - id.text) - 1;
    }
    if (word.size != 0 && last + 1 < id.size && isdigit(id.text[last + 1])) {
        device->number = hash_name(0, qres_cell_after(id, last));
    }
    device->entity = hash_name(seed, id);
    device->stem = hash_name(0, stem);
    stem.size = word.size == 0 && is_sensor ? last : stem.size;
    device->family = hash_name(0, stem);
    device->quantity = hash_name(0, word);
    device->is_diagnostic = name_find_word(word, DIAGNOSTIC_WORDS).size != 0;
}

struct device_identity device_identify(const char *stream, const char *label) {
    /* Unlike the name of a column, a truncated label still has a tag. */
    const char *tags = label + strcspn(label, "{");
    const struct qres_cell key = qres_cell_trim(
        qres_cell_of(strchr(tags, '=') != NULL ? tags : ""), "{", "}");
    struct device_identity device = {.stream =
                                         hash_name(1, qres_cell_of(stream))};

    device.tags = key.size != 0 ? hash_name(0, key) : device.stream;
    identify_entity(&device, key);
    return device;
}

bool device_is_same(const struct device_identity *a,
                    const struct device_identity *b) {
    if (a->tags == b->tags || (a->host != 0 && a->host == b->host)) {
        return true;
    }
    if (a->stem == 0 || a->stem != b->stem) {
        return false;
    }
    /* room_temperature and room_temperature_2 are two devices. */
    return (a->entity == b->entity && a->stream != b->stream) ||
           (a->quantity != b->quantity && a->number == b->number) ||
           (a->quantity != 0 && a->is_counter && b->is_counter);
}
