/*
 * heap.h: memory is given back as soon as it is free.
 *
 * Module: base/os. With other C libraries than glibc this does nothing.
 */
#ifndef QRESD_HEAP_H
#define QRESD_HEAP_H

/* Threads share one heap; else each keeps the most that it ever took. */
void heap_share(void);
/*
 * For a short-lived process: freed memory is reused, which saves page faults.
 */
void heap_retain(void);
/* Returns the free pages inside the heap to the system; free() keeps them. */
void heap_release(void);

#endif
