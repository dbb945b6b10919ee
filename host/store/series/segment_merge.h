/*
 * segment_merge.h: the compaction that follows a checkpoint.
 *
 * Module: store/series. Internal to the module.
 */
#ifndef QRES_SEGMENT_MERGE_H
#define QRES_SEGMENT_MERGE_H

#include "fault.h"

/*
 * Merges today's segments of a stream where many of similar size have piled up.
 */
int segment_merge_recent(const char *state, const char *stream,
                         struct fault *fault);

#endif
