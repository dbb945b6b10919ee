/*
 * predictor_file.h: loads a user's predictor, a gene or a shared library.
 *
 * Module: recorder/monitor.
 */
#ifndef QRESD_PREDICTOR_FILE_H
#define QRESD_PREDICTOR_FILE_H

#include "fault.h"
#include "qres/gene.h"

/* Zeroed, it stands for the built-in predictor. */
struct predictor_file {
    const char *path;
    uint8_t *gene; /* [gene_size]; or NULL */
    size_t gene_size;
    uint8_t id[QRES_BLAKE3_SIZE];         /* of the gene, otherwise zeros */
    const struct qres_neuron_ops *neuron; /* or NULL */
    void *library;
    int library_fd; /* open while there is a library */
};

/*
 * Reads and validates `path`, which must outlive `file`. Loading a library runs
 * its initialisers. Returns 0, or an error with its reason in `fault`. Close
 * `file` in either case.
 */
int predictor_file_open(struct predictor_file *file, const char *path,
                        struct fault *fault);
void predictor_file_close(struct predictor_file *file);

#endif
