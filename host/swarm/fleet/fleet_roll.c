/*
 * fleet_roll.c: who is a member, over restarts.
 *
 * Module: swarm/fleet.
 */
#include "fleet_roll.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "output.h"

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
