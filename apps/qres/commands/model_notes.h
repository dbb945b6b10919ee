/*
 * model_notes.h: messages about local and frozen arrays and statistics.
 *
 * Program: qres. Requires libsodium.
 */
#ifndef QRES_MODEL_NOTES_H
#define QRES_MODEL_NOTES_H

struct model_change;
struct model_file;

/* Each prints nothing if it does not apply to the model. */
void print_array_roles(const struct model_file *initial);
void warn_of_trained_variance(const struct model_file *initial);
void warn_of_untrained_export(const struct model_file *initial);
void warn_of_drift(const struct model_change *change);

#endif
