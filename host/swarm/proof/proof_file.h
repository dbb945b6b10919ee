/*
 * proof_file.h: the proof of a step in a file, and the secret that opens it.
 *
 * Module: swarm/proof. Spec: spec/proof.md 14. A proof file names the step that
 * it was made for; that is a claim, from which a checker learns why a proof
 * fails, never a rule to check it by.
 */
#ifndef PROOF_FILE_H
#define PROOF_FILE_H

#include "fault.h"
#include "norm_proof.h"
#include "proof_context.h"

#define PROOF_SENDER_MAX 64 /* letters, digits and . _ - */

struct proof_file {
    char sender[PROOF_SENDER_MAX + 1];
    uint64_t round;
    uint32_t dimension;
    uint64_t bound_squared;
    uint8_t parent[32]; /* digest */
    uint8_t commitment[POINT_SIZE];
    uint8_t proof[NORM_PROOF_SIZE_MAX];
    size_t size;
};

/* What opens a commitment: at an audit, and before that nobody's business. */
struct proof_secret {
    int32_t values[NORM_DIMENSION_MAX];
    uint32_t dimension;
    struct scalar blinding;
    bool is_learned; /* the blinding is that of learned_step_blinding() */
    uint8_t nonce[32];
};

/* Whether a name may stand in a file. */
bool proof_sender_is_valid(const char *name);

/* The context that a file claims; a sender of 64 hex digits is a key. */
void proof_file_context(const struct proof_file *file,
                        struct proof_context *context);

/* They return 0, or what is written down in `fault`. */
int proof_file_write(const struct proof_file *file, const char *path,
                     bool force, struct fault *fault);
int proof_file_read(struct proof_file *file, const char *path,
                    struct fault *fault);
/* The same from the text of a file. */
int proof_file_take(struct proof_file *file, const char *text,
                    struct fault *fault);

/* The secret's file is new, and for its owner alone. */
int proof_secret_write(const struct proof_secret *secret, const char *path,
                       struct fault *fault);
int proof_secret_read(struct proof_secret *secret, const char *path,
                      struct fault *fault);

#endif
