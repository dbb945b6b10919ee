/*
 * internal/quick_rival.h: whether a quick page can compete with another.
 *
 * Module: quick. Spec: spec/quick.md 5 (informative).
 */
#ifndef QRES_INTERNAL_QUICK_RIVAL_H
#define QRES_INTERNAL_QUICK_RIVAL_H

#include "qres/quick.h"

/* Whether a sample suggests that the cells need fewer than `size` bytes. Trying
 * a dictionary can take a pass over all cells. */
int qres_quick_may_fit(const struct qres_quick *page, const int64_t *cells,
                       int tries_dictionary, size_t size);

#endif
