/*
 * fleet_view.c: what a node knows of each member of its swarm.
 *
 * Module: swarm/fleet.
 */
#include "swarm_fleet_private.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "certificate_file.h"
#include "fault.h"
#include "fleet_view.h"
#include "output.h"
#include "qres/training.h"

enum {
    MONTH = 30 * 288, /* as often as a member may be silent */
    DRAWS = 8         /* of 3,000 members one is not drawn in as many turns */
};

void fleet_view_begin(struct fleet_view *view, uint64_t now_us,
                      const struct qres_swarm_policy *policy, uint32_t speed) {
    /* Rounds between two signs of life; a committee moves by one seat. */
    uint64_t turn = qres_policy_is_committee(policy)
                        ? policy->fleet
                        : 1 + policy->fleet / policy->speakers;
    uint64_t silent_us = FLEET_SILENT_US * speed;

    *view = (struct fleet_view){
        .stamp = now_us,
        .begun_us = now_us,
        .silent_us = silent_us,
        .patience_us = silent_us + DRAWS * turn * policy->period_us};
}

void fleet_view_free(struct fleet_view *view) {
    ARRAY_FREE(&view->members);
    hash_table_free(&view->index);
    memset(view, 0, sizeof *view);
}

/* ---- by serial ---------------------------------------------------------- */

static struct qres_cell serial_key(const uint64_t *serial) {
    return (struct qres_cell){(const uint8_t *)serial, sizeof *serial};
}

static struct qres_cell member_key_at(const void *members, uint32_t index) {
    return serial_key(&((const struct fleet_member *)members)[index].serial);
}

static struct hash_keys member_keys(const struct fleet_view *view) {
    return (struct hash_keys){member_key_at, view->members.items,
                              (uint32_t)view->members.count};
}

struct fleet_member *fleet_view_find(const struct fleet_view *view,
                                     uint64_t serial) {
    uint64_t number = node_number(serial);
    uint32_t index =
        hash_table_find(&view->index, member_keys(view), serial_key(&number));

    return index == HASH_NONE ? NULL : &view->members.items[index];
}

void fleet_view_forget(struct fleet_view *view, uint64_t serial) {
    struct fleet_member *member = fleet_view_find(view, serial);

    if (member != NULL) {
        *member = view->members.items[--view->members.count];
        hash_table_refill(&view->index, member_keys(view));
    }
}

static int is_past(uint64_t then_us, uint64_t now_us, uint64_t wait_us) {
    return now_us > then_us && now_us - then_us >= wait_us;
}

static uint64_t earlier(uint64_t one_us, uint64_t other_us) {
    return one_us < other_us ? one_us : other_us;
}

void fleet_view_tidy(struct fleet_view *view, uint64_t now_us) {
    view->begun_us = earlier(view->begun_us, now_us);
    for (size_t i = view->members.count; i-- != 0;) {
        struct fleet_member *member = &view->members.items[i];

        member->heard_us = earlier(member->heard_us, now_us);
        member->answered_us = earlier(member->answered_us, now_us);
        member->since_us = earlier(member->since_us, now_us);
        if (is_past(member->heard_us, now_us, view->silent_us * MONTH)) {
            fleet_view_forget(view, member->serial);
        }
    }
}

static void make_way(struct fleet_view *view) {
    const struct fleet_member *oldest = view->members.items;

    QRES_ASSERT(oldest != NULL);
    for (uint32_t i = 1; i < view->members.count; i++) {
        if (view->members.items[i].heard_us < oldest->heard_us) {
            oldest = &view->members.items[i];
        }
    }
    fleet_view_forget(view, oldest->serial);
}

struct fleet_member *fleet_view_meet(struct fleet_view *view, uint64_t serial) {
    struct fleet_member *member = fleet_view_find(view, serial);
    uint32_t *slot;

    if (member != NULL) {
        return member;
    }
    serial = node_number(serial);
    if (view->members.count == FLEET_MEMBERS_MAX) {
        make_way(view);
    }
    slot =
        hash_table_slot(&view->index, member_keys(view), serial_key(&serial));
    if (slot == NULL ||
        /* NOLINTNEXTLINE(clang-analyzer-core.NullDereference): reserved */
        ARRAY_PUSH(&view->members,
                   (struct fleet_member){.serial = serial,
                                         .regime = FLEET_UNKNOWN}) != QRES_OK) {
        return NULL;
    }
    *slot = (uint32_t)view->members.count;
    member = &view->members.items[*slot - 1];
    fleet_view_touch(view, member);
    return member;
}

/* ---- what is new -------------------------------------------------------- */

void fleet_view_touch(struct fleet_view *view, struct fleet_member *member) {
    member->stamp = ++view->stamp;
}

void fleet_view_hear(struct fleet_view *view, struct fleet_member *member,
                     uint64_t heard_us) {
    if (heard_us > member->heard_us) {
        member->heard_us = heard_us;
    }
    if (member->is_silent) { /* fleet_view_count() knows whether it still is */
        fleet_view_touch(view, member);
    }
}

void fleet_member_observe(struct fleet_member *member, uint64_t now_us) {
    const uint64_t jitter_us = 500000;

    if (member->observed_us != 0 &&
        member->heard_us > member->observed_us + jitter_us) {
        if (member->age_us > member->pause_us) {
            member->pause_us = member->age_us;
        }
        if (member->pause_count < FLEET_PAUSES) {
            member->pause_count++;
        }
    }
    member->observed_us = member->heard_us;
    member->age_us = now_us - earlier(member->heard_us, now_us);
}

void fleet_view_regime(struct fleet_view *view, struct fleet_member *member,
                       uint8_t regime, uint64_t now_us) {
    if (member->regime != regime) {
        member->regime = regime;
        member->since_us = now_us;
        fleet_view_touch(view, member);
    }
}

/* Bytes that were sent and times rise all the while: they are no news. */
void fleet_view_answer(struct fleet_view *view, struct fleet_member *member,
                       const struct census_answer *answer, uint64_t now_us) {
    uint64_t past_us = answer->since_s * UINT64_C(1000000);

    fleet_view_hear(view, member, now_us);
    fleet_view_regime(view, member, answer->regime, now_us);
    member->since_us = past_us < now_us ? now_us - past_us : 0;
    member->sent_bytes = answer->sent_bytes;
    member->answered_us = now_us;
    if (!member->has_answered || member->healer != answer->healer ||
        member->storm_s != answer->storm_s ||
        member->trouble != answer->trouble ||
        memcmp(&member->address, &answer->address, sizeof answer->address) !=
            0) {
        member->has_answered = 1;
        member->healer = answer->healer;
        member->storm_s = answer->storm_s;
        member->trouble = answer->trouble;
        member->address = answer->address;
        fleet_view_touch(view, member);
    }
}

/* Members that do not answer questions have to speak by themselves first. */
static int is_silent(const struct fleet_view *view,
                     const struct fleet_member *member, uint64_t now_us,
                     int is_asked) {
    return member->has_answered
               ? is_asked && is_past(member->heard_us, now_us, view->silent_us)
               : is_past(member->heard_us, now_us, view->patience_us) &&
                     is_past(view->begun_us, now_us, view->patience_us);
}

void fleet_view_count(struct fleet_view *view, uint64_t now_us, int is_asked,
                      struct fleet_counts *counts) {
    *counts = (struct fleet_counts){.members = (uint32_t)view->members.count};
    for (uint32_t i = 0; i < view->members.count; i++) {
        struct fleet_member *member = &view->members.items[i];
        uint8_t silent = (uint8_t)is_silent(view, member, now_us, is_asked);

        if (member->has_answered &&
            is_past(member->answered_us, now_us, view->silent_us)) {
            fleet_view_regime(view, member, FLEET_UNKNOWN, now_us);
        }
        if (silent != member->is_silent) {
            member->is_silent = silent;
            fleet_view_touch(view, member);
        }
        counts->silent += silent;
        counts->regimes[member->regime] += 1u - silent;
    }
}

struct change {
    uint64_t stamp;
    uint32_t index; /* of the member */
};

static int compare(const void *a, const void *b) {
    const struct change *one = a;
    const struct change *other = b;

    return (one->stamp > other->stamp) - (one->stamp < other->stamp);
}

uint32_t fleet_view_changed(const struct fleet_view *view, uint64_t stamp,
                            const struct fleet_member **out, uint32_t most) {
    struct change *all = calloc(view->members.count + 1, sizeof *all);
    uint32_t count = 0;

    for (uint32_t i = 0; all != NULL && i < view->members.count; i++) {
        if (view->members.items[i].stamp > stamp) {
            all[count++] = (struct change){view->members.items[i].stamp, i};
        }
    }
    if (all != NULL) {
        qsort(all, count, sizeof *all, compare);
    }
    for (uint32_t i = 0; i < count && i < most; i++) {
        out[i] = &view->members.items[all[i].index];
    }
    free(all);
    return count;
}

/* ---- fleet roll ---------------------------------------------------------- */

/* Who is a member, over restarts. */

#define SECOND_US UINT64_C(1000000)

struct fleet_roll {
    uint32_t count;
    struct {
        uint64_t serial;
        uint64_t heard_s;
        uint8_t has_answered;
    } lines[];
};

struct fleet_roll *fleet_roll_take(const struct fleet_view *view) {
    struct fleet_roll *roll =
        malloc(sizeof *roll + view->members.count * sizeof roll->lines[0]);

    if (roll != NULL) {
        roll->count = (uint32_t)view->members.count;
    }
    for (uint32_t i = 0; roll != NULL && i < view->members.count; i++) {
        const struct fleet_member *member = &view->members.items[i];

        roll->lines[i].serial = member->serial;
        roll->lines[i].heard_s = member->heard_us / SECOND_US;
        roll->lines[i].has_answered = member->has_answered;
    }
    return roll;
}

void fleet_roll_free(struct fleet_roll *roll) {
    free(roll);
}

int fleet_roll_write(const struct fleet_roll *roll, const char *path,
                     struct fault *fault) {
    struct output output;
    int result = output_open(&output, path, true, fault);

    for (uint32_t i = 0; i < roll->count && result == QRES_OK; i++) {
        result = output_print(&output, fault, "%" PRIu64 " %" PRIu64 " %u\n",
                              roll->lines[i].serial, roll->lines[i].heard_s,
                              roll->lines[i].has_answered);
    }
    return output_finish(&output, result, fault);
}

/* Three numbers. */
static int read_line(const char *line, uint64_t numbers[3]) {
    char *end = NULL;

    for (unsigned i = 0; i < 3; i++) {
        numbers[i] = strtoull(line, &end, 10);
        if (end == line) {
            return 0;
        }
        line = end;
    }
    return *end == '\n' && numbers[1] < UINT64_MAX / SECOND_US;
}

void fleet_roll_read(struct fleet_view *view, const char *path) {
    FILE *file = fopen(path, "r");
    char line[64];
    uint64_t numbers[3];

    while (file != NULL && view->members.count < FLEET_MEMBERS_MAX &&
           fgets(line, sizeof line, file) != NULL && read_line(line, numbers)) {
        struct fleet_member *member = fleet_view_meet(view, numbers[0]);

        if (member != NULL) {
            member->has_answered = numbers[2] != 0;
            fleet_view_hear(view, member, numbers[1] * SECOND_US);
        }
    }
    if (file != NULL) {
        (void)fclose(file);
    }
}
