/*
 * parts.c: joins the rows of several sources into one table.
 *
 * Module: recorder/source.
 */
#include "recorder_source_private.h"

#include <stdlib.h>
#include <string.h>

#define SECOND_NS  INT64_C(1000000000)
#define LOOKS_MOST 2 /* seconds for which a row waits */

struct parts_row {
    struct parts_row *next;
    int64_t time_ns;
    uint64_t line_at; /* where its line began, see lines.c */
    uint64_t texts;   /* that its part had put before */
    unsigned look;    /* when it came */
    bool has_time;    /* of its own: others are of the same time or not */
    bool is_json;
    size_t size;
    uint8_t text[];
};

struct part {
    struct source *source;
    struct source *table;
    struct part *next;
    const char *name;       /* "north" */
    struct parts_row *rows; /* that wait for other parts, oldest first */
    struct parts_row *last_row;
    struct qres_buffer head;  /* their header row */
    struct qres_buffer names; /* the same in the table */
    int64_t latest_ns;
    uint64_t texts; /* lines kept as text */
};

/* The state of the table's source. */
struct parts_table {
    struct part *first;
    unsigned looks; /* seconds so far */
};

static struct parts_table *state_of(const struct source *table) {
    return table->state;
}

static void join_rows(struct source *table, bool is_end);

/* ---- names -------------------------------------------------------------- */

/* "temp" of north is "north.temp". */
static int put_name(struct qres_buffer *out, const char *part,
                    struct qres_cell name) {
    size_t quote = name.size != 0 && name.text[0] == '"';
    int result = qres_buffer_put(out, name.text, quote);

    if (result == QRES_OK) {
        result = qres_buffer_put(out, part, strlen(part));
    }
    if (result == QRES_OK) {
        result = qres_buffer_put(out, ".", 1);
    }
    return result == QRES_OK
               ? qres_buffer_put(out, name.text + quote, name.size - quote)
               : result;
}

/* The table has one column of a name: the part's second one is "temp.2". */
static int add_name(struct part *part, struct qres_cell name) {
    struct qres_buffer *names = &part->names;
    struct qres_buffer own = {0};
    size_t before = names->size;
    int result = put_name(&own, part->name, name);
    bool is_free = false;

    for (size_t number = 1; result == QRES_OK && !is_free; number++) {
        names->size = before;
        result = qres_buffer_put(names, ",", 1);
        if (result == QRES_OK) {
            result = tick_number_name(names, qres_buffer_view(&own), number);
        }
        is_free = result == QRES_OK &&
                  !pairs_has_name((struct qres_cell){names->data, before},
                                  (struct qres_cell){names->data + before + 1,
                                                     names->size - before - 1});
    }
    qres_buffer_free(&own);
    return result;
}

/* A part has other columns than before: the table goes on with those in use. */
static int rename_columns(struct part *part, struct qres_cell head) {
    struct source *table = part->table;
    bool is_first = part->head.size == 0;
    struct qres_cell name;
    int result;

    if (!is_first) { /* rows that wait have the old names */
        join_rows(table, true);
    }
    part->head.size = 0;
    part->names.size = 0;
    result = qres_buffer_put(&part->head, head.text, head.size);
    for (bool is_time = true;
         result == QRES_OK && qres_row_next_cell(&head, ',', &name);
         is_time = false) {
        result = is_time ? qres_buffer_put(&part->names, "time", 4)
                         : add_name(part, name);
    }
    if (!is_first) {
        tick_free(&table->lines.tick);
    }
    for (struct part *each = state_of(table)->first;
         each != NULL && result == QRES_OK; each = each->next) {
        result = tick_know(&table->lines.tick, qres_buffer_view(&each->names));
    }
    return result;
}

/* ---- a row comes -------------------------------------------------------- */

static int64_t time_of(const struct part *part, struct qres_cell row) {
    struct qres_cell time = {NULL, 0};
    struct qres_moment arrival;
    int64_t time_ns;

    (void)qres_row_next_cell(&row, ',', &time);
    if (part->source->lines.has_time) {
        return lines_read_time(&part->source->lines, time, &time_ns)
                   ? time_ns
                   : part->latest_ns;
    }
    return row_time_read("%Y-%m-%dT%H:%M:%S", time, &arrival)
               ? qres_moment_utc(&arrival)
               : part->latest_ns;
}

void parts_count_text(struct part *part) {
    part->texts++;
}

int parts_put(struct part *part, struct qres_cell head, struct qres_cell row) {
    struct parts_row *made;

    if ((part->head.size != head.size ||
         memcmp(part->head.data, head.text, head.size) != 0) &&
        rename_columns(part, head) != QRES_OK) {
        return QRES_E_MEMORY;
    }
    made = malloc(sizeof *made + row.size);
    if (made == NULL) {
        return QRES_E_MEMORY;
    }
    *made = (struct parts_row){.time_ns = time_of(part, row),
                               .line_at = part->source->lines.line_at,
                               .texts = part->texts,
                               .look = state_of(part->table)->looks,
                               .has_time = part->source->lines.has_time,
                               .is_json = part->source->lines.is_json,
                               .size = row.size};
    memcpy(made->text, row.text, row.size);
    part->table->lines.has_quoted_strings |=
        lines_quotes_strings(&part->source->lines);
    part->latest_ns = made->time_ns;
    stream_note_time(&part->source->stream, made->time_ns / SECOND_NS);
    *(part->rows == NULL ? &part->rows : &part->last_row->next) = made;
    part->last_row = made;
    part->source->stream.upstream_size += sizeof *made + row.size;
    part->source->stream.stats.read[STREAM_ROWS]++;
    return QRES_OK;
}

const char *parts_name(const struct part *part) {
    return part->name;
}

uint64_t parts_waiting(const struct part *part) {
    return part->rows == NULL
               ? lines_waiting(&part->source->lines)
               : lines_size_since(&part->source->lines, part->rows->line_at);
}

uint64_t parts_texts(const struct part *part) {
    return part->rows == NULL ? 0 : part->texts - part->rows->texts;
}

/* ---- rows become one ---------------------------------------------------- */

/* Whose row is the earliest; NULL: nobody has one. */
static struct part *find_first(const struct source *table) {
    struct part *first = NULL;

    for (struct part *each = state_of(table)->first; each != NULL;
         each = each->next) {
        if (each->rows != NULL &&
            (first == NULL || each->rows->time_ns < first->rows->time_ns)) {
            first = each;
        }
    }
    return first;
}

/*
 * Own times are equal or not. What is stamped on arrival goes together within a
 * second, unless the first speaks again before.
 */
static bool belongs(const struct parts_row *first,
                    const struct parts_row *other) {
    if (other == NULL || (first->has_time && other->has_time)) {
        return other != NULL && other->time_ns == first->time_ns;
    }
    return other->time_ns < first->time_ns + SECOND_NS &&
           (first->next == NULL || other->time_ns < first->next->time_ns ||
            first->next->time_ns == first->time_ns); /* read at once */
}

static bool is_behind(const struct part *part) {
    return part->source->stream.has_backlog && !part->source->is_over;
}

/* Whether no part that is silent may still have something for this row. */
static bool is_ready(const struct source *table, const struct part *first) {
    const struct parts_row *row = first->rows;

    for (const struct part *each = state_of(table)->first; each != NULL;
         each = each->next) {
        if (each->rows != NULL || each->source->is_over ||
            each->latest_ns >= row->time_ns + SECOND_NS ||
            (each->latest_ns >= row->time_ns && row->has_time) ||
            (row->next != NULL && !row->has_time &&
             !each->source->lines.has_time)) {
            continue;
        }
        if (is_behind(each) ||
            (!is_behind(first) &&
             state_of(table)->looks - row->look < LOOKS_MOST)) {
            return false;
        }
    }
    return true;
}

static int put_cells(struct part *part, struct tick *tick) {
    struct parts_row *row = part->rows;
    struct qres_cell rest = {row->text, row->size};
    /* Beside the strings of a JSON part, a quoted number would be text. */
    bool drops_quotes = !row->is_json && part->table->lines.has_quoted_strings;
    struct qres_cell names = qres_buffer_view(&part->names);
    struct qres_cell name;
    struct qres_cell cell;
    int result = QRES_OK;

    for (bool is_time = true;
         result == QRES_OK && qres_row_next_cell(&names, ',', &name) &&
         qres_row_next_cell(&rest, ',', &cell);
         is_time = false) {
        if (!is_time) {
            result = tick_put(
                tick, name, drops_quotes ? csv_output_bare_number(cell) : cell);
        } else if (tick->time.size == 0) {
            result = qres_buffer_put(&tick->time, cell.text, cell.size);
        }
    }
    part->source->stream.is_in_row = true;
    part->rows = row->next;
    part->source->stream.upstream_size -= sizeof *row + row->size;
    free(row);
    return result;
}

static int join(struct source *table, struct part *first) {
    struct lines *lines = &table->lines;
    struct parts_row row = *first->rows; /* it is gone below */
    int result;

    lines->has_time = true;
    lines->options = first->source->lines.options; /* for its dialect */
    lines->clock = first->source->lines.clock;
    lines->is_json = true; /* put_cells makes quotes mean the same */
    if (first->source->lines.has_time) {
        memcpy(lines->time_format, first->source->lines.time_format,
               sizeof lines->time_format);
    } else {
        memcpy(lines->time_format, "%Y-%m-%dT%H:%M:%S",
               sizeof "%Y-%m-%dT%H:%M:%S");
    }
    for (struct part *each = state_of(table)->first; each != NULL;
         each = each->next) {
        each->source->stream.is_in_row = false;
    }
    result = put_cells(first, &lines->tick);
    for (struct part *each = state_of(table)->first;
         each != NULL && result == QRES_OK; each = each->next) {
        if (each != first && belongs(&row, each->rows)) {
            result = put_cells(each, &lines->tick);
        }
    }
    return result == QRES_OK ? lines_end_row(lines) : result;
}

static void join_rows(struct source *table, bool is_end) {
    struct part *first = find_first(table);

    while (first != NULL && (is_end || is_ready(table, first))) {
        if (join(table, first) != QRES_OK) {
            news("%s: out of memory: rows were lost",
                 table->stream.config.name);
        }
        first = find_first(table);
    }
}

void parts_join_all(const struct part *part) {
    join_rows(part->table, true);
}

/* ---- the table ---------------------------------------------------------- */

int parts_add(struct source *table, struct source *source, const char *name) {
    struct parts_table *own = state_of(table);

    QRES_ASSERT(table->type == &parts_source);
    source->part = malloc(sizeof *source->part);
    if (source->part == NULL) {
        return QRES_E_MEMORY;
    }
    *source->part = (struct part){
        .source = source, .table = table, .next = own->first, .name = name};
    own->first = source->part;
    stream_add_part(&table->stream, &source->stream);
    return QRES_OK;
}

void parts_free(struct part *part) {
    if (part == NULL) {
        return;
    }
    while (part->rows != NULL) {
        struct parts_row *row = part->rows;

        part->rows = row->next;
        free(row);
    }
    qres_buffer_free(&part->head);
    qres_buffer_free(&part->names);
    free(part);
}

static int open_table(struct source *table) {
    table->stream.config.is_ordered = true; /* a position counts rows */
    table->stream.is_history = true;
    return 0;
}

static bool read_parts(struct source *table) {
    bool is_more = true;

    while (is_more) {
        is_more = false;
        for (struct part *each = state_of(table)->first; each != NULL;
             each = each->next) {
            is_more |= source_read_backlog(each->source);
        }
        join_rows(table, false);
    }
    return true;
}

static void poll_table(struct source *table) {
    struct stream *stream = &table->stream;
    bool is_over = true;

    stream->is_history = false;
    for (struct part *each = state_of(table)->first; each != NULL;
         each = each->next) {
        const struct stream_stats *stats = &each->source->stream.stats;

        source_tick(each->source);
        stream->is_history |= source_is_behind(each->source);
        if (stats->last_input_s > stream->stats.last_input_s) {
            stream->stats.last_input_s = stats->last_input_s;
        }
        is_over &= each->source->is_over;
    }
    (void)read_parts(table);
    state_of(table)->looks++;
    if (is_over) {
        source_close(table);
    }
}

/* Each part counts the table's buffer together with its own. */
static void pause_parts(struct source *table, bool is_paused) {
    (void)is_paused;
    for (struct part *each = state_of(table)->first; each != NULL;
         each = each->next) {
        source_throttle(each->source);
    }
}

static void close_table(struct source *table) {
    for (struct part *each = state_of(table)->first; each != NULL;
         each = each->next) {
        source_close(each->source);
    }
    join_rows(table, true);
}

const struct source_type parts_source = {
    .key = "parts",
    .is_joined = true,
    .state_size = sizeof(struct parts_table),
    .open = open_table,
    .poll = poll_table,
    .pause = pause_parts,
    .close = close_table,
    .read_backlog = read_parts,
};

/* ---- after a kill ------------------------------------------------------- */

/* Whether one of the part's cells has something. */
static bool speaks(struct qres_cell names, struct qres_cell row,
                   const char *part) {
    struct qres_cell name;
    struct qres_cell cell;

    while (qres_row_next_cell(&names, ',', &name) &&
           qres_row_next_cell(&row, ',', &cell)) {
        if (cell.size != 0 && lines_part_prefix(name, part) != 0) {
            return true;
        }
    }
    return false;
}

uint64_t parts_count(const struct part *part, const char *path, uint64_t first,
                     struct fault *fault) {
    struct qres_buffer text = {0};
    struct qres_cell names = {NULL, 0};
    uint64_t count = 0;

    if (archive_text(path, first, &text, fault) == QRES_OK) {
        static const struct qres_cut cut = {',', false, true};
        struct qres_row row;

        for (size_t at = 0;
             at < text.size &&
             qres_row_cut(&row, &cut, text.data + at, text.size - at, NULL, 0);
             at += row.size) {
            struct qres_cell line = {text.data + at, row.size};

            line.size -= line.text[line.size - 1] == '\n';
            if (at == 0) {
                names = line;
            } else {
                count += speaks(names, line, part->name);
            }
        }
    }
    qres_buffer_free(&text);
    return count;
}
