/*
 * sender_envelope.h: the envelopes for UDP and serial lines.
 *
 * A part of qres_uplink.h; see tools/make_uplink_header.py.
 */

/* ---- envelopes (spec/uplink.md 6) --------------------------------------- */

/* CRC-16/IBM-SDLC of the name, its NUL and the packet. */
static inline unsigned qres_uplink_crc_(const char *device,
                                        const uint8_t *packet, unsigned size) {
    unsigned crc = 0xffff;

    for (int is_name = 1; is_name || size-- != 0;) {
        crc ^= is_name ? (uint8_t)*device : *packet++;
        is_name = is_name && *device++ != '\0';
        for (unsigned i = 0; i < 8; i++) {
            crc = crc >> 1 ^ (crc & 1) * 0x8408u;
        }
    }
    return crc ^ 0xffff;
}

static inline uint16_t qres_uplink_wrap(uint8_t *out, const char *device,
                                        const uint8_t *packet, uint16_t size) {
    unsigned crc = qres_uplink_crc_(device, packet, size);
    uint16_t at = 0;

    do {
        out[at++] = (uint8_t)*device;
    } while (*device++ != '\0');
    while (size-- != 0) {
        out[at++] = *packet++;
    }
    out[at++] = (uint8_t)crc;
    out[at++] = (uint8_t)(crc >> 8);
    return at;
}

static inline uint16_t qres_uplink_wrap_line(char *out, const char *device,
                                             const uint8_t *packet,
                                             uint16_t size) {
    unsigned crc = qres_uplink_crc_(device, packet, size);
    uint16_t at = 0;

    while (*device != '\0') {
        out[at++] = *device++;
    }
    out[at++] = ' ';
    for (unsigned i = 0; i < size + 2u; i++) {
        unsigned byte = i < size ? packet[i] : crc >> 8 * (i - size) & 255;

        out[at++] = "0123456789abcdef"[byte >> 4];
        out[at++] = "0123456789abcdef"[byte & 15];
    }
    out[at++] = '\n';
    out[at] = '\0';
    return at;
}
