/*
 * quoted_words.h: splits the value of `exec` into arguments.
 *
 * Module: base/cli. A quote groups words only if it opens at the start of a
 * word or after `=`, and closes at the end of a word. Any other quote is an
 * ordinary character, as in `it's` or `{"a":1}`.
 */
#ifndef QRESD_QUOTED_WORDS_H
#define QRESD_QUOTED_WORDS_H

#include <stddef.h>

/*
 * The size of the group that opens at text[at], with both quotes; 0 if none
 * opens there.
 */
size_t quoted_size(const char *text, size_t at);

/*
 * Returns the words in one allocation, followed by `spare` + 1 null pointers;
 * NULL without memory. Within double quotes, \" is a quote.
 */
char **quoted_split(const char *text, size_t spare, size_t *count);

#endif
