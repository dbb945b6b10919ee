/*
 * unique_names.c: decodes names and numbers those that repeat.
 *
 * Module: base/io.
 */
#include "unique_names.h"
#include "utf8.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

bool unique_names_add(struct unique_names *list, const void *text,
                      size_t size) {
    uint8_t *decoded = malloc(WINDOWS_1252_BOUND(size) + 1);
    struct qres_buffer name = {0};
    bool is_added =
        decoded != NULL &&
        qres_buffer_put(&name, decoded,
                        windows_1252_to_utf8(text, size, decoded)) == QRES_OK &&
        ARRAY_PUSH(list, name) == QRES_OK;

    if (!is_added) {
        qres_buffer_free(&name);
    }
    free(decoded);
    return is_added;
}

/* Whether another of the first `count` names equals names[index]. */
static bool is_name_taken(const struct qres_buffer *names, size_t index,
                          size_t count) {
    const struct qres_buffer *own = &names[index];

    for (size_t i = 0; i < count; i++) {
        if (i != index && names[i].size == own->size &&
            (own->size == 0 ||
             memcmp(names[i].data, own->data, own->size) == 0)) {
            return true;
        }
    }
    return false;
}

static int put_name_suffix(struct qres_buffer *name, size_t number) {
    char suffix[24];

    (void)snprintf(suffix, sizeof suffix, "_%zu", number);
    return qres_buffer_put(name, suffix, strlen(suffix));
}

/* Only earlier names count: a later "a_2" becomes "a_2_2" in its turn. */
static int number_by_occurrence(struct qres_buffer *names, size_t count) {
    size_t number = 2;
    size_t size = 0;
    int result = QRES_OK;

    for (size_t i = 1; i < count && result == QRES_OK; i++) {
        /* A run of equal names need not try the same numbers again. */
        if (size == 0 || size != names[i].size ||
            memcmp(names[i].data, names[i - 1].data, size) != 0) {
            number = 2;
        }
        for (size = names[i].size;
             result == QRES_OK && is_name_taken(names, i, i); number++) {
            names[i].size = size;
            result = put_name_suffix(&names[i], number);
        }
    }
    return result;
}

static int number_by_index(struct qres_buffer *names, size_t count,
                           bool numbers_first) {
    bool *repeats = calloc(count + 1, sizeof *repeats);
    int result = QRES_OK;

    if (repeats == NULL) {
        return QRES_E_MEMORY;
    }
    for (size_t i = 0; i < count; i++) {
        repeats[i] = is_name_taken(names, i, numbers_first ? count : i);
    }
    for (size_t i = 0; i < count && result == QRES_OK; i++) {
        if (!repeats[i]) {
            continue;
        }
        result = put_name_suffix(&names[i], i);
        while (result == QRES_OK && is_name_taken(names, i, count)) {
            result = qres_buffer_put(&names[i], "_", 1);
        }
    }
    free(repeats);
    return result;
}

int unique_names_number(struct qres_buffer *names, size_t count,
                        enum unique_rule rule) {
    return rule == UNIQUE_BY_OCCURRENCE
               ? number_by_occurrence(names, count)
               : number_by_index(names, count, rule == UNIQUE_ALL_BY_INDEX);
}

bool unique_names_finish(struct unique_names *list) {
    return unique_names_number(list->items, list->count, UNIQUE_BY_INDEX) ==
           QRES_OK;
}

void unique_names_free(struct unique_names *list) {
    for (size_t i = 0; i < list->count; i++) {
        qres_buffer_free(&list->items[i]);
    }
    ARRAY_FREE(list);
}
