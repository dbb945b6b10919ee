/*
 * forward_words.h: guesses whether a field's first values show its type.
 *
 * Module: replica/forward. Internal to the module. A wrong guess only delays
 * values, or leaves the decision to the counts of forward_types.h.
 */
#ifndef QRES_FORWARD_WORDS_H
#define QRES_FORWARD_WORDS_H

#include "series_row.h"

/* What a value other than a number tells about its field. */
enum word_evidence {
    WORD_STRONG, /* a long text, a Boolean, or any text in `status` */
    WORD_WEAK,   /* another short text, such as `heating` */
    WORD_NONE    /* it stands in for a reading: `ERR`, or anything in `temp` */
};

enum word_evidence forward_words_judge(const struct series_field *field);

#endif
