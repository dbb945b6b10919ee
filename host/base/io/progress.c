/*
 * progress.c: tells a caller how far a job is.
 *
 * Module: base/io.
 */
#include "c_locale.h"
#include "fault.h"
#include "progress.h"

int progress_tell(const struct progress *progress, uint64_t done,
                  uint64_t total, struct fault *fault) {
    struct c_locale *locale;
    int answer;

    if (progress->call == NULL) {
        return QRES_OK;
    }
    locale = c_locale_suspend();
    answer = progress->call(progress->context, done, total);
    c_locale_resume(locale);
    return answer == 0
               ? QRES_OK
               : fault_set(fault, QRES_E_CANCEL, "cancelled by the caller");
}
