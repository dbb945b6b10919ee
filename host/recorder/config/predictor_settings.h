/*
 * predictor_settings.h: the setting `predictor`, STREAM:COLUMN=FILE.
 *
 * Module: recorder/config.
 */
#ifndef QRESD_PREDICTOR_SETTINGS_H
#define QRESD_PREDICTOR_SETTINGS_H

#include "setting_keys.h"

bool predictor_settings_put(const struct setting_key *key, void *target,
                            const char *value, char reason[REASON_SIZE]);
/* Whether each names a stream that can exist. */
bool predictor_settings_check(const struct settings *settings,
                              char reason[REASON_SIZE]);
void predictor_settings_free(struct settings *settings);

#endif
