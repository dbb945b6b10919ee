/*
 * pin_list.c: the charts that are pinned to the dashboard's overview.
 *
 * Module: store/archive. Spec: spec/pin_list.md.
 */
#include "pin_list.h"

#include <unistd.h>

#include "fault.h"
#include "state_file.h"
#include "utf8.h"

#define PINS_MAGIC "qres pins 1\n"

static bool is_pin_view(const char *view) {
    size_t size = 0;

    while (view[size] > ' ' && view[size] <= '~' && view[size] != '#') {
        size++;
    }
    return view[size] == '\0' && size != 0 && size <= PIN_VIEW_MAX;
}

static bool is_pin_title(const char *title) {
    size_t size = strlen(title);

    return utf8_is_printable(title) && size > strspn(title, " ") &&
           size <= PIN_TITLE_MAX;
}

int pin_validate(struct pin pin, struct fault *fault) {
    if (!is_pin_view(pin.view)) {
        return fault_set(fault, QRES_E_ARG,
                         "missing or invalid view: expected a form with the "
                         "part of an Explore URL after '?', in at most %d "
                         "ASCII characters without spaces or '#'",
                         PIN_VIEW_MAX);
    }
    if (pin.title != NULL && !is_pin_title(pin.title)) {
        return fault_set(fault, QRES_E_ARG,
                         "missing or invalid title: expected 1 to %d bytes of "
                         "UTF-8 without control characters",
                         PIN_TITLE_MAX);
    }
    return QRES_OK;
}

/* Returns the number of pins if none has that view. */
static size_t find_pin(const struct pin_list *list, const char *view) {
    size_t at = 0;

    while (at < list->pins.count &&
           strcmp(list->pins.items[at].view, view) != 0) {
        at++;
    }
    return at;
}

int pin_list_parse(struct pin_list *list) {
    struct fault ignored = {0};

    for (size_t at = 0; at < list->text.size;) {
        char *line = state_file_line(&list->text, &at);
        char *space = strchr(line, ' ');
        struct pin pin = {line, NULL};

        if (space == NULL || list->pins.count == PIN_COUNT_MAX) {
            return QRES_E_DATA;
        }
        *space = '\0';
        pin.title = space + 1;
        if (pin_validate(pin, &ignored) != QRES_OK ||
            find_pin(list, pin.view) != list->pins.count) {
            return QRES_E_DATA;
        }
        RETURN_IF_ERROR(ARRAY_PUSH(&list->pins, pin));
    }
    return QRES_OK;
}

int pin_list_read(struct pin_list *list, const char *state,
                  struct fault *fault) {
    int result = checked_file_read(STATE_PATH(PINS_PATH, state), PINS_MAGIC,
                                   &list->text, fault);

    result = result == QRES_OK ? pin_list_parse(list) : result;
    return result == QRES_E_DATA
               ? fault_set(fault, result,
                           "the list of pinned charts is damaged; restore "
                           "dashboard/pins, or run `qres check --repair`")
               : fault_code(fault, result);
}

static int apply_pin(struct pin_list *list, struct pin pin,
                     struct fault *fault) {
    size_t at = find_pin(list, pin.view);

    if (at < list->pins.count && pin.title != NULL) {
        list->pins.items[at] = pin;
    } else if (at < list->pins.count) {
        ARRAY_REMOVE(&list->pins, at, 1);
    } else if (pin.title != NULL) {
        return at < PIN_COUNT_MAX
                   ? fault_code(fault, ARRAY_PUSH(&list->pins, pin))
                   : fault_set(fault, QRES_E_LIMIT,
                               "the limit of %d pinned charts is reached; "
                               "unpin one first",
                               PIN_COUNT_MAX);
    }
    return QRES_OK;
}

static int write_pins(const struct pin_list *list, const char *state,
                      struct fault *fault) {
    struct qres_buffer text = {0};
    int result = QRES_OK;

    for (size_t i = 0; i < list->pins.count && result == QRES_OK; i++) {
        result = state_file_print(&text, "%s %s\n", list->pins.items[i].view,
                                  list->pins.items[i].title);
    }
    if (result == QRES_OK) {
        result = checked_file_write(STATE_PATH(PINS_PATH, state), PINS_MAGIC,
                                    qres_buffer_view(&text), fault);
    }
    qres_buffer_free(&text);
    return fault_code(fault, result);
}

int pin_list_change(struct pin_list *list, const char *state, struct pin pin,
                    struct fault *fault) {
    int lock;

    RETURN_IF_ERROR(pin_validate(pin, fault));
    lock = state_file_lock(STATE_PATH("%s/dashboard/lock", state), NULL, fault);
    if (lock < 0) {
        return lock;
    }
    if (pin_list_read(list, state, fault) == QRES_OK &&
        apply_pin(list, pin, fault) == QRES_OK) {
        (void)write_pins(list, state, fault);
    }
    (void)close(lock);
    return fault->result;
}

void pin_list_free(struct pin_list *list) {
    ARRAY_FREE(&list->pins);
    qres_buffer_free(&list->text);
}
