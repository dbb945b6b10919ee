/*
 * platform_program.h: arguments, standard streams, the terminal and interrupts.
 *
 * Module: base/platform/program. These functions change process-wide state, so
 * they are not part of the libraries. Call them on the main thread.
 */
#ifndef QRES_PLATFORM_PROGRAM_H
#define QRES_PLATFORM_PROGRAM_H

#include "base_platform.h"

/*
 * Call this first in main(). Afterwards the standard streams are binary and
 * blocking, no file can take the place of a closed one, and exceeding the file
 * size limit is a write error. A closed output pipe ends the program silently.
 *
 * On Windows, it also converts the arguments to UTF-8, and the console accepts
 * UTF-8 and escape sequences until the program ends. stdout and stderr are
 * fully buffered there, so flush each message.
 */
void platform_program_start(int *argc, const char ***argv);

/*
 * Makes stdout and stderr wait when another process has made their descriptors
 * non-blocking. Part of platform_program_start.
 */
void platform_block_streams(void);

/* False on Windows, where programs expand * and ? themselves. */
bool platform_shell_expands_patterns(void);
/* False if any output to stdout has been lost. */
bool platform_flush_stdout(void);
/* Discards buffered and future output to stdout. */
void platform_discard_stdout(void);
/* The terminal columns of a printable code point: 0, 1 or 2. */
int platform_character_width(uint32_t code);
/* The process's CPU time; elapsed time on Windows, which counts 16 ms ticks. */
double platform_benchmark_seconds(void);

/*
 * Deletes a file, which may be open, if Ctrl-C or a termination request ends
 * the program. Replaces the previous path.
 */
void platform_unlink_on_interrupt(const char *path);
/*
 * From now on, the first two interrupts only signal the returned descriptor,
 * for platform_await_input. Returns 0 on failure.
 */
int platform_catch_interrupts(void);
bool platform_was_interrupted(void);

#endif
