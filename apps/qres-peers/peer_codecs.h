/*
 * peer_codecs.h: the general compressors that `qres bench` compares with.
 *
 * Program: qres-peers.
 */
#ifndef QRES_APP_PEER_CODECS_H
#define QRES_APP_PEER_CODECS_H

#include <stddef.h>
#include <stdint.h>

struct peer_codec {
    const char *name;
    size_t (*bound)(size_t size); /* 0: too large */
    /* Both return the bytes written, 0 on failure. */
    size_t (*encode)(const uint8_t *in, size_t size, uint8_t *out, size_t room);
    size_t (*decode)(const uint8_t *in, size_t size, uint8_t *out, size_t room);
};

/* NULL if the name is unknown. */
const struct peer_codec *peer_codec_find(const char *name);

#endif
