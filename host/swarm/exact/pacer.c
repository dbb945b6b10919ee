/*
 * pacer.c: congestion control by delivery rate and round trip.
 *
 * Module: swarm/exact. Spec: spec/transfers.md 3.
 *
 * This follows BBR (Cardwell et al., 2016). A round is a round trip or more.
 * The pace is the highest recent delivery rate times the gain of a phase. A
 * ramp lasts while that rate grows. Afterwards, one round in a cycle probes for
 * more, and the next drains the queue that the probe has built.
 */
#include "pacer.h"

enum { PHASE_RAMP, PHASE_DRAIN, PHASE_CRUISE, PHASE_PROBE = PHASE_CRUISE + 5 };
enum {
    BATCH_MIN = 4, /* pieces per request: fewer cost too many requests */
    BATCH_MAX = 32,
    BATCH_US = 4000,
    TIMER_SLACK_US = 2000,
    QUEUE_SLACK_US = 500,
    SCHEDULING_SLACK_US = 10000,
    JITTER_MAX_US = 8000, /* more may be the queue of other flows */
    ROUND_PIECES = 16,    /* a round with fewer lasts for ROUND_US */
    ROUND_US = 250000,
    SPAN_ROUNDS = 5,
    RTT_LIFE_US = 10000000,
    LOSS_MEMORY = 512 /* pieces */
};

#define RATE_MIN       4e-6
#define LOSS_HEAVY     0.4  /* more than random loss plausibly explains */
#define PACER_LOSS_MAX 0.25 /* a drain never makes up for more than it yields */

static double clamp_real(double value, double low, double high) {
    return value > high ? high : value < low ? low : value;
}

static double larger_real(double a, double b) {
    return a > b ? a : b;
}

static double delivery_rate(const struct pacer *pacer) {
    return larger_real(larger_real(pacer->rates[0], pacer->rates[1]), RATE_MIN);
}

/* The rate of requests that yields the delivery rate despite random loss. */
static double request_rate(const struct pacer *pacer) {
    double loss = pacer->drain_lost / (pacer->drain_count + ROUND_PIECES);

    if (pacer->is_congested) {
        return delivery_rate(pacer);
    }
    return delivery_rate(pacer) / (1 - clamp_real(loss, 0, PACER_LOSS_MAX));
}

static double phase_gain(unsigned phase) {
    switch (phase) {
    case PHASE_RAMP:
        return 2.5;
    case PHASE_DRAIN:
        return 0.75;
    case PHASE_PROBE:
        return 1.25;
    default:
        return 1;
    }
}

void pacer_begin(struct pacer *pacer, unsigned burst, bool is_shared) {
    *pacer = (struct pacer){
        .is_shared = is_shared, .burst = burst, .burst_max = burst};
}

void pacer_restart(struct pacer *pacer) {
    if (pacer->in_flight == 0) {
        pacer->credit = pacer->burst;
    }
}

unsigned pacer_allow(struct pacer *pacer, uint64_t now_us, uint64_t *due_us) {
    double rate = request_rate(pacer);
    double pace = rate * phase_gain(pacer->phase);
    unsigned batch =
        (unsigned)clamp_real(rate * BATCH_US, BATCH_MIN, BATCH_MAX);
    double window = 2 * rate * (pacer->rtt_min_us + 2 * pacer->jitter_us) +
                    clamp_real(rate * SCHEDULING_SLACK_US, pacer->burst,
                               PACER_BUFFER_COUNT);
    double room = window - pacer->in_flight;

    batch = batch < pacer->burst ? batch : pacer->burst;
    if (pacer->phase == PHASE_RAMP) {
        pacer_restart(pacer);
    }
    pacer->credit = clamp_real(
        pacer->credit + pace * (double)(now_us - pacer->credit_us), 0,
        larger_real(pacer->credit, batch + pace * TIMER_SLACK_US));
    pacer->credit_us = now_us;
    if (room < batch) {
        return 0;
    }
    if (pacer->credit < batch) {
        uint64_t at_us =
            now_us + 1 + (uint64_t)((batch - pacer->credit) / pace);

        *due_us = at_us < *due_us ? at_us : *due_us;
        return 0;
    }
    return (unsigned)clamp_real(pacer->credit, 0, room);
}

struct pacer_stamp pacer_request(struct pacer *pacer, uint64_t now_us,
                                 unsigned count) {
    bool is_alone = pacer->in_flight == 0;

    if (is_alone && pacer->is_underused) { /* idle time is not slowness */
        pacer->delivered_us = now_us;
        pacer->requested_us = now_us;
    }
    pacer->in_flight += count;
    pacer->round_requested += count;
    pacer->credit = larger_real(pacer->credit - count, 0);
    return (struct pacer_stamp){.sent_us = now_us,
                                .delivered = pacer->delivered,
                                .delivered_us = pacer->delivered_us,
                                .requested_us = pacer->requested_us,
                                .is_alone = is_alone,
                                .is_draining = pacer->phase == PHASE_DRAIN};
}

void pacer_time(struct pacer *pacer, uint64_t now_us,
                const struct pacer_stamp *stamp) {
    double rtt_us = larger_real((double)(now_us - stamp->sent_us), 1);
    /* A route can get longer. Only a request that met no queue shows that. */
    bool is_outdated =
        stamp->is_alone && now_us - pacer->rtt_min_at_us > RTT_LIFE_US;

    if (pacer->rtt_us == 0 || rtt_us < pacer->rtt_min_us || is_outdated) {
        pacer->rtt_min_us = rtt_us;
        pacer->rtt_min_at_us = now_us;
    }
    pacer->rtt_us += (rtt_us - pacer->rtt_us) / (pacer->rtt_us == 0 ? 1 : 8);
}

static void advance_phase(struct pacer *pacer) {
    double rate = delivery_rate(pacer);
    double unqueued = 1.25 * request_rate(pacer) * pacer->rtt_min_us;

    /* The pieces of a probe arrive during the drain that follows it. */
    if (rate >= pacer->goal &&
        (pacer->phase == PHASE_RAMP ||
         (pacer->phase == PHASE_DRAIN && !pacer->is_congested))) {
        pacer->phase = PHASE_RAMP;
        pacer->goal = 1.2 * rate;
    } else if (!pacer->is_congested && rate * ROUND_US < ROUND_PIECES) {
        pacer->phase = PHASE_RAMP; /* a cycle would take too long */
    } else if (pacer->phase == PHASE_PROBE) {
        pacer->phase = PHASE_DRAIN;
    } else if (pacer->phase != PHASE_DRAIN ||
               pacer->in_flight <= unqueued + pacer->burst) {
        pacer->phase++;
        pacer->goal = 1.15 * rate;
    }
}

static void lower_rate(struct pacer *pacer, double rate, unsigned phase) {
    pacer->rates[0] = rate;
    pacer->rates[1] = 0;
    pacer->goal = 1.15 * rate;
    pacer->phase = phase;
}

static void end_round(struct pacer *pacer, uint64_t now_us) {
    double span_us = (double)(now_us - pacer->round_us) + 1;
    double count = (double)(pacer->delivered - pacer->round_delivered);
    bool is_used =
        !pacer->is_underused ||
        (pacer->is_shared &&
         pacer->round_requested > 0.65 * request_rate(pacer) * span_us);

    if (pacer->round_lost == 0) {
        pacer->recent_loss /= 2;
    }
    pacer->is_congested = pacer->recent_loss > LOSS_HEAVY ||
                          pacer->round_queue_us > pacer->rtt_min_us / 16 +
                                                      QUEUE_SLACK_US +
                                                      2 * pacer->jitter_us;
    if (is_used && pacer->is_congested && pacer->round_lost > count / 16) {
        /* Among competing flows, the highest rate is more than a fair share. */
        lower_rate(pacer, count / span_us, PHASE_DRAIN);
    } else if (is_used) {
        if (2 * pacer->round_rate < delivery_rate(pacer)) { /* a slower path */
            lower_rate(pacer, pacer->round_rate, PHASE_PROBE - 1);
        } else if (++pacer->rounds % SPAN_ROUNDS == 0) {
            pacer->rates[1] = pacer->rates[0];
            pacer->rates[0] = 0;
        }
        advance_phase(pacer);
    }
    pacer->is_underused = false;
    pacer->round_us = now_us;
    pacer->round_delivered = pacer->delivered;
    pacer->round_rate = 0;
    pacer->round_requested = 0;
    pacer->round_lost = 0;
}

/* If jitter passed for a queue, random loss would keep lowering the rate. */
static void measure_jitter(struct pacer *pacer, double queue_us) {
    double change_us =
        larger_real(queue_us - pacer->alone_us, pacer->alone_us - queue_us);

    pacer->jitter_us +=
        (clamp_real(change_us, 0, JITTER_MAX_US) - pacer->jitter_us) / 4;
    pacer->alone_us = queue_us;
}

void pacer_deliver(struct pacer *pacer, uint64_t now_us,
                   const struct pacer_stamp *stamp, double rtt_min_us) {
    double queue_us = (double)(now_us - stamp->sent_us) - rtt_min_us;
    /* Pieces that were held up arrive faster than they were requested. */
    double span_us =
        larger_real((double)(now_us - stamp->delivered_us),
                    (double)stamp->sent_us - (double)stamp->requested_us);
    double rate =
        (double)(++pacer->delivered - stamp->delivered) / (span_us + 1);

    if (pacer->round_rate == 0 || queue_us < pacer->round_queue_us) {
        pacer->round_queue_us = queue_us;
    }
    if (stamp->is_alone && pacer->delivered == stamp->delivered + 1) {
        measure_jitter(pacer, queue_us);
    }
    pacer->in_flight--;
    pacer->delivered_us = now_us;
    pacer->requested_us = stamp->sent_us;
    pacer->rates[0] = larger_real(pacer->rates[0], rate);
    pacer->round_rate = larger_real(pacer->round_rate, rate);
    if (stamp->delivered >= pacer->round_delivered &&
        (pacer->delivered - pacer->round_delivered >= ROUND_PIECES ||
         now_us - pacer->round_us >= ROUND_US)) {
        end_round(pacer, now_us);
    }
}

void pacer_cancel(struct pacer *pacer, unsigned count) {
    pacer->in_flight -= count;
    pacer->credit += count;
    pacer->is_underused |= count != 0;
}

void pacer_settle(struct pacer *pacer, const struct pacer_stamp *stamp,
                  unsigned count, unsigned lost) {
    if (count == 0) {
        return;
    }
    pacer->in_flight -= lost;
    pacer->round_lost += lost;
    pacer->recent_loss += ((double)lost / count - pacer->recent_loss) / 16;
    if (pacer->recent_loss > LOSS_HEAVY && pacer->phase == PHASE_RAMP) {
        lower_rate(pacer, delivery_rate(pacer) / 2, PHASE_DRAIN);
    }
    if (stamp->is_draining && !pacer->is_congested) {
        double kept = 1 - (double)count / LOSS_MEMORY;

        pacer->drain_count = pacer->drain_count * kept + count;
        pacer->drain_lost = pacer->drain_lost * kept + lost;
    }
}

void pacer_fit_burst(struct pacer *pacer, const struct pacer_stamp *stamp,
                     unsigned count, unsigned arrived) {
    unsigned lost = count - arrived;

    if (arrived != 0 && lost > BATCH_MIN && 3 * lost > count) {
        pacer->burst = (unsigned)clamp_real(arrived, BATCH_MIN, pacer->burst);
    } else if (arrived == 0 && count != 0 && stamp->is_alone) {
        pacer->burst = (unsigned)larger_real(pacer->burst / 2.0, BATCH_MIN);
    } else if (8 * lost <= count && count >= pacer->burst &&
               pacer->burst < pacer->burst_max) {
        pacer->burst++;
    }
}
