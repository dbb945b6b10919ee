/*
 * alert_marks.h: acknowledgements and silences, and the file that keeps them.
 *
 * Module: recorder/alerts. Spec: spec/alerts.md 8.
 */
#ifndef QRESD_ALERT_MARKS_H
#define QRESD_ALERT_MARKS_H

#include "alert_list.h"
#include "fault.h"

#define ALERT_MARK_MAX 30000 /* more than the listed alerts */

struct alert_mark {
    uint64_t id; /* alert_key_id() for a silence, or else alert_id() */
    bool is_silence;
    bool is_used;        /* while sweeping */
    int64_t time_s;      /* of the acknowledgement, or the end of the silence */
    struct alert *alert; /* its own copy */
};

/* Sorted by `id`. Zeroed is empty. */
ARRAY_STRUCT(alert_marks, struct alert_mark);

/* Allocated and zeroed. The store frees it after `on_done`. */
struct mark_change {
    struct u64_array removed; /* identifiers */
    struct alert_mark added;  /* unless its alert is NULL */
    struct fault fault;
    void (*on_done)(const struct mark_change *change); /* or NULL */
    void *context;
    struct mark_change *next;
};

/* NULL if there is none. */
struct alert_mark *alert_marks_find(const struct alert_marks *marks,
                                    uint64_t id);
/* The longest silence that covers the events of a key, or NULL. */
const struct alert_mark *alert_marks_cover_key(const struct alert_marks *marks,
                                               const struct alert_key *key);
/* The same, but an incident is also covered if all its findings are. */
const struct alert_mark *alert_marks_cover(const struct alert_marks *marks,
                                           const struct alert *alert);

/* Returns 0 or QRES_E_MEMORY. */
int alert_marks_apply(struct alert_marks *marks,
                      const struct mark_change *change);
/* Adds the valid records of a text from state_file_read(), which it splits. */
int alert_marks_parse(struct alert_marks *marks,
                      const struct qres_buffer *text);
int alert_marks_read(struct alert_marks *marks, const char *state,
                     struct fault *fault);
/* Durably applies the change to the file, or sets its fault. Blocks. */
void alert_marks_save(const char *state, struct mark_change *change);
void alert_marks_free(struct alert_marks *marks);
/* Accepts NULL. */
void mark_change_free(struct mark_change *change);

#endif
