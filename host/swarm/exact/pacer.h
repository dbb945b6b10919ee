/*
 * pacer.h: decides how many pieces a receiver may request, and when.
 *
 * Module: swarm/exact. Spec: spec/transfers.md 3.
 *
 * Times are microseconds of a clock that never goes back.
 */
#ifndef QRES_HOST_PACER_H
#define QRES_HOST_PACER_H

#include <stdbool.h>
#include <stdint.h>

/* About as many pieces as the smallest socket buffer holds. */
#define PACER_BUFFER_COUNT 128

/* The state of one bottleneck. Rates are pieces per microsecond. */
struct pacer {
    unsigned in_flight; /* requested, and neither delivered nor lost */
    unsigned burst;     /* pieces that its queue is believed to hold */
    unsigned burst_max;
    bool is_shared; /* by all paths; its rounds count unless they are slow */
    double credit;  /* pieces that may be requested at `credit_us` */
    uint64_t credit_us;
    double rtt_us; /* smoothed; 0 if unknown */
    double rtt_min_us;
    uint64_t rtt_min_at_us;
    double jitter_us; /* the variation of delay that this load does not cause */
    double alone_us; /* the delay of the last request that had no other ahead */
    uint64_t delivered;
    uint64_t delivered_us; /* when the newest piece arrived */
    uint64_t requested_us; /* when that piece was requested */
    double rates[2];       /* the highest of this span of rounds and the last */
    double goal;           /* a rate that would show spare capacity */
    double drain_lost;     /* of `drain_count` pieces requested in a drain */
    double drain_count;
    double recent_loss; /* the share of a request, smoothed */
    bool is_congested;  /* the last round met a standing queue or heavy loss */
    unsigned phase;
    unsigned rounds;
    uint64_t round_us; /* its start */
    uint64_t round_delivered;
    double round_rate;
    double round_queue_us; /* the least delay */
    unsigned round_requested;
    unsigned round_lost;
    bool is_underused; /* something else has limited this round */
};

/* The state of a pacer at the time of a request. */
struct pacer_stamp {
    uint64_t sent_us;
    uint64_t delivered;
    uint64_t delivered_us;
    uint64_t requested_us;
    bool is_alone;
    bool is_draining;
};

void pacer_begin(struct pacer *pacer, unsigned burst, bool is_shared);
/* Allows a burst if nothing is in flight. For the start of a download. */
void pacer_restart(struct pacer *pacer);

/*
 * Returns how many pieces may be requested now. If none, lowers `due_us` to the
 * time of the next request, unless that has to wait for a delivery or a loss.
 */
unsigned pacer_allow(struct pacer *pacer, uint64_t now_us, uint64_t *due_us);
struct pacer_stamp pacer_request(struct pacer *pacer, uint64_t now_us,
                                 unsigned count);

/* Records a round trip. It precedes the delivery of its piece. */
void pacer_time(struct pacer *pacer, uint64_t now_us,
                const struct pacer_stamp *stamp);
/* `rtt_min_us` is that of the piece's own path. */
void pacer_deliver(struct pacer *pacer, uint64_t now_us,
                   const struct pacer_stamp *stamp, double rtt_min_us);
/* Returns the credit for requested pieces that do not exist. */
void pacer_cancel(struct pacer *pacer, unsigned count);
/* Ends a request for `count` pieces, of which `lost` have not arrived. */
void pacer_settle(struct pacer *pacer, const struct pacer_stamp *stamp,
                  unsigned count, unsigned lost);
/* Learns from a request whose last pieces may have overflowed a queue. */
void pacer_fit_burst(struct pacer *pacer, const struct pacer_stamp *stamp,
                     unsigned count, unsigned arrived);

#endif
