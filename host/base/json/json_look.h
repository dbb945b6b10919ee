/*
 * json_look.h: finds values in JSON that this project wrote.
 *
 * Module: base/json. Nothing is copied: a value is where its first character
 * is, and strtoll or strtod reads a number there. Text that is no JSON has no
 * values, and is not read beyond its end.
 */
#ifndef QRES_JSON_LOOK_H
#define QRES_JSON_LOOK_H

#include <stdbool.h>
#include <stdio.h>

/* The value behind a key of an object; NULL: it has none, or is no object. */
const char *json_member(const char *object, const char *key);
/* The value behind one of an array, the first behind NULL; NULL: the end. */
const char *json_next(const char *array, const char *item);

/* A whole number of an object; 0: it has none. */
long long json_number(const char *object, const char *key);
/* Whether a value is this word (true, null) or text. */
bool json_is(const char *value, const char *word);
/* Prints a text without its quotes; "" if it is none. */
void json_print(const char *value, FILE *out);

#endif
