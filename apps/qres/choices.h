/*
 * choices.h: what the command line says, as the rooms of host ask for it.
 *
 * Program: qres.
 */
#ifndef QRES_APP_CHOICES_H
#define QRES_APP_CHOICES_H

#include "compress_job.h"
#include "format_table.h"
#include "options.h"
#include "prior_file.h"
#include "qres-files.h"
#include "radio_telemetry.h"
#include "sample_set.h"

/* How the input is read: for compressing it, and for the file library. */
struct input_choice choice_of_input(const struct options *options);
struct qres_options choice_of_reading(const struct options *options);
/* The same without notices. */
struct qres_options choice_of_table(const struct options *options);
struct sample_choice choice_of_samples(const struct options *options);
struct packet_choice choice_of_packets(const struct options *options);
struct telemetry_choice choice_of_telemetry(const struct options *options);
/* --csv, --npy or --jsonl; else by the ending of the output. */
enum qres_form choice_of_form(const struct options *options);
/* The same with another default than CSV. */
enum qres_form choice_of_form_or(const struct options *options,
                                 enum qres_form otherwise);
/* --prior; what is wrong with it is said. `file` is NULL for who gives the
 * path on. */
enum exit_code choice_of_prior(struct prior_file *file, const char *path);

#endif
