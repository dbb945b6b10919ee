/*
 * huge_pages.h: fewer page faults in large buffers.
 *
 * Module: base/io.
 */
#ifndef QRES_HUGE_PAGES_H
#define QRES_HUGE_PAGES_H

#include <stddef.h>
#include <stdint.h>

/*
 * Asks Linux for huge pages for a buffer that is about to be filled, as NumPy
 * does. Does nothing for NULL, for small buffers and on other systems.
 */
void huge_pages_request(void *buffer, size_t size);

#endif
