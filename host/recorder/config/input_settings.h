/*
 * input_settings.h: validates the settings key and those of timestamps.
 *
 * Module: recorder/config. Each function returns false with the reason.
 */
#ifndef QRESD_INPUT_SETTINGS_H
#define QRESD_INPUT_SETTINGS_H

#include "settings.h"

bool input_settings_check_key(const char *value, char reason[REASON_SIZE]);
bool input_settings_check_time(const char *value, char reason[REASON_SIZE]);
/* Reads the zone's file. */
bool input_settings_check_zone(const char *value, char reason[REASON_SIZE]);
bool input_settings_check_dates(const char *value, char reason[REASON_SIZE]);
/* Whether they suit each other and their streams, once all are known. */
bool input_settings_check(const struct settings *settings,
                          char reason[REASON_SIZE]);

#endif
