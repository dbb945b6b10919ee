/*
 * signer.c: the keys of a host: modelled ones, or those of libsodium.
 *
 * Simulator.
 */
#include "signer.h"

#include <string.h>

const char *const sim_signature_names[] = {"modelled", "certified", "ed25519"};

void sim_source_open(struct sim_source *source,
                     const struct sim_scenario *scenario, const char *purpose) {
    qres_blake3_init_derive(&source->hash, purpose, strlen(purpose));
    source->seed = scenario->world.seed;
}

void sim_source_derive(const struct sim_source *source, uint32_t host,
                       uint8_t out[QRES_BLAKE3_SIZE]) {
    struct qres_blake3 hash;
    uint8_t bytes[8];

    QRES_ASSERT(source->hash.depth == 0); /* so its stack is empty */
    memcpy(&hash, &source->hash, offsetof(struct qres_blake3, stack));
    qres_store32(bytes, source->seed);
    qres_store32(bytes + 4, host);
    qres_blake3_push(&hash, bytes, sizeof bytes);
    qres_blake3_pull(&hash, 0, out, QRES_BLAKE3_SIZE);
}

void sim_derive(const struct sim_scenario *scenario, const char *purpose,
                uint32_t host, uint8_t out[QRES_BLAKE3_SIZE]) {
    struct sim_source source;

    sim_source_open(&source, scenario, purpose);
    sim_source_derive(&source, host, out);
}

/* The builds for WebAssembly and other processors have no libsodium. */
#ifdef SIM_HAVE_COMMITTEE

int sim_signer_knows(uint32_t signatures) {
    return signatures <= SIM_SIGNATURES_ED25519;
}

static void make_key(struct sim_signer *signer,
                     const struct sim_scenario *scenario, uint32_t host,
                     uint8_t *key) {
    uint8_t secret[QRES_BLAKE3_SIZE];

    if (scenario->swarm.signatures == SIM_SIGNATURES_MODELLED) {
        sim_derive(scenario, SIM_KEY_PURPOSE, host, key);
    } else {
        sim_derive(scenario, "qres-sim node", host, secret);
        node_keys_derive(&signer->real, secret);
        memcpy(key, signer->real.sign_public, QRES_KEY_SIZE);
    }
}

/* Whether the owner of this key signs with Ed25519. */
static int is_real(const struct sim_signer *signer, const uint8_t *key) {
    return signer->signatures == SIM_SIGNATURES_ED25519 ||
           (signer->signatures == SIM_SIGNATURES_CERTIFIED &&
            memcmp(key, signer->authority, QRES_KEY_SIZE) == 0);
}

static struct qres_signer port_for(struct sim_signer *signer,
                                   const uint8_t *key) {
    return is_real(signer, key) ? node_keys_signer(&signer->real)
                                : modelled_signer_port(&signer->modelled);
}

#else

int sim_signer_knows(uint32_t signatures) {
    return signatures == SIM_SIGNATURES_MODELLED;
}

static void make_key(struct sim_signer *signer,
                     const struct sim_scenario *scenario, uint32_t host,
                     uint8_t *key) {
    (void)signer;
    sim_derive(scenario, SIM_KEY_PURPOSE, host, key);
}

static struct qres_signer port_for(struct sim_signer *signer,
                                   const uint8_t *key) {
    (void)key;
    return modelled_signer_port(&signer->modelled);
}

#endif

void sim_signer_open(struct sim_signer *signer,
                     const struct sim_scenario *scenario, uint32_t host) {
    memset(signer, 0, sizeof *signer);
    signer->signatures = (uint8_t)scenario->swarm.signatures;
    sim_derive(scenario, "qres-sim secret", 0, signer->modelled.secret);
    make_key(signer, scenario, SIM_AUTHORITY, signer->authority);
    make_key(signer, scenario, host, signer->modelled.key);
}

static int verify(void *context, const uint8_t key[QRES_KEY_SIZE],
                  const uint8_t *message, size_t size,
                  const uint8_t signature[QRES_SIGNATURE_SIZE]) {
    struct qres_signer port = port_for(context, key);

    return port.verify(port.context, key, message, size, signature);
}

static void sign(void *context, const uint8_t *message, size_t size,
                 uint8_t signature[QRES_SIGNATURE_SIZE]) {
    struct sim_signer *signer = context;
    struct qres_signer port = port_for(signer, signer->modelled.key);

    port.sign(port.context, message, size, signature);
}

struct qres_signer sim_signer_port(struct sim_signer *signer) {
    struct qres_signer port = {verify, sign, signer};

    return port;
}
