/*
 * space_reserve.h: disk space that is kept for deletions.
 *
 * Module: store/archive. Spec: spec/deletion.md 6. A deletion writes before it
 * frees anything. The reserve has no content, so failures are not reported.
 */
#ifndef QRES_HOST_SPACE_RESERVE_H
#define QRES_HOST_SPACE_RESERVE_H

#include <stdbool.h>
#include <stdint.h>

/* For a recorder that starts. It lists no streams. */
void space_reserve_create(const char *state);
/* Enlarges an existing reserve to what the stored files require. */
void space_reserve_grow(const char *state, bool is_recording);
/* For a recorder that has stopped: the same, but it may also shrink. */
void space_reserve_fit(const char *state);
/* Whether so little space is free that a deletion would use the reserve. */
bool space_reserve_is_needed(const char *state);

struct space_loan {
    int file; /* negative: nothing was borrowed */
    uint64_t size;
};

/*
 * Frees the reserve if it is needed, and waits for other borrowers. Call it
 * before taking any other lock.
 */
struct space_loan space_reserve_borrow(const char *state);
void space_reserve_return(struct space_loan loan);
bool space_reserve_is_borrowed(const char *state);

#endif
