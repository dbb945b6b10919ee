/*
 * ahead.c: a thread that makes things for another which uses them.
 *
 * Module: base/io.
 */
#include "c_locale.h"
#include "thread_pool.h"

#include <stdlib.h>

struct qres_ahead {
    struct platform_thread thread;
    struct platform_mutex lock; /* of all below */
    struct platform_condition changed;
    uint64_t made;
    uint64_t taken;
    uint64_t freed;
    bool stop;
    qres_ahead_make *make;
    void *context;
    uint32_t slot_count;
};

static void *work(void *context) {
    struct qres_ahead *ahead = context;
    struct c_locale locale;
    bool more = true;

    c_locale_enter(&locale);
    platform_mutex_lock(&ahead->lock);
    while (more && !ahead->stop) {
        if (ahead->made - ahead->freed == ahead->slot_count) {
            platform_condition_wait(&ahead->changed, &ahead->lock);
            continue;
        }
        platform_mutex_unlock(&ahead->lock);
        more = ahead->make(ahead->context,
                           (uint32_t)(ahead->made % ahead->slot_count));
        platform_mutex_lock(&ahead->lock);
        ahead->made++;
        platform_condition_signal(&ahead->changed);
    }
    platform_mutex_unlock(&ahead->lock);
    c_locale_leave(&locale);
    return NULL;
}

int qres_ahead_open(struct qres_ahead **ahead, uint32_t slot_count,
                    qres_ahead_make *make, void *context) {
    struct qres_ahead *made = calloc(1, sizeof *made);

    QRES_ASSERT(slot_count >= 1);
    if (made == NULL) {
        return QRES_E_MEMORY;
    }
    made->make = make;
    made->context = context;
    made->slot_count = slot_count;
    platform_mutex_init(&made->lock);
    platform_condition_init(&made->changed);
    if (!platform_thread_start(&made->thread, work, made)) {
        platform_condition_destroy(&made->changed);
        platform_mutex_destroy(&made->lock);
        free(made);
        return QRES_E_MEMORY;
    }
    *ahead = made;
    return QRES_OK;
}

uint32_t qres_ahead_take(struct qres_ahead *ahead) {
    uint32_t slot;

    platform_mutex_lock(&ahead->lock);
    ahead->freed = ahead->taken;
    platform_condition_signal(&ahead->changed);
    while (ahead->made == ahead->taken) {
        platform_condition_wait(&ahead->changed, &ahead->lock);
    }
    slot = (uint32_t)(ahead->taken % ahead->slot_count);
    ahead->taken++;
    platform_mutex_unlock(&ahead->lock);
    return slot;
}

void qres_ahead_close(struct qres_ahead *ahead) {
    if (ahead == NULL) {
        return;
    }
    platform_mutex_lock(&ahead->lock);
    ahead->stop = true;
    platform_condition_signal(&ahead->changed);
    platform_mutex_unlock(&ahead->lock);
    platform_thread_join(&ahead->thread);
    platform_condition_destroy(&ahead->changed);
    platform_mutex_destroy(&ahead->lock);
    free(ahead);
}
