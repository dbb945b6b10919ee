/*
 * unprotected.h: alerts that report why the site is not fully watched.
 *
 * Module: recorder/config. Spec: spec/notification-targets.md 6. A `cause` is
 * the series of such an alert: "disk", "rule:NAME", "target:NAME" and so on.
 */
#ifndef QRES_HOST_UNPROTECTED_H
#define QRES_HOST_UNPROTECTED_H

#include "hook.h"

/* Call it after alert_store_open(). `identity` is from settings_identify(). */
void unprotected_open(struct hook *hook, uint64_t identity);

/* The key refers to `cause`. */
struct alert_key unprotected_key(const struct hook *hook, const char *cause);
/* This recorder's active alert, also one from an earlier run; or NULL. */
struct alert *unprotected_find(struct hook *hook, const char *cause);

/*
 * Starts an alert, and sends the event `unprotected`. If the alert is active,
 * also from an earlier run, only its text changes, so a caller may repeat the
 * call. The text states the problem and the remedy.
 */
void unprotected_raise(struct hook *hook, const char *cause, const char *title,
                       const char *format, ...) PRINTF_LIKE(4, 5);
/* Ends the alert with the event `protected`. Does nothing unless active. */
void unprotected_end(struct hook *hook, const char *cause, const char *title,
                     const char *format, ...) PRINTF_LIKE(4, 5);

#define LIMIT_PREFIX "limit:"

/*
 * Notes that the limit `name` has just cost `stream` a row or a check. Cheap
 * enough for each such row. The recorder ends the alert once that has stopped.
 */
void unprotected_limit(struct hook *hook, const char *name, const char *stream,
                       const char *problem);

/* Visits this recorder's active alerts whose cause starts with `prefix`. */
void unprotected_visit(struct hook *hook, const char *prefix,
                       alert_visitor *visit, void *context);

#endif
