/*
 * availability.h: follows the entities that Home Assistant calls unavailable.
 *
 * Module: recorder/source. Spec: spec/behaviour.md 8. MQTT statestream is the
 * only route that carries this fact, and the stored row has only a null.
 */
#ifndef QRES_HOST_AVAILABILITY_H
#define QRES_HOST_AVAILABILITY_H

#include <stdbool.h>
#include <stdint.h>
#include <uv.h>

#include "stream_monitor.h"

#define ENTITY_SPAN_S     270 /* between entities that have one cause */
#define ENTITY_RETURN_S   180 /* for a hub's entities to follow the first */
#define ENTITY_VALUE_SIZE 41

struct source;
struct source_set;

struct entity {
    struct source *source;
    struct silence_watch watch;
    int64_t since_s;  /* it is unavailable; or 0 */
    int64_t due_s;    /* when its wait ended; or 0 */
    int64_t wait_s;   /* 0: forever */
    int64_t failed_s; /* the last time; later than `since_s` if it flaps */
    int64_t former_s; /* `since_s` before its return */
    int64_t brief_s;  /* until when that return counts as brief */
    bool is_unknown;  /* its last payload was `unknown` */
    bool was_down;    /* it has been `unavailable` since its last value */
    bool can_rest;    /* it was `unknown` for long before its first value */
    bool is_exempt;
    bool is_outdated; /* the broker retains `unavailable`, but it is back */
    char value[ENTITY_VALUE_SIZE]; /* the last known one */
};

/* That of its alert. */
struct alert_key entity_key(const struct entity *entity);
/* After this time, an unavailable entity may be reported with another. */
int64_t entity_late_s(const struct entity *entity);

/* Zeroed, it is closed and ignores all messages. */
struct availability {
    struct source_set *set;
    struct hook *hook;             /* of that set */
    char *path;                    /* of its file */
    struct name_table ids;         /* STREAM, a tab and FIELD{KEY} */
    ARRAY(struct entity) entities; /* numbered like the ids */
    int64_t checked_s;
    bool has_news; /* an entity has become due, or has returned */
    bool has_changed;
    bool is_saving;
    uv_work_t work;
    struct qres_buffer file; /* belongs to the worker, as does `result` */
    int result;
};

/* Loads the file. Call it after the alerts and the sources are open. */
void availability_open(struct availability *all, struct source_set *set,
                       const char *path);
/* Notes the payload of an entity's topic `state`, before it is stored. */
void availability_note(struct availability *all, struct source *source,
                       struct qres_cell field, struct qres_cell key,
                       struct qres_cell state, bool is_retained);
/* Raises `silent`, or reports the entity again if it leads an outage. */
void availability_raise(struct availability *all, struct entity *entity,
                        struct silence_report report);
/* For a device or series in any stream. The key's kind does not matter. */
struct entity_status availability_find(const struct availability *all,
                                       struct alert_key key);
/* Whether they are one series of an entity, in statestream and elsewhere. */
bool availability_are_twins(const struct availability *all, struct alert_key a,
                            struct alert_key b);
/* The present text for an incident, unless that is of no returned entity. */
bool availability_word_return(const struct availability *all,
                              const struct alert *incident,
                              char out[ALERT_TEXT_SIZE]);
/* Once a second. `connected_s` is the age of the connection to the broker. */
void availability_tick(struct availability *all, int64_t connected_s);
/* Call it after the loop has ended. */
void availability_close(struct availability *all);

#endif
