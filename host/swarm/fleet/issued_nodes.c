/*
 * issued_nodes.c: reads and writes the list of issued node numbers.
 *
 * Module: swarm/fleet.
 */
#include "swarm_fleet_private.h"

#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "certificate_file.h"
#include "fault.h"
#include "issuer.h"
#include "output.h"
#include "swarm_founding.h"

enum { PATH_SIZE = 4096 };

struct collector {
    struct issued_nodes *nodes;
    const uint8_t *authority;
    struct fault *fault;
    bool has_list;
};

/* The index of the first number that is not below `serial`. */
static size_t find_place(const struct issued_nodes *nodes, uint64_t serial) {
    size_t low = 0;
    size_t high = nodes->count;

    while (low < high) {
        size_t middle = low + (high - low) / 2;

        if (nodes->items[middle] < serial) {
            low = middle + 1;
        } else {
            high = middle;
        }
    }
    return low;
}

bool issued_nodes_has(const struct issued_nodes *nodes, uint64_t serial) {
    size_t place = find_place(nodes, serial);

    return place < nodes->count && nodes->items[place] == serial;
}

void issued_nodes_add(struct issued_nodes *nodes, uint64_t serial,
                      struct fault *fault) {
    size_t place = find_place(nodes, serial);

    if (!issued_nodes_has(nodes, serial)) {
        (void)fault_code(fault, ARRAY_INSERT(nodes, place, serial));
    }
}

/* In release 0.3, node N + fleet replaces node N, so that was issued too. */
static void add_fleet(struct issued_nodes *nodes, uint32_t fleet,
                      uint64_t serial, struct fault *fault) {
    for (uint64_t first = 1; first <= fleet; first++) {
        issued_nodes_add(nodes, first, fault);
    }
    for (; fleet != 0 && serial > fleet; serial -= fleet) {
        issued_nodes_add(nodes, serial, fault);
    }
}

static bool take_join(void *context, const struct qres_swarm_policy *policy,
                      const struct join_file *join) {
    const struct collector *collector = context;
    uint64_t serial = node_number(join->certificate.serial);

    if (memcmp(policy->authority, collector->authority, QRES_KEY_SIZE) == 0) {
        issued_nodes_add(collector->nodes, serial, collector->fault);
        if (!collector->has_list) {
            add_fleet(collector->nodes, swarm_policy_nodes(policy), serial,
                      collector->fault);
        }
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
            issued_nodes_add(nodes, strtoull(line, NULL, 10), fault);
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
    struct collector collector = {nodes, authority, fault, false};
    char path[PATH_SIZE];

    if (find_list(directory, path, fault) == QRES_OK) {
        read_list(nodes, path, fault);
        collector.has_list = nodes->count != 0;
        join_file_each(directory, take_join, &collector);
    }
    return fault->result;
}

int issued_nodes_write(const struct issued_nodes *nodes, const char *directory,
                       struct fault *fault) {
    struct output output;
    char path[PATH_SIZE];
    int result = find_list(directory, path, fault);

    if (result != QRES_OK) {
        return result;
    }
    result = output_open(&output, path, true, fault);
    for (size_t i = 0; result == QRES_OK && i < nodes->count; i++) {
        result = output_print(&output, fault, "%" PRIu64 "\n", nodes->items[i]);
    }
    return output_finish(&output, result, fault);
}

void issued_nodes_print(const struct issued_nodes *nodes, FILE *out) {
    for (size_t i = 0; i < nodes->count; i++) {
        size_t first = i;

        while (i + 1 < nodes->count &&
               nodes->items[i + 1] == nodes->items[i] + 1) {
            i++;
        }
        (void)fprintf(out, "%s%" PRIu64, first == 0 ? "" : ", ",
                      nodes->items[first]);
        if (i != first) {
            (void)fprintf(out, " to %" PRIu64, nodes->items[i]);
        }
    }
}

void issued_nodes_free(struct issued_nodes *nodes) {
    ARRAY_FREE(nodes);
}
