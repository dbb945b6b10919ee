/*
 * libuv_runtime.c: what Debian's static libuv requires, and Zig lacks.
 */

/*
 * libuv needs a copy of environ in the program. Zig does not know that glibc
 * sets it under another name, so its own copy would stay NULL.
 */
char **__environ;
extern char **_environ __attribute__((alias("__environ")));
extern char **environ __attribute__((alias("__environ")));

#ifdef __aarch64__
/* From libgcc: a compare-and-swap that is followed by a full barrier. */
unsigned __aarch64_cas4_sync(unsigned expected, unsigned desired,
                             unsigned *place) {
    unsigned found = __sync_val_compare_and_swap(place, expected, desired);

    __sync_synchronize();
    return found;
}
#endif
