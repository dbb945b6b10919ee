/*
 * name_hint.c: what the name of a column suggests about a long table.
 *
 * Module: file/library.
 */
#include "row_labels.h"

#include <string.h>

#include "column_role.h"

/* Each word has a space on both sides. */
static const char id_words[] =
    " id uid uuid eui deveui mac serial sensorid deviceid nodeid moteid "
    "stationid entityid tagid meterid ";
static const char sensor_words[] =
    " sensor sensors entity series name tag tagname device field measurement "
    "metric station channel variable parameter topic location site node host "
    "hostname room probe point meter signal item key source ";
static const char value_words[] = " value values val state reading ";
static const char unit_words[] = " unit units uom ";
static const char attribute_words[] =
    " quality status flag table result time hour minute second ";

/* " id " of "sensor_id" or "sensorId"; NULL for "sensor1" or "sensor (V)". */
static const char *find_last_word(const char *name,
                                  char words[QRES_COLUMN_WORDS_SIZE]) {
    struct qres_cell cell = {(const uint8_t *)name, strlen(name)};
    size_t from = qres_column_words(cell, words) - 1;

    while (cell.size != 0 && name[cell.size - 1] == ' ') {
        cell.size--;
    }
    if (from == 0 || strchr("0123456789)]", name[cell.size - 1]) != NULL) {
        return NULL;
    }
    do {
        from--;
    } while (words[from] != ' ');
    return words + from;
}

enum name_hint name_hint_of(const char *name) {
    static const char *const lists[] = {[HINT_ID] = id_words,
                                        [HINT_SENSOR] = sensor_words,
                                        [HINT_VALUE] = value_words,
                                        [HINT_UNIT] = unit_words,
                                        [HINT_ATTRIBUTE] = attribute_words};
    char words[QRES_COLUMN_WORDS_SIZE];
    const char *word = find_last_word(name, words);

    if (strcmp(name, "unit_of_measurement") == 0) {
        return HINT_UNIT;
    }
    if (word == NULL) {
        return HINT_NONE;
    }
    for (int hint = HINT_ID; hint <= HINT_ATTRIBUTE; hint++) {
        if (strstr(lists[hint], word) != NULL) {
            return (enum name_hint)hint;
        }
    }
    return HINT_NONE;
}
