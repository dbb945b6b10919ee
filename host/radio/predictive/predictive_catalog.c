/*
 * predictive_catalog.c: the link files that a stream accepts.
 *
 * Module: radio/predictive.
 */
#include "radio_predictive_private.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "directories.h"
#include "input.h"

#define LINK_EXTENSION ".link"
#define PATH_SIZE      4096

static int add_link(struct predictive_catalog *catalog,
                    const struct telemetry_link *wire, struct fault *fault) {
    const struct qres_cell payload = {wire->payload, wire->payload_size};

    for (size_t i = 0; i < catalog->count; i++) {
        const struct predictive_link *other = catalog->links[i];

        if (other->wire.stream.digest != wire->stream.digest) {
            continue;
        }
        return qres_cell_compare(predictive_link_payload(other), payload) == 0
                   ? QRES_OK
                   : fault_set(fault, QRES_E_DATA,
                               "another link has the same checksum; create "
                               "one of them again with a different --learn");
    }
    if (catalog->count == PREDICTIVE_LINK_COUNT_MAX) {
        return fault_set(fault, QRES_E_LIMIT,
                         "more than %d different links; remove unused ones",
                         PREDICTIVE_LINK_COUNT_MAX);
    }
    if (predictive_link_open(&catalog->links[catalog->count], payload,
                             catalog->time, fault) != QRES_OK) {
        return fault->result;
    }
    catalog->count++;
    return QRES_OK;
}

static void load_file(struct predictive_catalog *catalog, const char *path) {
    struct telemetry_link wire = {0};
    struct fault fault = {0};
    struct stat status;
    struct input in;

    /* Opening a FIFO would block the recorder. */
    if (strcmp(path, "-") == 0 ||
        (stat(path, &status) == 0 && !S_ISREG(status.st_mode))) {
        (void)fault_set(&fault, QRES_E_ARG, "expected a regular file");
    } else if (input_open(&in, path, &fault) == QRES_OK) {
        if (telemetry_link_take(&wire, &in, &fault) == QRES_OK) {
            (void)add_link(catalog, &wire, &fault);
        }
        input_close(&in);
    }
    telemetry_link_free(&wire);
    if (fault.result != QRES_OK) {
        (void)fault_set(&catalog->problem, fault.result, "%s: %s",
                        path + (strlen(path) > 60 ? strlen(path) - 60 : 0),
                        fault.reason);
    }
}

static void load_directory(struct predictive_catalog *catalog) {
    struct dir_list links;
    const char *name;

    if (!dir_list_open(&links, catalog->path)) {
        (void)fault_system(&catalog->problem, "list the link directory");
    }
    while ((name = dir_list_next_ending(&links, LINK_EXTENSION)) != NULL) {
        char path[PATH_SIZE];

        if (name[0] != '.') {
            (void)snprintf(path, sizeof path, "%s/%s", catalog->path, name);
            load_file(catalog, path);
        }
    }
    dir_list_close(&links);
}

int predictive_catalog_load(struct predictive_catalog *catalog) {
    struct stat status;

    predictive_catalog_free(catalog);
    catalog->problem = (struct fault){0};
    if (stat(catalog->path, &status) == 0 && S_ISDIR(status.st_mode)) {
        load_directory(catalog);
    } else {
        load_file(catalog, catalog->path);
    }
    return catalog->problem.result;
}

void predictive_catalog_refresh(struct predictive_catalog *catalog,
                                unsigned load_count_max, int64_t now_us) {
    if (catalog->loaded_s != now_us / 1000000) {
        catalog->loaded_s = now_us / 1000000;
        catalog->load_count = 0;
    }
    if (catalog->path != NULL && catalog->load_count < load_count_max) {
        catalog->load_count++;
        (void)predictive_catalog_load(catalog);
    }
}

const struct predictive_link *
predictive_catalog_find(const struct predictive_catalog *catalog,
                        struct qres_cell frame) {
    for (size_t i = 0; i < catalog->count; i++) {
        if (qres_frame_check(catalog->links[i]->wire.stream.digest, frame.text,
                             frame.size) == QRES_OK) {
            return catalog->links[i];
        }
    }
    return NULL;
}

const struct predictive_link *
predictive_catalog_next(struct predictive_catalog *catalog) {
    return catalog->count == 0
               ? NULL
               : catalog->links[catalog->turn++ % catalog->count];
}

void predictive_catalog_free(struct predictive_catalog *catalog) {
    for (; catalog->count != 0; catalog->count--) {
        predictive_link_close(catalog->links[catalog->count - 1]);
    }
}
