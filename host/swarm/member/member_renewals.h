/*
 * member_renewals.h: renewed certificates and bans in a member's directory.
 *
 * Module: swarm/member. Spec: spec/certificates.md 3 and 5.
 */
#ifndef MEMBER_RENEWALS_H
#define MEMBER_RENEWALS_H

#include "certificate_file.h"

/* Results as for certificate_file_read(). */
QRES_MUST_CHECK int member_renewals_read(const char *directory,
                                         struct certificate_file *file);
/*
 * Adds verified certificates to those that are stored. What root creates gets
 * the owner of the directory.
 */
QRES_MUST_CHECK int member_renewals_store(const char *directory,
                                          const struct certificate_file *added,
                                          struct fault *fault);

/* Reads what member_certificate_store() wrote. */
QRES_MUST_CHECK int member_certificate_read(const char *directory,
                                            struct certificate_file *file);
/* Stores the certificate of the join file, for an authority that lacks it. */
QRES_MUST_CHECK int
member_certificate_store(const char *directory,
                         const struct qres_certificate *certificate,
                         struct fault *fault);

/* Records durably that a serial has equivocated. */
QRES_MUST_CHECK int member_ban_store(const char *directory, uint64_t serial,
                                     struct fault *fault);
/* True if a ban is recorded for this serial. */
bool member_is_banned(const char *directory, uint64_t serial);
/* True if one is recorded for an earlier certificate of the same node. */
bool member_is_banned_before(const char *directory, uint64_t serial);

#endif
