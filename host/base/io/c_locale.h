/*
 * c_locale.h: selects the C locale for a thread.
 *
 * Module: base/io. strtod, printf, strcasecmp and <ctype.h> depend on the
 * thread's locale. Every public function and every thread of the library
 * therefore selects the C locale for its own thread, and restores the
 * application's locale around callbacks. Other threads are not affected.
 */
#ifndef QRES_HOST_C_LOCALE_H
#define QRES_HOST_C_LOCALE_H

#include <stdbool.h>

#include "base_platform.h"

struct c_locale {
    bool is_outermost;
    struct platform_locale saved;
};

/* Scopes may nest; each one ends on the thread that began it. */
void c_locale_enter(struct c_locale *scope);
void c_locale_leave(struct c_locale *scope);

/*
 * Restores the application's locale for a callback. Pass the result, which is
 * NULL outside any scope, to c_locale_resume after the callback.
 */
struct c_locale *c_locale_suspend(void);
void c_locale_resume(struct c_locale *scope);

#endif
