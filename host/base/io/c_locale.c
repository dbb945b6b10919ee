/*
 * c_locale.c: runs library code in the C locale.
 *
 * Module: base/io.
 */
#include "c_locale.h"

#include <stddef.h>

/* WebAssembly modules have no other locale. */
#if defined(__wasm__)
#define HAS_LOCALES 0
#else
#define HAS_LOCALES 1
#endif

/* The outermost scope of this thread; NULL while application code runs. */
static _Thread_local struct c_locale *active_scope;

void c_locale_enter(struct c_locale *scope) {
    scope->is_outermost = HAS_LOCALES && active_scope == NULL;
    if (scope->is_outermost) {
        c_locale_resume(scope);
    }
}

void c_locale_leave(struct c_locale *scope) {
    if (HAS_LOCALES && scope->is_outermost) {
        (void)c_locale_suspend();
    }
}

struct c_locale *c_locale_suspend(void) {
    struct c_locale *scope = HAS_LOCALES ? active_scope : NULL;

    if (scope != NULL) {
        platform_locale_leave(&scope->saved);
        active_scope = NULL;
    }
    return scope;
}

void c_locale_resume(struct c_locale *scope) {
    if (HAS_LOCALES && scope != NULL) {
        platform_locale_enter(&scope->saved);
        active_scope = scope;
    }
}
