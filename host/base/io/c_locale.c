/*
 * c_locale.c: runs library code in the C locale.
 *
 * Host room: io.
 */
#include "c_locale.h"

#include <stddef.h>

/* WebAssembly modules have no other locale, and some have no C library. */
#if defined(__wasm__)
#define HAS_LOCALES 0
#else
#define HAS_LOCALES 1
#endif

/* The outermost scope of this thread; NULL while application code runs. */
static _Thread_local struct c_locale *active_scope;

void c_locale_enter(struct c_locale *scope) {
    scope->own = HAS_LOCALES && active_scope == NULL
                     ? newlocale(LC_ALL_MASK, "C", (locale_t)0)
                     : (locale_t)0;
    if (scope->own != (locale_t)0) {
        c_locale_resume(scope);
    }
}

void c_locale_leave(struct c_locale *scope) {
    if (HAS_LOCALES && scope->own != (locale_t)0) {
        (void)c_locale_suspend();
        freelocale(scope->own);
    }
}

struct c_locale *c_locale_suspend(void) {
    struct c_locale *scope = HAS_LOCALES ? active_scope : NULL;

    if (scope != NULL) {
        (void)uselocale(scope->before);
        active_scope = NULL;
    }
    return scope;
}

void c_locale_resume(struct c_locale *scope) {
    if (HAS_LOCALES && scope != NULL) {
        scope->before = uselocale(scope->own);
        active_scope = scope;
    }
}
