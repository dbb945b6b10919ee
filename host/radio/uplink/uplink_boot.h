/*
 * uplink_boot.h: the placed frames of one boot, and where another would fit.
 *
 * Module: radio/uplink. Spec: spec/uplink.md 7.1. Durations are doubles in
 * nanoseconds, because a row count times a period can exceed 64 bits.
 */
#ifndef QRES_UPLINK_BOOT_H
#define QRES_UPLINK_BOOT_H

#include "uplink_device.h"

#define UPLINK_CLOCK_ERROR 0.12 /* of a device's sampling period */
#define UPLINK_JITTER_NS   2e9  /* of arrival times */

/* A view of a list, valid until the list changes. */
struct uplink_boot {
    struct uplink_entry *const *entries; /* [count], at least one */
    size_t count;
    size_t begin;                       /* the index of the first in the list */
    const struct uplink_schema *schema; /* NULL if it has been removed */
    double period_ns;                   /* as measured */
};

/* A free position in a boot. */
struct uplink_fit {
    int64_t row;
    int64_t slot;
    size_t index;     /* of the entry that would follow it in the boot */
    int64_t distance; /* missing rows up to the nearer neighbour */
    const struct uplink_entry *reference; /* from which `row` was derived */
};

/* The boot of the entry at `index` of a device's placed frames. */
struct uplink_boot uplink_boot_at(const struct uplink_receiver *receiver,
                                  const struct uplink_list *placed,
                                  size_t index);

static inline const struct uplink_entry *
uplink_boot_tail(const struct uplink_boot *boot) {
    return boot->entries[boot->count - 1];
}

/* The position of the newest row of the sender when it sent this frame. */
static inline int64_t uplink_sent_row(const struct uplink_entry *entry) {
    return uplink_end_row(entry) - 1 + entry->age;
}

/* By how much the time between two rows may differ from the prediction. */
double uplink_boot_tolerance(const struct uplink_boot *boot, double rows);
/* Whether `later` arrived so soon that the interval says nothing. */
bool uplink_is_burst(const struct uplink_schema *schema,
                     const struct uplink_entry *earlier,
                     const struct uplink_entry *later);
/* Whether both are lines of a file without times, read in one go. */
bool uplink_is_read_at_once(const struct uplink_schema *schema,
                            const struct uplink_entry *earlier,
                            const struct uplink_entry *later);
/* The slot of the boot's first frame, or 0 if that was too long ago. */
int64_t uplink_boot_origin(const struct uplink_boot *boot);
/* The number of data frames before a slot. */
int64_t uplink_data_index(const struct uplink_schema *schema, int64_t slot);
/* The number that is congruent to `residue` and nearest to `target`. */
int64_t uplink_unwrap(int64_t residue, int64_t modulus, int64_t target);
/* The modulus to which the row numbers of two frames can be compared. */
int64_t uplink_row_modulus(const struct uplink_entry *a,
                           const struct uplink_entry *b);

/*
 * Unwraps the entry's row number, relative to `reference`, to the position
 * nearest to `target`. Returns false if that overlaps another frame or
 * contradicts the sequence numbers.
 */
bool uplink_boot_fit(const struct uplink_boot *boot,
                     const struct uplink_entry *entry,
                     const struct uplink_entry *reference, int64_t target,
                     struct uplink_fit *fit);

/* Both take the entry, and return 0 or QRES_E_MEMORY. */
int uplink_boot_insert(struct uplink_device *device,
                       const struct uplink_boot *boot,
                       const struct uplink_fit *fit,
                       struct uplink_entry *entry);
/* Begins a boot at `index` of the placed frames. */
int uplink_boot_open(struct uplink_device *device,
                     const struct uplink_schema *schema, size_t index,
                     struct uplink_entry *entry);

#endif
