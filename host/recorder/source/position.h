/*
 * position.h: how far a followed file was recorded, for the next start.
 *
 * Module: recorder/source. Rows and the place that they came from cannot reach
 * the disk at the same moment. So the place is kept with the number of rows
 * that there were by then: who starts again reads from that place on, and
 * passes over as many rows as have come to the archive since. The place may be
 * an old one.
 */
#ifndef QRESD_POSITION_H
#define QRESD_POSITION_H

#include <stdbool.h>
#include <stdint.h>

#include "fault.h"
#include "line_marks.h"
#include "table.h"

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

#endif
