/*
 * source.h: where rows come from, and their way to the disk.
 *
 * Program: qresd. The loop reads and cuts lines; one worker thread a source
 * writes what has gathered, once a second, as a disk may take its time. So
 * `archives` and `writing` are the worker's while it is busy.
 */
#ifndef QRESD_SOURCE_H
#define QRESD_SOURCE_H

#include <termios.h>
#include <uv.h>

#include "archive.h"
#include "gauges.h"
#include "hook.h"
#include "lines.h"
#include "membership.h"
#include "position.h"
#include "settings.h"

/* What is kept of a stream, in archives of their own. */
enum kept {
    KEPT_ROWS,
    KEPT_TEXT,  /* lines that fit no table */
    KEPT_HOURS, /* of its columns, for the watch */
    KEPT_COUNT
};

extern const char *const kept_endings[KEPT_COUNT]; /* of a stream's name */

/* Rows of one table and day. */
struct batch {
    struct batch *next;
    struct qres_buffer head;
    struct qres_buffer rows;
    uint64_t count;
    uint64_t *by_part; /* of them, for each part of the table; or NULL */
    char day[ARCHIVE_DAY_SIZE];
    enum kept kind;
};

struct device;
struct parts_row;

/* Of a file that is shorter than the position and matches so far. */
struct hold {
    bool is_on;
    bool is_reported;
    uint64_t matched; /* bytes, up to the last mark that matches */
    uint64_t size;    /* of the file at the last look */
    unsigned looks;   /* that count towards giving up */
};

struct source {
    const char *name;
    const char *place; /* file, or address and port */
    const char *state; /* folder */
    struct hook *hook;
    struct membership *membership; /* that it speaks for; or NULL */
    enum stream_kind kind;
    struct source *next_part; /* a table's first, or the next of its parts */
    struct source *table;     /* that it is a part of; or NULL */
    const char *part;         /* what it is called there */
    size_t part_count;        /* of a table */
    size_t part_number;       /* from 0 on */
    struct parts_row *rows;   /* of a part, that wait for others */
    struct parts_row *last_row;
    size_t rows_size;         /* bytes */
    struct qres_buffer head;  /* names above them */
    struct qres_buffer names; /* the same in the table */
    int64_t latest_ns;
    uint64_t texts; /* lines kept as text */
    unsigned looks; /* seconds of a table */
    bool is_in_row; /* that is joined */
    struct lines lines;
    struct gauges gauges;
    struct batch *waiting; /* the oldest first */
    size_t waiting_size;   /* bytes */
    struct batch *writing;
    struct batch *spent; /* the worker's: written */
    struct batch *spare; /* for rows to come */
    size_t writing_size;
    struct archive archives[KEPT_COUNT];
    struct fault fault;  /* why rows are not safe yet; the worker's */
    struct fault failed; /* the same for the loop, if `is_failing` */
    /* Rows, and lines kept as text. */
    uint64_t read[POSITION_KINDS];
    uint64_t put[POSITION_KINDS]; /* durable, but earlier rows may not be */
    uint64_t safe[POSITION_KINDS];
    struct archive_gain gain; /* of rows that were coded in this run */
    uint64_t gain_rows;
    int64_t last_s;      /* when bytes came last; 0: never */
    int64_t pause_s;     /* the longest between bytes */
    unsigned pauses;     /* of at least a second */
    uint64_t dropped;    /* datagrams, for any reason */
    uint64_t overflowed; /* of those, by the kernel */
    uint64_t drops_reported;
    uint64_t drops_reported_ms; /* time of the loop */
    struct time_outliers times;
    uint64_t time_outliers; /* rows with an implausible timestamp */
    struct device *device;  /* a FIFO or serial port; or NULL */
    struct termios serial_mode;
    bool has_serial_mode;
    int read_error; /* the errno that was logged last; or 0 */
    uv_work_t work;
    union {
        uv_handle_t handle;
        uv_stream_t stream;
        uv_pipe_t pipe;
        uv_tty_t tty;
        uv_udp_t udp;
    } uv;
    int fd;                  /* of a file; or -1 */
    int lock;                /* of its position; or -1 */
    bool is_held;            /* by another recorder, that was said */
    bool is_missing;         /* the file, that was said */
    bool is_begun;           /* a file is read */
    bool is_at_end;          /* of a file that grows */
    bool is_level;           /* and all up to there was written */
    bool has_read;           /* from a file, in this run */
    struct place at;         /* read so far */
    struct line_marks marks; /* up to there */
    struct hold hold;
    bool has_switched; /* from a file that was read to its end, just now */
    unsigned lingers;  /* seconds without data in a file that was rotated */
    uint64_t skip[POSITION_KINDS]; /* rows read again that are there */
    struct position writing_at;    /* of whole lines that are being written */
    uint64_t writing_skip[POSITION_KINDS];
    struct position kept;           /* the worker's: as it is on the disk */
    uint64_t since[POSITION_KINDS]; /* rows in the archive since its place */
    int64_t kept_s;                 /* when that was */
    bool has_handle;
    bool is_busy;
    bool is_paused;    /* too much waits */
    bool is_cut_short; /* the same of a file: there is more to read */
    bool is_over;      /* nothing more comes */
    bool is_failing;
    bool is_silent;
    bool is_test;       /* rows are printed, not kept */
    bool is_awaited;    /* the first one, that was said */
    bool was_said;      /* its first rows were */
    bool was_text_said; /* that they fit no table */
};

/* Begins to read; what is wrong is said and returned. */
int source_open(struct source *source, uv_loop_t *loop);
/* Once a second: looks at files, and has what waits written. */
void source_tick(struct source *source, uv_loop_t *loop);
/* The same for the source itself, whatever parts it has. */
void source_look(struct source *source, uv_loop_t *loop);
/* Reads more of a file that was not read to its end; false: nothing. */
bool source_read_on(struct source *source);
/* Whole lines from elsewhere; false: too much waits already. */
bool source_give(struct source *source, const char *bytes, size_t size);
/* What was read is written: more may come. */
void source_go_on(struct source *source, uv_loop_t *loop);
/* Whether a file has rows from before the start that are not written yet. */
bool source_is_behind(const struct source *source);
/* No more reading; what is there is still written. */
void source_end(struct source *source);
/* Whether all that was read is safe, and nothing more comes. */
bool source_is_done(const struct source *source);
/* With time, what history left uncoded is coded. */
void source_close(struct source *source, bool has_time);

/* udp_source.c: logs how many datagrams were dropped, and why. */
void source_report_drops(const struct source *source);

/*
 * resuming.c: loads the position of a followed file. False while another
 * recorder follows it or the disk fails; the next tick tries again.
 */
bool source_resume(struct source *source);
/* Sets the day of the last recorded row in the clock of its lines. */
void source_know_last_day(struct source *source);
/*
 * Names that spoke before have their columns from the first row on: a table
 * that grows goes on in another file.
 */
void source_know_names(struct source *source);

/* writing.c: the rest is its own. */
int source_put(void *context, bool is_text, struct qres_cell head,
               struct qres_cell row);
/* What came in this hour is kept, too, though it is not over. */
void source_end_hour(struct source *source);
/* Closes the files of past days. The worker must be idle. */
void source_release_files(struct source *source);
/* Reports that rows cannot be written, until the worker next succeeds. */
void source_fail(struct source *source, const struct fault *fault);
void source_write(struct source *source, uv_loop_t *loop);

#endif
