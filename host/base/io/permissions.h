/*
 * permissions.h: who may read what is written, and how old it says it is.
 *
 * Module: base/io. A file made from others is open to nobody who could not read
 * all of them, nor the file that it replaces.
 */
#ifndef QRES_PERMISSIONS_H
#define QRES_PERMISSIONS_H

#include <stdbool.h>

#include "platform.h"

struct permissions {
    uint32_t mode; /* without an owner, the umask is still to be applied */
    uint32_t owner;
    uint32_t group;
    bool has_owner;
    bool has_time;
    struct platform_time time; /* of the last change */
};

/* As files are that come from nowhere. */
void permissions_init(struct permissions *permissions);
/* Only what `status` allows, too; the owner is that of the last one. */
void permissions_limit(struct permissions *permissions,
                       const struct platform_status *status);
/* Others may not even read it. */
void permissions_hide(struct permissions *permissions);
/* The same for an open file, which an earlier version may have left open to
 * all. If it was, that is a change of the file (st_ctime). */
void permissions_hide_file(int file);
/*
 * Gives them to an open file, as far as the system lets us. `spare_path` is an
 * unused name in the same directory, where a file may be created and deleted.
 */
void permissions_give(const struct permissions *permissions, int file,
                      const char *spare_path);

#endif
