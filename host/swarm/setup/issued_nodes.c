/*
 * issued_nodes.c: reads and writes the list of issued node numbers.
 *
 * Host room: member.
 */
#include "issued_nodes.h"

#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "output.h"
#include "swarm_founding.h"

enum { PATH_SIZE = 4096 };

struct collector {
    struct issued_nodes *nodes;
    const uint8_t *authority;
    struct fault *fault;
};

/* The index of the first number that is not below `serial`. */
static size_t find_place(const struct issued_nodes *nodes, uint64_t serial) {
    size_t low = 0;
    size_t high = nodes->count;

    while (low < high) {
        size_t middle = low + (high - low) / 2;

        if (nodes->serials[middle] < serial) {
            low = middle + 1;
        } else {
            high = middle;
        }
    }
    return low;
}

bool issued_nodes_has(const struct issued_nodes *nodes, uint64_t serial) {
    size_t place = find_place(nodes, serial);

    return place < nodes->count && nodes->serials[place] == serial;
}

static void add(struct issued_nodes *nodes, uint64_t serial,
                struct fault *fault) {
    size_t place = find_place(nodes, serial);
    uint64_t *serials;

    if (issued_nodes_has(nodes, serial)) {
        return;
    }
    serials = realloc(nodes->serials, (nodes->count + 1) * sizeof *serials);
    if (serials == NULL) {
        (void)fault_set(fault, QRES_E_MEMORY, "out of memory");
        return;
    }
    memmove(serials + place + 1, serials + place,
            (nodes->count - place) * sizeof *serials);
    serials[place] = serial;
    nodes->serials = serials;
    nodes->count++;
}

/* Node N + fleet replaces node N, so that one was issued as well. */
static void add_fleet(struct issued_nodes *nodes, uint32_t fleet,
                      uint64_t serial, struct fault *fault) {
    for (uint64_t first = 1; first <= fleet; first++) {
        add(nodes, first, fault);
    }
    for (; fleet != 0 && serial > fleet; serial -= fleet) {
        add(nodes, serial, fault);
    }
}

static bool take_join(void *context, const struct qres_swarm_policy *policy,
                      uint64_t serial) {
    const struct collector *collector = context;

    if (memcmp(policy->authority, collector->authority, QRES_KEY_SIZE) == 0) {
        add_fleet(collector->nodes, swarm_policy_nodes(policy), serial,
                  collector->fault);
    }
    return collector->fault->result == QRES_OK;
}

static int find_list(const char *directory, char path[PATH_SIZE],
                     struct fault *fault) {
    return snprintf(path, PATH_SIZE, "%s/" ISSUED_NODES_NAME, directory) <
                   PATH_SIZE
               ? QRES_OK
               : fault_set(fault, QRES_E_RANGE, "the path is too long");
}

static void read_list(struct issued_nodes *nodes, const char *path,
                      struct fault *fault) {
    FILE *file = fopen(path, "re");
    char line[32];

    if (file == NULL) {
        if (errno != ENOENT) {
            (void)fault_system(fault, "cannot open " ISSUED_NODES_NAME);
        }
        return;
    }
    while (fault->result == QRES_OK && fgets(line, sizeof line, file) != NULL) {
        size_t digits = strspn(line, "0123456789");

        if (digits == 0 || digits > 18 || digits != strcspn(line, "\r\n")) {
            (void)fault_set(fault, QRES_E_DATA,
                            ISSUED_NODES_NAME
                            " is corrupt: expected one node number per line");
        } else {
            add(nodes, strtoull(line, NULL, 10), fault);
        }
    }
    if (ferror(file)) {
        (void)fault_system(fault, "cannot read " ISSUED_NODES_NAME);
    }
    (void)fclose(file);
}

int issued_nodes_read(struct issued_nodes *nodes, const char *directory,
                      const uint8_t authority[QRES_KEY_SIZE],
                      struct fault *fault) {
    struct collector collector = {nodes, authority, fault};
    char path[PATH_SIZE];

    if (find_list(directory, path, fault) == QRES_OK) {
        read_list(nodes, path, fault);
        join_file_each(directory, take_join, &collector);
    }
    return fault->result;
}

static int write_list(const struct issued_nodes *nodes, const char *path,
                      struct fault *fault) {
    struct output output;
    int result = output_open(&output, path, true, fault);

    for (size_t i = 0; result == QRES_OK && i < nodes->count; i++) {
        result =
            output_print(&output, fault, "%" PRIu64 "\n", nodes->serials[i]);
    }
    return output_finish(&output, result, fault);
}

int issued_nodes_record(const char *directory,
                        const struct qres_swarm_policy *policy, uint64_t serial,
                        struct fault *fault) {
    struct issued_nodes nodes = {0};
    char path[PATH_SIZE];

    if (issued_nodes_read(&nodes, directory, policy->authority, fault) ==
        QRES_OK) {
        add_fleet(&nodes, swarm_policy_nodes(policy), serial, fault);
    }
    if (fault->result == QRES_OK &&
        find_list(directory, path, fault) == QRES_OK) {
        (void)write_list(&nodes, path, fault);
    }
    issued_nodes_free(&nodes);
    return fault->result;
}

void issued_nodes_print(const struct issued_nodes *nodes, FILE *out) {
    for (size_t i = 0; i < nodes->count; i++) {
        size_t first = i;

        while (i + 1 < nodes->count &&
               nodes->serials[i + 1] == nodes->serials[i] + 1) {
            i++;
        }
        (void)fprintf(out, "%s%" PRIu64, first == 0 ? "" : ", ",
                      nodes->serials[first]);
        if (i != first) {
            (void)fprintf(out, " to %" PRIu64, nodes->serials[i]);
        }
    }
}

void issued_nodes_free(struct issued_nodes *nodes) {
    free(nodes->serials);
    *nodes = (struct issued_nodes){0};
}
