/*
 * http_target.c: splits a request target into its path and parameters.
 *
 * Module: protocol/http. RFC 9112 3.2, RFC 3986 2.1 and 5.2.4.
 */
#include "protocol_http.h"

#include <stdlib.h>
#include <string.h>

#include "base_collections.h"

/* `path` begins with a slash. */
static void remove_dot_segments(char *path) {
    size_t end = 1; /* of the result, which ends with a slash until the last */
    const char *segment = path + 1;

    while (*segment != '\0') {
        size_t size = strcspn(segment, "/");
        size_t step = size + (segment[size] == '/');

        if (size > 2 || strspn(segment, ".") != size) {
            memmove(path + end, segment, step);
            end += step;
        } else if (size == 2 && end > 1) {
            do {
                end--;
            } while (path[end - 1] != '/');
        }
        segment += step;
    }
    path[end] = '\0';
}

bool http_form_split(char *query, struct http_request *request) {
    char *rest = NULL;

    for (char *word = strtok_r(query, "&", &rest); word != NULL;
         word = strtok_r(NULL, "&", &rest)) {
        if (request->word_count == HTTP_WORDS_MOST) {
            return false;
        }
        qres_percent_decode(word, true);
        request->words[request->word_count++] = word;
    }
    return true;
}

bool http_target_split(char *target, struct http_request *request) {
    char *query = strchr(target, '?');
    char *path = target;

    if (query != NULL) {
        *query++ = '\0';
    }
    if (*path != '/') { /* the absolute form, http://HOST/PATH */
        path = strstr(path, "://");
        path = path == NULL ? NULL : strchr(path + 3, '/');
    }
    if (path != NULL) {
        qres_percent_decode(path, false);
        remove_dot_segments(path);
    }
    request->path = path == NULL ? "/" : path;
    request->word_count = 0;
    return query == NULL || http_form_split(query, request);
}
