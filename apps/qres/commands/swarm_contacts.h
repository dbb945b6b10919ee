/*
 * swarm_contacts.h: the option --contacts of the actions that write join files.
 *
 * Program: qres.
 */
#ifndef SWARM_CONTACTS_H
#define SWARM_CONTACTS_H

#include "contact_list.h"
#include "options.h"
#include "qres/trust.h"

/* The contact of a swarm whose nodes all run on one machine. */
#define LOCAL_CONTACT "127.0.0.1:7300"

/* Parses the value of --contacts. NULL is an empty list. */
enum exit_code read_contacts(struct contact_list *contacts, const char *text);

/* Warns of names that do not resolve, and of steps too short for a network. */
void check_contacts(const struct contact_list *contacts, uint64_t step_us);

#endif
