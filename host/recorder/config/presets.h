/*
 * presets.h: settings by the name of what a recorder is for.
 *
 * Module: recorder/config.
 */
#ifndef QRESD_PRESETS_H
#define QRESD_PRESETS_H

#include "settings.h"

#define PRESET_NAMES "minimal production high-security"

/*
 * Puts what settings->preset has and nobody has said. Call it when all else was
 * taken: without a swarm there is nobody to keep a secret from.
 */
bool presets_apply(struct settings *settings, char reason[REASON_SIZE]);

#endif
