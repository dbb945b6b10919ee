/*
 * zone_names.c: the UTC offsets of time zone abbreviations.
 *
 * Module: text/time. Spec: spec/table.md 7.1.
 */
#include "zone_names.h"

#include <string.h>

#define ZONE_NAME_MAX 4

static const struct {
    char name[ZONE_NAME_MAX + 1];
    int16_t minutes;
} zones[] = {{"z", 0},      {"utc", 0},    {"gmt", 0},     {"wet", 0},
             {"west", 60},  {"bst", 60},   {"cet", 60},    {"cest", 120},
             {"mez", 60},   {"mesz", 120}, {"eet", 120},   {"eest", 180},
             {"msk", 180},  {"wat", 60},   {"cat", 120},   {"sast", 120},
             {"eat", 180},  {"pkt", 300},  {"ict", 420},   {"wib", 420},
             {"hkt", 480},  {"sgt", 480},  {"jst", 540},   {"kst", 540},
             {"awst", 480}, {"acst", 570}, {"acdt", 630},  {"aest", 600},
             {"aedt", 660}, {"nzst", 720}, {"nzdt", 780},  {"brt", -180},
             {"ndt", -150}, {"nst", -210}, {"edt", -240},  {"est", -300},
             {"cdt", -300}, {"cst", -360}, {"mdt", -360},  {"mst", -420},
             {"pdt", -420}, {"pst", -480}, {"akdt", -480}, {"akst", -540},
             {"hst", -600}};

size_t qres_zone_name_read(struct qres_cell text, int32_t *offset_s) {
    char name[ZONE_NAME_MAX + 1] = "";
    size_t size = 0;

    while (size < text.size && (uint8_t)((text.text[size] | 0x20) - 'a') < 26) {
        if (size == ZONE_NAME_MAX) {
            return 0;
        }
        name[size] = (char)(text.text[size] | 0x20);
        size++;
    }
    for (size_t i = 0; size != 0 && i < sizeof zones / sizeof zones[0]; i++) {
        if (memcmp(name, zones[i].name, sizeof name) == 0) {
            *offset_s = zones[i].minutes * 60;
            return size;
        }
    }
    return 0;
}
