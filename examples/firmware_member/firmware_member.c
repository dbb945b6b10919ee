/*
 * firmware_member.c: a thermometer that trains a forecast with its swarm.
 *
 * A linear model predicts the temperature of the next hours from that of the
 * last 24. The device trains it on its own readings, which it never sends.
 * Define GOSSIP for a swarm that was created with `--vector 48`.
 * Guide: docs/guides/firmware.md.
 */
#include "device.h"
#include "qres/member.h"

#define HISTORY 24
#ifdef GOSSIP
#define HORIZON     2
#define MEMORY_SIZE 59200
#define MEMBERS_MAX 6
#else
#define HORIZON     24
#define MEMORY_SIZE 58000
#define MEMBERS_MAX 16
#endif
#define WEIGHT_COUNT (HORIZON * HISTORY)
#define RATE         0.03f

/* qres_member_open() reports the size that a swarm requires. */
static uint64_t memory[MEMORY_SIZE / sizeof(uint64_t)];
static float weights[WEIGHT_COUNT];

#ifdef GOSSIP
/* A gossip swarm exchanges the weights themselves, in fixed point. */
static void describe_model(struct qres_member_config *config) {
    config->protocol = qres_member_gossip();
}

static int load_weights(struct qres_member *member) {
    struct qres_member_model model;

    qres_member_get_model(member, &model);
    if (model.count != WEIGHT_COUNT) {
        return QRES_E_ARG;
    }
    for (size_t i = 0; i < WEIGHT_COUNT; i++) {
        weights[i] = (float)model.values[i];
        for (unsigned bit = 0; bit < model.fraction_bits; bit++) {
            weights[i] /= 2;
        }
    }
    return QRES_OK;
}

static int submit_weights(struct qres_member *member, uint16_t error) {
    int32_t values[WEIGHT_COUNT];

    for (size_t i = 0; i < WEIGHT_COUNT; i++) {
        if (!(weights[i] > -32768 && weights[i] < 32768)) {
            return QRES_E_RANGE;
        }
        values[i] = (int32_t)(weights[i] * 65536);
    }
    return qres_member_submit(member, values, WEIGHT_COUNT, error);
}
#else
/* A committee swarm exchanges a projection of the change to these arrays. */
static const float initial[WEIGHT_COUNT] = {0};
static const struct qres_member_array arrays[] = {
    {initial, weights, {HORIZON, HISTORY}, 2, QRES_WEIGHT_F32}};

static void describe_model(struct qres_member_config *config) {
    /* The field `initial` of a recorder's GET /api/v1/model/policy. */
    static const uint8_t digest[32] = {
        0xbb, 0x02, 0x7e, 0x11, 0x5b, 0xe8, 0x0c, 0xb9, 0x91, 0xb7, 0x47,
        0x38, 0x6f, 0xb6, 0xde, 0x91, 0x77, 0x62, 0x7a, 0x41, 0x2a, 0xa8,
        0xf7, 0x60, 0x5d, 0x4c, 0x9b, 0xfb, 0xf4, 0x95, 0xf1, 0xde};

    config->protocol = qres_member_committee();
    config->initial_digest = digest;
}

static int load_weights(struct qres_member *member) {
    return qres_member_load_arrays(member, arrays, 1);
}

static int submit_weights(struct qres_member *member, uint16_t error) {
    return qres_member_submit_arrays(member, arrays, 1, error);
}
#endif

/*
 * Runs normalized least mean squares over one day. Returns the squared error
 * relative to that of predicting no change, in Q0.16 and less than 1.
 */
static uint16_t train(const float temperatures[DEVICE_HOURS]) {
    float loss = 0;
    float baseline = 0;

    for (size_t now = HISTORY; now < HISTORY + 24; now++) {
        float inputs[HISTORY];
        float energy = 1;

        for (size_t i = 0; i < HISTORY; i++) {
            inputs[i] = temperatures[now - HISTORY + i] - temperatures[now];
            energy += inputs[i] * inputs[i];
        }
        for (size_t ahead = 0; ahead < HORIZON; ahead++) {
            float *row = weights + ahead * HISTORY;
            float error = temperatures[now + 1 + ahead] - temperatures[now];

            baseline += error * error;
            for (size_t i = 0; i < HISTORY; i++) {
                error -= row[i] * inputs[i];
            }
            loss += error * error;
            for (size_t i = 0; i < HISTORY; i++) {
                row[i] += RATE * error / energy * inputs[i];
            }
        }
    }
    return (uint16_t)((loss < baseline ? loss / baseline : 1) * 65534);
}

/* Trains from the global model once that includes the previous update. */
static int contribute(struct qres_member *member) {
    struct qres_member_status status;
    float temperatures[DEVICE_HOURS];
    int result;

    qres_member_get_status(member, &status);
    if (status.state != QRES_MEMBER_READY || status.has_submission ||
        !device_read_sensor(temperatures)) {
        return QRES_OK;
    }
    result = load_weights(member);
    if (result != QRES_OK) {
        return result;
    }
    return submit_weights(member, train(temperatures));
}

static struct qres_member *open_member(void) {
    struct qres_member_config config = {0};
    struct qres_member *member = NULL;
    size_t size = sizeof memory;
    int result;

    device_open(&config);
    describe_model(&config);
    config.members = MEMBERS_MAX;
    result = qres_member_open(&member, &config, memory, &size, device_now_us());
    if (result == QRES_OK) {
        /* Install renewed certificates here, with qres_member_renew(). */
        device_log("bytes of memory in use", (int32_t)size);
        return member;
    }
    if (result == QRES_E_MEMORY) {
        device_log("the swarm requires a larger MEMORY_SIZE", (int32_t)size);
    } else if (result == QRES_E_STATE || result == QRES_E_FOUND) {
        device_log("the swarm has another protocol or model; create one that "
                   "matches this firmware",
                   result);
    } else {
        device_log("cannot start; check the join file and the storage", result);
    }
    return NULL;
}

int main(void) {
    struct qres_member *member = open_member();

    while (member != NULL) {
        struct qres_address from;
        const uint8_t *bytes;
        size_t size;
        int result;

        device_report(member, qres_member_poll(member, device_now_us()));
        result = contribute(member);
        if (result == QRES_E_RANGE) {
            device_log("update out of range; check the sensor", result);
        } else if (result != QRES_OK) {
            device_log("the swarm must have this many weights", WEIGHT_COUNT);
            break;
        }
        size = device_receive(qres_member_due(member), &from, &bytes);
        if (size > 0) {
            qres_member_receive(member, device_now_us(), &from, bytes, size);
        }
    }
    return 1;
}
