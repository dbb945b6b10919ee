/*
 * field_names.h: a name of its own for each column that is printed.
 *
 * Module: file/read.
 */
#ifndef QRES_FILE_FIELD_NAMES_H
#define QRES_FILE_FIELD_NAMES_H

#include "printer.h"

/*
 * Names the chosen columns in UTF-8, with strings that the printer owns. A
 * repeated name would hide a column in JSON and is refused by NumPy, so it gets
 * the number of its column.
 */
int field_names_make(struct printer *printer, struct qres_field *fields);

/*
 * Lists the names in the first line of a table that pushed rows made, unquoted
 * but otherwise verbatim. The schema trims and truncates names. QRES_E_DATA if
 * the line does not name every column.
 */
int field_names_verbatim(const struct qres_dialect *dialect,
                         struct unique_names *names);
/*
 * Instead of field_names_make: names every column of the file. The second "a"
 * becomes "a_2". `is_verbatim`: the table was made from pushed rows.
 */
int field_names_unique(struct printer *printer, bool is_verbatim,
                       struct qres_field *fields);

#endif
