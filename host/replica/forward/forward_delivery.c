/*
 * forward_delivery.c: sends the rows of a window, batch by batch.
 *
 * Module: replica/forward. Spec: spec/forwarding.md 1.2, 2 and 4.
 */
#include "replica_forward_private.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <sys/stat.h>

#include "file_wal.h"
#include "server_url.h"
#include "wall_clock.h"

#define ROW_COUNT_MAX    5000 /* the batch size that InfluxDB recommends */
#define GROWTH_SUCCESSES 16   /* after which a lowered limit is doubled */
#define SPLIT_DEPTH_MAX  48   /* 16 levels of rows, and 32 of columns */
#define SAMPLE_COUNT     8 /* rows that test a target which refused a batch */
/* Leaves room for the names and the last row in a receiver's record. */
#define BATCH_SIZE_MAX (SHARED_LOG_PAYLOAD_MAX - 8192)

_Static_assert(ROW_COUNT_MAX <= FORWARD_BATCH_ROWS_MAX &&
                   ROW_COUNT_MAX < 1 << 15,
               "a batch can be encoded and split");

/*
 * The rejected rows of one batch, as line protocol. Reasons are comments, so
 * the file can be posted as it is. The caller zeroes it and sets the first two.
 */
struct forward_rejects {
    enum forward_kind kind;
    struct qres_cell measurement;
    struct qres_buffer text;
    uint64_t count;                      /* rows of which nothing was sent */
    uint64_t omitted_count;              /* values */
    char reason[FORWARD_PROBLEM_SIZE];   /* of the last line */
    char omission[FORWARD_PROBLEM_SIZE]; /* the last omitted field, and why */
    bool lacks_memory;
};

struct batch {
    struct forward_delivery *delivery;
    struct forward_source *source;
    struct forward_rows rows; /* borrows the window's field names */
    size_t taken_count; /* rows, with those that were rejected beforehand */
    size_t size;        /* about that of a receiver's record */
    uint64_t end;       /* the position after it */
    uint64_t sent_count;
    struct forward_rejects rejects;
    struct series_builder builder;
    struct qres_buffer bytes; /* of the request */
    struct fault fault;

    /* For a database. */
    struct qres_buffer held; /* lines for forward_types_hold() */
    ARRAY(uint8_t) fates;    /* enum value_fate, for each value of `rows` */
    ARRAY(struct series_field) fields; /* of one line */
    bool has_refusal;
};

enum value_fate { VALUE_PENDING, VALUE_ACCEPTED, VALUE_REFUSED };

/* Some columns of some rows. A column is a field with one type. */
struct batch_part {
    size_t first;
    size_t count;
    uint32_t first_column;
    uint32_t last_column;
    size_t line_count; /* when it was last written */
};

/* ---- rejected rows ------------------------------------------------------ */

/* Then it replaces FILE.old. Each fits the default max-body of a recorder. */
#define REJECTS_SIZE_MAX ((uint64_t)15 << 20)

/* InfluxDB looks for the end of a string or an escape even in a comment. */
static void put_comment(struct forward_rejects *rejects, const char *text) {
    char line[2 * FORWARD_PROBLEM_SIZE];

    (void)snprintf(line, sizeof line, "# %s\n", text);
    for (const char *at = line; *at != '\0'; at++) {
        rejects->lacks_memory |=
            qres_buffer_put(&rejects->text, *at == '"' ? "'" : at,
                            *at != '\\') != QRES_OK;
    }
}

/*
 * Sets a row or some of its fields aside; the caller counts them. A row that
 * line protocol cannot express is only named in a comment.
 */
static void forward_rejects_add(struct forward_rejects *rejects,
                                const struct series_row *row,
                                const char *reason) {
    struct fault fault = {0};

    if (strcmp(rejects->reason, reason) != 0) {
        (void)snprintf(rejects->reason, sizeof rejects->reason, "%s", reason);
        put_comment(rejects, rejects->reason);
    }
    if (forward_line_put_for(rejects->kind, rejects->measurement, row,
                             &rejects->text, &fault) != QRES_OK) {
        char name[FORWARD_TEXT_SIZE];
        char key[FORWARD_TEXT_SIZE];
        char text[2 * FORWARD_TEXT_SIZE + 64];

        forward_copy_text(rejects->measurement, name);
        forward_copy_text(row->key, key);
        (void)snprintf(text, sizeof text, "only in the archive: %s,%s %" PRId64,
                       name, key, row->time_ns);
        put_comment(rejects, text);
    }
}

/* Describes why a value of this field was left out; the caller counts it. */
static void forward_rejects_explain(struct forward_rejects *rejects,
                                    struct qres_cell field,
                                    const char *reason) {
    char stream[FORWARD_TEXT_SIZE];
    char name[FORWARD_TEXT_SIZE];

    forward_copy_text(rejects->measurement, stream);
    forward_copy_text(field, name);
    (void)snprintf(rejects->omission, sizeof rejects->omission,
                   "field %.40s of %.40s: %.220s", name, stream, reason);
}

static int append_rejects(const char *path, struct qres_cell text,
                          struct fault *fault) {
    struct stat facts = {0};

    if (stat(path, &facts) != 0 && errno != ENOENT) {
        return fault_system(fault, "cannot open " FORWARD_REJECTED_FILE);
    }
    if (facts.st_size != 0 &&
        (uint64_t)facts.st_size + text.size > REJECTS_SIZE_MAX) {
        RETURN_IF_ERROR(
            state_file_rename(path, STATE_PATH("%s.old", path), fault));
        facts.st_size = 0;
    }
    return state_file_write(path, (uint64_t)facts.st_size, text, fault);
}

/* Durably appends them to the target's file, and counts them in `report`. */
static int forward_rejects_save(const struct forward_rejects *rejects,
                                const struct forward_config *config,
                                struct forward_report *report,
                                struct fault *fault) {
    const char *path =
        FORWARD_PATH(config->state, config->target->options[FORWARD_URL],
                     FORWARD_REJECTED_FILE);

    if (rejects->lacks_memory) {
        return fault_code(fault, QRES_E_MEMORY);
    }
    if (rejects->text.size != 0) {
        RETURN_IF_ERROR(
            append_rejects(path, qres_buffer_view(&rejects->text), fault));
    }
    if (rejects->count != 0) {
        report->rejected += rejects->count;
        memcpy(report->rejection, rejects->reason, sizeof report->rejection);
    }
    if (rejects->omitted_count != 0) {
        report->omitted += rejects->omitted_count;
        memcpy(report->omission, rejects->omission, sizeof report->omission);
    }
    return QRES_OK;
}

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
    if (delivery->answer.kind != FORWARD_TO_UNKNOWN) {
        delivery->detected = delivery->answer.kind;
    }
    return count_answer(delivery);
}

/* A recorder gets batches whatever the setting is, as they lose nothing. */
static enum forward_kind choose_kind(const struct forward_delivery *delivery) {
    enum forward_kind setting = forward_target_kind(delivery->config->target);

    if (delivery->transport->write == NULL ||
        delivery->detected == FORWARD_TO_QRESD) {
        return FORWARD_TO_QRESD;
    }
    if (setting != FORWARD_TO_UNKNOWN) {
        return setting;
    }
    return delivery->detected != FORWARD_TO_UNKNOWN ? delivery->detected
                                                    : FORWARD_TO_GENERIC;
}

static bool is_to_recorder(const struct forward_delivery *delivery) {
    return delivery->report.kind == FORWARD_TO_QRESD;
}

/* The rows can wait, so credentials never go to the internet in clear text. */
static bool may_log_in(struct forward_delivery *delivery) {
    const struct clear_login login =
        forward_target_login(delivery->config->target);
    struct fault fault = {0};

    if (clear_login_resolve(&login, &fault) != QRES_OK) {
        forward_answer_set(&delivery->answer, OUTCOME_FAILED, "%s",
                           fault.reason);
    }
    return fault.result == QRES_OK;
}

bool forward_delivery_greet(struct forward_delivery *delivery) {
    if (delivery->is_greeted) {
        return true;
    }
    if (!may_log_in(delivery)) {
        return false;
    }
    delivery->receiver_site[0] = '\0';
    delivery->keeps_readings = false;
    if (delivery->transport->write != NULL) {
        enum forward_outcome outcome = write_lines(delivery, qres_cell_of(""));

        if (outcome != OUTCOME_ACCEPTED && outcome != OUTCOME_REJECTED) {
            return false;
        }
        /* A proxy may have refused the empty body in place of the server. */
        if (outcome == OUTCOME_ACCEPTED ||
            delivery->detected == FORWARD_TO_QRESD) {
            delivery->detected = delivery->answer.kind;
        }
    }
    delivery->report.kind = choose_kind(delivery);
    if (is_to_recorder(delivery)) {
        if (exchange(delivery, (struct forward_request){.epoch = 0}) !=
            OUTCOME_ACCEPTED) {
            return false;
        }
        (void)snprintf(delivery->receiver_site, FORWARD_SITE_SIZE, "%.*s",
                       FORWARD_SITE_SIZE - 1, delivery->answer.text);
        delivery->keeps_readings =
            delivery->answer.position >= FORWARD_KEEPS_READINGS;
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

static const char *describe_conflict(enum field_class chosen) {
    if (chosen == FIELD_NUMBER) {
        return "field type conflict: the field usually has numbers";
    }
    return chosen == FIELD_BOOLEAN
               ? "field type conflict: the field usually has Booleans"
               : "field type conflict: the field usually has text";
}

enum value_verdict {
    VERDICT_SEND,
    VERDICT_HOLD,
    VERDICT_SET_ASIDE,
    VERDICT_OMIT,
    VERDICT_COUNT
};

/* `row` has only this value. A held one gets the site when it is released. */
static enum value_verdict screen_value(struct batch *batch,
                                       struct series_row row,
                                       struct qres_cell untagged_key) {
    struct forward_delivery *delivery = batch->delivery;
    struct qres_cell measurement = batch->source->measurement;
    const struct series_field *field = row.fields;
    const char *reason = forward_line_obstacle(delivery->report.kind, field);
    enum field_class class = forward_types_class(&field->value);
    enum field_class chosen;
    struct fault fault = {0};

    if (reason != NULL) {
        forward_rejects_explain(&batch->rejects, field->name, reason);
        return VERDICT_OMIT;
    }
    chosen = forward_types_find(&delivery->types, measurement, field->name);
    if (chosen == class ||
        (class == FIELD_NUMBER &&
         (chosen == FIELD_UNDECIDED ||
          delivery->report.kind == FORWARD_TO_VICTORIAMETRICS))) {
        return VERDICT_SEND;
    }
    if (chosen == FIELD_UNDECIDED) {
        row.key = untagged_key;
        return forward_line_put(measurement, &row, &batch->held, &fault) ==
                       QRES_OK
                   ? VERDICT_HOLD
                   : VERDICT_SEND;
    }
    reason = describe_conflict(chosen);
    forward_rejects_explain(&batch->rejects, field->name, reason);
    forward_rejects_add(&batch->rejects, &row, reason);
    return VERDICT_SET_ASIDE;
}

/* Removes the values that a database does not get from the last row. */
static void screen_last_row(struct batch *batch, struct series_row row) {
    const struct row_set *set = &batch->rows.set;
    struct set_row *last = &set->rows.items[set->rows.count - 1];
    struct packed_value *values = &set->values.items[last->first_value];
    uint32_t counts[VERDICT_COUNT] = {0};

    for (uint32_t i = 0; i < last->value_count; i++) {
        const struct series_field field =
            forward_rows_field(&batch->rows, &values[i]);

        row.fields = &field;
        row.field_count = 1;
        values[counts[VERDICT_SEND]] = values[i];
        counts[screen_value(batch, row,
                            name_table_at(&set->keys, last->key))]++;
    }
    last->value_count = counts[VERDICT_SEND];
    batch->rejects.omitted_count +=
        counts[VERDICT_OMIT] + counts[VERDICT_SET_ASIDE];
    batch->rejects.count += counts[VERDICT_SEND] + counts[VERDICT_HOLD] == 0 &&
                            counts[VERDICT_SET_ASIDE] != 0 &&
                            !batch->source->is_held;
}

/* Removes the last row again if it is empty or cannot be sent. */
static void check_last_row(struct batch *batch) {
    struct row_set *set = &batch->rows.set;
    size_t index = set->rows.count - 1;
    const struct set_row *last = &set->rows.items[index];
    struct qres_cell measurement = batch->source->measurement;
    struct fault fault = {0};
    struct series_row row;

    if (last->value_count == 0) {
        set->rows.count--;
        return;
    }
    if (build_row(batch, index, &row, &fault) == QRES_OK) {
        if (is_looping(batch, name_table_at(&set->keys, last->key))) {
            (void)fault_set(
                &fault, QRES_E_DATA,
                "forwarding loop: the rows have already passed through the "
                "target; remove one of the forward settings");
        } else if (!is_to_recorder(batch->delivery) &&
                   forward_line_check(batch->rejects.kind, measurement, row.key,
                                      &fault) == QRES_OK) {
            screen_last_row(batch, row);
        }
    }
    batch->size += estimate_size(&row);
    if (fault.result == QRES_E_MEMORY) {
        batch->fault = fault;
    } else if (fault.result != QRES_OK) {
        forward_rejects_add(&batch->rejects, &row, fault.reason);
        batch->rejects.count++;
        set->rows.count--;
    } else if (last->value_count == 0) {
        set->rows.count--;
    }
}

/* Joins the pieces of a row of the window. Returns the index of the next. */
static size_t copy_row(struct batch *batch, size_t index) {
    const struct forward_rows *from = &batch->source->window->rows;
    const struct set_row *rows = from->set.rows.items;
    struct series_row head = row_set_head(&from->set, &rows[index]);
    int result;

    if (series_row_class(&head) == CLASS_UNTAGGED_POINT &&
        is_to_recorder(batch->delivery)) {
        head.key = qres_cell_of(FORWARD_POINT_KEY);
    }
    result = row_set_add(&batch->rows.set, &head);
    for (;
         index < from->set.rows.count && rows[index].revision == head.revision;
         index++) {
        for (uint32_t i = 0; i < rows[index].value_count && result == QRES_OK;
             i++) {
            const struct packed_value *stored =
                &from->set.values.items[rows[index].first_value + i];
            const struct series_value value = row_set_value(&from->set, stored);

            result = row_set_add_value(&batch->rows.set, stored->field, &value);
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
    const struct set_row *rows = source->window->rows.set.rows.items;
    size_t count = source->window->rows.set.rows.count;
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
    ARRAY_SORT(&batch->rows.set.rows, compare_keys);
}

/* ---- sending to a database ---------------------------------------------- */

/*
 * Puts the pending values of a row that are in the part into `batch->fields`,
 * and gives them their fate. Widens `found` to their columns.
 */
static void select_values(struct batch *batch, const struct batch_part *part,
                          size_t index, enum value_fate fate,
                          struct batch_part *found) {
    const struct set_row *row = &batch->rows.set.rows.items[index];

    batch->fields.count = 0;
    for (size_t i = row->first_value; i < row->first_value + row->value_count;
         i++) {
        const struct packed_value *value = &batch->rows.set.values.items[i];
        uint32_t column = value->field * SERIES_TYPE_COUNT + value->type;

        if (batch->fates.items[i] != VALUE_PENDING ||
            column < part->first_column || column > part->last_column) {
            continue;
        }
        batch->fates.items[i] = (uint8_t)fate;
        batch->fields.items[batch->fields.count++] =
            forward_rows_field(&batch->rows, value);
        found->first_column =
            column < found->first_column ? column : found->first_column;
        found->last_column =
            column > found->last_column ? column : found->last_column;
    }
}

/*
 * Writes a part as a request if its values stay pending, and sets it aside if
 * they are refused. Narrows it to the columns that it has.
 */
static void visit_part(struct batch *batch, struct batch_part *part,
                       enum value_fate fate) {
    const char *reason = batch->delivery->answer.text;
    struct batch_part found = {part->first, part->count, UINT32_MAX, 0, 0};
    struct series_row row = {0};
    uint32_t key = NAME_NONE; /* that `row` has, with its site */

    for (size_t i = part->first;
         i < part->first + part->count && batch->fault.result == QRES_OK; i++) {
        const struct set_row *stored = &batch->rows.set.rows.items[i];

        select_values(batch, part, i, fate, &found);
        if (batch->fields.count == 0 || fate == VALUE_ACCEPTED ||
            (stored->key != key &&
             build_row(batch, i, &row, &batch->fault) != QRES_OK)) {
            continue;
        }
        key = stored->key;
        row.time_ns = stored->time_ns;
        row.fields = batch->fields.items;
        row.field_count = batch->fields.count;
        found.line_count++;
        if (fate == VALUE_REFUSED) {
            forward_rejects_add(&batch->rejects, &row, reason);
            forward_rejects_explain(&batch->rejects, row.fields[0].name,
                                    reason);
            batch->has_refusal = true;
        } else {
            (void)forward_line_put_for(batch->rejects.kind,
                                       batch->source->measurement, &row,
                                       &batch->bytes, &batch->fault);
        }
    }
    *part = found;
}

static enum forward_outcome send_part(struct batch *batch,
                                      struct batch_part *part) {
    enum forward_outcome outcome;

    batch->bytes.size = 0;
    visit_part(batch, part, VALUE_PENDING);
    if (batch->fault.result != QRES_OK || part->line_count == 0) {
        return batch->fault.result != QRES_OK ? OUTCOME_FAILED
                                              : OUTCOME_ACCEPTED;
    }
    outcome = write_lines(batch->delivery, qres_buffer_view(&batch->bytes));
    if (outcome == OUTCOME_ACCEPTED) {
        visit_part(batch, part, VALUE_ACCEPTED);
    }
    return outcome;
}

/*
 * Status 400 from a target that has accepted nothing, not even an empty body,
 * may be about the URL. One accepted row shows that it is not. The last row
 * goes first, and the others differ from one attempt to the next.
 */
static bool send_samples(struct batch *batch) {
    struct forward_delivery *delivery = batch->delivery;
    size_t count = batch->rows.set.rows.count;
    size_t sample_count = count < SAMPLE_COUNT ? count : SAMPLE_COUNT;

    for (size_t i = 0;
         i < sample_count && count > 1 && delivery->answer.may_blame_rows;
         i++) {
        size_t back = i * count / sample_count + (i != 0) *
                                                     delivery->report.failures %
                                                     (count / sample_count);
        struct batch_part part = {count - 1 - back, 1, 0, UINT32_MAX, 0};

        if (send_part(batch, &part) == OUTCOME_ACCEPTED) {
            return true;
        }
    }
    return false;
}

/*
 * Returns false if all of the part is refused. Rows are kept in one piece until
 * one refusal is traced to its field, which then usually concerns many of them.
 */
static bool split_part(const struct batch *batch, struct batch_part *part,
                       struct batch_part *first) {
    const struct forward_answer *answer = &batch->delivery->answer;
    bool are_all_refused =
        part->line_count == 1 || answer->rejected_count == part->line_count;

    *first = *part;
    if (answer->blames_field && part->first_column != part->last_column &&
        (are_all_refused || batch->has_refusal)) {
        first->last_column -= (part->last_column - part->first_column + 1) / 2;
        part->first_column = first->last_column + 1;
        return true;
    }
    if (!are_all_refused) {
        first->count /= 2;
        part->first += first->count;
        part->count -= first->count;
    }
    return !are_all_refused;
}

static void count_fates(struct batch *batch) {
    for (size_t i = 0; i < batch->rows.set.rows.count; i++) {
        const struct set_row *row = &batch->rows.set.rows.items[i];
        uint32_t refused = 0;

        for (uint32_t k = 0; k < row->value_count; k++) {
            refused +=
                batch->fates.items[row->first_value + k] == VALUE_REFUSED;
        }
        if (refused == row->value_count && !batch->source->is_held) {
            batch->rejects.count++;
        } else {
            batch->rejects.omitted_count += refused;
            batch->sent_count += !batch->source->is_held;
        }
    }
}

/* A database does not tell all that it refused, so the batch is bisected. */
static enum forward_outcome send_to_database(struct batch *batch) {
    struct forward_delivery *delivery = batch->delivery;
    const struct row_set *set = &batch->rows.set;
    size_t value_count = set->values.count;
    struct batch_part parts[SPLIT_DEPTH_MAX + 1] = {
        {0, set->rows.count, 0, UINT32_MAX, 0}};

    if (ARRAY_PAD(&batch->fates, value_count) != QRES_OK ||
        ARRAY_RESERVE(&batch->fields, value_count) != QRES_OK) {
        (void)fault_memory(&batch->fault);
        return OUTCOME_FAILED;
    }
    for (size_t depth = 1; depth != 0;) {
        struct batch_part *part = &parts[depth - 1];
        enum forward_outcome outcome = send_part(batch, part);

        if (outcome == OUTCOME_ACCEPTED) {
            depth--;
        } else if (outcome != OUTCOME_REJECTED) {
            if (batch->fault.result != QRES_OK || !send_samples(batch)) {
                return outcome;
            }
        } else if (split_part(batch, part, &parts[depth])) {
            depth++;
        } else {
            visit_part(batch, part, VALUE_REFUSED);
            depth--;
        }
    }
    count_fates(batch);
    /* Another kind of server may have replaced it. */
    delivery->is_greeted = choose_kind(delivery) == delivery->report.kind;
    return OUTCOME_ACCEPTED;
}

/* ---- sending to a recorder ---------------------------------------------- */

static int encode_rows(struct batch *batch) {
    batch->bytes.size = 0;
    return forward_rows_fit(&batch->rows, batch->delivery->config->site)
               ? forward_batch_encode(&batch->rows, &batch->bytes)
               : QRES_E_LIMIT;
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
    for (size_t i = 0; i < batch->rows.set.rows.count; i++) {
        batch->sent_count +=
            outcome == OUTCOME_ACCEPTED &&
            batch->rows.set.rows.items[i].revision < batch->end;
    }
    return outcome;
}

/* ---- a batch ------------------------------------------------------------ */

static void reject_rows(struct batch *batch) {
    for (size_t i = 0; i < batch->rows.set.rows.count; i++) {
        struct series_row row;

        if (build_row(batch, i, &row, &batch->fault) == QRES_OK) {
            forward_rejects_add(&batch->rejects, &row,
                                batch->delivery->answer.text);
            batch->rejects.count++;
        }
    }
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
    size_t count = batch->rows.set.rows.count;
    enum forward_outcome outcome;

    if (count == 0 || batch->fault.result != QRES_OK) {
        return OUTCOME_ACCEPTED;
    }
    outcome = is_to_recorder(batch->delivery) ? send_to_recorder(batch)
                                              : send_to_database(batch);
    adapt_size(batch->delivery, outcome, batch->taken_count);
    if (outcome == OUTCOME_REJECTED ||
        (outcome == OUTCOME_TOO_LARGE && count == 1)) {
        reject_rows(batch);
        return OUTCOME_ACCEPTED;
    }
    return outcome;
}

static struct batch make_batch(struct forward_delivery *delivery,
                               struct forward_source *source) {
    return (struct batch){.delivery = delivery,
                          .source = source,
                          .rows.fields = source->window->rows.fields,
                          .rejects = {.kind = delivery->report.kind,
                                      .measurement = source->measurement}};
}

static void free_batch(struct batch *batch) {
    row_set_free(&batch->rows.set);
    qres_buffer_free(&batch->rejects.text);
    qres_buffer_free(&batch->bytes);
    qres_buffer_free(&batch->held);
    ARRAY_FREE(&batch->fates);
    ARRAY_FREE(&batch->fields);
    series_builder_free(&batch->builder);
}

/*
 * As send_samples(), if the whole batch is refused. The row is not recorded as
 * sent, so the target will get it again.
 */
static bool send_later_sample(const struct batch *refused) {
    const struct row_set *set = &refused->source->window->rows.set;
    struct queue_mark mark = {
        .position = set->rows.items[set->rows.count - 1].revision};
    struct forward_source source = *refused->source;
    struct batch batch = make_batch(refused->delivery, &source);
    bool is_accepted;

    if (mark.position < refused->end) {
        return false;
    }
    source.mark = &mark;
    take_rows(&batch, 1);
    is_accepted = batch.rows.set.rows.count != 0 &&
                  send_to_database(&batch) == OUTCOME_ACCEPTED &&
                  batch.sent_count != 0;
    free_batch(&batch);
    return is_accepted;
}

static void commit_batch(struct batch *batch) {
    struct forward_delivery *delivery = batch->delivery;

    if (forward_rejects_save(&batch->rejects, delivery->config,
                             &delivery->report, &batch->fault) == QRES_OK &&
        fault_code(&batch->fault,
                   forward_types_hold(&delivery->types,
                                      qres_buffer_view(&batch->held))) ==
            QRES_OK) {
        batch->source->mark->position = batch->end;
        delivery->report.sent += batch->sent_count;
        delivery->has_set_aside |= batch->rejects.text.size != 0;
    }
}

bool forward_delivery_send(struct forward_delivery *delivery,
                           struct forward_source *source) {
    struct batch batch = make_batch(delivery, source);
    enum forward_outcome outcome;
    bool can_continue;

    QRES_ASSERT(delivery->is_greeted && source->mark->epoch != 0);
    take_rows(&batch, delivery->row_count_max != 0 ? delivery->row_count_max
                                                   : ROW_COUNT_MAX);
    outcome = send_batch(&batch);
    if (outcome == OUTCOME_ACCEPTED && batch.fault.result == QRES_OK) {
        commit_batch(&batch);
    }
    if (batch.fault.result != QRES_OK) {
        forward_answer_set(&delivery->answer, OUTCOME_FAILED, "%s",
                           batch.fault.reason);
        can_continue = false;
    } else if (outcome == OUTCOME_FAILED && !is_to_recorder(delivery) &&
               delivery->answer.may_blame_rows) {
        can_continue = send_later_sample(&batch);
    } else {
        can_continue =
            outcome == OUTCOME_ACCEPTED || outcome == OUTCOME_TOO_LARGE;
    }
    free_batch(&batch);
    return can_continue;
}
