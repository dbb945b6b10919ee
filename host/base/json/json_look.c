/*
 * json_look.c: steps over values, and so finds those that are wanted.
 *
 * Host room: io.
 */
#include "json_look.h"

#include <stdlib.h>
#include <string.h>

static const char *skip_space(const char *at) {
    return at + strspn(at, " \t\r\n");
}

/* Behind the quote that ends a text. */
static const char *skip_text(const char *at) {
    for (at++; *at != '"' && *at != '\0'; at++) {
        at += *at == '\\' && at[1] != '\0';
    }
    return at + (*at == '"');
}

/* Behind a value of any depth, and the space that follows. */
static const char *skip_value(const char *at) {
    unsigned depth = 0;

    do {
        if (*at == '"') {
            at = skip_text(at);
            continue;
        }
        if (depth == 0 && strchr(",]}", *at) != NULL) { /* also at the end */
            break;
        }
        depth += *at == '{' || *at == '[';
        depth -= *at == '}' || *at == ']';
        at++;
    } while (*at != '\0' && (depth != 0 || strchr(",]}", *at) == NULL));
    return skip_space(at);
}

/* What follows a comma; NULL: there is none. */
static const char *behind_comma(const char *at) {
    return *at == ',' ? skip_space(at + 1) : NULL;
}

const char *json_member(const char *object, const char *key) {
    const char *at =
        object != NULL && *object == '{' ? skip_space(object + 1) : NULL;
    size_t size = strlen(key);

    while (at != NULL && *at == '"') {
        const char *end = skip_text(at);
        const char *value = skip_space(end);

        if (*value != ':') {
            return NULL;
        }
        value = skip_space(value + 1);
        if ((size_t)(end - at) == size + 2 && memcmp(at + 1, key, size) == 0) {
            return value;
        }
        at = behind_comma(skip_value(value));
    }
    return NULL;
}

const char *json_next(const char *array, const char *item) {
    if (item != NULL) {
        return behind_comma(skip_value(item));
    }
    if (array == NULL || *array != '[') {
        return NULL;
    }
    array = skip_space(array + 1);
    return *array == ']' || *array == '\0' ? NULL : array;
}

long long json_number(const char *object, const char *key) {
    const char *value = json_member(object, key);

    return value == NULL ? 0 : strtoll(value, NULL, 10);
}

bool json_is(const char *value, const char *word) {
    size_t size = strlen(word);

    if (value == NULL) {
        return false;
    }
    value += *value == '"';
    return strncmp(value, word, size) == 0 &&
           strchr("\", \t\r\n]}", value[size]) != NULL;
}

/* Escapes of control characters are printed as they are. */
void json_print(const char *value, FILE *out) {
    if (value == NULL || *value != '"') {
        return;
    }
    for (value++; *value != '"' && *value != '\0'; value++) {
        value += *value == '\\' && (value[1] == '"' || value[1] == '\\');
        (void)fputc(*value, out);
    }
}
