/*
 * computed_tables.h: lookup tables that are computed, not downloaded.
 *
 * Bindings: wasm.
 */
#ifndef QRES_COMPUTED_TABLES_H
#define QRES_COMPUTED_TABLES_H

/*
 * Fills the tables on the first call. It is a constructor, and the linker makes
 * every export call the constructors first.
 */
__attribute__((constructor)) void computed_tables_fill(void);

#endif
