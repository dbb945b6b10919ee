/*
 * availability.h: reports the entities that Home Assistant calls unavailable.
 *
 * Module: recorder/source. Spec: spec/behaviour.md 8. MQTT statestream is the
 * only route that carries this fact, and the stored row has only a null.
 */
#ifndef QRES_HOST_AVAILABILITY_H
#define QRES_HOST_AVAILABILITY_H

#include <stdbool.h>
#include <stdint.h>
#include <uv.h>

#include "hook.h"

struct entity;
struct source;
struct source_set;

/* Zeroed, it is closed and ignores all messages. */
struct availability {
    struct source_set *set;
    char *path;                    /* of its file */
    struct name_table ids;         /* STREAM, a tab and FIELD{KEY} */
    ARRAY(struct entity) entities; /* numbered like the ids */
    int64_t checked_s;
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
