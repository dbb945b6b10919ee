/*
 * http_target.c: splits a request target into its path and parameters.
 *
 * Module: protocol/http. RFC 9112 3.2, RFC 3986 2.1 and 5.2.4, RFC 7578.
 */
#include "protocol_http.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "base_collections.h"

#define BOUNDARY_MAX 70 /* RFC 2046 5.1.1 */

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

/* The value of `; KEY=VALUE` in a header line, without quotes; or empty. */
static struct qres_cell find_attribute(const char *line, const char *key) {
    while (*(line += strcspn(line, ";\r")) == ';') {
        line += strspn(line, "; \t");
        if (strncasecmp(line, key, strlen(key)) == 0) {
            bool is_quoted = line[strlen(key)] == '"';

            line += strlen(key) + is_quoted;
            return (struct qres_cell){
                (const uint8_t *)line,
                strcspn(line, is_quoted ? "\"\r" : "; \t\r")};
        }
    }
    return qres_cell_of("");
}

/* Writes NAME= over the end of the part's headers, which contain the name. */
static bool add_form_part(char *part, struct http_request *request) {
    static const char header[] = "\r\nContent-Disposition:";
    char *end = strstr(part, "\r\n\r\n");
    struct qres_cell name = {0};

    for (; end != NULL && part < end && name.size == 0; part++) {
        if (strncasecmp(part, header, strlen(header)) == 0) {
            name = find_attribute(part + 2, "name=");
        }
    }
    if (name.size == 0 || request->word_count == HTTP_WORDS_MOST) {
        return false;
    }
    end[3] = '=';
    request->words[request->word_count++] =
        memmove(end + 3 - name.size, name.text, name.size);
    return true;
}

bool http_multipart_split(char *form, struct http_request *request) {
    const struct qres_cell boundary =
        find_attribute(request->type, "boundary=");
    char delimiter[sizeof "\r\n--" + BOUNDARY_MAX];
    char *part;

    if (boundary.size == 0 || boundary.size > BOUNDARY_MAX) {
        return false;
    }
    (void)snprintf(delimiter, sizeof delimiter, "\r\n--%.*s",
                   (int)boundary.size, (const char *)boundary.text);
    part = strstr(form, delimiter + 2); /* the first needs no line break */
    if (part == NULL) {
        return false;
    }
    for (part += strlen(delimiter + 2); strncmp(part, "--", 2) != 0;) {
        char *end = strstr(part, delimiter);

        if (end == NULL) {
            return false;
        }
        *end = '\0';
        if (!add_form_part(part, request)) {
            return false;
        }
        part = end + strlen(delimiter);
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
