/*
 * lazy_libraries.c: loads shared libraries at their first call.
 *
 * Program: qres. Loading these libraries slows the decompression of a small
 * table by a tenth, and few commands use them. This file defines the functions
 * that the program calls, also as the qresd of a wheel, so the linker omits
 * their libraries. A call to a function that is not listed here still works,
 * but links its library again.
 */
#include "qres/base.h"

#ifdef QRES_LAZY_LIBRARIES
#include <stdatomic.h>
#include <stdlib.h>

#include "base_os.h"
#include "options.h"

/* Without the library the program ends, as it would in the dynamic loader. */
static void find_lazily(const char *library, const char *name, void *out) {
    void *handle = dlopen(library, RTLD_NOW);

    if (handle == NULL || !shared_library_find(handle, name, out)) {
        say("%s; install the package that contains %s", dlerror(), library);
        say_flush();
        exit(EXIT_CODE_INTERNAL);
    }
}

/* Turns a list of types into parameters or arguments. */
#define AS_PARAMETER(type, name) type name
#define AS_ARGUMENT(type, name)  name
#define LIST_1(as, type)         as(type, a)
#define LIST_2(as, type, ...)    as(type, b), LIST_1(as, __VA_ARGS__)
#define LIST_3(as, type, ...)    as(type, c), LIST_2(as, __VA_ARGS__)
#define LIST_4(as, type, ...)    as(type, d), LIST_3(as, __VA_ARGS__)
#define LIST_5(as, type, ...)    as(type, e), LIST_4(as, __VA_ARGS__)
#define LIST_6(as, type, ...)    as(type, f), LIST_5(as, __VA_ARGS__)
#define LIST_7(as, type, ...)    as(type, g), LIST_6(as, __VA_ARGS__)
#define LIST_8(as, type, ...)    as(type, h), LIST_7(as, __VA_ARGS__)
#define LIST_9(as, type, ...)    as(type, i), LIST_8(as, __VA_ARGS__)

#define FORWARD(library, action, result, name, parameters, arguments)          \
    static result lazy_##name parameters {                                     \
        static __typeof__(name) *_Atomic known;                                \
        __typeof__(lazy_##name) *function = atomic_load(&known);               \
        if (function == NULL) {                                                \
            find_lazily(QRES_SONAME_##library, #name, (void *)&function);      \
            atomic_store(&known, function);                                    \
        }                                                                      \
        action function arguments;                                             \
    }                                                                          \
    __typeof__(name)(name) __attribute__((alias("lazy_" #name)));
#define LAZY(library, result, name, count, ...)                                \
    FORWARD(library, return, result, name,                                     \
            (LIST_##count(AS_PARAMETER, __VA_ARGS__)),                         \
            (LIST_##count(AS_ARGUMENT, __VA_ARGS__)))
#define LAZY_VOID(library, name, count, ...)                                   \
    FORWARD(library, , void, name, (LIST_##count(AS_PARAMETER, __VA_ARGS__)),  \
            (LIST_##count(AS_ARGUMENT, __VA_ARGS__)))

typedef const unsigned char *bytes_in;
typedef unsigned char *bytes_out;
typedef unsigned long long wide_size;

/* NOLINTBEGIN(readability-function-size): the libraries set the parameters */
#if defined(__GLIBC__)
#include <gnu/lib-names.h>
#include <math.h>
#define QRES_SONAME_M LIBM_SO
LAZY(M, double, acos, 1, double)
LAZY(M, double, asin, 1, double)
LAZY(M, double, atan, 1, double)
LAZY(M, double, ceil, 1, double)
LAZY(M, double, cos, 1, double)
LAZY(M, double, exp, 1, double)
LAZY(M, double, exp2, 1, double)
LAZY(M, double, expm1, 1, double)
LAZY(M, double, fabs, 1, double)
LAZY(M, double, floor, 1, double)
LAZY(M, double, log, 1, double)
LAZY(M, double, log10, 1, double)
LAZY(M, double, log2, 1, double)
LAZY(M, double, nearbyint, 1, double)
LAZY(M, double, rint, 1, double)
LAZY(M, double, round, 1, double)
LAZY(M, double, sin, 1, double)
LAZY(M, double, sqrt, 1, double)
LAZY(M, double, tan, 1, double)
LAZY(M, double, trunc, 1, double)
LAZY(M, double, atan2, 2, double, double)
LAZY(M, double, fmax, 2, double, double)
LAZY(M, double, fmin, 2, double, double)
LAZY(M, double, fmod, 2, double, double)
LAZY(M, double, hypot, 2, double, double)
LAZY(M, double, pow, 2, double, double)
LAZY(M, double, remainder, 2, double, double)
LAZY(M, float, roundf, 1, float)
LAZY(M, int, ilogb, 1, double)
LAZY(M, long, lrint, 1, double)
LAZY(M, long, lround, 1, double)
LAZY(M, long long, llrint, 1, double)
LAZY(M, long long, llround, 1, double)
LAZY(M, double, frexp, 2, double, int *)
LAZY(M, double, ldexp, 2, double, int)
LAZY(M, double, modf, 2, double, double *)
#endif

#ifdef QRES_SONAME_ZLIB
#include <zlib.h>
LAZY(ZLIB, uLong, crc32, 3, uLong, bytes_in, uInt)
LAZY(ZLIB, int, deflate, 2, z_streamp, int)
LAZY(ZLIB, uLong, deflateBound, 2, z_streamp, uLong)
LAZY(ZLIB, int, deflateEnd, 1, z_streamp)
LAZY(ZLIB, int, deflateInit2_, 8, z_streamp, int, int, int, int, int,
     const char *, int)
LAZY(ZLIB, int, inflate, 2, z_streamp, int)
LAZY(ZLIB, int, inflateEnd, 1, z_streamp)
LAZY(ZLIB, int, inflateInit2_, 4, z_streamp, int, const char *, int)
LAZY(ZLIB, int, inflateReset, 1, z_streamp)
#endif

#ifdef QRES_SONAME_PCRE2
#define PCRE2_CODE_UNIT_WIDTH 8
#include <pcre2.h>
LAZY_VOID(PCRE2, pcre2_code_free, 1, pcre2_code *)
LAZY(PCRE2, pcre2_code *, pcre2_compile, 6, bytes_in, size_t, uint32_t, int *,
     size_t *, pcre2_compile_context *)
LAZY(PCRE2, int, pcre2_get_error_message, 3, int, bytes_out, size_t)
LAZY(PCRE2, int, pcre2_match, 7, const pcre2_code *, bytes_in, size_t, size_t,
     uint32_t, pcre2_match_data *, pcre2_match_context *)
LAZY(PCRE2, pcre2_match_context *, pcre2_match_context_create, 1,
     pcre2_general_context *)
LAZY_VOID(PCRE2, pcre2_match_context_free, 1, pcre2_match_context *)
LAZY(PCRE2, pcre2_match_data *, pcre2_match_data_create, 2, uint32_t,
     pcre2_general_context *)
LAZY_VOID(PCRE2, pcre2_match_data_free, 1, pcre2_match_data *)
LAZY(PCRE2, int, pcre2_set_heap_limit, 2, pcre2_match_context *, uint32_t)
LAZY(PCRE2, int, pcre2_set_match_limit, 2, pcre2_match_context *, uint32_t)
#endif

#ifdef QRES_SONAME_SODIUM
#include <sodium.h>
FORWARD(SODIUM, return, int, sodium_init, (void), ())
LAZY(SODIUM, int, sodium_is_zero, 2, bytes_in, size_t)
LAZY(SODIUM, int, sodium_memcmp, 3, const void *, const void *, size_t)
LAZY_VOID(SODIUM, sodium_memzero, 2, void *, size_t)
LAZY_VOID(SODIUM, randombytes_buf, 2, void *, size_t)
LAZY(SODIUM, int, crypto_aead_chacha20poly1305_ietf_decrypt_detached, 9,
     bytes_out, bytes_out, bytes_in, wide_size, bytes_in, bytes_in, wide_size,
     bytes_in, bytes_in)
LAZY(SODIUM, int, crypto_aead_chacha20poly1305_ietf_encrypt, 9, bytes_out,
     wide_size *, bytes_in, wide_size, bytes_in, wide_size, bytes_in, bytes_in,
     bytes_in)
LAZY(SODIUM, int, crypto_core_ristretto255_add, 3, bytes_out, bytes_in,
     bytes_in)
LAZY(SODIUM, int, crypto_core_ristretto255_sub, 3, bytes_out, bytes_in,
     bytes_in)
LAZY(SODIUM, int, crypto_core_ristretto255_from_hash, 2, bytes_out, bytes_in)
LAZY(SODIUM, int, crypto_core_ristretto255_is_valid_point, 1, bytes_in)
LAZY(SODIUM, int, crypto_core_ristretto255_scalar_invert, 2, bytes_out,
     bytes_in)
LAZY_VOID(SODIUM, crypto_core_ristretto255_scalar_add, 3, bytes_out, bytes_in,
          bytes_in)
LAZY_VOID(SODIUM, crypto_core_ristretto255_scalar_sub, 3, bytes_out, bytes_in,
          bytes_in)
LAZY_VOID(SODIUM, crypto_core_ristretto255_scalar_mul, 3, bytes_out, bytes_in,
          bytes_in)
LAZY_VOID(SODIUM, crypto_core_ristretto255_scalar_negate, 2, bytes_out,
          bytes_in)
LAZY_VOID(SODIUM, crypto_core_ristretto255_scalar_reduce, 2, bytes_out,
          bytes_in)
LAZY(SODIUM, int, crypto_generichash_blake2b_init, 4,
     crypto_generichash_blake2b_state *, bytes_in, size_t, size_t)
LAZY(SODIUM, int, crypto_generichash_blake2b_update, 3,
     crypto_generichash_blake2b_state *, bytes_in, wide_size)
LAZY(SODIUM, int, crypto_generichash_blake2b_final, 3,
     crypto_generichash_blake2b_state *, bytes_out, size_t)
LAZY(SODIUM, char *, sodium_bin2hex, 4, char *, size_t, bytes_in, size_t)
LAZY(SODIUM, int, crypto_hash_sha256, 3, bytes_out, bytes_in, wide_size)
LAZY(SODIUM, int, crypto_hash_sha256_init, 1, crypto_hash_sha256_state *)
LAZY(SODIUM, int, crypto_hash_sha256_update, 3, crypto_hash_sha256_state *,
     bytes_in, wide_size)
LAZY(SODIUM, int, crypto_hash_sha256_final, 2, crypto_hash_sha256_state *,
     bytes_out)
LAZY(SODIUM, int, crypto_scalarmult, 3, bytes_out, bytes_in, bytes_in)
LAZY(SODIUM, int, crypto_scalarmult_base, 2, bytes_out, bytes_in)
LAZY(SODIUM, int, crypto_scalarmult_curve25519, 3, bytes_out, bytes_in,
     bytes_in)
LAZY(SODIUM, int, crypto_scalarmult_ristretto255, 3, bytes_out, bytes_in,
     bytes_in)
LAZY(SODIUM, int, crypto_shorthash_siphash24, 4, bytes_out, bytes_in, wide_size,
     bytes_in)
LAZY(SODIUM, int, crypto_sign_ed25519_detached, 5, bytes_out, wide_size *,
     bytes_in, wide_size, bytes_in)
LAZY(SODIUM, int, crypto_sign_ed25519_seed_keypair, 3, bytes_out, bytes_out,
     bytes_in)
LAZY(SODIUM, int, crypto_sign_ed25519_verify_detached, 4, bytes_in, bytes_in,
     wide_size, bytes_in)
LAZY(SODIUM, int, crypto_stream_chacha20_ietf, 4, bytes_out, wide_size,
     bytes_in, bytes_in)
#endif
/* NOLINTEND(readability-function-size): as above */

#endif
