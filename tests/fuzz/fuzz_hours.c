/*
 * fuzz_hours.c: any bytes as the body of a cached day of hourly summaries.
 *
 * Tests: fuzz of series/hours. Every hour that is read is consistent and is
 * encoded to the same values again, and every label is printable.
 */
#include "fuzz.h"
#include "hour_cache.h"
#include "series_name.h"

static void check_hour(unsigned hour, const struct hour_summary *summary) {
    const struct sensor_hour *own = &summary->hour;
    struct hour_track_reader reader = {0};
    struct qres_buffer track = {0};
    struct hour_summary again;
    int64_t previous = 0;
    unsigned same_hour;

    FUZZ_REQUIRE(own->first_s <= own->same_s && own->same_s <= own->last_s &&
                 own->change_s <= own->last_s && own->last_s < HOUR_SECONDS);
    FUZZ_REQUIRE(hour_track_put(&track, &previous, hour, summary) == QRES_OK);
    qres_reader_init(&reader.bytes, track.data, track.size);
    FUZZ_REQUIRE(hour_track_next(&reader, &same_hour, &again));
    FUZZ_REQUIRE(same_hour == hour && again.decimals == summary->decimals);
    FUZZ_REQUIRE(again.hour.sum == own->sum && again.hour.last == own->last &&
                 again.hour.count == own->count);
    FUZZ_REQUIRE(again.hour.first_s == own->first_s &&
                 again.hour.last_s == own->last_s &&
                 again.hour.same_s == own->same_s &&
                 again.hour.change_s == own->change_s);
    qres_buffer_free(&track);
}

static int check_track(void *context, const struct day_track *track) {
    struct hour_track_reader reader = {0};
    struct hour_summary summary;
    char label[SERIES_LABEL_SIZE];
    unsigned hour;

    (void)context;
    (void)series_name_label(track->field, track->key, label);
    for (size_t i = 0; label[i] != '\0'; i++) {
        FUZZ_REQUIRE((uint8_t)label[i] >= ' ' && i < SERIES_LABEL_MAX);
    }
    qres_reader_init(&reader.bytes, track->track.text, track->track.size);
    while (hour_track_next(&reader, &hour, &summary)) {
        check_hour(hour, &summary);
    }
    return QRES_OK;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size) {
    int result =
        hour_cache_parse((struct qres_cell){data, size}, 0, check_track, NULL);

    FUZZ_REQUIRE(result == QRES_OK || result == QRES_E_DATA);
    return 0;
}
