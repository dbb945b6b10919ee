/*
 * http_files.c: a file as an answer, in pieces as they are taken.
 *
 * Module: protocol/http.
 */
#include "http_exchange.h"

#include <stdlib.h>
#include <unistd.h>

#define PIECE_SIZE 16384

struct giving {
    struct http_exchange *exchange;
    size_t left;
    int file;
};

static void forget(void *context) {
    struct giving *giving = context;

    (void)close(giving->file);
    free(giving);
}

static void go_on(void *context) {
    struct giving *giving = context;
    struct http_exchange *exchange = giving->exchange;
    char piece[PIECE_SIZE];
    size_t wanted = giving->left < sizeof piece ? giving->left : sizeof piece;
    ssize_t size = wanted == 0 ? 0 : read(giving->file, piece, wanted);

    if (size > 0) {
        giving->left -= (size_t)size;
        http_send(exchange, piece, (size_t)size);
    }
    if (size <= 0 || giving->left == 0) {
        bool is_whole = giving->left == 0; /* else it became shorter */

        forget(giving);
        http_end(exchange, is_whole);
    }
}

void http_give_file(struct http_exchange *exchange, int file, size_t size,
                    const char *type, const char *headers) {
    struct giving *giving = malloc(sizeof *giving);

    if (giving == NULL) {
        (void)close(file);
        http_refuse(exchange, 503, "memory", "out of memory");
        return;
    }
    *giving =
        (struct giving){exchange, exchange->flags.is_head ? 0 : size, file};
    http_begin_sized(exchange, type, size, headers);
    http_wait(exchange, &(struct http_worker){
                            .go_on = go_on, .stop = forget, .context = giving});
}
