/*
 * follow.h: the state of a source that follows a path.
 *
 * Module: recorder/source. Shared by follow_source.c and the files below it.
 */
#ifndef QRESD_FOLLOW_H
#define QRESD_FOLLOW_H

#include <sys/stat.h>
#include <termios.h>

#include "position.h"
#include "source.h"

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
    struct position next; /* after the lines that are being written */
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

#endif
