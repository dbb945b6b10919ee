/*
 * notify_backoff.c: limits the requests to a server that fails.
 *
 * Module: recorder/notify. Spec: spec/notifications.md 3. Providers lock an
 * account after a few failed logins, however many notifications are waiting.
 */
#include "notifier.h"

#define RETRY_MAX_MS      UINT64_C(300000)
#define FRESH_FAILURE_MAX 3 /* fewer may be due to their content */

uint64_t backoff_delay_ms(unsigned failure_count) {
    uint64_t wait_ms = NOTIFY_RETRY_MIN_MS;

    while (failure_count-- > 1 && wait_ms < RETRY_MAX_MS) {
        wait_ms *= 2;
    }
    return wait_ms < RETRY_MAX_MS ? wait_ms : RETRY_MAX_MS;
}

void backoff_note_failure(struct notifier_target *target,
                          enum failure_scope scope, bool is_fresh) {
    struct target_backoff *backoff = &target->backoff;
    uint64_t now_ms = target->notifier->now_ms;

    /* Attempts that ran together, or out of turn, count as one. */
    if (backoff->round_count == 0 || now_ms >= target->probe_ms) {
        target->probe_ms = now_ms + backoff_delay_ms(++backoff->round_count);
        backoff->has_spent_extra = false;
    }
    backoff->fresh_count += is_fresh;
    backoff->scope = scope;
    if (scope >= FAILURE_OF_SERVER) {
        backoff->trusted_until_ms = 0;
    }
}

bool backoff_is_down(const struct notifier_target *target) {
    const struct target_backoff *backoff = &target->backoff;

    return target->has_failed && (backoff->scope != FAILURE_OF_UNKNOWN ||
                                  backoff->fresh_count >= FRESH_FAILURE_MAX);
}

bool backoff_take_extra(struct notifier_target *target) {
    struct target_backoff *backoff = &target->backoff;
    bool is_granted =
        !backoff->has_spent_extra && backoff->scope != FAILURE_OF_LOGIN;

    backoff->has_spent_extra = true;
    return is_granted;
}

bool backoff_awaits_login(const struct notifier_target *target) {
    const struct notifier *notifier = target->notifier;

    if (notifier->now_ms < target->backoff.trusted_until_ms) {
        return false;
    }
    for (size_t i = 0; i < notifier->target_count; i++) {
        if (notifier_share_login(target, &notifier->targets[i]) &&
            notifier->targets[i].running != 0) {
            return true;
        }
    }
    return false;
}
