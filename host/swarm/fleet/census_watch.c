/*
 * census_watch.c: schedules the extra queries of a watching node.
 *
 * Module: swarm/fleet. Spec: spec/census.md 6.
 */
#include "certificate_file.h"
#include "fleet_view.h"
#include "swarm_fleet_private.h"

#include <string.h>

#define SECOND_US   UINT64_C(1000000)
#define SPACING_US  (4 * SECOND_US)
#define RESPONSE_US (2 * SECOND_US)
#define START_US    (30 * SECOND_US) /* for the first links to open */

enum {
    QUERY_COST = 500, /* estimated bytes, for a node that forwards it all */
    MEMBER_COST = 130,
    DETAIL_SPACINGS = 4,
    SMALL_SWARM = 32,
    LATE_ROUNDS = 2,
    OVERDUE_ROUNDS = 3,
    LOSSY_MISSES = 5,
    PAUSE_FACTOR = 4
};

/* Queries at this interval use at most half of another node's budget. */
static uint64_t spacing_us(const struct census *census) {
    uint64_t count = census->config->view->members.count;
    uint64_t cost = census->watch.copies * (QUERY_COST + MEMBER_COST * count);
    uint64_t us =
        120 * SECOND_US * cost / (CENSUS_BUDGET + CENSUS_BUDGET_EACH * count);

    return census_span(census, us > SPACING_US ? us : SPACING_US);
}

/* A member that has never responded is judged by its earlier pauses. */
static int is_quiet(const struct census *census,
                    const struct fleet_member *member, uint64_t now_us,
                    unsigned rounds) {
    uint64_t due_us =
        member->heard_us + rounds * census->config->policy->period_us;

    return member->has_answered
               ? now_us > due_us
               : member->pause_count == FLEET_PAUSES &&
                     now_us > due_us + PAUSE_FACTOR * member->pause_us;
}

/* Unlike is_quiet(), this does not wait for rounds, which may be long. */
static int has_stopped_responding(const struct census *census,
                                  const struct fleet_member *member,
                                  unsigned queries) {
    return member->has_answered &&
           member->heard_us < census->watch.tried_us[queries - 1];
}

int census_watch_needs_details(const struct census *census, uint64_t now_us) {
    return now_us - census->watch.detailed_us >=
               DETAIL_SPACINGS * spacing_us(census) ||
           (census->lacks_certificates &&
            census->config->view->members.count <= SMALL_SWARM);
}

int census_watch_is_due(const struct census *census, uint64_t now_us) {
    const struct fleet_view *view = census->config->view;
    uint64_t own = node_number(census->config->certificate->serial);

    if (now_us - census->watch.tried_us[0] < spacing_us(census)) {
        return 0;
    }
    for (uint32_t i = 0; i < view->members.count; i++) {
        const struct fleet_member *member = &view->members.items[i];

        if (member->serial != own && !member->is_overdue &&
            (is_quiet(census, member, now_us, LATE_ROUNDS) ||
             has_stopped_responding(census, member, 1))) {
            return 1;
        }
    }
    return census_watch_needs_details(census, now_us);
}

void census_watch_note(struct census *census, uint64_t now_us,
                       unsigned link_count) {
    uint64_t *tried_us = census->watch.tried_us;
    int is_starting =
        census->asked_us == 0 &&
        now_us - census->config->view->begun_us < census_span(census, START_US);

    if (link_count == 0 &&
        (is_starting || now_us - tried_us[0] < spacing_us(census))) {
        return;
    }
    if (now_us < tried_us[0]) { /* the clock was set back */
        memset(tried_us, 0, sizeof census->watch.tried_us);
    }
    memmove(tried_us + 1, tried_us, CENSUS_MISSES_MAX * sizeof *tried_us);
    tried_us[0] = now_us;
}

int census_is_missed(const struct census *census,
                     const struct fleet_member *member, uint64_t now_us) {
    const struct census_watch *watch = &census->watch;
    /* Responses get lost more often on long or lossy paths. */
    unsigned misses =
        watch->copies > 1 || census->config->view->members.count > SMALL_SWARM
            ? LOSSY_MISSES
            : 2;
    unsigned pending =
        now_us - watch->tried_us[0] < census_span(census, RESPONSE_US);

    return now_us >= watch->tried_us[0] &&
           member->heard_us < watch->tried_us[misses - 1 + pending] &&
           (is_quiet(census, member, now_us, OVERDUE_ROUNDS) ||
            has_stopped_responding(census, member,
                                   CENSUS_MISSES_MAX + pending));
}
