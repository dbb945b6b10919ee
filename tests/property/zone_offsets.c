/*
 * zone_offsets.c: converts times for time_zones.py.
 *
 * Tests: property. Each input line is "ZONE SECONDS". The output line has the
 * offset at that instant, and the earlier and the later instant of that local
 * time; or "error" and the reason.
 */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "fault.h"
#include "time_zone.h"

int main(void) {
    char line[256];
    char opened[256] = "";
    struct time_zone *zone = NULL;

    while (fgets(line, sizeof line, stdin) != NULL) {
        char *space = strrchr(line, ' ');
        struct fault fault = {0};
        int64_t time_s;

        if (space == NULL) {
            break;
        }
        *space = '\0';
        time_s = strtoll(space + 1, NULL, 10);
        if (zone == NULL || strcmp(line, opened) != 0) {
            time_zone_close(zone);
            memcpy(opened, line, sizeof opened);
            if (time_zone_open(&zone, line, &fault) != QRES_OK) {
                (void)printf("error %s\n", fault.reason);
                continue;
            }
        }
        (void)printf("%" PRId32 " %" PRId64 " %" PRId64 "\n",
                     time_zone_offset(zone, time_s),
                     time_zone_to_utc(zone, time_s, INT64_MIN),
                     time_zone_to_utc(zone, time_s, INT64_MAX));
    }
    time_zone_close(zone);
    return 0;
}
