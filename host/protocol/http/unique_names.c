/*
 * unique_names.c: decodes names and numbers those that repeat.
 *
 * Host room: api.
 */
#include "unique_names.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "windows_1252.h"

bool unique_names_add(struct unique_names *list, const void *text,
                      size_t size) {
    struct qres_buffer *names =
        realloc(list->names, (list->count + 1) * sizeof *names);
    uint8_t *decoded;
    bool is_added;

    if (names == NULL) {
        return false;
    }
    list->names = names;
    names[list->count] = (struct qres_buffer){0};
    decoded = malloc(WINDOWS_1252_BOUND(size) + 1);
    is_added =
        decoded != NULL &&
        qres_buffer_put(&names[list->count], decoded,
                        windows_1252_to_utf8(text, size, decoded)) == QRES_OK;
    list->count += is_added;
    free(decoded);
    return is_added;
}

/* Whether another of the first `count` names equals names[index]. */
static bool is_taken(const struct unique_names *list, size_t index,
                     size_t count) {
    const struct qres_buffer *own = &list->names[index];

    for (size_t i = 0; i < count; i++) {
        const struct qres_buffer *other = &list->names[i];

        if (i != index && other->size == own->size &&
            (own->size == 0 ||
             memcmp(other->data, own->data, own->size) == 0)) {
            return true;
        }
    }
    return false;
}

bool unique_names_finish(struct unique_names *list) {
    int result = QRES_OK;

    for (size_t i = 1; result == QRES_OK && i < list->count; i++) {
        char suffix[24];

        if (!is_taken(list, i, i)) {
            continue;
        }
        (void)snprintf(suffix, sizeof suffix, "_%zu", i);
        result = qres_buffer_put(&list->names[i], suffix, strlen(suffix));
        while (result == QRES_OK && is_taken(list, i, list->count)) {
            result = qres_buffer_put(&list->names[i], "_", 1);
        }
    }
    return result == QRES_OK;
}

void unique_names_free(struct unique_names *list) {
    for (size_t i = 0; i < list->count; i++) {
        qres_buffer_free(&list->names[i]);
    }
    free(list->names);
    *list = (struct unique_names){0};
}
