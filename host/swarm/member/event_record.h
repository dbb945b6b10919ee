/*
 * event_record.h: the records of an event log, as bytes.
 *
 * Module: swarm/member. Spec: spec/event_log.md.
 */
#ifndef EVENT_RECORD_H
#define EVENT_RECORD_H

#include "join_file.h"

enum {
    EVENT_MARK_SIZE = 6,
    EVENT_HEAD_MAX = 11, /* bytes of a record above its body */
    EVENT_EVENT_MAX = 64 + 10 * QRES_DIMENSION_MAX, /* of an event, without
                                                       what it carries */
    EVENT_SIGNATURES_MAX = 8,                       /* of a step */
    EVENT_EFFECTS_MAX = 32 + EVENT_SIGNATURES_MAX * (4 + QRES_SIGNATURE_SIZE),
    EVENT_NODE_MAX = JOIN_FILE_SIZE_MAX
};

enum event_record_kind {
    EVENT_RECORD_NODE = 1, /* whose events follow */
    EVENT_RECORD_BEGIN,    /* the node is made anew */
    EVENT_RECORD_MEMORY,   /* it goes on from here, as it lies in memory */
    EVENT_RECORD_EVENT,
    EVENT_RECORD_EFFECTS, /* of the event above */
    EVENT_RECORD_LEARNER  /* the host replaced the stream learner */
};

struct event_record {
    uint8_t kind;
    const uint8_t *body;
    size_t size;
};

/* ---- a log -------------------------------------------------------------- */

struct event_reader {
    const uint8_t *bytes;
    size_t size;
    size_t position; /* of the next record */
};

/* Whether bytes begin as a log does. */
int event_reader_knows(const uint8_t *bytes, size_t size);

/*
 * The next record. Returns 0, or with the reader where it was
 *   QRES_E_END       there is none: the log ends here
 *   QRES_E_VERSION   what follows is of a later version
 *   QRES_E_CHECKSUM  what follows is damaged, or cut
 */
int event_reader_next(struct event_reader *reader, struct event_record *record);

/* Goes on at the next mark behind a fault. Returns 0 if there is none. */
int event_reader_skip(struct event_reader *reader);

void event_mark(uint8_t out[EVENT_MARK_SIZE]);
/* What stands above the body of a record; returns its size. */
size_t event_head(enum event_record_kind kind, size_t size,
                  uint8_t out[EVENT_HEAD_MAX]);

/* ---- bodies: those that read return 0 or QRES_E_DATA --------------------- */

/* A join file without its secret. */
struct event_node {
    struct join_file file;
    uint8_t flags; /* enum event_node_flag */
};

enum event_node_flag {
    EVENT_HAS_SENSOR = 1,
    EVENT_IS_TOLD = 2 /* it has no mind: its host says what it speaks */
};

size_t event_node_pack(const struct event_node *node,
                       uint8_t out[EVENT_NODE_MAX]);
int event_node_read(struct event_node *node, const struct event_record *record);

struct event_begin {
    uint64_t now_us;
    uint64_t seed;      /* of the node */
    uint64_t mind_seed; /* 0: the mind goes on as it is */
    const uint8_t *mind;
    size_t mind_size;
    const uint8_t *others; /* what it thinks of them */
    size_t others_size;
    const uint8_t *window;
    size_t window_size;
};

enum { EVENT_BEGIN_HEAD = 32 }; /* then mind, others and window */

void event_begin_pack(const struct event_begin *begin,
                      uint8_t out[EVENT_BEGIN_HEAD]);
int event_begin_read(struct event_begin *begin,
                     const struct event_record *record);

/* How the node was set when the event came. */
enum event_flag { EVENT_RELAYS = 16, EVENT_PAUSED = 32, EVENT_TOLD = 64 };

struct event_setting {
    unsigned flags;                        /* enum event_flag */
    uint16_t dimension;                    /* event_model_count() */
    int32_t model[QRES_DIMENSION_MAX + 1]; /* with EVENT_TOLD: parts.model */
};

/* Values in parts.model: a shard is followed by its error, scale and form. */
static inline uint16_t
event_model_count(const struct qres_swarm_policy *policy) {
    return (uint16_t)(policy->dimension + (qres_policy_length(policy) != 0));
}

/* All of an event but the bytes it carries, which follow. */
size_t event_event_pack(const struct qres_node_event *event,
                        const struct event_setting *setting, uint64_t before_us,
                        uint8_t out[EVENT_EVENT_MAX]);
/* `setting` has the dimension of the swarm, and its model stays unless told. */
int event_event_read(struct qres_node_event *event,
                     struct event_setting *setting, uint64_t before_us,
                     const struct event_record *record);

/* What a step did. */
struct event_effects {
    uint32_t sent;    /* CRC-32C of its datagrams, with their addresses */
    uint32_t wanted;  /* and of all else that it wants of its host */
    uint16_t authors; /* of a state that it computed; 0: none */
    uint8_t signature_count;
    uint8_t digest[8]; /* of that state */
    struct {
        uint32_t message; /* CRC-32C of what was signed */
        uint8_t signature[QRES_SIGNATURE_SIZE];
    } signatures[EVENT_SIGNATURES_MAX];
};

size_t event_effects_pack(const struct event_effects *effects,
                          uint8_t out[EVENT_EFFECTS_MAX]);
int event_effects_read(struct event_effects *effects,
                       const struct event_record *record);

#endif
