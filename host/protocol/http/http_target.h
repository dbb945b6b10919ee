/*
 * http_target.h: splits a request target into its path and parameters.
 *
 * Module: protocol/http.
 */
#ifndef HTTP_TARGET_H
#define HTTP_TARGET_H

#include "http_server.h"

/*
 * Decodes `target` in place and points the path and words of `request` into it.
 * The path begins with a slash and has no empty, "." or ".." segment, except an
 * empty last one. %00 and malformed escapes remain as they are.
 *
 * Returns false if there are more than HTTP_WORDS_MOST parameters.
 */
bool http_target_split(char *target, struct http_request *request);
/* The same for a URL-encoded form, whose parameters it adds to the words. */
bool http_form_split(char *query, struct http_request *request);

#endif
