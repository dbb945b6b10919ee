/*
 * test_host_privacy.c: no loss of power gives a release for free.
 *
 * Tests: host room privacy. Spec: spec/privacy.md 5.
 */
#include "rows.h"

#include "fault.h"
#include "swarm_privacy.h"

#include <fcntl.h>
#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

#define DAY_US UINT64_C(86400000000)

static const struct privacy_terms terms = {.epsilon = 8,
                                           .delta = 1e-6,
                                           .bound = 0.5,
                                           .releases = 4,
                                           .dimension = 8,
                                           .standing_s = 7 * 86400};
static const uint8_t member[16] = {1, 2, 3};
static const int32_t own[8] = {30000, -20000, 10000};
static const int32_t common[8] = {0};
static const struct qres_random source = {privacy_random, NULL};

static char path[512];

/* ---- a machine whose power goes ----------------------------------------- */

static int steps_left = -1; /* until it goes; -1: it stays */
static char steps[64];      /* what reached the disk, in order */
static unsigned step_count;

static void pass(char step) {
    if (steps_left == 0) {
        _exit(9);
    }
    steps_left -= steps_left > 0;
    if (step_count + 1 < sizeof steps) {
        steps[step_count++] = step;
        steps[step_count] = '\0';
    }
}

/* These stand in front of the system's, and do the same by other calls. */
int fsync(int file) {
    struct stat status;

    pass(fstat(file, &status) == 0 && S_ISDIR(status.st_mode) ? 'F' : 's');
    return fdatasync(file);
}

int rename(const char *from, const char *to) {
    pass('r');
    return renameat(AT_FDCWD, from, AT_FDCWD, to);
}

/* ---- budgets ------------------------------------------------------------ */

static void make_path(const char *name) {
    const char *top = getenv("TMPDIR");

    (void)snprintf(path, sizeof path, "%s/budget_%ld_%s",
                   top != NULL ? top : "/tmp", (long)getpid(), name);
    (void)unlink(path);
    steps_left = -1;
}

static void open_budget(struct privacy_budget *budget) {
    struct fault fault = {0};

    assert_int_equal(
        privacy_budget_open(budget, path, &terms, member, 1, &fault), QRES_OK);
}

/* As a member does: drawn, kept, and only then said. */
static int release(struct privacy_budget *budget, uint64_t now_us) {
    struct privacy_budget next = *budget;
    struct fault fault = {0};
    int result = privacy_budget_draw(&next, now_us, own, common, &source);

    if (result == QRES_OK) {
        result = privacy_budget_keep(&next, &fault);
    }
    if (result == QRES_OK) {
        *budget = next;
    }
    return result;
}

static void is_spent_once(void **state) {
    struct privacy_budget budget;
    struct privacy_budget again;
    const int32_t nothing[8] = {0};

    (void)state;
    make_path("spent");
    open_budget(&budget);
    assert_int_equal(privacy_budget_left(&budget), 4);
    assert_false(privacy_budget_stands(&budget, DAY_US));
    for (unsigned i = 0; i < 4; i++) {
        uint64_t now_us = (1 + 7 * i) * DAY_US;

        assert_int_equal(release(&budget, now_us), QRES_OK);
        assert_true(privacy_budget_stands(&budget, now_us + 7 * DAY_US - 1));
        assert_false(privacy_budget_stands(&budget, now_us + 7 * DAY_US));
        assert_memory_not_equal(budget.said, nothing, sizeof nothing);
        open_budget(&again); /* a restart forgets none, and says the same */
        assert_int_equal(privacy_budget_left(&again), 3 - i);
        assert_memory_equal(again.said, budget.said, sizeof again.said);
        assert_int_equal(again.missing, 0);
    }
    assert_int_equal(release(&budget, 100 * DAY_US), QRES_E_LIMIT);
    assert_true(qres_loss_epsilon(budget.spent, budget.price.odds) <=
                8 * QRES_LOSS_ONE);
    assert_int_equal(unlink(path), 0);
}

/* More epsilon buys what is above what was spent, and no more. */
static void new_terms_forget_nothing(void **state) {
    struct privacy_terms more = terms;
    struct privacy_budget budget;
    struct fault fault = {0};
    uint64_t spent;

    (void)state;
    make_path("terms");
    open_budget(&budget);
    for (unsigned i = 0; i < 4; i++) {
        assert_int_equal(release(&budget, i * 8 * DAY_US), QRES_OK);
    }
    spent = budget.spent;
    more.epsilon = 10;
    assert_int_equal(
        privacy_budget_open(&budget, path, &more, member, 1, &fault), QRES_OK);
    assert_int_equal(budget.spent, spent);
    assert_int_equal(privacy_budget_left(&budget), 1);
    more.epsilon = 4;
    assert_int_equal(
        privacy_budget_open(&budget, path, &more, member, 1, &fault), QRES_OK);
    assert_int_equal(privacy_budget_left(&budget), 0);
    assert_int_equal(unlink(path), 0);
}

/* At each step to the disk: what was said is known at the next start. */
static void power_goes_at_any_moment(void **state) {
    struct privacy_budget budget;
    int status = 0;
    int is_whole = 0;

    (void)state;
    make_path("power");
    for (int step = 0; !is_whole; step++) {
        struct privacy_budget after;
        pid_t child;

        (void)unlink(path);
        open_budget(&budget);
        assert_int_equal(release(&budget, DAY_US), QRES_OK);
        child = fork();
        assert_true(child >= 0);
        if (child == 0) {
            steps_left = step;
            _exit(release(&budget, 9 * DAY_US) == QRES_OK ? 0 : 1);
        }
        assert_int_equal(waitpid(child, &status, 0), child);
        is_whole = WIFEXITED(status) && WEXITSTATUS(status) == 0;
        assert_true(is_whole || WEXITSTATUS(status) == 9);
        open_budget(&after);
        assert_in_range(after.made, is_whole ? 2 : 1, 2);
        assert_int_equal(after.spent, after.made * after.price.loss);
        assert_true(after.made == 2 ||
                    memcmp(after.said, budget.said, sizeof after.said) == 0);
        assert_true(step < 20);
    }
    /* The bytes are on the disk before their name, and the name before use. */
    step_count = 0;
    assert_int_equal(release(&budget, 9 * DAY_US), QRES_OK);
    assert_string_equal(steps, "srF");
    assert_int_equal(unlink(path), 0);
}

static void change_byte(long at, int by) {
    FILE *file = fopen(path, "r+b");
    int byte;

    assert_non_null(file);
    assert_int_equal(fseek(file, at, SEEK_SET), 0);
    byte = fgetc(file);
    assert_int_equal(fseek(file, at, SEEK_SET), 0);
    assert_int_equal(fputc(byte ^ by, file), byte ^ by);
    assert_int_equal(fclose(file), 0);
}

static void damage_is_no_new_budget(void **state) {
    struct privacy_budget budget;
    struct fault fault = {0};
    const uint8_t another[16] = {1, 2, 4};

    (void)state;
    make_path("damage");
    open_budget(&budget);
    assert_int_equal(release(&budget, DAY_US), QRES_OK);
    assert_int_equal(
        privacy_budget_open(&budget, path, &terms, another, 1, &fault),
        QRES_E_DATA);
    for (long at = 0; at < 92; at++) {
        change_byte(at, 0x10);
        fault = (struct fault){0};
        assert_int_equal(
            privacy_budget_open(&budget, path, &terms, member, 1, &fault),
            QRES_E_DATA);
        change_byte(at, 0x10);
    }
    open_budget(&budget);
    assert_int_equal(truncate(path, 91), 0);
    fault = (struct fault){0};
    assert_int_equal(
        privacy_budget_open(&budget, path, &terms, member, 1, &fault),
        QRES_E_DATA);
    assert_int_equal(unlink(path), 0);
}

/* Writes into the file when it was written, as if it were a copy. */
static void make_copy(int64_t written_s) {
    uint8_t bytes[92];
    FILE *file = fopen(path, "r+b");

    assert_non_null(file);
    assert_int_equal(fread(bytes, 1, sizeof bytes, file), sizeof bytes);
    qres_store64(bytes + 48, (uint64_t)written_s);
    qres_store32(bytes + 88, qres_crc32c(0, bytes, 88));
    assert_int_equal(fseek(file, 0, SEEK_SET), 0);
    assert_int_equal(fwrite(bytes, 1, sizeof bytes, file), sizeof bytes);
    assert_int_equal(fclose(file), 0);
}

/* Whatever the terms are since: what is charged never lowers what was spent. */
static void copies_never_cost_less(void **state) {
    struct privacy_terms less = terms;
    struct privacy_terms most = terms;
    struct privacy_terms cheap = terms;
    struct privacy_budget budget;
    struct fault fault = {0};
    uint64_t spent;

    (void)state;
    make_path("copy");
    open_budget(&budget);
    assert_int_equal(release(&budget, DAY_US), QRES_OK);
    spent = budget.spent;
    make_copy(0);
    less.epsilon = 0.1;
    less.standing_s = 1;
    assert_int_equal(
        privacy_budget_open(&budget, path, &less, member, 1, &fault), QRES_OK);
    assert_true(budget.spent > spent);
    /* So many dear releases that their sum has more than 64 bits. */
    most.epsilon = 1000;
    most.releases = 1;
    most.standing_s = 1;
    for (int64_t day = 1; day < 400; day++) {
        make_copy((int64_t)time(NULL) - day * 86400);
        assert_int_equal(
            privacy_budget_open(&budget, path, &most, member, 1, &fault),
            QRES_OK);
        assert_int_equal(privacy_budget_left(&budget), 0);
    }
    /* They were made at the old price. */
    make_copy((int64_t)time(NULL) - 10 * 86400);
    cheap.releases = 1000;
    assert_int_equal(
        privacy_budget_open(&budget, path, &cheap, member, 1, &fault), QRES_OK);
    assert_int_equal(budget.missing, 2);
    assert_int_equal(budget.spent, 3 * spent);
    assert_int_equal(unlink(path), 0);
}

/* As a backup has it: written ten days ago, and given its name now. */
static void a_file_that_came_back_is_charged(void **state) {
    struct privacy_budget budget;

    (void)state;
    make_path("backup");
    open_budget(&budget);
    assert_int_equal(release(&budget, DAY_US), QRES_OK);
    make_copy((int64_t)time(NULL) - 10 * 86400);
    open_budget(&budget);
    assert_int_equal(budget.missing, 2);
    assert_int_equal(privacy_budget_left(&budget), 1);
    /* Once more is not twice, and the next release settles it. */
    open_budget(&budget);
    assert_int_equal(privacy_budget_left(&budget), 1);
    assert_int_equal(release(&budget, 60 * DAY_US), QRES_OK);
    open_budget(&budget);
    assert_int_equal(budget.missing, 0);
    assert_int_equal(privacy_budget_left(&budget), 0);
    assert_int_equal(unlink(path), 0);
}

static int pour_nothing(void *context, uint8_t *out, size_t size) {
    (void)context;
    memset(out, 0, size);
    return QRES_E_IO;
}

static void a_failed_draw_costs_nothing(void **state) {
    const struct qres_random broken = {pour_nothing, NULL};
    struct privacy_budget budget;
    struct privacy_budget before;

    (void)state;
    make_path("draw");
    open_budget(&budget);
    before = budget;
    assert_int_equal(privacy_budget_draw(&budget, DAY_US, own, common, &broken),
                     QRES_E_IO);
    assert_memory_equal(&budget, &before, sizeof budget);
}

static void refuses_terms_without_sense(void **state) {
    const double bad[][3] = {{0, 1e-6, 1},   {-1, 1e-6, 1}, {NAN, 1e-6, 1},
                             {2000, 0.1, 1}, {8, 0, 1},     {8, 1, 1},
                             {8, NAN, 1},    {8, 1e-6, 0},  {8, 1e-6, 1e9},
                             {1e-9, 1e-6, 1}};
    struct privacy_price price;

    (void)state;
    assert_int_equal(privacy_price(&price, &terms), QRES_OK);
    for (size_t i = 0; i < sizeof bad / sizeof bad[0]; i++) {
        struct privacy_terms each = terms;

        each.epsilon = bad[i][0];
        each.delta = bad[i][1];
        each.bound = bad[i][2];
        assert_int_equal(privacy_price(&price, &each), QRES_E_RANGE);
    }
}

static void a_share_is_charged_but_not_stored(void **state) {
    const int32_t nothing[8] = {0};
    struct privacy_budget budget;
    struct fault fault = {0};

    (void)state;
    make_path("share");
    open_budget(&budget);
    assert_int_equal(release(&budget, DAY_US), QRES_OK);
    step_count = 0;
    assert_int_equal(privacy_budget_charge(&budget, &fault), QRES_OK);
    assert_string_equal(steps, "srF");
    open_budget(&budget);
    assert_int_equal(privacy_budget_left(&budget), 2);
    assert_false(privacy_budget_stands(&budget, DAY_US));
    assert_memory_equal(budget.said, nothing, sizeof nothing);
    assert_int_equal(privacy_budget_charge(&budget, &fault), QRES_OK);
    assert_int_equal(privacy_budget_charge(&budget, &fault), QRES_OK);
    assert_int_equal(privacy_budget_charge(&budget, &fault), QRES_E_LIMIT);
    assert_int_equal(unlink(path), 0);
}

int main(void) {
    static struct rows rows;

    ROWS_TEST(&rows, is_spent_once);
    ROWS_TEST(&rows, new_terms_forget_nothing);
    ROWS_TEST(&rows, power_goes_at_any_moment);
    ROWS_TEST(&rows, damage_is_no_new_budget);
    ROWS_TEST(&rows, a_file_that_came_back_is_charged);
    ROWS_TEST(&rows, copies_never_cost_less);
    ROWS_TEST(&rows, a_failed_draw_costs_nothing);
    ROWS_TEST(&rows, refuses_terms_without_sense);
    ROWS_TEST(&rows, a_share_is_charged_but_not_stored);
    return rows_run("host_privacy", &rows);
}
