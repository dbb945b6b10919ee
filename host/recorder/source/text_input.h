/*
 * text_input.h: the life cycle of a source's line parser.
 *
 * Module: recorder/source. source.h declares the functions that feed it.
 */
#ifndef QRESD_TEXT_INPUT_H
#define QRESD_TEXT_INPUT_H

#include "source.h"

void text_input_init(struct source *source, bool by_name, bool is_part);
/* Tells the parser what earlier runs recorded. */
void text_input_open(struct source *source);
/* Once a second, and with `is_end` after the last input. */
void text_input_settle(struct source *source, bool is_end);

#endif
