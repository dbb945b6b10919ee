/*
 * row_tail.h: rows that are recorded, but not in their .qres file yet.
 *
 * Module: file/wal. Spec: spec/table.md 9. A recorder's rows stand as plain
 * text in PATH-tail until there are enough for a group: few rows compress
 * badly. The file is made and locked for as long as someone records.
 */
#ifndef QRES_FILE_ROW_TAIL_H
#define QRES_FILE_ROW_TAIL_H

#include "grow.h"
#include "output.h"

/* Chunks that were to be written behind the file when the rows went into it. */
struct tail_fold {
    uint64_t offset;
    uint64_t size; /* 0: none were */
    uint32_t sum;  /* CRC-32C of them */
};

struct row_tail {
    char *path;
    int fd;
    bool is_own;          /* the caller records */
    bool has_name;        /* on the disk */
    bool has_excess;      /* bytes after `saved`, removed before any write */
    bool is_in_doubt;     /* a rollback failed: only recovery may write */
    uint64_t saved;       /* bytes of text in it, all of them durable */
    struct row_text rows; /* `bytes` are those of `text` */
    struct qres_buffer text;
    struct tail_fold fold;
    uint64_t new_link; /* for the header of the next first rows; or 0 */
};

/*
 * Makes it if need be; QRES_E_IO if another recorder has it. Rows that a
 * recorder left in its log (tail_link.h) are copied into it.
 */
int row_tail_open(struct row_tail *tail, const char *path, struct fault *fault);
/* Whether its name still leads to it: somebody may have taken it away. */
bool row_tail_has_name(const struct row_tail *tail);
/* For reading only; without rows if there is none. */
int row_tail_look(struct row_tail *tail, const char *path, struct fault *fault);
/* The same without the rows in a recorder's log, which follow the others. */
int row_tail_peek(struct row_tail *tail, const char *path, struct fault *fault);
/*
 * Makes the collected records of a link durable in the tail, unless they are
 * obsolete. A recorder may hold the tail's lock and log further rows meanwhile.
 */
int row_tail_checkpoint(const char *path, uint64_t link,
                        const struct qres_buffer *records, struct fault *fault);
/* Removes the link, so that readers skip the log. No row may depend on it. */
void row_tail_unlink_log(struct row_tail *tail);
/*
 * For whoever makes a new file of that path: what was recorded for an old one
 * must not come to it. Without a tail nothing is opened. QRES_E_EXISTS if it
 * has rows and nobody `replaces` them; else they go with row_tail_clear.
 */
int row_tail_claim(struct row_tail *tail, const char *path, bool replaces,
                   struct fault *fault);
/* Reads a locked tail again, adds its logged rows and removes its link. */
int row_tail_restore(struct row_tail *tail, struct fault *fault);
/* As row_tail_open(), with a copy of the descriptor that a recorder locked. */
int row_tail_borrow(struct row_tail *tail, const char *path, int fd,
                    struct fault *fault);
/*
 * Appends `count` pieces of text and syncs them. On an error nothing is added
 * and the caller must pass the text again: after a failed sync the kernel
 * discards the data, and a second sync would succeed without storing it.
 */
int row_tail_add(struct row_tail *tail, const struct row_text *pieces,
                 size_t count, struct fault *fault);
/* The same for the part of `rows` that the tail does not have yet. */
int row_tail_save(struct row_tail *tail, const struct row_text *rows,
                  struct fault *fault);
/*
 * Completes the rollback of a failed write. Fails while the tail is in doubt
 * or holds more than its saved rows.
 */
int row_tail_repair(struct row_tail *tail, struct fault *fault);
/* Syncs the file and, once, its directory entry. */
int row_tail_sync(struct row_tail *tail, struct fault *fault);
/* Makes the rows that were read durable, even if their sync had failed. */
int row_tail_rewrite(struct row_tail *tail, struct fault *fault);
/* Its rows go into the file now. */
int row_tail_mark(struct row_tail *tail, const struct tail_fold *fold,
                  struct fault *fault);
/* They are in it, or not wanted any more. */
int row_tail_clear(struct row_tail *tail, struct fault *fault);
/* Takes it away if it has no rows. */
void row_tail_close(struct row_tail *tail);

#endif
