/*
 * reputation.c: points for authors, by verdicts on what they said.
 *
 * Room: mind. Spec: spec/mind.md 8.2.
 */
#include "qres/reputation.h"

/* Where an author stands, or `count`. */
static uint32_t find(const struct qres_reputation *reputation,
                     uint64_t author) {
    uint64_t number = author % QRES_SERIAL_STRIDE;
    uint32_t i = 0;

    QRES_ASSERT(reputation->count <= QRES_REPUTATION_MAX);
    while (i < reputation->count &&
           reputation->authors[i] % QRES_SERIAL_STRIDE != number) {
        i++;
    }
    return i;
}

static unsigned from_start(uint8_t points) {
    return points < QRES_POINTS_START ? QRES_POINTS_START - points
                                      : points - QRES_POINTS_START;
}

/* Room for one more: of whom least is known. */
static uint32_t take_place(struct qres_reputation *reputation) {
    uint32_t least = 0;

    if (reputation->count < QRES_REPUTATION_MAX) {
        return reputation->count++;
    }
    for (uint32_t i = 1; i < reputation->count; i++) {
        if (from_start(reputation->points[i]) <
            from_start(reputation->points[least])) {
            least = i;
        }
    }
    return least;
}

void qres_reputation_note(struct qres_reputation *reputation, uint64_t author,
                          enum qres_verdict verdict) {
    uint32_t at = find(reputation, author);
    unsigned points = qres_reputation_points(reputation, author);
    unsigned lost =
        verdict == QRES_VERDICT_HARM ? QRES_POINTS_HARM : QRES_POINTS_FAULT;

    if (verdict == QRES_VERDICT_GOOD) {
        points += QRES_POINTS_GOOD;
        points = points < QRES_POINTS_MOST ? points : QRES_POINTS_MOST;
    } else {
        /* A long good past is no credit for what comes behind it. */
        points = points < QRES_POINTS_START ? points : QRES_POINTS_START;
        points = points > lost ? points - lost : 0;
    }
    if (at == reputation->count) {
        at = take_place(reputation);
        reputation->authors[at] = author;
        reputation->words[at] = 0;
        reputation->since[at] = 0;
    }
    if (verdict != QRES_VERDICT_GOOD) {
        reputation->since[at] = (uint8_t)reputation->window;
    }
    if (reputation->words[at] != UINT8_MAX) {
        reputation->words[at]++;
    }
    reputation->points[at] = (uint8_t)points;
}

unsigned qres_reputation_points(const struct qres_reputation *reputation,
                                uint64_t author) {
    uint32_t at = find(reputation, author);

    return at < reputation->count ? reputation->points[at] : QRES_POINTS_START;
}

unsigned qres_reputation_wait(const struct qres_reputation *reputation,
                              uint64_t author) {
    uint32_t at = find(reputation, author);
    uint8_t age;

    if (qres_reputation_points(reputation, author) >= QRES_POINTS_LEAST) {
        return 0;
    }
    age = (uint8_t)(reputation->window - reputation->since[at]);
    return age <= QRES_POINTS_TERM ? QRES_POINTS_TERM + 1u - age : 1;
}

uint32_t qres_reputation_advance(struct qres_reputation *reputation,
                                 uint64_t window) {
    uint32_t passed = (uint32_t)window - reputation->window;
    int is_back = (uint32_t)window < reputation->window;
    uint32_t again = 0;

    reputation->window = (uint32_t)window;
    for (uint32_t i = 0; i < reputation->count && passed != 0; i++) {
        uint8_t age = (uint8_t)(reputation->window - reputation->since[i]);

        if (is_back) { /* harm stays as long ago as it was */
            reputation->since[i] = (uint8_t)(reputation->since[i] + passed);
        } else if (reputation->points[i] < QRES_POINTS_LEAST &&
                   (age > QRES_POINTS_TERM || passed > QRES_POINTS_TERM)) {
            reputation->points[i] = QRES_POINTS_LEAST;
            again++;
        }
    }
    return again;
}
