/*
 * rule_admission.c: decides which new series get state under a rule.
 *
 * Module: recorder/rules. Spec: spec/alerts.md 7.11. Beyond a limit, a client
 * with an ever-changing tag must neither grow the state nor displace a sensor.
 */
#include "qres/bits.h"
#include "rule_private.h"
#include "settings.h"

#define SPARES_PER_SHAPE 32
#define SPARES_PER_RULE  256
#define SPARE_RESET_S    86400 /* without any sample beyond a limit */

/* The values of a runaway client's tags change, but their names do not. */
static unsigned find_shape(const char *stream, struct qres_cell key) {
    uint32_t hash = qres_crc32c(0, (const uint8_t *)stream, strlen(stream));
    struct series_key_reader reader;
    struct series_tag tag;

    reader.rest = key;
    while (series_key_next(&reader, &tag)) {
        hash = qres_crc32c(hash, tag.name.text, tag.name.size);
    }
    return hash % RULE_SHAPE_COUNT;
}

static bool take_spare(struct rule_spares *spares, const struct rule_row *row,
                       struct qres_cell key) {
    uint8_t *count = &spares->counts[find_shape(row->stream, key)];

    if (llabs(row->now_s - spares->wanted_s) >= SPARE_RESET_S) {
        *spares = (struct rule_spares){0};
    }
    spares->wanted_s = row->now_s;
    if (*count == SPARES_PER_SHAPE || spares->total == SPARES_PER_RULE) {
        spares->denied_s = row->now_s;
        return false;
    }
    ++*count;
    spares->total++;
    return true;
}

struct rule_series *rule_admit_series(struct rule_set *set, struct rule *rule,
                                      const struct rule_sample *sample,
                                      struct qres_cell key, const char *label) {
    const struct rule_row *row = sample->row;
    const bool is_full =
        set->series_max != 0 && rule_count_series(rule) >= set->series_max;

    /* A series needs no state while its values are in order. */
    if ((is_full || row->is_refused) &&
        rule_find_series(set, rule, row->stream, label) == NULL &&
        !((sample->meets_limit || rule->setting->is_no_data) &&
          take_spare(&rule->spares, row, key))) {
        return NULL;
    }
    return rule_claim_series(set, rule, row->stream, label);
}
