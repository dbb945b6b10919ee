/*
 * member_words.c: why a node has no common model, for people.
 *
 * Host room: member.
 */
#include "member_words.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "fleet_view.h"
#include "link_address.h"

static void name_contacts(const struct member_status *status,
                          const struct join_file *file, char *out) {
    size_t size = (size_t)snprintf(out, MEMBER_WORDS_SIZE, "no answer from");
    const char *before = " ";

    for (unsigned i = 0; i < file->contact_count; i++) {
        char address[LINK_ADDRESS_TEXT];

        if ((status->own_contacts >> i & 1) == 0 && size < MEMBER_WORDS_SIZE) {
            link_address_write(&file->contacts[i], address);
            size += (size_t)snprintf(out + size, MEMBER_WORDS_SIZE - size,
                                     "%s%s", before, address);
            before = ", ";
        }
    }
}

void member_words(const struct member_status *status,
                  const struct join_file *file, char out[MEMBER_WORDS_SIZE]) {
    int64_t clock_s = status->clock_us / 1000000;

    out[0] = '\0';
    switch (status->trouble) {
    case MEMBER_WELL:
        break;
    case MEMBER_EXPIRED:
        (void)snprintf(out, MEMBER_WORDS_SIZE,
                       "its certificate does not hold at this time");
        break;
    case MEMBER_NO_CONTACT:
        (void)snprintf(
            out, MEMBER_WORDS_SIZE,
            "nobody has called yet, and it knows no address to call");
        break;
    case MEMBER_NO_ANSWER:
        name_contacts(status, file, out);
        break;
    case MEMBER_FOREIGN:
        (void)snprintf(out, MEMBER_WORDS_SIZE,
                       "foreign swarm: members of another one call here, and "
                       "none of %s",
                       file->name);
        break;
    case MEMBER_CLOCK:
        (void)snprintf(out, MEMBER_WORDS_SIZE, "clock off by %" PRId64 " s: %s",
                       clock_s < 0 ? -clock_s : clock_s,
                       clock_s < 0 ? "it is behind its peers"
                                   : "it is ahead of its peers");
        break;
    case MEMBER_FEW:
        (void)snprintf(out, MEMBER_WORDS_SIZE,
                       "%" PRIu32
                       " of the %d members that a shared model needs",
                       status->authors, QRES_STATE_AUTHORS_MIN);
        if (status->wanted != 0) {
            size_t size = strlen(out);

            (void)snprintf(out + size, MEMBER_WORDS_SIZE - size,
                           "; this one speaks after %" PRIu32 " more reading%s",
                           status->wanted, status->wanted == 1 ? "" : "s");
        }
        break;
    case MEMBER_YOUNG:
        (void)snprintf(out, MEMBER_WORDS_SIZE,
                       "what members say has to spread first");
        break;
    case MEMBER_UNCONFIRMED:
        (void)snprintf(out, MEMBER_WORDS_SIZE,
                       "too few members have shown the same model yet");
        break;
    }
}

const char *member_trouble_words(unsigned trouble) {
    static const char *const words[] = {
        [MEMBER_WELL] = "",
        [MEMBER_EXPIRED] = "its certificate does not hold",
        [MEMBER_NO_CONTACT] = "it knows nobody",
        [MEMBER_NO_ANSWER] = "nobody answers it",
        [MEMBER_FOREIGN] = "it hears another swarm only",
        [MEMBER_CLOCK] = "its clock is off",
        [MEMBER_FEW] = "too few members for a shared model",
        [MEMBER_YOUNG] = "its first shared model is on the way",
        [MEMBER_UNCONFIRMED] = "few members show the same model",
        [FLEET_UNWRITTEN] = "its disk cannot be written"};

    return trouble < sizeof words / sizeof words[0] ? words[trouble]
                                                    : "unknown trouble";
}
