/*
 * name_hint.h: what the name of a column suggests about a long table.
 *
 * Module: analysis/loader.
 */
#ifndef QRES_NAME_HINT_H
#define QRES_NAME_HINT_H

enum name_hint {
    HINT_NONE,
    HINT_ID,       /* "entity_id", "SensorID" */
    HINT_SENSOR,   /* "sensor", "Series", "TagName", "_field" */
    HINT_VALUE,    /* "value", "state" */
    HINT_UNIT,     /* "unit_of_measurement" */
    HINT_ATTRIBUTE /* "quality", "hour": never the name of a sensor */
};

/* Decided by the last word of the name, in any case. */
enum name_hint name_hint_of(const char *name);

#endif
