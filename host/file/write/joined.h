/*
 * joined.h: reads several tables as one input.
 *
 * Module: file/write. Each file is read twice: once to see whether all of it
 * fits, and once to be coded. What comes from a pipe is kept in a temporary
 * file between. Memory does not grow but for a note a file. The union itself is
 * table_union.h.
 *
 *   joined_make -> [joined_follow] -> joined_add ... -> joined_settle
 *               -> joined_input -> pack()
 */
#ifndef QRES_HOST_JOINED_H
#define QRES_HOST_JOINED_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "fault.h"
#include "output.h"
#include "rewrite.h"
#include "table_union.h"
#include "base_platform.h"

struct source_format;

/* One file, as it was when it was looked at. */
struct joined_part {
    const char *path;
    const struct input *given; /* instead of a file of that path; or NULL */
    struct qres_union_part table;
    struct fault fault; /* why it is left out */
    bool is_joined;
    bool is_copied; /* from a pipe */
    uint32_t sum;   /* CRC-32C */
    uint64_t size;
    uint64_t copy_offset;
    struct platform_status status; /* zeroed unless it is a regular file */
    struct qres_rewrite rewrite;
    char converted_from[ENCODING_NAME_SIZE]; /* to UTF-8; or "" */
    bool is_rewritten; /* lines of JSON, columns cut by spaces */
};

struct joined {
    struct joined_part *parts; /* [count] */
    size_t count;
    struct text_encoding encoding; /* the caller's: of the files, if given */
    struct text_encoding followed; /* the caller's: of the table that goes on */
    /* The caller's: with a `source`, it replaces the file of any path. */
    struct input substitute;
    struct qres_union table;
    struct qres_buffer head;
    struct qres_dialect dialect;
    struct qres_table_start start; /* with that dialect */
    struct output copies;          /* of pipes, one behind the other */
    bool has_copies;
    bool is_ascending;
    const struct joined_part *early; /* begins before `behind`; or NULL */
    const struct joined_part *behind;
    /* the file in work */
    struct input in;
    uint64_t left; /* bytes of it */
    uint32_t sum;
    struct qres_rewriter rewriter; /* how: NULL if it stays as it is */
    struct fault *fault;
    /* the text so far */
    struct qres_union_feed *feed;
    size_t at; /* the file that comes next or is in work */
    uint64_t position;
};

/*
 * With room for `most` files; `choice` says which of the lines of each are its
 * head, NULL: it is to be found. NULL: out of memory.
 */
struct joined *joined_make(size_t most, const struct qres_head_choice *choice);
/*
 * The rows are to go on the table that `source` tells, and only have its
 * columns. `last` is the end of its text, which tells the decimal mark. Its
 * head comes again, as `choice` then says, for whoever compares it with that of
 * the file.
 */
int joined_follow(struct joined *joined, const struct source_format *source,
                  const struct qres_buffer *last,
                  struct qres_head_choice *choice, struct fault *fault);
/*
 * Looks at a file and takes it in if it fits; else it is left out, and the
 * fault, which is also kept, says why. Path and input must outlive `joined`.
 */
int joined_add(struct joined *joined, const char *path,
               const struct input *given, struct fault *fault);
/*
 * The same for UTF-8 text with a known header row, which is copied. If `fault`
 * has an error already, only records that the file is left out.
 */
int joined_add_text(struct joined *joined, const char *path,
                    const struct input *text,
                    const struct qres_head_choice *choice, struct fault *fault);
/*
 * All files were looked at. `source` names a column for the path of each row's
 * file, NULL: none; QRES_E_ARG if it cannot.
 */
int joined_settle(struct joined *joined, const char *source,
                  struct fault *fault);
/* Files that went in, and their bytes. */
size_t joined_count(const struct joined *joined, uint64_t *bytes);
/* What is known of the table, for struct pack_job. */
const struct qres_table_start *joined_start(const struct joined *joined);
/* The table as bytes of text; lives as long as `joined`. Returns 0. */
int joined_input(struct joined *joined, struct input *input);
/* What is made of the files is for those who may read all of them. */
void joined_permit(const struct joined *joined,
                   struct permissions *permissions);
void joined_close(struct joined *joined);

#endif
