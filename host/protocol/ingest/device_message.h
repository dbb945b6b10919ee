/*
 * device_message.h: parses the messages of devices into rows.
 *
 * Module: protocol/ingest. A message is a number, a state such as ON, a JSON
 * object or an array of objects. Nested members and array elements become
 * fields such as ENERGY.Power.0.
 */
#ifndef QRES_HOST_DEVICE_MESSAGE_H
#define QRES_HOST_DEVICE_MESSAGE_H

#include <stdbool.h>
#include <stdint.h>

#include "store_row.h"
#include "stream_dialect.h"

/* The settings of a stream. Zeroed are the defaults, but it needs a dialect. */
struct message_options {
    const char *key;  /* fields that become tags: "model,id"; or NULL */
    const char *time; /* the field with the timestamp; NULL: detect it */
    struct stream_dialect *dialect; /* the parsers update it */
    const char *readings_path;      /* keeps completed row times; or NULL */
    char separator;                 /* between the levels of a name; 0: '.' */
    bool uses_arrival;              /* no field is the timestamp */
};

/* What the reader of a delimited table has decided for a row. */
struct table_row {
    /* The value of an unquoted cell; `index` counts from the first one. */
    struct series_value (*read)(const void *context, size_t index,
                                struct qres_cell text);
    const void *context;
    bool has_own_time; /* which is then the message's `now_ns` */
    bool omits_first;  /* that cell is not a field */
};

struct device_message {
    struct qres_cell payload;
    struct qres_cell key;    /* tags from its envelope; they override its own */
    struct qres_cell name;   /* of the field for a bare value; empty: "value" */
    int64_t now_ns;          /* the time of rows without a timestamp */
    bool has_quoted_numbers; /* CSV only: quotes do not make a cell a string */
    struct qres_cell ahead;  /* the text that arrived with it; or empty */
    const struct table_row *table; /* CSV only; or NULL */
};

/* Zeroed, with `options` filled in. */
struct message_parser {
    struct message_options options;
    struct series_builder builder;
    struct qres_buffer scratch; /* the names and texts of `members` */
    struct qres_buffer members; /* of the current row; see message_members.c */
};

/*
 * Passes the rows of a message to `put`, and none if it is malformed. Returns
 * 0, QRES_E_DATA if the payload is malformed or is other text, QRES_E_LIMIT,
 * QRES_E_MEMORY, or the first error of `put`.
 */
int device_message_parse(struct message_parser *parser,
                         const struct device_message *message,
                         series_row_put *put, void *context,
                         struct fault *fault);
/*
 * The same for a row of a text table: `header` and `cells` are CSV, and the
 * options select its tags and timestamp. `message->payload` is ignored.
 */
int device_message_from_csv(struct message_parser *parser,
                            const struct device_message *message,
                            const struct qres_cell header_and_cells[2],
                            struct series_row *row, struct fault *fault);
/*
 * Chooses the dialect's `time_field` from the first objects of a text, if the
 * dialect seeks one. Returns 0 or QRES_E_MEMORY.
 */
int message_sample_choose(struct message_parser *parser, struct qres_cell text,
                          int64_t now_ns);
/* Whether it starts with a JSON object, or with an array of them. */
bool device_message_has_objects(struct qres_cell payload);
/* Without white space at either end. */
struct qres_cell message_trim(struct qres_cell text);
/* Whether a path from the settings, in which dots join levels, is this name. */
bool message_name_is(struct qres_cell name, struct qres_cell path,
                     char separator);
/* Removes the first name from a `key` setting, or NULL; false at its end. */
bool message_key_next(const char **rest, struct qres_cell *name);
/* The value of an unquoted word: a number, a Boolean, null or a string. */
struct series_value device_message_value(struct qres_cell word);
void message_parser_free(struct message_parser *parser);

#endif
