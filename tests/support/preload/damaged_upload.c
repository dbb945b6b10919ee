/*
 * damaged_upload.c: damages a part of a masked sum, while a file with
 * the name of the fault exists in its working directory.
 */
#include <dlfcn.h>
#include <string.h>
#include <unistd.h>

typedef unsigned char byte;
typedef unsigned long long length;

#define CALL_NEXT(name, ...)                                                   \
    ((__typeof__(&name))dlsym(RTLD_NEXT, #name))(__VA_ARGS__)

/*
 * The offered public key does not match the secret. The key of a link, which
 * follows its secret in struct qres_link_pair, stays intact: a member whose
 * handshakes fail uploads nothing.
 */
int crypto_scalarmult_curve25519(byte *out, const byte *secret,
                                 const byte *point) {
    static const byte base[32] = {9};
    int result = CALL_NEXT(crypto_scalarmult_curve25519, out, secret, point);
    int is_offer = memcmp(point, base, 32) == 0 && out != secret + 32;

    out[0] ^= is_offer && access("wrong-key", F_OK) == 0;
    return result;
}

/* The lanes do not match the id that is signed. */
int crypto_generichash_final(void *state, byte *out, size_t size) {
    int result = CALL_NEXT(crypto_generichash_final, state, out, size);

    out[0] ^= access("wrong-id", F_OK) == 0;
    return result;
}

/* The upload does not match its signature. */
int crypto_sign_ed25519_detached(byte *out, length *out_size, const byte *text,
                                 length size, const byte *key) {
    static const char context[] = "qres/1/committee-change";
    int result =
        CALL_NEXT(crypto_sign_ed25519_detached, out, out_size, text, size, key);

    out[0] ^= memmem(text, size, context, sizeof context - 1) != NULL &&
              access("wrong-signature", F_OK) == 0;
    return result;
}
