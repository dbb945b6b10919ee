/*
 * deeds.c: reads and writes what a person does to a running world.
 *
 * Simulator.
 */
#include "deeds.h"

#include <stdio.h>
#include <string.h>

#include "qres/base.h"
#include "scenario_table.h"

#define SEPARATORS "; "

#define X      "an x position from 0 % to 100 %"
#define Y      "a y position from 0 % to 100 %"
#define RADIUS "a radius from 0 % to 100 %"
#define SHARE  "a share of nodes from 0 % to 100 %"

static const struct {
    const char *name;
    const char *shares[3]; /* that it has, */
    uint8_t least;         /* and how many of them it must have */
    const char *form;
    const char *help;
} kinds[] = {
    [SIM_DEED_CUT] =
        {"cut",
         {X, Y, RADIUS},
         3,
         "cut TIME X % Y % RADIUS % [for TIME]",
         "cut the power in a circle, by default for up to faults.down"},
    [SIM_DEED_SPLIT] = {"split",
                        {X},
                        0,
                        "split TIME [X %]",
                        "partition the network at X, by default in the middle"},
    [SIM_DEED_JOIN] = {"join", {NULL}, 0, "join TIME", "end the partition"},
    [SIM_DEED_MOVE] = {"move",
                       {X, Y},
                       2,
                       "move TIME X % Y %",
                       "move the storm zone to X, Y and keep it there"},
    [SIM_DEED_LIARS] = {"liars",
                        {SHARE},
                        1,
                        "liars TIME SHARE %",
                        "turn this share of honest nodes into attackers "
                        "(attack.kind, or bad-cures if none)"},
};
#define KINDS (sizeof kinds / sizeof kinds[0])

/* ---- reading ------------------------------------------------------------- */

/* The word at the beginning of the text, and the blanks behind it. */
static int take_word(const char **text, const char *word) {
    size_t size = strlen(word);

    if (strncmp(*text, word, size) != 0 || (*text)[size] != ' ') {
        return 0;
    }
    *text += size;
    *text += strspn(*text, " ");
    return 1;
}

static int take_kind(const char **text, struct sim_deed *deed) {
    for (size_t i = 0; i < KINDS; i++) {
        if (take_word(text, kinds[i].name)) {
            deed->kind = (uint8_t)i;
            return 1;
        }
    }
    return 0;
}

/* Those of one deed; what is missing or wrong, or NULL. */
static const char *read_shares(const char **text, struct sim_deed *deed) {
    const char *const *wanted = kinds[deed->kind].shares;

    if (deed->kind == SIM_DEED_SPLIT) {
        deed->shares[0] = SIM_DEED_WHOLE / 2;
    }
    for (unsigned i = 0; i < 3 && wanted[i] != NULL; i++) {
        if (i >= kinds[deed->kind].least && **text == '\0') {
            return NULL;
        }
        if (!scenario_take_percent(text, &deed->shares[i])) {
            return wanted[i];
        }
    }
    return NULL;
}

/* What is missing or wrong, or NULL. `text` has no other deed behind it. */
static const char *read_deed(const char *text, uint64_t period_us,
                             struct sim_deed *deed) {
    const char *wanted;

    memset(deed, 0, sizeof *deed);
    if (!take_kind(&text, deed)) {
        return "cut, split, join, move or liars, followed by a time";
    }
    if (!scenario_take_time(&text, period_us, &deed->time_us)) {
        return "a time after the name, such as 62.5 s";
    }
    wanted = read_shares(&text, deed);
    if (wanted != NULL) {
        return wanted;
    }
    if (deed->kind == SIM_DEED_CUT && take_word(&text, "for") &&
        (!scenario_take_time(&text, period_us, &deed->for_us) ||
         deed->for_us == 0)) {
        return "a duration above zero after `for`";
    }
    return *text == '\0' ? NULL : kinds[deed->kind].form;
}

/* Behind all that are as soon. */
static void insert(struct sim_deeds *deeds, const struct sim_deed *deed) {
    uint32_t at = deeds->count++;

    for (; at != 0 && deeds->list[at - 1].time_us > deed->time_us; at--) {
        deeds->list[at] = deeds->list[at - 1];
    }
    deeds->list[at] = *deed;
}

static int add_one(struct sim_deeds *deeds, const char *text,
                   uint64_t period_us, uint64_t now_us, char *error) {
    struct sim_deed deed;
    const char *wanted = read_deed(text, period_us, &deed);

    if (wanted != NULL) {
        return scenario_fail(error, "world.deeds: \"%.80s\": expected %s", text,
                             wanted);
    }
    if (deed.time_us < now_us) {
        return scenario_fail(error,
                             "world.deeds: \"%.80s\": the time is in the past; "
                             "the run is at %.6g s",
                             text, (double)now_us / 1e6);
    }
    if (deeds->count == SIM_DEEDS_MAX) {
        return scenario_fail(error,
                             "world.deeds: \"%.80s\": too many scripted "
                             "faults; the maximum is %d",
                             text, SIM_DEEDS_MAX);
    }
    insert(deeds, &deed);
    return QRES_OK;
}

int sim_deeds_add(struct sim_scenario *scenario, const char *text,
                  uint64_t now_us, char *error) {
    struct sim_deeds deeds = scenario->deeds;
    char one[128];

    for (text += strspn(text, SEPARATORS); *text != '\0';
         text += strspn(text, SEPARATORS)) {
        size_t size = strcspn(text, ";");
        size_t used = size;

        while (text[used - 1] == ' ') {
            used--;
        }
        if (used >= sizeof one) {
            return scenario_fail(
                error, "world.deeds: \"%.80s\": longer than 127 bytes", text);
        }
        memcpy(one, text, used);
        one[used] = '\0';
        if (add_one(&deeds, one, scenario->swarm.period_us, now_us, error) !=
            QRES_OK) {
            return QRES_E_DATA;
        }
        text += size;
    }
    scenario->deeds = deeds;
    return QRES_OK;
}

/* ---- writing ------------------------------------------------------------- */

/* Millionths, exactly, without zeros at the end. */
static size_t write_number(char *out, uint64_t millionths, const char *unit) {
    char digits[32];
    int size = snprintf(digits, sizeof digits, "%llu.%06llu",
                        (unsigned long long)(millionths / 1000000),
                        (unsigned long long)(millionths % 1000000));

    while (digits[size - 1] == '0') {
        size--;
    }
    size -= digits[size - 1] == '.';
    return (size_t)sprintf(out, " %.*s %s", size, digits, unit);
}

static size_t write_deed(const struct sim_deed *deed, char *out) {
    size_t size = (size_t)sprintf(out, "%s", kinds[deed->kind].name);

    size += write_number(out + size, deed->time_us, "s");
    for (unsigned i = 0; i < 3 && kinds[deed->kind].shares[i] != NULL; i++) {
        size += write_number(out + size, deed->shares[i], "%");
    }
    if (deed->for_us != 0) {
        size += (size_t)sprintf(out + size, " for");
        size += write_number(out + size, deed->for_us, "s");
    }
    return size;
}

void sim_deeds_write(const struct sim_deeds *deeds,
                     char text[SIM_DEEDS_TEXT_SIZE]) {
    size_t size = 0;

    text[0] = '\0';
    for (uint32_t i = 0; i < deeds->count; i++) {
        size += (size_t)sprintf(text + size, "%s", i != 0 ? "; " : "");
        size += write_deed(&deeds->list[i], text + size);
    }
}

/* ---- in a scenario ------------------------------------------------------- */

static const char *find_lack(const struct sim_scenario *scenario,
                             const struct sim_deed *deed) {
    if (deed->time_us >= scenario->world.time_us) {
        return "the time must be before the end of the run (world.time)";
    }
    if (deed->kind == SIM_DEED_MOVE && scenario->zone.radius == 0) {
        return "there is no storm zone to move; set zone.radius";
    }
    if (deed->kind == SIM_DEED_LIARS && scenario->committee.coefficients != 0) {
        return "use committee.attackers in a committee swarm";
    }
    return deed->kind == SIM_DEED_LIARS && scenario->privacy.epsilon != 0
               ? "attackers cannot be combined with privacy.epsilon; remove "
                 "one of them"
               : NULL;
}

int sim_deeds_check(const struct sim_scenario *scenario, char *error) {
    for (uint32_t i = 0; i < scenario->deeds.count; i++) {
        const struct sim_deed *deed = &scenario->deeds.list[i];
        const char *lack = find_lack(scenario, deed);
        char text[128];

        if (lack != NULL) {
            (void)write_deed(deed, text);
            return scenario_fail(error, "world.deeds: \"%s\": %s", text, lack);
        }
    }
    return QRES_OK;
}

void sim_deeds_explain(void) {
    (void)printf("\n"
                 "Scripted faults (world.deeds) happen at a fixed simulated "
                 "time. Positions are\n"
                 "percentages of the world's width, from the upper left "
                 "corner. In a file, put no\n"
                 "space before the semicolon: \"split 70 s; join 80 s\".\n");
    for (size_t i = 0; i < KINDS; i++) {
        (void)printf("%-37s %s\n", kinds[i].form, kinds[i].help);
    }
}

const struct sim_deed *sim_deeds_moved(const struct sim_deeds *deeds,
                                       uint64_t time_us) {
    const struct sim_deed *last = NULL;

    for (uint32_t i = 0; i < deeds->count && deeds->list[i].time_us <= time_us;
         i++) {
        if (deeds->list[i].kind == SIM_DEED_MOVE) {
            last = &deeds->list[i];
        }
    }
    return last;
}
