/*
 * stream_dialect.c: decides the order of dates and the time zone of a stream.
 *
 * Module: protocol/ingest. Spec: spec/recorder.md 3.2. Sets of orders are bit
 * masks, which each piece of evidence narrows unless it would leave none.
 */
#include "stream_dialect.h"

#include <stdlib.h>
#include <string.h>

#include "protocol_ingest_private.h"
#include "time_sample.h"

#define DAY_S     86400
#define NEAR_DAYS 7    /* the readings of a date are at least 27 days apart */
#define PRESENT_S 420  /* zones differ by at least 15 minutes */
#define LIVE_S    1800 /* the instants of a local time are an hour apart */

/* ---- the rules of files -------------------------------------------------- */

static void learn_order(struct stream_dialect *dialect, uint8_t order) {
    if (!dialect->is_order_given && order != dialect->date_order) {
        dialect->date_order = order;
        dialect->has_changed = true;
        dialect->date.mark = 0;
    }
}

static int guess_column(struct time_columns *times, struct qres_cell table) {
    const struct time_choice choice = {.columns = "0"};
    int result = time_sample_guess(times, table, &choice, &(struct fault){0});

    return result == QRES_E_MEMORY ? result : QRES_OK;
}

int stream_dialect_survey(struct stream_dialect *dialect,
                          struct qres_cell table) {
    struct time_columns times;

    RETURN_IF_ERROR(guess_column(&times, table));
    dialect->is_surveyed = true;
    if (times.key.count != 0 && time_columns_order(&times) != QRES_ORDER_NONE) {
        learn_order(dialect, time_columns_order(&times));
    }
    return QRES_OK;
}

static int list_named_dates(struct qres_buffer *table, struct qres_cell name,
                            struct qres_cell text) {
    RETURN_IF_ERROR(csv_output_plain(table, "time\n"));
    for (size_t at = 0; name.size != 0 && at + name.size < text.size; at++) {
        struct qres_cell value = qres_cell_after(text, at + name.size);
        struct qres_short_date date;
        size_t size = 0;

        if (text.text[at] != name.text[0] ||
            memcmp(text.text + at, name.text, name.size) != 0) {
            continue;
        }
        value = qres_cell_trim(value, "\":= ", "");
        while (size < value.size && size < TIME_CELL_MAX &&
               !is_byte_in(value.text[size], "\",;\r\n")) {
            size++;
        }
        if (qres_date_scan(value, &date)) {
            RETURN_IF_ERROR(qres_buffer_put(table, value.text, size));
            RETURN_IF_ERROR(csv_output_plain(table, "\n"));
        }
    }
    return QRES_OK;
}

int stream_dialect_survey_named(struct stream_dialect *dialect,
                                struct qres_cell name, struct qres_cell text) {
    struct qres_buffer table = {0};
    size_t from = name.size;
    int result;

    while (from != 0 && name.text[from - 1] != '.') { /* the last level */
        from--;
    }
    result = list_named_dates(&table, qres_cell_after(name, from), text);
    if (result == QRES_OK) {
        result = stream_dialect_survey(dialect, qres_buffer_view(&table));
    }
    qres_buffer_free(&table);
    return result;
}

/* The order of a file with this one row, as for 13/06/25; or none. */
static uint8_t order_of_lone_cell(struct qres_cell cell) {
    struct qres_buffer table = {0};
    struct time_columns times;
    bool is_known = csv_output_plain(&table, "time\n") == QRES_OK &&
                    csv_output_cell(&table, cell) == QRES_OK &&
                    csv_output_plain(&table, "\n") == QRES_OK &&
                    guess_column(&times, qres_buffer_view(&table)) == QRES_OK &&
                    !time_columns_are_ambiguous(&times);

    qres_buffer_free(&table);
    return is_known ? qres_date_order(times.key.format) : QRES_ORDER_NONE;
}

/* ---- one date ------------------------------------------------------------ */

static unsigned narrow(unsigned orders, unsigned evidence) {
    return (orders & evidence) != 0 ? orders & evidence : orders;
}

static bool is_single(unsigned orders) {
    return (orders & (orders - 1)) == 0;
}

/* The orders in which the date exists within `margin` days of `day`. */
static unsigned orders_near(const struct qres_short_date *date, int64_t day,
                            int64_t margin) {
    unsigned orders = 0;
    int64_t own;

    for (uint8_t order = 1; order < QRES_DATE_ORDER_COUNT; order++) {
        if (qres_date_days(date, order, &own) && llabs(own - day) <= margin) {
            orders |= 1u << order;
        }
    }
    return orders;
}

static unsigned valid_orders(const struct qres_short_date *date) {
    return orders_near(date, 0, INT64_MAX);
}

static uint8_t first_order(unsigned orders) {
    unsigned i = 1;

    while (i + 1 < QRES_DATE_ORDER_COUNT &&
           (orders >> qres_date_orders[i] & 1) == 0) {
        i++;
    }
    return qres_date_orders[i];
}

static bool is_last_date(const struct stream_dialect *dialect,
                         const struct qres_short_date *date) {
    return date->mark == dialect->date.mark &&
           date->has_century == dialect->date.has_century &&
           memcmp(date->fields, dialect->date.fields, sizeof date->fields) == 0;
}

uint8_t stream_dialect_weigh(struct stream_dialect *dialect,
                             const struct qres_short_date *date,
                             int64_t now_s) {
    unsigned orders = valid_orders(date);
    int64_t day;

    if (dialect->is_order_given) {
        orders = narrow(orders, 1u << dialect->date_order);
    }
    /* Dots exclude month first, which says nothing of other dates. */
    if (!qres_date_is_usual(date->mark, QRES_ORDER_MDY)) {
        orders = narrow(orders, ~(1u << QRES_ORDER_MDY));
        if (is_single(orders)) {
            return first_order(orders);
        }
    }
    orders = narrow(orders, 1u << dialect->date_order);
    orders = narrow(orders, orders_near(date, now_s / DAY_S, NEAR_DAYS));
    if (dialect->last_day != 0) {
        orders =
            narrow(orders, orders_near(date, dialect->last_day, NEAR_DAYS));
    }
    if (orders != 0 && is_single(orders)) {
        learn_order(dialect, first_order(orders));
    }
    /* 06/06/2025 is the same day in both orders. */
    return qres_date_days(date, first_order(orders), &day) &&
                   (orders & ~orders_near(date, day, 0)) != 0
               ? QRES_ORDER_NONE
               : first_order(orders);
}

bool stream_dialect_order(struct stream_dialect *dialect, struct qres_cell cell,
                          int64_t now_s, uint8_t *order) {
    struct qres_short_date date;

    *order = QRES_ORDER_NONE;
    if (!qres_date_scan(cell, &date)) {
        return true;
    }
    if (!is_last_date(dialect, &date)) {
        if (valid_orders(&date) == 0) {
            return true;
        }
        dialect->order = stream_dialect_weigh(dialect, &date, now_s);
        dialect->date = date;
        if (dialect->order == QRES_ORDER_NONE) {
            dialect->order = order_of_lone_cell(cell);
        }
        if (dialect->order != QRES_ORDER_NONE) {
            (void)qres_date_days(&date, dialect->order, &dialect->last_day);
        }
    }
    *order = dialect->order;
    return *order != QRES_ORDER_NONE;
}

bool stream_dialect_needs_survey(const struct stream_dialect *dialect,
                                 struct qres_cell cell) {
    struct qres_short_date date;

    return !dialect->is_surveyed && !dialect->is_order_given &&
           qres_date_scan(cell, &date) && !is_single(valid_orders(&date)) &&
           (!is_last_date(dialect, &date) || dialect->order == QRES_ORDER_NONE);
}

int stream_dialect_refuse_date(struct stream_dialect *dialect,
                               struct qres_cell cell, struct fault *fault) {
    cell = qres_cell_bare(cell);
    dialect->refusal_count++;
    return fault_set(fault, QRES_E_DATA,
                     "the order of day and month in '%.*s' is unknown; set "
                     "date-order to dmy, mdy or ymd",
                     (int)(cell.size < 40 ? cell.size : 40),
                     (const char *)cell.text);
}

/* ---- the zone ------------------------------------------------------------ */

static bool is_within(int64_t time_ns, int64_t now_s, int64_t margin_s) {
    return llabs(series_seconds(time_ns) - now_s) <= margin_s;
}

int64_t stream_dialect_place(struct stream_dialect *dialect,
                             const struct qres_moment *moment, int64_t now_s) {
    const struct time_zone *machine = dialect->machine_zone;
    int64_t time_ns;

    if (machine != NULL && !moment->has_zone) {
        dialect->machine_zone = NULL;
        if (!is_within(moment->clock_ns, now_s, PRESENT_S) &&
            is_within(row_time_utc(moment, machine, now_s), now_s, PRESENT_S)) {
            dialect->zone = machine;
            dialect->has_changed = true;
        }
    }
    time_ns = row_time_utc(moment, dialect->zone, now_s);
    if (dialect->zone == NULL) {
        return time_ns;
    }
    if (!is_within(time_ns, now_s, LIVE_S)) {
        time_ns = row_time_utc(moment, dialect->zone,
                               row_course_expect(&dialect->course, moment));
    }
    row_course_add(&dialect->course, moment, time_ns);
    return time_ns;
}
