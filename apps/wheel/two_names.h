/*
 * two_names.h: the main functions of qres and qresd in their common program.
 *
 * Program: qres in the release wheels with the recorder.
 */
#ifndef QRES_APP_TWO_NAMES_H
#define QRES_APP_TWO_NAMES_H

int qres_main(int argc, const char **argv);
int qresd_main(int argc, char **argv);

#endif
