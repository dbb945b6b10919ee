/*
 * fields_note.h: the field descriptions that a writer stored.
 *
 * Module: file/container. Spec: spec/table.md 7.1. A table is kept as text,
 * where the text 00123 looks like a number. The note tells, and has words of
 * the program's own behind it.
 */
#ifndef QRES_HOST_FIELDS_NOTE_H
#define QRES_HOST_FIELDS_NOTE_H

#include <stdint.h>

struct fault;
struct input;

struct fields_note {
    char *text;  /* to be freed; or NULL, and then there is no note */
    char *kinds; /* in it: a letter a column */
    char *own;   /* in it: the program's words, or "" */
};

#define FIELDS_NOTE_TEXT    't'
#define FIELDS_NOTE_REAL    'r'
#define FIELDS_NOTE_INTEGER 'i'
#define FIELDS_NOTE_TIME    'm'

/* Offset 0: there is none. A damaged one is an error. */
int fields_note_read(struct fields_note *note, const struct input *in,
                     uint64_t offset, struct fault *fault);

#endif
