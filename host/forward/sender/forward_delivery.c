/*
 * forward_delivery.c: sends the rows of a window, batch by batch.
 *
 * Module: forward/sender. Spec: spec/forwarding.md 1.2, 2 and 4.
 */
#include "forward_delivery.h"

#include <stdio.h>
#include <stdlib.h>

#include "forward_batch.h"
#include "forward_line.h"
#include "forward_receipts.h"
#include "forward_rejects.h"
#include "shared_log.h"
#include "wall_clock.h"

#define ROW_COUNT_MAX    5000 /* the batch size that InfluxDB recommends */
#define GROWTH_SUCCESSES 16   /* after which a lowered limit is doubled */
#define SPLIT_DEPTH_MAX  16
/* Leaves room for the names and the last row in a receiver's record. */
#define BATCH_SIZE_MAX (SHARED_LOG_PAYLOAD_MAX - 8192)

_Static_assert(ROW_COUNT_MAX <= FORWARD_BATCH_ROWS_MAX &&
                   ROW_COUNT_MAX < 1 << (SPLIT_DEPTH_MAX - 1),
               "a batch can be encoded and split");

struct batch {
    struct forward_delivery *delivery;
    struct forward_source *source;
    struct forward_rows rows;
    size_t taken_count; /* rows, with those that were rejected beforehand */
    size_t size;        /* about that of a receiver's record */
    uint64_t end;       /* the position after it */
    uint64_t sent_count;
    struct forward_rejects rejects;
    struct series_builder builder;
    struct qres_buffer bytes; /* of the request */
    struct fault fault;
};

struct row_range {
    size_t first;
    size_t count;
};

/* ---- requests ----------------------------------------------------------- */

static enum forward_outcome count_answer(struct forward_delivery *delivery) {
    delivery->report.sent_size += delivery->answer.sent_size;
    if (delivery->answer.outcome == OUTCOME_ACCEPTED) {
        delivery->report.contact_s = wall_clock_s();
    }
    return delivery->answer.outcome;
}

static enum forward_outcome exchange(struct forward_delivery *delivery,
                                     struct forward_request request) {
    (void)snprintf(request.site, sizeof request.site, "%s",
                   delivery->config->site);
    request.session = delivery->session;
    request.number = delivery->request_count++;
    delivery->answer = (struct forward_answer){.outcome = OUTCOME_FAILED};
    delivery->transport->exchange(delivery->link, &request, &delivery->answer);
    return count_answer(delivery);
}

static enum forward_outcome write_lines(struct forward_delivery *delivery,
                                        struct qres_cell lines) {
    delivery->answer = (struct forward_answer){.outcome = OUTCOME_FAILED};
    delivery->transport->write(delivery->link, lines, &delivery->answer);
    return count_answer(delivery);
}

bool forward_delivery_greet(struct forward_delivery *delivery) {
    if (delivery->is_greeted) {
        return true;
    }
    delivery->is_to_recorder = true;
    delivery->receiver_site[0] = '\0';
    if (delivery->transport->write != NULL) {
        enum forward_outcome outcome = write_lines(delivery, qres_cell_of(""));

        if (outcome != OUTCOME_ACCEPTED && outcome != OUTCOME_REJECTED) {
            return false;
        }
        delivery->is_to_recorder = delivery->answer.is_from_recorder;
    }
    if (delivery->is_to_recorder) {
        if (exchange(delivery, (struct forward_request){.epoch = 0}) !=
            OUTCOME_ACCEPTED) {
            return false;
        }
        (void)snprintf(delivery->receiver_site, FORWARD_SITE_SIZE, "%.*s",
                       FORWARD_SITE_SIZE - 1, delivery->answer.text);
    }
    delivery->is_greeted = true;
    return true;
}

/* ---- choosing the rows -------------------------------------------------- */

/* On a gateway, a `site` tag is a device's own and may have any value. */
static bool is_relay(struct batch *batch) {
    struct forward_delivery *delivery = batch->delivery;

    if (!delivery->is_relay && !delivery->knows_relay) {
        struct forward_receipts receipts = {0};

        delivery->knows_relay =
            forward_receipts_load(&receipts, delivery->config->state,
                                  &batch->fault) == QRES_OK;
        delivery->is_relay = receipts.list.size != 0;
        forward_receipts_free(&receipts);
    }
    return delivery->is_relay;
}

static bool is_looping(struct batch *batch, struct qres_cell key) {
    const struct forward_delivery *delivery = batch->delivery;

    return forward_site_count(key, delivery->config->site) > 1 ||
           (forward_site_count(key, delivery->receiver_site) != 0 &&
            is_relay(batch));
}

static int build_row(struct batch *batch, size_t index, struct series_row *row,
                     struct fault *fault) {
    return forward_rows_tagged(&batch->rows, index,
                               batch->delivery->config->site, &batch->builder,
                               row, fault);
}

static size_t estimate_size(const struct series_row *row) {
    size_t size = row->key.size + 12;

    for (size_t i = 0; i < row->field_count; i++) {
        const struct series_value *value = &row->fields[i].value;

        size += 9 + (value->type == SERIES_STRING ? value->text.size : 0);
    }
    return size;
}

/* Removes the last row again if it is empty or cannot be sent. */
static void check_last_row(struct batch *batch) {
    struct row_set *set = &batch->rows.set;
    size_t index = row_set_count(set) - 1;
    const struct set_row *last = &row_set_rows(set)[index];
    struct qres_cell measurement = batch->source->measurement;
    struct fault fault = {0};
    struct series_row row;

    if (last->value_count == 0) {
        set->rows.size -= sizeof *last;
        return;
    }
    batch->bytes.size = 0;
    if (build_row(batch, index, &row, &fault) == QRES_OK) {
        if (is_looping(batch, name_table_at(&set->keys, last->key))) {
            (void)fault_set(
                &fault, QRES_E_DATA,
                "forwarding loop: the rows have already passed through the "
                "target; remove one of the forward settings");
        } else if (!batch->delivery->is_to_recorder) {
            (void)forward_line_put(measurement, &row, &batch->bytes, &fault);
        }
    }
    batch->size += estimate_size(&row);
    if (fault.result == QRES_E_MEMORY) {
        batch->fault = fault;
    } else if (fault.result != QRES_OK) {
        forward_rejects_add(&batch->rejects, measurement, &row, fault.reason);
        set->rows.size -= sizeof *last;
    }
}

/* Joins the pieces of a row of the window. Returns the index of the next. */
static size_t copy_row(struct batch *batch, size_t index) {
    const struct forward_rows *from = &batch->source->window->rows;
    const struct set_row *rows = row_set_rows(&from->set);
    const struct series_row head = row_set_head(&from->set, &rows[index]);
    int result = row_set_add(&batch->rows.set, &head);

    for (; index < row_set_count(&from->set) &&
           rows[index].revision == head.revision;
         index++) {
        for (uint32_t i = 0; i < rows[index].value_count && result == QRES_OK;
             i++) {
            const struct set_value *stored =
                &row_set_values(&from->set)[rows[index].first_value + i];
            const struct series_value value = row_set_value(&from->set, stored);

            result = forward_rows_add_value(
                &batch->rows, name_table_at(&from->fields, stored->field),
                &value);
        }
    }
    if (fault_code(&batch->fault, result) == QRES_OK) {
        check_last_row(batch);
    }
    return index;
}

static int compare_keys(const void *left, const void *right) {
    const struct set_row *a = left;
    const struct set_row *b = right;

    return a->key != b->key
               ? (a->key > b->key) - (a->key < b->key)
               : (a->revision > b->revision) - (a->revision < b->revision);
}

/*
 * Rows of one device compress well together, and are often rejected together.
 */
static void take_rows(struct batch *batch, size_t count_max) {
    struct forward_source *source = batch->source;
    const struct set_row *rows = row_set_rows(&source->window->rows.set);
    size_t count = row_set_count(&source->window->rows.set);
    size_t at;

    while (source->next < count &&
           rows[source->next].revision < source->mark->position) {
        source->next++;
    }
    for (at = source->next;
         at < count && batch->taken_count < count_max &&
         batch->size < BATCH_SIZE_MAX && batch->fault.result == QRES_OK;
         batch->taken_count++) {
        at = copy_row(batch, at);
    }
    batch->end = at < count ? rows[at].revision : source->window->end;
    if (row_set_count(&batch->rows.set) != 0) {
        qsort(batch->rows.set.rows.data, row_set_count(&batch->rows.set),
              sizeof *rows, compare_keys);
    }
}

/* ---- sending ------------------------------------------------------------ */

static void reject_rows(struct batch *batch, struct row_range range) {
    for (size_t i = range.first; i < range.first + range.count; i++) {
        struct series_row row;

        if (build_row(batch, i, &row, &batch->fault) == QRES_OK) {
            forward_rejects_add(&batch->rejects, batch->source->measurement,
                                &row, batch->delivery->answer.text);
        }
    }
}

static enum forward_outcome send_range(struct batch *batch,
                                       struct row_range range) {
    batch->bytes.size = 0;
    for (size_t i = range.first; i < range.first + range.count; i++) {
        struct series_row row;

        if (build_row(batch, i, &row, &batch->fault) != QRES_OK ||
            forward_line_put(batch->source->measurement, &row, &batch->bytes,
                             &batch->fault) != QRES_OK) {
            return OUTCOME_FAILED;
        }
    }
    return write_lines(batch->delivery, qres_buffer_view(&batch->bytes));
}

/* A database does not tell which lines it rejected, so they are bisected. */
static enum forward_outcome send_to_database(struct batch *batch) {
    struct row_range ranges[SPLIT_DEPTH_MAX] = {
        {0, row_set_count(&batch->rows.set)}};

    for (size_t depth = 1; depth != 0;) {
        const struct row_range range = ranges[--depth];
        enum forward_outcome outcome = send_range(batch, range);
        size_t half = range.count / 2;

        if (outcome == OUTCOME_ACCEPTED) {
            batch->sent_count += range.count;
        } else if (outcome != OUTCOME_REJECTED) {
            return outcome;
        } else if (half == 0 ||
                   batch->delivery->answer.rejected_count == range.count) {
            reject_rows(batch, range);
        } else {
            ranges[depth++] =
                (struct row_range){range.first + half, range.count - half};
            ranges[depth++] = (struct row_range){range.first, half};
        }
    }
    /* A recorder has replaced the database. */
    batch->delivery->is_greeted = !batch->delivery->answer.is_from_recorder;
    return OUTCOME_ACCEPTED;
}

static int encode_rows(struct batch *batch) {
    static const struct forward_receipt receipt;
    struct forward_record record = {.payload = {0}};
    struct fault ignored = {0};
    int result = forward_rows_record(
        &batch->rows, batch->delivery->config->site,
        (struct qres_cell){receipt.bytes, sizeof receipt}, &record, &ignored);

    qres_buffer_free(&record.payload);
    batch->bytes.size = 0;
    return result == QRES_OK ? forward_batch_encode(&batch->rows, &batch->bytes)
                             : result;
}

/* The receiver already had the start of the batch, and stored none of it. */
static void skip_to(struct batch *batch, uint64_t position) {
    const struct queue_mark *mark = batch->source->mark;
    uint64_t end = mark->limit != 0 ? mark->limit : mark->end;

    if (position <= mark->position) {
        (void)fault_set(
            &batch->fault, QRES_E_DATA,
            "the receiver confirmed an invalid position; report this bug");
    }
    batch->end = position < end ? position : end;
}

static enum forward_outcome send_to_recorder(struct batch *batch) {
    struct forward_delivery *delivery = batch->delivery;
    const struct queue_mark *mark = batch->source->mark;
    int result = encode_rows(batch);
    enum forward_outcome outcome;

    if (result == QRES_E_LIMIT) {
        forward_answer_set(&delivery->answer, OUTCOME_TOO_LARGE,
                           "the row has too many fields for a batch");
        return OUTCOME_TOO_LARGE;
    }
    if (fault_code(&batch->fault, result) != QRES_OK) {
        return OUTCOME_FAILED;
    }
    outcome = exchange(delivery, (struct forward_request){
                                     .epoch = mark->epoch,
                                     .first = mark->position,
                                     .end = batch->end,
                                     .measurement = batch->source->measurement,
                                     .rows = qres_buffer_view(&batch->bytes)});
    if (outcome == OUTCOME_ACCEPTED &&
        delivery->answer.position != batch->end) {
        skip_to(batch, delivery->answer.position);
    }
    for (size_t i = 0; i < row_set_count(&batch->rows.set); i++) {
        batch->sent_count +=
            outcome == OUTCOME_ACCEPTED &&
            row_set_rows(&batch->rows.set)[i].revision < batch->end;
    }
    return outcome;
}

static void adapt_size(struct forward_delivery *delivery,
                       enum forward_outcome outcome, size_t count) {
    if (outcome == OUTCOME_TOO_LARGE || outcome == OUTCOME_TIMEOUT) {
        delivery->row_count_max = (count + 1) / 2;
        /*
         * A timeout is rarely caused by the size, so the limit recovers sooner.
         */
        delivery->growth_delay = outcome == OUTCOME_TIMEOUT
                                     ? GROWTH_SUCCESSES / 4
                                     : GROWTH_SUCCESSES;
    } else if (outcome == OUTCOME_ACCEPTED && delivery->growth_delay != 0) {
        delivery->growth_delay--;
    } else if (outcome == OUTCOME_ACCEPTED) {
        delivery->row_count_max = delivery->row_count_max < ROW_COUNT_MAX / 2
                                      ? 2 * delivery->row_count_max
                                      : 0;
    }
}

static enum forward_outcome send_batch(struct batch *batch) {
    size_t count = row_set_count(&batch->rows.set);
    enum forward_outcome outcome;

    if (count == 0 || batch->fault.result != QRES_OK) {
        return OUTCOME_ACCEPTED;
    }
    outcome = batch->delivery->is_to_recorder ? send_to_recorder(batch)
                                              : send_to_database(batch);
    adapt_size(batch->delivery, outcome, batch->taken_count);
    if (outcome == OUTCOME_REJECTED ||
        (outcome == OUTCOME_TOO_LARGE && count == 1)) {
        reject_rows(batch, (struct row_range){0, count});
        return OUTCOME_ACCEPTED;
    }
    return outcome;
}

bool forward_delivery_send(struct forward_delivery *delivery,
                           struct forward_source *source) {
    struct batch batch = {.delivery = delivery, .source = source};
    enum forward_outcome outcome;

    QRES_ASSERT(delivery->is_greeted && source->mark->epoch != 0);
    take_rows(&batch, delivery->row_count_max != 0 ? delivery->row_count_max
                                                   : ROW_COUNT_MAX);
    outcome = send_batch(&batch);
    if (outcome == OUTCOME_ACCEPTED && batch.fault.result == QRES_OK &&
        forward_rejects_save(&batch.rejects, delivery->config,
                             &delivery->report, &batch.fault) == QRES_OK) {
        source->mark->position = batch.end;
        delivery->report.sent += batch.sent_count;
    }
    if (batch.fault.result != QRES_OK) {
        outcome = OUTCOME_FAILED;
        forward_answer_set(&delivery->answer, outcome, "%s",
                           batch.fault.reason);
    }
    forward_rows_free(&batch.rows);
    qres_buffer_free(&batch.rejects.text);
    qres_buffer_free(&batch.bytes);
    series_builder_free(&batch.builder);
    return outcome == OUTCOME_ACCEPTED || outcome == OUTCOME_TOO_LARGE;
}
