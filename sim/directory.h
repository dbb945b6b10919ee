/*
 * directory.h: the certificates of a world, and which of them a member knows.
 *
 * Simulator. Of each certificate only the signature is kept. The rest follows
 * from the seed, and is made again if it is not among those made last.
 */
#ifndef SIM_DIRECTORY_H
#define SIM_DIRECTORY_H

#include "lodging.h"

/* Whose directory it is, and who moves that member on. */
struct shelf {
    struct sim_members *members;
    struct bench *bench; /* with the certificate of any member in its config */
    uint32_t host;
};

/* `shelf` must outlive it. What it finds holds for CERTIFICATES questions. */
struct qres_directory directory_port(struct shelf *shelf);

/* Gives each worker room for cards. Returns 0 or QRES_E_MEMORY. */
QRES_MUST_CHECK int directory_open(struct sim_members *members);
/* Into the certificate of any member, which has the rest already. */
void directory_write(const struct shelf *shelf, uint32_t host,
                     struct qres_certificate *certificate);

#endif
