/*
 * recorder_source_private.h: declarations that only this module uses.
 *
 * Module: recorder/source. Other modules include recorder_source.h.
 */
#ifndef QRES_HOST_RECORDER_SOURCE_PRIVATE_H
#define QRES_HOST_RECORDER_SOURCE_PRIVATE_H

#include <termios.h>

#include "recorder_source.h"
#include "source_type.h"

struct journal_record;

/* ==== Database routes (database_routes.c) ================================= */

/* The source that was remembered, by number, or NAME_NONE. */
uint32_t database_routes_find(const struct database_routes *routes,
                              uint32_t writer, struct qres_cell measurement);
void database_routes_add(struct database_routes *routes, uint32_t writer,
                         struct qres_cell measurement, uint32_t source);
/* Forgets all remembered sources. */
void database_routes_clear(struct database_routes *routes);
const struct stream_owner *
database_routes_owner(const struct database_routes *routes, uint32_t writer);

/* ==== Measurement input (measurement_input.c) ============================= */

/* Counts the rows that wait in the targets towards the source's own stream. */
void measurement_input_update(struct source *source);
/* The stream of a measurement was flushed: resumes the sources that feed it. */
void measurement_input_resume(struct source *measurement);
/* Once a second: saves the list if it has new names. */
void measurement_input_tick(struct source *source);

/* ==== Repeated times (repeated_times.c) =================================== */

/*
 * Takes the next row, and returns whether its timestamp is stale. Remembers up
 * to twice `series_max` series.
 */
bool repeated_times_add(struct repeated_times *times,
                        const struct series_row *row, int64_t now_ns,
                        uint32_t series_max);
void repeated_times_free(struct repeated_times *times);

/* ==== Source time (source_time.c) ========================================= */

/* Sets `source->options.zone`. Returns 0, or an error after logging it. */
int source_time_init(struct source *source,
                     const struct stream_setting *setting);
/*
 * Writes or removes the file unless that is done, and logs once if the first
 * rows all lack the field that `time` names, or those of `key`. Call it when
 * the source opens and closes, and once a second.
 */
void source_time_update(struct source *source);
/*
 * Where messages are live, a reading with a stale timestamp gets its time of
 * arrival instead.
 */
void source_time_check_row(struct source *source, struct series_row *row);
void source_time_free(struct source *source);

/* ==== Source (source.c) =================================================== */

#define SOURCE_READ_SIZE 65536

/* ---- for the recorder --------------------------------------------------- */

/*
 * Prepares a zeroed source; `config` is that of its stream. Returns 0,
 * QRES_E_MEMORY, or a logged error of its time zone. The other functions accept
 * a source that was never opened.
 */
int source_init(struct source *source, const struct stream_setting *setting,
                const struct stream_config *config);
/* Stops reading. Later ticks still write the buffered rows. */
void source_close(struct source *source);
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
/* Logs once that a row has got its time of arrival. */
void source_time_note_arrival(struct source *source);
/* Sets the stream's dialect after text_input_open(); logs an error. */
int source_dialect_open(struct source *source);
/* Stores it, which must precede the rows that depend on it. */
void source_dialect_save(struct source *source);
/*
 * The heads of the stream's latest files, one per line. With `key`, a single
 * one has "time" and the fields that were stored before the first call.
 */
struct qres_cell source_stored_names(struct source *source);
/* Calls source_time_check_row(), and stores the row unless a replay has it. */
int source_put_row(struct source *source, struct series_row row,
                   struct fault *fault);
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

/* ==== Line marks (line_marks.c) =========================================== */

/*
 * Checksums of some lines of a followed file. They show how much of a replaced
 * file has been recorded. A short file has a mark for each line. In a long one
 * the marks are dense near both ends and thin out towards the middle, so their
 * number is bounded.
 */

#define LINE_MARKS_MAX 192

struct line_mark {
    uint64_t end;  /* offset after the line ending */
    uint32_t size; /* bytes */
    uint32_t sum;  /* CRC-32C */
};

/* Zeroed: no marks. */
struct line_marks {
    struct line_mark *list; /* [LINE_MARKS_MAX], by offset; or NULL */
    size_t count;
    struct line_mark open; /* the line that has not ended yet */
};

/* The beginning that a file has in common with the marked one. */
struct common_start {
    uint64_t size;      /* up to the last mark that matches */
    uint64_t next;      /* where the next marked line begins */
    size_t count;       /* marks that match */
    bool is_distinct;   /* too varied for another file to begin like that */
    bool is_repetitive; /* a few lines that repeat, as constant readings do */
    bool may_continue;  /* the file ends before it differs from any mark */
};

/* Marks lines among bytes read at `offset`. Without memory it marks none. */
void line_marks_add(struct line_marks *marks, uint64_t offset,
                    const char *bytes, size_t size);
/* Adds a stored mark; false if it is out of order or there is no room. */
bool line_marks_put(struct line_marks *marks, struct line_mark mark);
/* Drops the marks after `offset`, where reading continues. */
void line_marks_cut(struct line_marks *marks, uint64_t offset);
/* Makes `copy` hold the marks up to `offset`. */
void line_marks_copy(struct line_marks *copy, const struct line_marks *marks,
                     uint64_t offset);
void line_marks_free(struct line_marks *marks);

/*
 * The following return 1 for yes, 0 for no, and -1 with errno if the file
 * cannot be read: a read error says nothing about its identity.
 */

/* Whether `size` bytes before `end` have this checksum. */
int line_mark_matches(struct line_mark mark, int fd);
/* Whether the last marked lines match and are too varied for a coincidence. */
int line_marks_end_matches(const struct line_marks *marks, int fd);
/* Compares from the start. Returns 1 or -1. */
int line_marks_compare(const struct line_marks *marks, int fd,
                       struct common_start *common);

/* ==== Position (position.c) =============================================== */

/*
 * How far a followed file was recorded, for the next start. Rows and the place
 * that they came from cannot reach the disk at the same moment. So the place is
 * kept with the number of rows that there were by then: who starts again reads
 * from that place on, and passes over as many rows as have come to the archive
 * since. The place may be an old one.
 */

struct place {
    uint64_t inode;
    uint64_t offset;
    uint32_t sum;   /* of the last bytes before it; 0: unknown */
    uint32_t begun; /* anew, so many times in this run */
    /* Of the first bytes, as many as were read: all there is at offset 0. */
    uint32_t head;
    uint32_t head_size; /* 0: unknown */
};

/* Whether it has checksums that identify a file. */
bool place_is_known(const struct place *place);
/*
 * Whether a file has the same beginning and the same bytes before the place: 1
 * or 0, or -1 with errno if it cannot be read.
 *
 *   marks  in  of the lines up to the place
 */
int place_matches(const struct place *place, const struct line_marks *marks,
                  int fd);
uint32_t place_sum(int fd, uint64_t offset);
/* Notes the bytes before the place, once it has its offset. */
void place_note(struct place *place, int fd);

#define POSITION_KINDS          2 /* rows, and lines that fit no table */
#define POSITION_FILE_SIZE      40
#define POSITION_FILE_COUNT_MAX 9

/* Rows after the place: `done`, and those that the files have gained. */
struct position_kept {
    struct position_file {
        char name[POSITION_FILE_SIZE]; /* in the archive, or "series" */
        uint64_t rows;                 /* when the position was saved */
    } files[POSITION_FILE_COUNT_MAX];
    size_t count;
    uint64_t done;
};

struct position {
    struct place place;
    struct line_marks marks;  /* up to the place */
    struct qres_buffer title; /* the names in use there; read only once */
    struct position_kept kept[POSITION_KINDS];
};

/*
 * A recorder that ends may still write what another that begins should know:
 * only who has the lock reads and keeps positions. See state_file_lock().
 */
int position_lock(const char *state, const char *stream);
/* 1; 0 if there is none or it is damaged; or an error of reading. */
int position_load(struct position *position, const char *state,
                  const char *stream, struct fault *fault);
/* Durable on success. */
int position_save(const struct position *position, const char *state,
                  const char *stream, struct fault *fault);
void position_free(struct position *position);

/* ==== Follow ============================================================== */

/*
 * The state of a source that follows a path. Shared by follow_source.c and the
 * files below it.
 */

/* Of a file that is shorter than the position and matches so far. */
struct hold {
    bool is_on;
    bool is_reported;
    uint64_t matched; /* bytes, up to the last mark that matches */
    uint64_t size;    /* of the file at the last look */
    unsigned looks;   /* that count towards giving up */
};

struct device;

/* A FIFO or serial port, which may come and go. */
struct device_port {
    struct device *device; /* NULL: none is open */
    struct termios serial_mode;
    bool has_serial_mode;
};

/* Once the file has been read, the worker owns all of this while it is busy. */
struct follow_checkpoint {
    bool next_has_preamble; /* the file of `next` began with one */
    struct position next;   /* after the lines that are being written */
    uint64_t next_skip[STREAM_INPUT_COUNT];
    struct position saved; /* as it is on the disk */
    int64_t saved_s;
    uint64_t since[STREAM_INPUT_COUNT]; /* rows archived after `saved` */
};

struct follow {
    struct source *source;
    int fd;                  /* of a regular file; or -1 */
    struct place at;         /* read so far */
    struct line_marks marks; /* up to there */
    struct hold hold;
    unsigned lingers;  /* seconds without data in a file that was rotated */
    bool has_switched; /* from a file that was read to its end, just now */
    bool has_read;     /* in this run */
    bool is_missing;   /* the path; this was logged */
    bool is_caught_up; /* the file was read to its end, and that is durable */
    struct device_port port;
    struct follow_checkpoint checkpoint;
    int lock;        /* of the position; or -1 */
    bool is_blocked; /* another recorder has the lock; this was logged */
    bool is_resumed; /* the position is loaded */
};

/* ---- followed_file.c ---------------------------------------------------- */

/* Reads what is new, and opens the path if it leads to something else now. */
void followed_file_poll(struct follow *follow);
/* Reads to the end of the open file, or until the stream is full. */
void followed_file_read(struct follow *follow);

/* ---- follow_checkpoint.c ------------------------------------------------ */

/* Its context is a struct follow. */
extern const struct stream_checkpoint follow_checkpoint_calls;
/*
 * Loads the position. False while another recorder follows the file or the
 * disk fails; the next poll tries again.
 */
bool follow_checkpoint_resume(struct follow *follow);

/* ---- device_source.c ---------------------------------------------------- */

/* Takes over a non-blocking descriptor. Errors are reported. */
void device_open(struct device_port *port, struct source *source, int fd);
/* Whether the open device is the file that `facts` describes. */
bool device_is_at(const struct device_port *port, const struct stat *facts);
/* These two are as in struct source_type; no device need be open. */
void device_pause(struct device_port *port, bool is_paused);
void device_close(struct device_port *port);

/* ==== Source set (source_set.c) =========================================== */

/*
 * Frees the place of a measurement whose rows are all durable and deleted.
 * Another measurement may then take over its source.
 */
void source_set_drop(struct source_set *set, struct source *source);
/* Forgets the series of a stream that are not marked as used. */
void source_set_sweep(struct stream *stream);

/* ==== Series trial (series_trial.c) ======================================= */

/* The caller frees `added`. It must not be moved. */
struct series_trial {
    struct stream *stream;
    struct series_index added;   /* the series that the stream lacks */
    struct series_budget budget; /* with those */
    struct series_budget quota;  /* the same, of the writer */
};

/* Requires a writer in the stream's budget. */
void series_trial_begin(struct series_trial *trial, struct stream *stream);
/* Returns QRES_E_LIMIT if the stream would refuse the row after the others. */
int series_trial_put(void *context, const struct series_row *row,
                     struct fault *fault);

/* ==== MQTT session (mqtt_session.c) ======================================= */

/*
 * What the recorder remembers of its session at the broker.
 * STATE/mqtt/client-id holds the generated client ID. STATE/mqtt/ID.topics
 * lists the filters that the session may be subscribed to, one per line,
 * because MQTT has no request to list them. STATE/mqtt/ID.new exists until the
 * first connection, before which no session can be lost.
 */

struct mqtt_session {
    char client_id[MQTT_CLIENT_ID_MAX + 1];
    const struct string_array *filters;
    struct string_array obsolete; /* filters of earlier configurations */
    char *prefix;         /* STATE/mqtt/ID; NULL if the session has no files */
    bool has_existed;     /* at the broker, with subscriptions */
    bool has_new_filters; /* until the next connection */
    int lock;
    bool has_lock;
};

/*
 * Opens a zeroed session. `client_id` may be NULL. Returns 0, QRES_E_STATE if
 * another recorder uses it, QRES_E_DATA, QRES_E_IO or QRES_E_MEMORY.
 */
int mqtt_session_open(struct mqtt_session *session, const char *state,
                      const char *client_id, const struct string_array *filters,
                      struct fault *fault);
/* The same with a random client ID and no files. */
int mqtt_session_open_temporary(struct mqtt_session *session,
                                struct fault *fault);
/* Notes a connection. Returns whether the broker has lost the session. */
bool mqtt_session_connect(struct mqtt_session *session, bool is_resumed);
/* The broker has removed the obsolete subscriptions. */
void mqtt_session_forget_obsolete(const struct mqtt_session *session);
/* Also after an error. */
void mqtt_session_free(struct mqtt_session *session);

/* ==== Parts (parts.c) ===================================================== */

/*
 * Joins the rows of several sources into one table. The stream `home` has the
 * columns of its parts `home/north` and `home/south`, as north.temp and
 * south.temp. A row waits until the other parts have passed its time, or for
 * two seconds.
 */

/*
 * Makes `source` the first part of `table`, whose type is parts_source. Neither
 * is open yet, and `name` outlives both. Returns 0 or QRES_E_MEMORY.
 */
int parts_add(struct source *table, struct source *source, const char *name);
/* `part` may be NULL. */
void parts_free(struct part *part);
const char *parts_name(const struct part *part);

/* Queues a row of the part. Returns 0 or QRES_E_MEMORY. */
int parts_put(struct part *part, struct qres_cell head, struct qres_cell row);
/* The part has read a line that fits no table. */
void parts_count_text(struct part *part);
/* Joins the queued rows of this part and all others without further waiting. */
void parts_join_all(const struct part *part);

/* Bytes at the end of the part's input that are in no row of the table yet. */
uint64_t parts_waiting(const struct part *part);
/* Lines of text among those bytes. */
uint64_t parts_texts(const struct part *part);
/* Rows of a file of the table, from `first` on, with a value of the part. */
uint64_t parts_count(const struct part *part, const char *path, uint64_t first,
                     struct fault *fault);

/* ==== Source table (source_table.c) ======================================= */

extern const struct source_type stdin_source;
extern const struct source_type follow_source;
extern const struct source_type udp_source;
extern const struct source_type post_source;
extern const struct source_type topic_source;
extern const struct source_type parts_source;

/* ==== Text input (text_input.c) =========================================== */

/*
 * The life cycle of a source's line parser. "Source" in recorder_source.h
 * declares the functions that feed it.
 */

void text_input_init(struct source *source, bool by_name, bool is_part);
/* Tells the parser what earlier runs recorded. */
void text_input_open(struct source *source);
/* Once a second, and with `is_end` after the last input. */
void text_input_settle(struct source *source, bool is_end);

/* ==== Topic source (topic_source.c) ======================================= */

/*
 * Turns the MQTT messages of a stream's topics into rows. Rules:
 * docs/guides/mqtt.md. The connection is in "MQTT link" in recorder_source.h.
 */

struct availability;

enum topic_outcome {
    TOPIC_NO_MATCH,
    TOPIC_EMPTY,
    TOPIC_OLD,  /* retained, and without a timestamp */
    TOPIC_KEPT, /* as rows or as text */
    TOPIC_LOST  /* out of memory */
};

/*
 * Adds the filters of an open source. It updates `*client`, unless that is
 * NULL, after each flush. Returns 0 or QRES_E_MEMORY.
 */
int topic_source_attach(struct source *source, struct string_array *filters,
                        struct mqtt_client *const *client);
/* Whether a pattern has the tags of Home Assistant's entities. */
bool topic_source_has_entities(const struct source *source);
/*
 * Stores a message under the first of the source's patterns that matches. With
 * `is_repeat`, only the rules see it.
 */
enum topic_outcome topic_source_put(struct source *source,
                                    struct availability *entities,
                                    const struct mqtt_message *message,
                                    bool is_repeat);
/* Whether all messages that need an acknowledgement are durable. */
bool topic_source_is_durable(const struct source *source);

/* ==== Uplink log (uplink_log.c) =========================================== */

/*
 * Logs new devices, reboots and the problems of devices. It compares the
 * receiver's statistics with those of the last call, and writes a limited
 * number of lines per minute.
 */

/* Zeroed, with `stream` filled in, knows no device. */
struct uplink_log {
    const char *stream;
    bool is_stale; /* the caller sets it when the receiver has changed */
    struct name_table names;
    ARRAY(struct logged_device) devices; /* numbered like names */
    int64_t minute_start_s;
    unsigned line_count; /* of this minute */
    uint64_t omitted_count;
};

/* Takes the devices and their boots as known, but not their waiting frames. */
void uplink_log_skip(struct uplink_log *log,
                     const struct uplink_receiver *receiver);
/* Logs a sentence of the receiver. */
void uplink_log_notice(struct uplink_log *log, const char *text);
void uplink_log_update(struct uplink_log *log,
                       const struct uplink_receiver *receiver);
/* The same, followed by the number of frames that stay in the journal. */
void uplink_log_end(struct uplink_log *log,
                    const struct uplink_receiver *receiver);
void uplink_log_free(struct uplink_log *log);

/* ==== Uplink executor (uplink_executor.c) ================================= */

/*
 * Executes the records of a journal on the receiver. Spec:
 * spec/uplink_journal.md 3. New records and those of an earlier run take the
 * same path, so both give the same rows.
 */

/* Zeroed, with `stream` and `log` set, is ready for uplink_executor_reset(). */
struct uplink_executor {
    struct stream *stream; /* receives the rows and the lines of text */
    struct uplink_log *log;
    struct uplink_receiver *receiver;
    uint64_t record_count; /* executed, also by earlier runs */
    uint64_t message_count;
    uint64_t stored_count;  /* records whose output an earlier run stored */
    uint64_t history_count; /* records whose rows raise no events */
    uint64_t flushed_count; /* records up to the last flush */
    bool is_replaying;      /* rejections were counted by an earlier run */
    struct qres_buffer line;
};

/* Starts again with a new receiver. Returns 0 or QRES_E_MEMORY. */
int uplink_executor_reset(struct uplink_executor *executor);
/* Returns 0, QRES_E_MEMORY, or another error if the receiver refuses it. */
int uplink_executor_run(struct uplink_executor *executor,
                        const struct journal_record *record,
                        struct fault *fault);
/* Appends the state as a record, after a flush. Returns 0 or QRES_E_MEMORY. */
int uplink_executor_save(const struct uplink_executor *executor,
                         struct qres_buffer *out);
void uplink_executor_free(struct uplink_executor *executor);

/* ==== Uplink input (uplink_input.c) ======================================= */

/*
 * Replays the stream's journal. Returns NULL after logging an error. The
 * stream and the settings must outlive the result.
 */
struct uplink_input *uplink_input_open(struct stream *stream,
                                       const struct uplink_settings *settings);
/*
 * Accepts one event, line or datagram. If it is none of these, the result is
 * false and nothing has changed.
 */
bool uplink_input_try(struct uplink_input *input, struct qres_cell message);
/* The same, but it rejects an invalid message. */
void uplink_input_put(struct uplink_input *input, struct qres_cell message);
/* After each commit of the stream: executes the records that are synced. */
void uplink_input_advance(struct uplink_input *input);
/* Once a second: logs changes, and ends the waits of silent devices. */
void uplink_input_tick(struct uplink_input *input);
/*
 * No more messages follow. Further commits store the rest. `has_ended`: the
 * input has ended, and is not merely interrupted until the next start.
 */
void uplink_input_close(struct uplink_input *input, bool has_ended);
/* After the event loop has ended and the stream is closed. Accepts NULL. */
void uplink_input_free(struct uplink_input *input);

/* ==== Predictive store (predictive_store.c) =============================== */

/*
 * Loads the devices into the router and becomes the checkpoint of the stream.
 * Unreadable files are logged.
 */
void predictive_store_open(struct predictive_store *store,
                           struct predictive_router *router,
                           struct stream *stream, int64_t now_us);
/* Removes durable rows from the outboxes, unless a commit is running. */
void predictive_store_collect(struct predictive_store *store);
void predictive_store_free(struct predictive_store *store);

/* ==== Predictive input (predictive_input.c) =============================== */

/* Returns NULL without memory. The setting and the stream must outlive it. */
struct predictive_input *
predictive_input_new(const struct stream_setting *setting,
                     struct stream *stream);
/* Restores the devices. Returns 0 or a libuv error. */
int predictive_input_open(struct predictive_input *input, uv_udp_t *socket);
void predictive_input_put(struct predictive_input *input,
                          struct qres_cell datagram,
                          const struct sockaddr *from);
/* Once a second: repeats requests, and reports silent devices. */
void predictive_input_tick(struct predictive_input *input);
/* After stream_close(). Accepts NULL. */
void predictive_input_free(struct predictive_input *input);

/* ==== Forward receiver (forward_receiver.c) =============================== */

#define RECEIVER_SITES_MAX 10000 /* in the status; further ones still work */

/* ==== Broker watch (broker_watch.c) ======================================= */

/* Starts zeroed. */
struct broker_watch {
    uint64_t stable_ms;   /* the last tick with a lasting connection */
    uint64_t unstable_ms; /* the last one without any, or with a new one */
    uint64_t connections;
    int64_t lost_s;      /* when `broker-lost` was last active; or 0 */
    int64_t connected_s; /* the age of the connection */
    bool is_down;        /* it is active, or about to be */
};

/* Whether the broker is lost, or the device has had no time to report since. */
bool broker_watch_excuses(const struct broker_watch *watch,
                          const struct stream *stream, struct alert_key key);
void broker_watch_tick(struct broker_watch *watch, struct hook *hook,
                       const char *url, const struct mqtt_client_stats *stats);

#endif
