/*
 * blurring.h: what a node of the recorder says within its privacy budget.
 *
 * Program: qresd. Spec: spec/privacy.md 3 and 5. Needs libsodium.
 */
#ifndef QRESD_BLURRING_H
#define QRESD_BLURRING_H

#include <uv.h>

#include "member.h"
#include "privacy_budget.h"
#include "settings.h"
#include "json_writer.h"

/* Zeroed: the node says what its model is. */
struct blurring {
    struct privacy_budget budget;
    struct privacy_budget next; /* the worker's: to be kept, then said */
    uv_work_t work;
    uv_loop_t *loop;
    struct member *member;
    char *path; /* of the budget; allocated */
    int result; /* the worker's */
    bool is_on;
    bool is_durable; /* this process has synced `budget` */
    bool is_masked;  /* its releases go into masked sums alone */
    bool is_busy;    /* the worker is */
    bool is_failing; /* that was said */
    bool is_spent;   /* the same */
    bool has_ended;
};

/*
 * Reads the budget and blurs the member, before it starts; false: the node
 * cannot be private, which is said. `path` was set.
 */
bool blurring_open(struct blurring *blurring, const struct settings *settings,
                   struct member *member, const struct join_file *file,
                   uv_loop_t *loop);
/* Now and then: makes the next release when it is time. */
void blurring_tend(struct blurring *blurring, uint64_t now_us);
/* The release that stands; NULL: there is none. */
const int32_t *blurring_release(const struct blurring *blurring,
                                uint64_t now_us);
void blurring_end(struct blurring *blurring);
void blurring_free(struct blurring *blurring);

/* The epsilon of all that was said. */
double blurring_epsilon(const struct blurring *blurring);
/* A JSON object, or null. */
void blurring_write(const struct blurring *blurring, struct json *json,
                    const char *key);

#endif
