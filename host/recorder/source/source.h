/*
 * source.h: reads one input and puts its rows into a stream.
 *
 * Module: recorder/source. This is the part that all kinds of source share;
 * source_type.h describes what each of them adds.
 */
#ifndef QRESD_SOURCE_H
#define QRESD_SOURCE_H

#include "database_routes.h"
#include "device_message.h"
#include "lines.h"
#include "measurement_input.h"
#include "settings.h"
#include "source_time.h"
#include "stream.h"

#define SOURCE_READ_SIZE 65536

struct part;
struct predictive_input;
struct uplink_input;

struct source {
    const struct source_type *type;
    void *state;       /* [type->state_size] */
    const char *place; /* the argument of its key, for messages too; or NULL */
    uv_loop_t *loop;
    struct source_set *set; /* that it belongs to */
    struct measurement_input measurements;
    struct series_writers series_writers;
    const struct uplink_settings *uplink_settings; /* NULL: it carries rows */
    struct uplink_input *uplinks;        /* with those, once it is open */
    struct predictive_input *predictive; /* if its stream has a link */
    char *own_name;         /* of the stream of a measurement; else NULL */
    const char *last_input; /* how such a stream last got rows; or NULL */
    struct message_options options; /* the stream's settings for its input */
    struct source_time time;
    struct stream stream;
    struct lines lines; /* the parser of text input */
    struct part *part;  /* if its rows are joined into a table; or NULL */
    /* Replayed rows that the archive has already. */
    uint64_t skip[STREAM_INPUT_COUNT];
    unsigned probe_count; /* reads that were checked for uplink envelopes */
    int read_error;       /* the errno that was logged last; or 0 */
    bool is_replayable;   /* the next run reads what this one leaves */
    bool is_dormant;      /* a measurement that only earlier runs received */
    bool is_superseded;   /* since then, its rows go to a database's stream */
    bool is_dropped;      /* dormant and unlisted; see source_set_drop() */
    bool is_open;
    bool is_over; /* no more input follows */
    bool has_logged_wait;
};

/* ---- for the recorder --------------------------------------------------- */

/*
 * Prepares a zeroed source; `config` is that of its stream. Returns 0,
 * QRES_E_MEMORY, or a logged error of its time zone. The other functions accept
 * a source that was never opened.
 */
int source_init(struct source *source, const struct stream_setting *setting,
                const struct stream_config *config);
/* Starts reading. Returns 0, or a libuv error after logging it. */
int source_open(struct source *source);
/* Once a second: polls the source and flushes its stream. */
void source_tick(struct source *source);
/* Whether input from before the start is not durable yet. */
bool source_is_behind(const struct source *source);
/* Stops reading. Later ticks still write the buffered rows. */
void source_close(struct source *source);
/* Whether it is closed and all of its rows are durable. */
bool source_is_done(const struct source *source);
/* After the event loop has ended. For `has_time`, see stream_close(). */
void source_free(struct source *source, bool has_time);

/* ---- for source types --------------------------------------------------- */

/* The one read buffer: sources are read one at a time. */
extern char source_buffer[SOURCE_READ_SIZE];
/* A uv_alloc_cb that returns it. */
void source_lend(uv_handle_t *handle, size_t size, uv_buf_t *buffer);

/* Parses text, which may be split anywhere, into rows. */
void source_put_text(struct source *source, const char *bytes, size_t size);
/* Parses the last line of a message or writer, whether it has ended or not. */
void source_end_input(struct source *source);
/* Both, for a message of complete lines, even if the stream is full. */
void source_force_message(struct source *source, struct qres_cell message);
/* Calls source_time_check_row(), and stores the row unless a replay has it. */
int source_put_row(struct source *source, struct series_row row,
                   bool is_explicit, struct fault *fault);
/* Ends an incomplete line and row, so that the next bytes begin new ones. */
void source_end_line(struct source *source);
/* Whether it must pause or drop input, also for the measurements it feeds. */
bool source_is_full(const struct source *source);
/* Pauses the source if its stream is full, and resumes it otherwise. */
void source_throttle(struct source *source);
/* Calls `read_backlog` of its type; false if there was nothing to read. */
bool source_read_backlog(struct source *source);
/* Logs an error of opening or reading once, until `read_error` is cleared. */
void source_report(struct source *source, const char *action, int error);

#endif
