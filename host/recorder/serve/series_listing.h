/*
 * series_listing.h: selects the series that metrics and analytics name.
 *
 * Module: recorder/serve. Devices choose their own names, so both the number
 * and the length of labels are limited. Anomalous and stuck series come first.
 */
#ifndef QRESD_SERIES_LISTING_H
#define QRESD_SERIES_LISTING_H

#include "gauge.h"
#include "source_set.h"
#include "unique_names.h"

#define LISTED_SERIES_MAX 1000 /* of all streams */

typedef void series_listing_put(void *context, const void *label, size_t size,
                                const struct gauge *gauge);

struct series_listing {
    size_t faulty_left; /* places that are reserved for those */
    size_t others_left;
    size_t omitted; /* series with a model that were not listed */
};

struct series_listing series_listing_begin(const struct source_set *set);
/*
 * Passes on the columns of a stream that have a model, and then its selected
 * series. A series whose label is too long or already taken is omitted.
 */
void series_listing_visit(struct series_listing *listing,
                          const struct stream *stream, series_listing_put *put,
                          void *context);

#endif
