/*
 * event_words.h: what is wrong with a sensor, in words.
 *
 * Module: analysis/watch.
 */
#ifndef QRES_WATCH_EVENT_WORDS_H
#define QRES_WATCH_EVENT_WORDS_H

#include "watcher.h"

#define WATCH_WORDS_SIZE 512

/*
 * "reads 2.60 hPa too high", "estimated range 15.3 to 28.4"; empty where nobody
 * expects anything.
 */
void watch_event_words(const struct watcher *watcher,
                       const struct watch_event *event,
                       char out[WATCH_WORDS_SIZE]);

/* The value of the JSON key "check": "neighbours", "related", and so on. */
const char *watch_method_name(enum watch_method method);
/* Why offsets and drifts cannot be detected; NULL if they can. */
const char *watch_unchecked_reason(enum watch_method method);

#endif
