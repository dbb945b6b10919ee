/*
 * pin_list.h: the charts that are pinned to the dashboard.
 *
 * Module: store/archive. Spec: spec/pin_list.md.
 */
#ifndef QRES_HOST_PIN_LIST_H
#define QRES_HOST_PIN_LIST_H

#include "base_collections.h"

struct fault;

#define PINS_PATH     "%s/dashboard/pins"
#define PIN_COUNT_MAX 24
#define PIN_VIEW_MAX  8192 /* bytes */
#define PIN_TITLE_MAX 400

struct pin {
    const char *view;
    const char *title; /* in a change, NULL removes the pin */
};

/* Zero it before any of these calls, and free it in any case. */
struct pin_list {
    ARRAY(struct pin) pins;
    struct qres_buffer text; /* that they point into */
};

/* Returns 0 or QRES_E_ARG. */
int pin_validate(struct pin pin, struct fault *fault);
/* Splits `text`, which a NUL byte follows. Returns QRES_E_DATA if invalid. */
int pin_list_parse(struct pin_list *list);
int pin_list_read(struct pin_list *list, const char *state,
                  struct fault *fault);
/*
 * Durably adds, renames or removes one pin, and leaves all pins in `list`,
 * which borrows the strings. Returns QRES_E_LIMIT if there is no room.
 */
int pin_list_change(struct pin_list *list, const char *state, struct pin pin,
                    struct fault *fault);
void pin_list_free(struct pin_list *list);

#endif
