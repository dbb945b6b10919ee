/*
 * rows_apart.h: rows of the archive are read by a process of their own.
 *
 * Program: qresd. Reading takes some megabytes and as long as it takes, which
 * the recorder can give to nobody.
 */
#ifndef QRESD_ROWS_APART_H
#define QRESD_ROWS_APART_H

#define ROWS_OPTION "--rows" /* STATE STREAM FROM TO FORM; "": no end */

/*
 * The other process: prints 'y' and the rows, or 'n', the code of an error, a
 * blank and what is wrong. Returns its exit code, 0 if the rows are whole.
 */
int rows_print(char **words);

#endif
