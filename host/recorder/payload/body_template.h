/*
 * body_template.h: the user's own JSON as the body of a webhook.
 *
 * Module: recorder/payload. Spec: spec/notification-targets.md 3.1.
 */
#ifndef QRES_HOST_BODY_TEMPLATE_H
#define QRES_HOST_BODY_TEMPLATE_H

#include <stdio.h>

#include "fault.h"

#define BODY_TEMPLATE_MAX 8192 /* bytes */

/* Returns 0 only if `text` yields valid JSON for every notification. */
int body_template_check(const char *text, struct fault *fault);
/* Reads and checks a file. The caller frees `text`, which is NULL on error. */
int body_template_load(const char *path, char **text, struct fault *fault);
/* Fills a checked template from `standard`, the usual body of a webhook. */
void body_template_write(const char *text, const char *standard, FILE *out);

#endif
