/*
 * time_zone.h: converts between local time and UTC.
 *
 * Module: text/time. No process-wide state, such as TZ, is changed.
 */
#ifndef QRES_HOST_TIME_ZONE_H
#define QRES_HOST_TIME_ZONE_H

#include "text_time.h"

struct fault;
struct time_zone;

/*
 * `name` is "UTC", "local", an offset such as "+02:00", or an IANA name.
 * Returns 0, QRES_E_FOUND, QRES_E_DATA or QRES_E_MEMORY.
 */
int time_zone_open(struct time_zone **zone, const char *name,
                   struct fault *fault);
/* The same for the contents of a TZif file. */
int time_zone_parse(struct time_zone **zone, struct qres_cell file,
                    struct fault *fault);
/* Seconds east of UTC at an instant. A NULL zone is UTC. */
int32_t time_zone_offset(const struct time_zone *zone, int64_t utc_s);
/*
 * A local time that occurs twice is the instant nearer to `near_s`. One that
 * the clocks skip has the offset from before the change.
 */
int64_t time_zone_to_utc(const struct time_zone *zone, int64_t local_s,
                         int64_t near_s);
/* Accepts NULL. */
void time_zone_close(struct time_zone *zone);

#endif
