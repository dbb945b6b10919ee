/*
 * stability.h: whether weights could predict some real signal.
 *
 * Module: swarm. Spec: spec/mind.md 8.3.
 *
 * The best linear predictor of any stationary signal has a stable inverse: all
 * roots of 1 - sum of w[i] z^-(i+1) lie within the unit circle. Nodes whose
 * sensors may differ therefore publish only such weights, and hold only other
 * weights against their author.
 */
#ifndef QRES_STABILITY_H
#define QRES_STABILITY_H

#include "qres/model.h"

/* Whether the norm is at most 2 and no root lies beyond a radius of 16/15. */
int qres_weights_are_stable(const int32_t weights[QRES_LAG_COUNT]);

/*
 * Shrinks weights until they are stable, and rounds them so that encoding them
 * changes nothing.
 *
 *   norm      in  the swarm's limit, Q16.16; 0: none
 *   is_short  in  1: for Q8.8; 0: for BFP-16
 */
void qres_weights_stabilise(int32_t weights[QRES_LAG_COUNT], uint32_t norm,
                            int is_short);

#endif
