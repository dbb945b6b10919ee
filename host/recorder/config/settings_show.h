/*
 * settings_show.h: the settings as they hold, and who said each.
 *
 * Module: recorder/config.
 */
#ifndef QRESD_SETTINGS_SHOW_H
#define QRESD_SETTINGS_SHOW_H

#include "settings.h"

/* Lines that `--config` takes. Files of secrets are named, not read. */
void settings_show(const struct settings *settings, const char *state,
                   FILE *out);
/* The table of settings as tab-separated values, for the reference. */
void settings_describe(FILE *out);

#endif
