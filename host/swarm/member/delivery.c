/*
 * delivery.c: counts what came since the last look, by the window.
 *
 * Module: swarm/member.
 */
#include "delivery.h"

const double delivery_bounds[DELIVERY_BOUNDS] = {0.1, 0.5, 1,   5,
                                                 10,  60,  600, 3600};

static void count(struct delivery *delivery, uint32_t slots, double seconds) {
    unsigned i = 0;

    while (i < DELIVERY_BOUNDS && seconds > delivery_bounds[i]) {
        i++;
    }
    delivery->within[i] += slots;
    delivery->sum_s += slots * seconds;
}

void delivery_look(struct delivery *delivery, const struct qres_window *window,
                   uint64_t now_us, int is_heard) {
    const struct qres_swarm_policy *policy = &window->policy;
    uint64_t round = now_us < policy->start_us
                         ? 0
                         : (now_us - policy->start_us) / policy->period_us;
    uint64_t fresh = round - delivery->round; /* rounds that began since */

    if (round < delivery->round) {
        return; /* the clock was set back */
    }
    delivery->round = round;
    for (unsigned back = 0; back < DELIVERY_ROUNDS && back <= round; back++) {
        uint64_t begun_us =
            policy->start_us + (round - back) * policy->period_us;
        uint32_t *held = &delivery->held[(round - back) % DELIVERY_ROUNDS];
        uint32_t slots;

        *held = back < fresh ? 0 : *held;
        (void)qres_window_find(window, round - back, &slots);
        if (slots > *held) {
            if (is_heard) {
                count(delivery, slots - *held,
                      (double)(now_us - begun_us) / 1e6);
            }
            *held = slots;
        }
    }
}
