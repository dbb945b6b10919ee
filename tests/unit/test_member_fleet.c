/*
 * test_member_fleet.c: what a node knows of all members, and what is new.
 *
 * Tests: host room member.
 */
#include "rows.h"

#include "fault.h"
#include "fleet_view.h"
#include "swarm_fleet_private.h"

#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#define SECOND UINT64_C(1000000)
#define NOW    (1800000000 * SECOND)

static const struct qres_swarm_policy policy = {
    .fleet = 100, .speakers = 16, .period_us = 5 * SECOND};

static struct fleet_member *meet(struct fleet_view *view, uint64_t serial,
                                 uint64_t heard_us) {
    struct fleet_member *member = fleet_view_meet(view, serial);

    assert_non_null(member);
    fleet_view_hear(view, member, heard_us);
    return member;
}

/* Serials that are far apart and close together, found and forgotten. */
static void members_are_found_by_serial(void **state) {
    enum { COUNT = 3000 };
    struct fleet_view view;

    (void)state;
    fleet_view_begin(&view, NOW, &policy, 1);
    assert_null(fleet_view_find(&view, 1));
    for (uint64_t i = 1; i <= COUNT; i++) {
        meet(&view, i % 2 != 0 ? i : i << 40, NOW + i);
    }
    for (uint64_t i = 1; i <= COUNT; i += 3) {
        fleet_view_forget(&view, i % 2 != 0 ? i : i << 40);
    }
    assert_int_equal(view.members.count, COUNT - COUNT / 3);
    for (uint64_t i = 1; i <= COUNT; i++) {
        const struct fleet_member *member =
            fleet_view_find(&view, i % 2 != 0 ? i : i << 40);

        assert_int_equal(member != NULL, i % 3 != 1);
        assert_true(member == NULL || member->heard_us == NOW + i);
    }
    fleet_view_free(&view);
}

/* A page that asks again and again sees each change, in pieces if need be. */
static void changes_are_told_once(void **state) {
    enum { COUNT = 10, MOST = 4 };
    const struct fleet_member *list[MOST];
    struct fleet_view view;
    struct fleet_counts counts;
    uint64_t stamp = 0;

    (void)state;
    fleet_view_begin(&view, NOW, &policy, 1);
    for (uint64_t i = 1; i <= COUNT; i++) {
        struct fleet_member *member = meet(&view, i, NOW);

        member->has_answered = i != COUNT;
        member->answered_us = NOW;
    }
    for (uint32_t left = COUNT; left != 0;) {
        uint32_t listed = left < MOST ? left : MOST;

        assert_int_equal(fleet_view_changed(&view, stamp, list, MOST), left);
        stamp = list[listed - 1]->stamp;
        left -= listed;
    }
    assert_int_equal(stamp, view.stamp);
    fleet_view_regime(&view, fleet_view_find(&view, 3), QRES_REGIME_STORM, NOW);
    fleet_view_regime(&view, fleet_view_find(&view, 3), QRES_REGIME_STORM,
                      NOW + SECOND); /* nothing new */
    assert_int_equal(fleet_view_changed(&view, stamp, list, MOST), 1);
    assert_int_equal(list[0]->serial, 3);
    assert_int_equal(list[0]->since_us, NOW);

    /* Five minutes later: 3 goes on, and the last one is seldom heard. */
    stamp = view.stamp;
    meet(&view, 3, NOW + FLEET_SILENT_US)->answered_us = NOW + SECOND;
    fleet_view_count(&view, NOW + FLEET_SILENT_US, 0, &counts);
    assert_int_equal(counts.silent, 0); /* nobody has asked */
    stamp = view.stamp;
    fleet_view_count(&view, NOW + FLEET_SILENT_US, 1, &counts);
    assert_int_equal(counts.members, COUNT);
    assert_int_equal(counts.silent, COUNT - 2);
    assert_int_equal(counts.regimes[QRES_REGIME_STORM], 1);
    assert_int_equal(counts.regimes[FLEET_UNKNOWN], 1);
    assert_int_equal(fleet_view_changed(&view, stamp, list, MOST), COUNT - 2);
    fleet_view_count(&view, NOW + view.patience_us, 1, &counts);
    assert_int_equal(counts.silent, COUNT - 1);
    fleet_view_free(&view);
}

/* Who was heard before that is missed all the same. */
static void a_clock_is_set_back(void **state) {
    struct fleet_view view;
    struct fleet_counts counts;

    (void)state;
    fleet_view_begin(&view, NOW + 86400 * SECOND, &policy, 1);
    meet(&view, 1, NOW + 86400 * SECOND)->has_answered = 1;
    meet(&view, 2, NOW + 86400 * SECOND);
    fleet_view_tidy(&view, NOW);
    fleet_view_count(&view, NOW + FLEET_SILENT_US, 1, &counts);
    assert_int_equal(counts.silent, 1);
    fleet_view_count(&view, NOW + view.patience_us, 1, &counts);
    assert_int_equal(counts.silent, 2);
    fleet_view_free(&view);
}

/* Whoever was silent for the longest time gives way. */
static void there_is_an_end(void **state) {
    struct fleet_view view;

    (void)state;
    fleet_view_begin(&view, NOW, &policy, 1);
    for (uint64_t i = 1; i <= FLEET_MEMBERS_MAX; i++) {
        meet(&view, i, i == 77 ? NOW : NOW + i);
    }
    meet(&view, FLEET_MEMBERS_MAX + 1, NOW + SECOND);
    assert_int_equal(view.members.count, FLEET_MEMBERS_MAX);
    assert_null(fleet_view_find(&view, 77));
    assert_non_null(fleet_view_find(&view, FLEET_MEMBERS_MAX + 1));
    fleet_view_free(&view);
}

/* Whoever died is missed by the next run, too, and a cut file by nobody. */
static void members_outlive_a_run(void **state) {
    const char *top = getenv("TMPDIR");
    struct fault fault = {0};
    struct fleet_view view;
    struct fleet_view next;
    struct fleet_counts counts;
    struct fleet_roll *roll;
    char path[300];

    (void)state;
    (void)snprintf(path, sizeof path, "%s/roll_%ld", top != NULL ? top : "/tmp",
                   (long)getpid());
    fleet_view_begin(&view, NOW, &policy, 1);
    meet(&view, 7, NOW)->has_answered = 1;
    meet(&view, UINT64_MAX, NOW + 9 * SECOND);
    roll = fleet_roll_take(&view);
    assert_non_null(roll);
    assert_int_equal(fleet_roll_write(roll, path, &fault), QRES_OK);
    fleet_roll_free(roll);

    fleet_view_begin(&next, NOW + 3600 * SECOND, &policy, 1);
    fleet_roll_read(&next, path);
    assert_int_equal(next.members.count, 2);
    assert_true(fleet_view_find(&next, UINT64_MAX)->heard_us ==
                NOW + 9 * SECOND);
    fleet_view_count(&next, NOW + 3600 * SECOND, 0, &counts);
    assert_int_equal(counts.silent, 0); /* nobody had time to speak yet */
    fleet_view_count(&next, NOW + 3600 * SECOND, 1, &counts);
    assert_int_equal(counts.silent, 1);
    fleet_view_tidy(&next, NOW + 29 * 86400 * SECOND);
    assert_int_equal(next.members.count, 2);
    fleet_view_tidy(&next, NOW + 30 * 86400 * SECOND);
    assert_int_equal(next.members.count, 1);

    assert_int_equal(truncate(path, 12), 0);
    fleet_view_free(&next);
    fleet_roll_read(&next, path);
    assert_int_equal(next.members.count, 0);
    assert_int_equal(unlink(path), 0);
    fleet_roll_read(&next, path);
    assert_int_equal(next.members.count, 0);
    fleet_view_free(&view);
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(members_are_found_by_serial),
        cmocka_unit_test(changes_are_told_once),
        cmocka_unit_test(a_clock_is_set_back),
        cmocka_unit_test(there_is_an_end),
        cmocka_unit_test(members_outlive_a_run),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
