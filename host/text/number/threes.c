/*
 * threes.c: the numbers 0 to 999 as text.
 *
 * Module: text/number. Spec: spec/table.md 3.
 */
#include "digits.h"

/*
 * Each entry consists of plain constants, because linters need half a minute
 * for 8,000 expressions. `whole` is the layout for the number of digits.
 */
#define DIGITS_1(a, b, c) c, c, c, 1
#define DIGITS_2(a, b, c) b, c, c, 2
#define DIGITS_3(a, b, c) a, b, c, 3
#define ONE(whole, a, b, c, places)                                            \
    {                                                                          \
        {whole(a, b, c)}, {                                                    \
            a, b, c, places                                                    \
        }                                                                      \
    }
#define TEN(whole, a, b, places)                                               \
    ONE(whole, a, b, '0', places), ONE(whole, a, b, '1', 3),                   \
        ONE(whole, a, b, '2', 3), ONE(whole, a, b, '3', 3),                    \
        ONE(whole, a, b, '4', 3), ONE(whole, a, b, '5', 3),                    \
        ONE(whole, a, b, '6', 3), ONE(whole, a, b, '7', 3),                    \
        ONE(whole, a, b, '8', 3), ONE(whole, a, b, '9', 3)
#define NINETY(whole, a)                                                       \
    TEN(whole, a, '1', 2), TEN(whole, a, '2', 2), TEN(whole, a, '3', 2),       \
        TEN(whole, a, '4', 2), TEN(whole, a, '5', 2), TEN(whole, a, '6', 2),   \
        TEN(whole, a, '7', 2), TEN(whole, a, '8', 2), TEN(whole, a, '9', 2)
#define HUNDRED(a) TEN(DIGITS_3, a, '0', 1), NINETY(DIGITS_3, a)

const struct qres_three qres_threes[1000] = {TEN(DIGITS_1, '0', '0', 0),
                                             NINETY(DIGITS_2, '0'),
                                             HUNDRED('1'),
                                             HUNDRED('2'),
                                             HUNDRED('3'),
                                             HUNDRED('4'),
                                             HUNDRED('5'),
                                             HUNDRED('6'),
                                             HUNDRED('7'),
                                             HUNDRED('8'),
                                             HUNDRED('9')};
