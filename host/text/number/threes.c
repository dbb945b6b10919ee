/*
 * threes.c: the numbers 0 to 999 as text.
 *
 * Host room: table. Spec: spec/table.md 3.
 */
#include "threes.h"

/* Sums of products, as a choice between equal constants looks like a slip. */
#define IF(is_so, value) (((is_so) ? 1 : 0) * (value))
#define WHOLE(a, b, c)                                                         \
    {                                                                          \
        '0' + (a) + IF((a) == 0, (b) + IF((b) == 0, c)),                       \
            '0' + IF((a) != 0, b) + IF((a) == 0, c), '0' + (c),                \
            1 + IF((a) + (b) != 0, 1) + IF((a) != 0, 1)                        \
    }
#define PART(a, b, c)                                                          \
    {                                                                          \
        '0' + (a), '0' + (b), '0' + (c),                                       \
            IF((a) + (b) + (c) != 0, 1) + IF((b) + (c) != 0, 1) +              \
                IF((c) != 0, 1)                                                \
    }
#define ONE(a, b, c)                                                           \
    { WHOLE(a, b, c), PART(a, b, c) }
#define TEN(a, b)                                                              \
    ONE(a, b, 0), ONE(a, b, 1), ONE(a, b, 2), ONE(a, b, 3), ONE(a, b, 4),      \
        ONE(a, b, 5), ONE(a, b, 6), ONE(a, b, 7), ONE(a, b, 8), ONE(a, b, 9)
#define HUNDRED(a)                                                             \
    TEN(a, 0), TEN(a, 1), TEN(a, 2), TEN(a, 3), TEN(a, 4), TEN(a, 5),          \
        TEN(a, 6), TEN(a, 7), TEN(a, 8), TEN(a, 9)

const struct qres_three qres_threes[1000] = {
    HUNDRED(0), HUNDRED(1), HUNDRED(2), HUNDRED(3), HUNDRED(4),
    HUNDRED(5), HUNDRED(6), HUNDRED(7), HUNDRED(8), HUNDRED(9)};
