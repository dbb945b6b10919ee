/*
 * stream_dates.c: the order of day and month in a live stream.
 *
 * Module: protocol/ingest. Sets of orders are bit masks, which each piece of
 * evidence narrows unless it would leave none.
 */
#include "protocol_ingest_private.h"
#include "row_time.h"

#include <string.h>

#define DAY_S          86400
#define NEAR_DAYS      7 /* the readings of a date are at least 27 days apart */
#define AHEAD_SIZE_MAX 65536

static unsigned narrow(unsigned orders, unsigned evidence) {
    return (orders & evidence) != 0 ? orders & evidence : orders;
}

static bool is_single(unsigned orders) {
    return (orders & (orders - 1)) == 0;
}

static unsigned valid_orders(const struct qres_short_date *date) {
    unsigned orders = 0;
    int64_t days;

    for (uint8_t order = 1; order < QRES_DATE_ORDER_COUNT; order++) {
        orders |= (unsigned)qres_date_days(date, order, &days) << order;
    }
    return orders;
}

static bool is_near(const struct qres_short_date *date, uint8_t order,
                    int64_t day) {
    int64_t own;

    return qres_date_days(date, order, &own) && own >= day - NEAR_DAYS &&
           own <= day + NEAR_DAYS;
}

static unsigned orders_near(const struct qres_short_date *date, int64_t day) {
    unsigned orders = 0;

    for (uint8_t order = 1; order < QRES_DATE_ORDER_COUNT; order++) {
        orders |= (unsigned)is_near(date, order, day) << order;
    }
    return orders;
}

static unsigned orders_adjacent(const struct qres_short_date *a,
                                const struct qres_short_date *b) {
    unsigned orders = 0;
    int64_t day;

    for (uint8_t order = 1; order < QRES_DATE_ORDER_COUNT; order++) {
        if (qres_date_days(a, order, &day) && is_near(b, order, day)) {
            orders |= 1u << order;
        }
    }
    return orders;
}

static bool is_same_date(const struct qres_short_date *a,
                         const struct qres_short_date *b) {
    return a->mark == b->mark && a->has_century == b->has_century &&
           memcmp(a->fields, b->fields, sizeof a->fields) == 0;
}

/* Dates that exist in one order only, and else the step to the next date. */
static unsigned look_ahead(unsigned orders, const struct qres_short_date *date,
                           struct qres_cell ahead) {
    struct qres_short_date next;
    unsigned adjacent = 0;

    ahead.size = ahead.size < AHEAD_SIZE_MAX ? ahead.size : AHEAD_SIZE_MAX;
    while (!is_single(orders) && qres_date_find(&ahead, &next)) {
        /* The text may end in the middle of a year. */
        if (next.mark == date->mark && next.has_century == date->has_century &&
            !is_same_date(&next, date)) {
            orders = narrow(orders, valid_orders(&next));
            adjacent = adjacent != 0 ? adjacent : orders_adjacent(date, &next);
        }
    }
    return narrow(orders, adjacent);
}

static unsigned weigh(const struct stream_dates *dates,
                      const struct qres_short_date *date,
                      const struct date_context *context) {
    unsigned orders = narrow(valid_orders(date), 1u << context->setting);

    if (dates->is_certain && dates->date.mark == date->mark) {
        orders = narrow(orders, 1u << dates->order);
    }
    orders = narrow(orders, 1u << qres_date_hint(context->header));
    if (!qres_date_is_usual(date->mark, QRES_ORDER_MDY)) {
        orders = narrow(orders, ~(1u << QRES_ORDER_MDY));
    }
    orders = look_ahead(orders, date, context->ahead);
    if (dates->date.mark == date->mark) {
        orders = narrow(orders, orders_adjacent(&dates->date, date));
    }
    orders = narrow(orders, orders_near(date, context->now_s / DAY_S));
    return context->recorded_s != 0
               ? narrow(orders, orders_near(date, context->recorded_s / DAY_S))
               : orders;
}

static uint8_t first_order(unsigned orders) {
    unsigned i = 1;

    while (i + 1 < QRES_DATE_ORDER_COUNT &&
           (orders >> qres_date_orders[i] & 1) == 0) {
        i++;
    }
    return qres_date_orders[i];
}

/* 06/06/2025 is the same day in both orders. */
static bool is_one_day(const struct qres_short_date *date, unsigned orders) {
    int64_t day;

    return qres_date_days(date, first_order(orders), &day) &&
           (orders & ~orders_near(date, day)) == 0;
}

enum date_event stream_dates_add(struct stream_dates *dates,
                                 const struct qres_short_date *date,
                                 struct qres_cell cell,
                                 const struct date_context *context) {
    const struct stream_dates before = *dates;
    unsigned orders;

    if (is_same_date(date, &dates->date) || valid_orders(date) == 0) {
        return DATE_EVENT_NONE;
    }
    orders = weigh(dates, date, context);
    dates->date = *date;
    dates->is_certain = is_single(orders);
    dates->is_guess_stored = !dates->is_certain && (before.is_guess_stored ||
                                                    !is_one_day(date, orders));
    if (before.is_guess_stored) {
        orders = narrow(orders, 1u << before.order);
    }
    if (qres_date_has_am_pm(cell)) {
        orders = narrow(orders, 1u << QRES_ORDER_MDY);
    }
    dates->order = first_order(orders);
    if (dates->order != before.order && before.date.mark == date->mark &&
        (before.is_certain || before.is_guess_stored)) {
        return DATE_EVENT_CHANGED;
    }
    return dates->is_guess_stored && !before.is_guess_stored
               ? DATE_EVENT_GUESSED
               : DATE_EVENT_NONE;
}
