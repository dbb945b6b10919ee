/*
 * forward_types.c: chooses the one type that each field has at a database.
 *
 * Module: replica/forward. Spec: spec/forwarding.md 6.
 */
#include "replica_forward_private.h"

#include <inttypes.h>
#include <stdio.h>

#include "line_protocol.h"
#include "wall_clock.h"

#define TYPES_FILE "types.lp"
#define HELD_FILE  "held.lp"

/* Beyond any of these, held words are not rare: they are the field's values. */
#define HELD_MAX_S     86400
#define HELD_COUNT_MAX 1000              /* of a field */
#define HELD_SIZE_MAX  ((size_t)1 << 20) /* of all */

#define SETTLED_COUNT_MIN 16 /* words that need no wait for numbers */
#define ENTRY_SIZE        128

/* ---- the table ---------------------------------------------------------- */

/* NULL without memory. Valid until the next call. */
static struct field_type *add_field(struct forward_types *types,
                                    struct qres_cell measurement,
                                    struct qres_cell field) {
    struct qres_buffer *name = &types->name;
    uint32_t number;

    name->size = 0;
    if (qres_buffer_put(name, measurement.text, measurement.size) != QRES_OK ||
        qres_buffer_put(name, "", 1) != QRES_OK ||
        qres_buffer_put(name, field.text, field.size) != QRES_OK ||
        ARRAY_PAD(&types->fields, (size_t)types->names.count + 1) != QRES_OK) {
        return NULL;
    }
    number = name_table_add(&types->names, qres_buffer_view(name));
    return number == NAME_NONE ? NULL : &types->fields.items[number];
}

enum field_class forward_types_class(const struct series_value *value) {
    return value->type == SERIES_STRING    ? FIELD_TEXT
           : value->type == SERIES_BOOLEAN ? FIELD_BOOLEAN
                                           : FIELD_NUMBER;
}

enum field_class forward_types_find(struct forward_types *types,
                                    struct qres_cell measurement,
                                    struct qres_cell field) {
    const struct field_type *type = add_field(types, measurement, field);

    return type != NULL ? type->chosen : FIELD_UNDECIDED;
}

void forward_types_free(struct forward_types *types) {
    name_table_free(&types->names);
    ARRAY_FREE(&types->fields);
    qres_buffer_free(&types->name);
    qres_buffer_free(&types->held);
}

/* ---- counting ----------------------------------------------------------- */

/* The values of one field in a window. */
struct tally {
    uint64_t counts[FIELD_CLASS_COUNT];
    bool has_strong_text;
    bool is_present;
};

/*
 * The most frequent class, with a tie for numbers. A database keeps the old
 * type for a while, so giving up a settled one takes twice as many values.
 */
static enum field_class choose(const struct field_type *type, bool is_settled) {
    enum field_class best = FIELD_NUMBER;

    for (enum field_class i = FIELD_BOOLEAN; i < FIELD_CLASS_COUNT; i++) {
        best = type->counts[i] > type->counts[best] ? i : best;
    }
    return type->counts[best] == 0 ||
                   (is_settled && best != FIELD_NUMBER &&
                    type->counts[best] <= 2 * type->counts[type->chosen])
               ? type->chosen
               : best;
}

static void add_tally(struct forward_types *types, struct field_type *type,
                      const struct tally *tally, uint64_t now_ms) {
    enum field_class before = type->chosen;

    for (enum field_class i = FIELD_NUMBER; i < FIELD_CLASS_COUNT; i++) {
        uint64_t count = type->counts[i];

        type->counts[i] += tally->counts[i];
        /* Saving at each power of two keeps the proportions at little cost. */
        types->is_changed |= (type->counts[i] ^ count) > count;
    }
    type->chosen =
        choose(type, before != FIELD_UNDECIDED && now_ms >= type->settled_ms);
    if (before == FIELD_UNDECIDED) {
        type->settled_ms = now_ms + FORWARD_TYPES_WAIT_MS;
    }
    if (type->chosen != FIELD_TEXT || tally->has_strong_text ||
        type->counts[FIELD_TEXT] >= SETTLED_COUNT_MIN) {
        type->settled_ms = 0;
    }
    if (type->chosen != before) {
        types->is_changed = true;
        types->may_release |= type->counts[FIELD_UNDECIDED] != 0;
    }
}

static void count_value(struct tally *tally, enum forward_kind kind,
                        const struct series_field *field) {
    enum field_class class = forward_types_class(&field->value);
    enum word_evidence evidence = WORD_STRONG;

    if (forward_line_obstacle(kind, field) != NULL) {
        return;
    }
    if (class != FIELD_NUMBER) {
        evidence = forward_words_judge(field);
    }
    tally->counts[class] += evidence != WORD_NONE;
    tally->has_strong_text |= class == FIELD_TEXT && evidence == WORD_STRONG;
}

static void count_rows(const struct forward_rows *rows, enum forward_kind kind,
                       uint64_t first, struct tally *tallies) {
    const struct row_set *set = &rows->set;

    for (size_t i = 0; i < set->rows.count; i++) {
        const struct set_row *row = &set->rows.items[i];

        for (uint32_t k = 0; k < row->value_count; k++) {
            const struct packed_value *value =
                &set->values.items[row->first_value + k];
            const struct series_field field = forward_rows_field(rows, value);

            tallies[value->field].is_present = true;
            if (row->revision >= first) {
                count_value(&tallies[value->field], kind, &field);
            }
        }
    }
}

int forward_types_count(struct forward_types *types, enum forward_kind kind,
                        struct qres_cell measurement,
                        const struct forward_window *window, uint64_t first,
                        bool *is_settled) {
    const struct name_table *names = &window->rows.fields;
    struct tally *tallies = calloc((size_t)names->count + 1, sizeof *tallies);
    uint64_t now_ms = monotonic_ms();
    int result = QRES_OK;

    if (tallies == NULL) {
        return QRES_E_MEMORY;
    }
    count_rows(&window->rows, kind, first, tallies);
    *is_settled = true;
    for (uint32_t i = 0; i < names->count; i++) {
        struct field_type *type;

        if (!tallies[i].is_present) {
            continue;
        }
        type = add_field(types, measurement, name_table_at(names, i));
        if (type == NULL) {
            result = QRES_E_MEMORY;
            break;
        }
        add_tally(types, type, &tallies[i], now_ms);
        *is_settled &= now_ms >= type->settled_ms;
    }
    free(tallies);
    return result;
}

/* ---- lines with one field ----------------------------------------------- */

struct entry {
    struct qres_cell line;
    struct qres_cell measurement;
    struct series_row row;
    struct field_type *type;
};

typedef int entry_visit(struct forward_types *types, struct entry *entry,
                        void *context);

static int visit_lines(struct forward_types *types, struct qres_cell rest,
                       entry_visit *visit, void *context) {
    struct line_protocol parser = {.precision_ns = 1};
    struct entry entry = {.line = line_protocol_next(&rest)};
    int result = QRES_OK;

    for (; entry.line.size != 0 && result != QRES_E_MEMORY;
         entry.line = line_protocol_next(&rest)) {
        struct fault ignored = {0};

        result = line_protocol_parse(&parser, entry.line, &entry.measurement,
                                     &entry.row, &ignored);
        if (result == QRES_OK) {
            entry.type =
                add_field(types, entry.measurement, entry.row.fields[0].name);
            result = entry.type != NULL ? visit(types, &entry, context)
                                        : QRES_E_MEMORY;
        }
    }
    line_protocol_free(&parser);
    return result == QRES_E_MEMORY ? result : QRES_OK;
}

static int put_line(struct qres_buffer *out, struct qres_cell line) {
    RETURN_IF_ERROR(qres_buffer_put(out, line.text, line.size));
    return qres_buffer_put(out, "\n", 1);
}

/* ---- held values -------------------------------------------------------- */

static int hold_entry(struct forward_types *types, struct entry *entry,
                      void *context) {
    struct field_type *type = entry->type;

    (void)context;
    RETURN_IF_ERROR(put_line(&types->held, entry->line));
    types->held_count++;
    types->is_held_changed = true;
    type->counts[FIELD_UNDECIDED]++;
    if (type->held_s == 0) {
        type->held_s = wall_clock_s();
        types->is_changed = true;
    }
    types->may_release |= type->chosen != FIELD_UNDECIDED ||
                          type->counts[FIELD_UNDECIDED] >= HELD_COUNT_MAX ||
                          types->held.size >= HELD_SIZE_MAX;
    return QRES_OK;
}

int forward_types_hold(struct forward_types *types, struct qres_cell lines) {
    return visit_lines(types, lines, hold_entry, NULL);
}

static bool is_overdue(const struct forward_types *types,
                       const struct field_type *type) {
    return type->chosen == FIELD_UNDECIDED &&
           type->counts[FIELD_UNDECIDED] != 0 &&
           (wall_clock_s() - HELD_MAX_S >= type->held_s ||
            type->counts[FIELD_UNDECIDED] >= HELD_COUNT_MAX ||
            types->held.size >= HELD_SIZE_MAX);
}

static int release_entry(struct forward_types *types, struct entry *entry,
                         void *context) {
    struct forward_release *release = context;
    struct field_type *type = entry->type;

    if (is_overdue(types, type)) {
        type->chosen = forward_types_class(&entry->row.fields[0].value);
        type->counts[type->chosen] = 1;
        types->is_changed = true;
    }
    if (type->chosen != FIELD_UNDECIDED && release->window.end == 0) {
        RETURN_IF_ERROR(qres_buffer_put(&release->measurement,
                                        entry->measurement.text,
                                        entry->measurement.size));
    }
    if (type->chosen == FIELD_UNDECIDED ||
        !qres_cell_same(entry->measurement,
                        qres_buffer_view(&release->measurement))) {
        return put_line(&release->kept, entry->line);
    }
    entry->row.revision = release->window.end++;
    return forward_rows_add(&release->window.rows, &entry->row);
}

void forward_types_expire(struct forward_types *types) {
    for (uint32_t i = 0; i < types->names.count && types->held_count != 0;
         i++) {
        types->may_release |= is_overdue(types, &types->fields.items[i]);
    }
}

int forward_types_begin_release(struct forward_types *types,
                                struct forward_release *release) {
    RETURN_IF_ERROR(visit_lines(types, qres_buffer_view(&types->held),
                                release_entry, release));
    types->may_release = release->window.end != 0;
    return QRES_OK;
}

void forward_types_end_release(struct forward_types *types,
                               struct forward_release *release,
                               bool is_delivered) {
    if (is_delivered && release->window.end != 0) {
        qres_buffer_free(&types->held);
        types->held = release->kept;
        types->held_count -= release->window.end;
        types->is_held_changed = true;
    } else {
        qres_buffer_free(&release->kept);
    }
    qres_buffer_free(&release->measurement);
    forward_rows_free(&release->window.rows);
}

/* ---- files -------------------------------------------------------------- */

static int load_entry(struct forward_types *types, struct entry *entry,
                      void *context) {
    const struct series_value *value = &entry->row.fields[0].value;
    struct field_type type = {.held_s = entry->row.time_ns};
    char text[ENTRY_SIZE] = "";
    uint64_t chosen;
    char *at;

    (void)types;
    (void)context;
    if (value->type != SERIES_STRING || value->text.size >= sizeof text) {
        return QRES_OK;
    }
    memcpy(text, value->text.text, value->text.size);
    chosen = strtoull(text, &at, 10);
    for (enum field_class i = FIELD_NUMBER; i < FIELD_CLASS_COUNT; i++) {
        type.counts[i] = strtoull(at, &at, 10);
    }
    if (*at == '\0' && chosen < FIELD_CLASS_COUNT) {
        type.chosen = (enum field_class)chosen;
        *entry->type = type;
    }
    return QRES_OK;
}

static int load_file(struct forward_types *types, const char *path,
                     entry_visit *visit, struct fault *fault) {
    struct qres_buffer text = {0};

    if (state_file_read(path, &text, fault) == QRES_OK) {
        (void)fault_code(
            fault, visit_lines(types, qres_buffer_view(&text), visit, NULL));
    }
    qres_buffer_free(&text);
    return fault->result;
}

int forward_types_load(struct forward_types *types,
                       const struct forward_config *config,
                       struct fault *fault) {
    const char *url = config->target->options[FORWARD_URL];

    RETURN_IF_ERROR(load_file(types,
                              FORWARD_PATH(config->state, url, TYPES_FILE),
                              load_entry, fault));
    RETURN_IF_ERROR(load_file(
        types, FORWARD_PATH(config->state, url, HELD_FILE), hold_entry, fault));
    types->is_held_changed = false;
    return QRES_OK;
}

/* A name that a line cannot express is left out, and is counted again later. */
static int put_entry(const struct forward_types *types, uint32_t number,
                     struct qres_buffer *out) {
    const struct field_type *type = &types->fields.items[number];
    struct qres_cell name = name_table_at(&types->names, number);
    struct series_field field = {.value.type = SERIES_STRING};
    const struct series_row row = {.time_ns = type->held_s,
                                   .key = qres_cell_of(""),
                                   .fields = &field,
                                   .field_count = 1};
    struct fault ignored = {0};
    char text[ENTRY_SIZE];

    if (type->chosen == FIELD_UNDECIDED && type->held_s == 0) {
        return QRES_OK;
    }
    while (name.text[--name.size] != '\0') {
    }
    (void)snprintf(text, sizeof text, "%d %" PRIu64 " %" PRIu64 " %" PRIu64,
                   (int)type->chosen, type->counts[FIELD_NUMBER],
                   type->counts[FIELD_BOOLEAN], type->counts[FIELD_TEXT]);
    field.name = qres_cell_of((const char *)name.text + name.size + 1);
    field.value.text = qres_cell_of(text);
    return forward_line_put(name, &row, out, &ignored) == QRES_E_MEMORY
               ? QRES_E_MEMORY
               : QRES_OK;
}

static int save_table(const struct forward_types *types, const char *path,
                      struct fault *fault) {
    struct qres_buffer text = {0};
    int result = QRES_OK;

    for (uint32_t i = 0; i < types->names.count && result == QRES_OK; i++) {
        result = put_entry(types, i, &text);
    }
    result = result == QRES_OK
                 ? state_file_write(path, 0, qres_buffer_view(&text), fault)
                 : fault_memory(fault);
    qres_buffer_free(&text);
    return result;
}

int forward_types_save(struct forward_types *types,
                       const struct forward_config *config,
                       struct fault *fault) {
    const char *url = config->target->options[FORWARD_URL];

    if (types->is_changed) {
        RETURN_IF_ERROR(save_table(
            types, FORWARD_PATH(config->state, url, TYPES_FILE), fault));
        types->is_changed = false;
    }
    if (types->is_held_changed) {
        RETURN_IF_ERROR(
            state_file_write(FORWARD_PATH(config->state, url, HELD_FILE), 0,
                             qres_buffer_view(&types->held), fault));
        types->is_held_changed = false;
    }
    return QRES_OK;
}
