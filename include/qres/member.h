/*
 * qres/member.h: a complete swarm member for firmware.
 *
 * Module: member. Spec: spec/member.md.
 *
 * The member reads a join file, holds the encrypted links and trains a vector
 * model with recorders. It lives in one block of the caller's memory:
 *
 *     qres_member_open(&member, &config, memory, &size, now());
 *     for (;;) {
 *         wait for a UDP datagram or until qres_member_due(member);
 *         if there is one: qres_member_receive(member, now(), &from, ...);
 *         events = qres_member_poll(member, now());
 *         if the status is QRES_MEMBER_READY and has no submission:
 *             qres_member_load_arrays(), train, qres_member_submit_arrays();
 *     }
 *
 * Times are microseconds since 1970 (UTC), for example from SNTP. The clock may
 * jump, but the member takes part only while it agrees with its peers to a
 * small fraction of a step. The device may be reset at any moment. No function
 * allocates or is thread-safe, and no callback may call the member.
 */
#ifndef QRES_MEMBER_H
#define QRES_MEMBER_H

#include "qres/crypto.h"
#include "qres/projection.h"
#include "qres/store.h"
#include "qres/swarm.h"

#ifdef __cplusplus
extern "C" {
#endif

#define QRES_MEMBER_MEMORY_MIN   8192 /* suffices to learn the required size */
#define QRES_MEMBER_DATAGRAM_MAX 1224 /* UDP payload, in either direction */

/* A member, created by qres_member_open(). */
struct qres_member;

/* A training protocol, from one of the next two functions. */
struct qres_member_protocol;

/*
 * Returns the protocol of swarms created by `qres swarm init` with `--model` or
 * `--vector N --faults F`.
 */
QRES_API const struct qres_member_protocol *qres_member_committee(void);
/*
 * Returns the protocol of swarms created by `qres swarm init --vector` without
 * --faults. The linker drops an unused protocol, and also the stream learner if
 * core has QRES_NODE_NO_MIND defined.
 */
QRES_API const struct qres_member_protocol *qres_member_gossip(void);

/* The credentials, callbacks, storage and limits of a member. */
struct qres_member_config {
    const struct qres_member_protocol *protocol;
    const uint8_t *join_file; /* its bytes without padding; they are secret */
    size_t join_file_size;
    const struct qres_crypto *crypto; /* must outlive the member */
    /* Cryptographically secure bytes, which must not repeat after a reset. */
    void (*random)(void *context, void *out, size_t size);
    /* Sends or drops a UDP datagram, always from the same port. */
    void (*send)(void *context, const struct qres_address *to,
                 const uint8_t *bytes, size_t size);
    void *context;
    /*
     * Two flash areas each, which read as 0xff when erased and are written in
     * aligned units of 32 bytes. `journal` receives each vote or gossip update
     * before it is sent. `checkpoints` receives the model and the revocations.
     * Polling and receiving wait for both. Drivers: spec/member.md 2.
     */
    struct qres_storage journal;
    struct qres_storage checkpoints;

    /* The remaining fields are optional. */
    const uint8_t *initial_digest; /* [32]: qres_member_hash_arrays() */
    /* Replace those of the join file. Resolve host names before opening. */
    const struct qres_address *contacts;
    uint32_t contact_count; /* at most 4 */
    /* 0: the founders only. With more than this, the member cannot vote. */
    uint32_t members;
    uint32_t revocations;  /* that it can hold, up to 128; 0: 16 */
    uint32_t checkpoint_s; /* least time between saved models; 0: 900 */
};

/*
 * Verifies the join file and restores the saved state. Missing or torn state is
 * not an error. Sends nothing, and the clock need not be set yet. Retains
 * neither the configuration nor the join file.
 *
 *   memory  in      aligned for uint64_t; holds keys, and must not move
 *   size    in/out  its bytes, at least QRES_MEMBER_MEMORY_MIN; becomes the
 *                   required size if the result is 0 or QRES_E_MEMORY
 *
 * Returns 0, an error of the storage, or:
 *   QRES_E_ARG       a field is missing or out of range
 *   QRES_E_DATA      not a join file, or of the wrong size; copy it again
 *   QRES_E_CHECKSUM  the join file is corrupt; copy it again
 *   QRES_E_VERSION   the join file requires a newer release
 *   QRES_E_STATE     the swarm does not run `protocol`; masked swarms and those
 *                    without a vector model require a recorder
 *   QRES_E_FOUND     the swarm has other initial weights than `initial_digest`
 *   QRES_E_MEMORY    `memory` is too small; provide `*size` bytes
 *   QRES_E_SPACE     a flash area is too small; see spec/member.md 2
 *   QRES_E_LIMIT     the checkpoint exceeds `members` or `revocations`; restore
 *                    their previous values, or erase `checkpoints`
 */
QRES_MUST_CHECK QRES_API int
qres_member_open(struct qres_member **member,
                 const struct qres_member_config *config, void *memory,
                 size_t *size, uint64_t now_us);

/*
 * Installs a certificate file from `qres cert renew`, whose certificates are
 * used as they become valid. The bytes are not copied or saved: keep them
 * beside the join file, and install them after each qres_member_open().
 * Returns 0, QRES_E_DATA or QRES_E_VERSION if they are not renewals of this
 * member, or QRES_E_CHECKSUM if the authority did not sign them.
 */
QRES_MUST_CHECK QRES_API int
qres_member_renew(struct qres_member *member, const uint8_t *file, size_t size);

/* Processes a UDP datagram. Invalid ones are counted and ignored. */
QRES_API void qres_member_receive(struct qres_member *member, uint64_t now_us,
                                  const struct qres_address *from,
                                  const uint8_t *bytes, size_t size);

/* The flags that qres_member_poll() returns. */
enum qres_member_event {
    QRES_MEMBER_MODEL = 1,    /* there is a newer global model */
    QRES_MEMBER_INCLUDED = 2, /* a global model has included the submission */
    /* The submission expired, or may have counted; train again. */
    QRES_MEMBER_DROPPED = 8
};

/* Performs the work that is due, and returns the events since the last poll. */
QRES_API unsigned qres_member_poll(struct qres_member *member, uint64_t now_us);

/*
 * Returns the time of the next poll, which may be in the past. Any other call
 * may change it. Also poll after setting the clock.
 */
QRES_API uint64_t qres_member_due(const struct qres_member *member);

/*
 * Saves any unsaved model and wipes the memory, for example before the device
 * powers down. Returns 0 or an error of the storage.
 */
QRES_API int qres_member_close(struct qres_member *member);

/* ---- the model as a vector ----------------------------------------------- */

/* A global model of `count` fixed-point values. */
struct qres_member_model {
    const int32_t *values; /* valid until the next poll or datagram */
    uint32_t count;
    uint32_t contributors; /* 0: there is no model yet, and all values are 0 */
    uint64_t step;
    uint8_t digest[QRES_BLAKE3_SIZE]; /* as the recorders report it */
    uint16_t error;                   /* Q0.16; UINT16_MAX if unknown */
    uint8_t fraction_bits;            /* a unit is 2^-fraction_bits */
};

/* Reads the newest global model. The member owns its values. */
QRES_API void qres_member_get_model(const struct qres_member *member,
                                    struct qres_member_model *model);

/*
 * Submits an update, replacing any earlier one. It is sent in each step until a
 * global model includes it, or the device is reset.
 *
 *   values  in  [count]  committee: the change, in the units of the model;
 *                        gossip: the trained weights, Q16.16, whatever
 *                        the units of the model are
 *   error   in           of the member's model, Q0.16; UINT16_MAX if unknown
 *
 * Returns 0, QRES_E_ARG if `count` is not that of the model, or QRES_E_RANGE if
 * the norm exceeds the swarm's limit.
 */
QRES_MUST_CHECK QRES_API int qres_member_submit(struct qres_member *member,
                                                const int32_t *values,
                                                size_t count, uint16_t error);

/* ---- the model as arrays, in a swarm created with --model ---------------- */

/* A shared array of the model file. Order them by spec/projection.md 1.2. */
struct qres_member_array {
    const void *initial; /* may be in flash */
    void *weights;       /* a separate array, which the application trains */
    uint32_t shape[5];
    uint8_t rank;
    uint8_t type; /* QRES_WEIGHT_F32, QRES_WEIGHT_F64 or QRES_WEIGHT_F16 */
};

/* Passes `update` the bytes whose SHA-256 is the `initial_digest`. */
QRES_API void qres_member_hash_arrays(
    const struct qres_member_array *arrays, size_t count,
    void (*update)(void *context, const uint8_t *bytes, size_t size),
    void *context);

/*
 * Sets the weights to the global model. Returns 0, QRES_E_ARG if the arrays do
 * not match the swarm's model, or QRES_E_RANGE if a weight is not finite.
 */
QRES_MUST_CHECK QRES_API int
qres_member_load_arrays(struct qres_member *member,
                        const struct qres_member_array *arrays, size_t count);

/*
 * Submits the change of the weights since they were loaded; polling may
 * continue during training. Returns the errors of qres_member_load_arrays() and
 * qres_member_submit(), or QRES_E_STATE if the weights were never loaded.
 */
QRES_MUST_CHECK QRES_API int
qres_member_submit_arrays(struct qres_member *member,
                          const struct qres_member_array *arrays, size_t count,
                          uint16_t error);

/*
 * Returns the training policy, for using qres/projection.h with other array
 * layouts. It is zeroed in a gossip swarm.
 */
QRES_API const struct qres_training *
qres_member_training(const struct qres_member *member);

/* ---- status -------------------------------------------------------------- */

/* Whether a member can take part in training. */
enum qres_member_state {
    QRES_MEMBER_JOINING, /* if it lasts, check the contacts and the clock */
    QRES_MEMBER_READY,   /* peers respond, and no newer model is known */
    QRES_MEMBER_CLOCK,   /* the time differs from the swarm's; set the clock */
    QRES_MEMBER_EXPIRED, /* see qres_member_renew(), or set the clock */
    QRES_MEMBER_REVOKED  /* the device requires a new join file */
};

/* A member's state and diagnostic counters. */
struct qres_member_status {
    uint64_t step;          /* by the member's clock */
    uint32_t number;        /* of this node */
    uint32_t peers;         /* that it currently exchanges datagrams with */
    uint32_t rejected;      /* invalid datagrams since it was opened */
    uint32_t erases;        /* of flash areas since then */
    int32_t storage_error;  /* of the last write to either storage, or 0 */
    uint8_t revocations;    /* that it holds */
    uint8_t is_over_limit;  /* raise `members` or `revocations` */
    uint8_t state;          /* enum qres_member_state */
    uint8_t is_aggregator;  /* in this step */
    uint8_t has_submission; /* that no global model includes yet */
};

/* Reads the member's current status. */
QRES_API void qres_member_get_status(const struct qres_member *member,
                                     struct qres_member_status *status);

#ifdef __cplusplus
}
#endif

#endif
