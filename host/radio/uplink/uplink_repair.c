/*
 * uplink_repair.c: rebuilds lost data frames from the parity of their boot.
 *
 * Module: radio/uplink. Spec: spec/uplink.md 5.1 and 7.3. Each parity frame
 * is a linear equation over GF(256), whose unknowns are the missing payloads.
 */
#include <stdlib.h>
#include <string.h>

#include "radio_uplink_private.h"

#define EQUATION_COUNT_MAX 64 /* bits of a set */
#define UNKNOWN_COUNT_MAX  128
#define PAYLOAD_SIZE       (UPLINK_FRAME_MAX - 2)
#define COVERED_MAX        (UPLINK_SUM_COUNT * UPLINK_GROUP_MAX)
#define SPENT_COUNT_MAX    24 /* that are kept to recognise duplicates */

struct equation {
    uint8_t factors[UNKNOWN_COUNT_MAX];
    uint8_t payload[PAYLOAD_SIZE];
    uint64_t sources; /* the parity frames that it combines */
};

struct system {
    struct uplink_boot boot;
    uint8_t powers[510]; /* of the generator 2 */
    uint8_t logarithms[256];
    size_t payload_size; /* of the longest frame */
    size_t unknown_count;
    int64_t unknowns[UNKNOWN_COUNT_MAX]; /* slots */
    size_t count;
    struct uplink_entry *parities[EQUATION_COUNT_MAX];
    struct equation equations[EQUATION_COUNT_MAX];
};

/* ---- GF(256) ------------------------------------------------------------ */

static void build_field(struct system *system) {
    unsigned power = 1;

    for (unsigned i = 0; i < 255; i++) {
        system->powers[i] = system->powers[i + 255] = (uint8_t)power;
        system->logarithms[power] = (uint8_t)i;
        power = power << 1 ^ (power >> 7) * 0x11d;
    }
}

/* Adds `terms` times the element whose logarithm is `log`. */
static void add_multiple(const struct system *system, uint8_t *sum,
                         const uint8_t *terms, size_t size, unsigned log) {
    for (size_t i = 0; i < size; i++) {
        if (terms[i] != 0) {
            sum[i] ^= system->powers[system->logarithms[terms[i]] + log];
        }
    }
}

static void add_equation_multiple(const struct system *system,
                                  struct equation *sum,
                                  const struct equation *term, unsigned log) {
    add_multiple(system, sum->factors, term->factors, system->unknown_count,
                 log);
    add_multiple(system, sum->payload, term->payload, system->payload_size,
                 log);
    sum->sources |= term->sources;
}

/* Gauss-Jordan elimination. */
static void reduce(struct system *system) {
    struct equation *equations = system->equations;
    size_t rank = 0;

    for (size_t column = 0; column < system->unknown_count; column++) {
        struct equation pivot = {0};
        size_t at = rank;

        while (at < system->count && equations[at].factors[column] == 0) {
            at++;
        }
        if (at == system->count) {
            continue;
        }
        add_equation_multiple(
            system, &pivot, &equations[at],
            255u - system->logarithms[equations[at].factors[column]]);
        equations[at] = equations[rank];
        for (size_t i = 0; i < system->count; i++) {
            if (i != rank && equations[i].factors[column] != 0) {
                add_equation_multiple(
                    system, &equations[i], &pivot,
                    system->logarithms[equations[i].factors[column]]);
            }
        }
        equations[rank++] = pivot;
    }
}

/* ---- equations ---------------------------------------------------------- */

/* The index of the first frame of the boot with at least this slot. */
static size_t find_slot(const struct uplink_boot *boot, int64_t slot) {
    size_t index = boot->count;

    while (index != 0 && boot->entries[index - 1]->slot >= slot) {
        index--;
    }
    return index;
}

static uint8_t seal(const struct uplink_schema *schema, const uint8_t *frame,
                    size_t size) {
    uint32_t hash = uplink_hash(schema->hash, frame + 1, 1);

    return (uint8_t)(uplink_hash(hash, frame + 3, size - 3) >> 24);
}

static void add_payload(struct system *system, struct equation *equation,
                        const struct uplink_entry *entry, unsigned log) {
    size_t size = entry->size - 2u;

    add_multiple(system, equation->payload, entry->bytes + 2, size, log);
    system->payload_size =
        size > system->payload_size ? size : system->payload_size;
}

static size_t find_unknown(struct system *system, int64_t slot) {
    size_t index = 0;

    while (index < system->unknown_count && system->unknowns[index] != slot) {
        index++;
    }
    system->unknowns[index] = slot;
    system->unknown_count += index == system->unknown_count;
    return index;
}

/* The parity is spent if it covers no missing frame, or a forgotten one. */
static void add_equation(struct system *system, struct uplink_entry *parity) {
    const struct uplink_boot *boot = &system->boot;
    int64_t step = boot->schema->group + 1;
    int64_t origin = uplink_boot_origin(boot);
    int64_t slot = parity->slot + 1 - UPLINK_SUM_COUNT * step;
    unsigned power = (unsigned)(parity->bytes[1] / step % UPLINK_SUM_COUNT);
    struct equation *equation = &system->equations[system->count];
    size_t index;

    parity->flags |= UPLINK_SPENT;
    slot = slot > origin ? slot : origin;
    if (uplink_has(boot->entries[0], UPLINK_TRIMMED) &&
        slot < boot->entries[0]->slot) {
        return;
    }
    *equation = (struct equation){.sources = UINT64_C(1) << system->count};
    add_payload(system, equation, parity, 0);
    for (index = find_slot(boot, slot); slot < parity->slot; slot++) {
        int64_t sequence = slot % uplink_sequence_count(boot->schema);
        unsigned log = system->logarithms[(sequence + 1) & 255] * power % 255;

        if (index < boot->count && boot->entries[index]->slot == slot) {
            const struct uplink_entry *known = boot->entries[index++];
            uint8_t hash = seal(boot->schema, known->bytes, known->size);

            add_payload(system, equation, known, log);
            add_multiple(system, equation->payload, &hash, 1, log);
        } else if (slot % step != step - 1) {
            equation->factors[find_unknown(system, slot)] = system->powers[log];
            parity->flags &= (uint16_t)~UPLINK_SPENT;
        }
    }
    if (!uplink_has(parity, UPLINK_SPENT)) {
        system->parities[system->count++] = parity;
    }
}

static void build_system(struct system *system,
                         const struct uplink_list *sums) {
    system->count = system->unknown_count = system->payload_size = 0;
    for (size_t i = sums->count;
         i-- != 0 && system->count < EQUATION_COUNT_MAX &&
         system->unknown_count + COVERED_MAX <= UNKNOWN_COUNT_MAX;) {
        if (sums->items[i]->boot == system->boot.entries[0]->boot &&
            !uplink_has(sums->items[i], UPLINK_SPENT)) {
            add_equation(system, sums->items[i]);
        }
    }
}

/* ---- solutions ---------------------------------------------------------- */

/* The slot of its only unknown, or 0. */
static int64_t solved_slot(const struct system *system,
                           const struct equation *equation) {
    int64_t slot = 0;

    for (size_t i = 0; i < system->unknown_count; i++) {
        if (equation->factors[i] != 0 && slot != 0) {
            return 0;
        }
        slot = equation->factors[i] != 0 ? system->unknowns[i] : slot;
    }
    return slot;
}

/* The frames right before and after a slot, where they are known. */
static size_t find_adjacent(const struct uplink_boot *boot, int64_t slot,
                            const struct uplink_entry *adjacent[2]) {
    size_t index = find_slot(boot, slot);
    size_t count = 0;

    for (size_t i = index - (index != 0); i <= index && i < boot->count; i++) {
        if (llabs(uplink_data_index(boot->schema, boot->entries[i]->slot) -
                  uplink_data_index(boot->schema, slot)) == 1) {
            adjacent[count++] = boot->entries[i];
        }
    }
    return count;
}

static struct uplink_entry *rebuild(const struct system *system,
                                    const struct equation *equation,
                                    int64_t slot) {
    const struct uplink_schema *schema = system->boot.schema;
    uint8_t frame[UPLINK_FRAME_MAX] = {
        schema->check, (uint8_t)(slot % uplink_sequence_count(schema))};
    size_t size = 2 + system->payload_size;
    int64_t arrival_ns = 0; /* it was sent before the parity that covers it */

    for (size_t i = 0; i < system->count; i++) {
        if ((equation->sources >> i & 1) != 0 &&
            system->parities[i]->arrival_ns > arrival_ns) {
            arrival_ns = system->parities[i]->arrival_ns;
        }
    }

    memcpy(frame + 2, equation->payload, system->payload_size);
    while (size > 3 && frame[size - 1] == 0) {
        size--;
    }
    frame[2] ^= seal(schema, frame, size);
    return uplink_entry_create((struct qres_cell){frame, size}, arrival_ns);
}

/* Whether its rows continue those of an adjacent frame. */
static bool fit_adjacent(const struct uplink_boot *boot,
                         const struct uplink_entry *entry, int64_t slot,
                         struct uplink_fit *fit) {
    const struct uplink_entry *adjacent[2];
    size_t count = find_adjacent(boot, slot, adjacent);

    for (size_t i = 0; i < count; i++) {
        int64_t row = adjacent[i]->slot < slot
                          ? uplink_end_row(adjacent[i])
                          : adjacent[i]->row - entry->count;

        if (uplink_boot_fit(boot, entry, adjacent[i], row, fit) &&
            fit->row == row && fit->slot == slot) {
            return true;
        }
    }
    return false;
}

static void distrust(const struct system *system,
                     const struct equation *equation) {
    for (size_t i = 0; i < system->count; i++) {
        if ((equation->sources >> i & 1) != 0) {
            system->parities[i]->flags |= UPLINK_SPENT;
        }
    }
}

/* Otherwise it might find a place in another boot. */
static void drop_held_twin(struct uplink_device *device,
                           const struct uplink_entry *entry) {
    struct uplink_list *held = &device->lists[UPLINK_HELD];
    const struct uplink_entry *twin = uplink_list_twin(held, entry);

    for (size_t i = 0; i < held->count; i++) {
        if (held->items[i] == twin) {
            uplink_list_delete(held, i, 1);
            device->stats.duplicate_frames++;
            return;
        }
    }
}

/* Inserts one solution, and sets `needs_repair` if that changed anything. */
static int insert_solution(struct uplink_receiver *receiver,
                           struct uplink_device *device,
                           const struct system *system) {
    const struct uplink_list *placed = &device->lists[UPLINK_PLACED];
    const struct uplink_boot *boot = &system->boot;

    for (size_t i = 0; i < system->count; i++) {
        const struct equation *equation = &system->equations[i];
        int64_t slot = solved_slot(system, equation);
        const struct uplink_entry *adjacent[2];
        const struct uplink_entry *twin;
        struct uplink_entry *entry;
        struct uplink_fit fit;
        bool fits;

        if (slot == 0 || find_adjacent(boot, slot, adjacent) == 0) {
            continue;
        }
        entry = rebuild(system, equation, slot);
        if (entry == NULL) {
            return QRES_E_MEMORY;
        }
        fits = uplink_entry_decode(entry, boot->schema, &receiver->rows) ==
                   QRES_OK &&
               fit_adjacent(boot, entry, slot, &fit);
        twin = uplink_list_twin(placed, entry);
        if (fits && twin != NULL &&
            uplink_doubt_is_stray(placed, boot->begin, twin)) {
            free(entry); /* the parity is right, and may repair other frames */
            continue;
        }
        device->needs_repair = true;
        if (!fits || twin != NULL) {
            distrust(system, equation);
            free(entry);
            return QRES_OK;
        }
        entry->flags |= UPLINK_REPAIRED;
        drop_held_twin(device, entry);
        return uplink_boot_insert(device, boot, &fit, entry);
    }
    return QRES_OK;
}

static bool has_open_sums(const struct uplink_list *sums, uint32_t boot) {
    for (size_t i = 0; i < sums->count; i++) {
        if (sums->items[i]->boot == boot &&
            !uplink_has(sums->items[i], UPLINK_SPENT)) {
            return true;
        }
    }
    return false;
}

static void delete_spent(struct uplink_list *sums) {
    size_t kept = 0;

    for (size_t i = sums->count; i-- != 0;) {
        if (uplink_has(sums->items[i], UPLINK_SPENT) &&
            ++kept > SPENT_COUNT_MAX) {
            uplink_list_delete(sums, i, 1);
        }
    }
}

int uplink_repair(struct uplink_receiver *receiver,
                  struct uplink_device *device) {
    const struct uplink_list *placed = &device->lists[UPLINK_PLACED];
    struct uplink_list *sums = &device->lists[UPLINK_SUMS];
    struct system *system = malloc(sizeof *system);
    int result = QRES_OK;

    if (system == NULL) {
        return QRES_E_MEMORY;
    }
    build_field(system);
    for (size_t end = placed->count; end != 0 && result == QRES_OK;) {
        system->boot = uplink_boot_at(receiver, placed, end - 1);
        device->needs_repair = false;
        if (system->boot.schema != NULL && system->boot.schema->group != 0 &&
            has_open_sums(sums, system->boot.entries[0]->boot)) {
            build_system(system, sums);
            reduce(system);
            result = insert_solution(receiver, device, system);
        }
        end = system->boot.begin + device->needs_repair;
    }
    device->needs_repair = false;
    delete_spent(sums);
    free(system);
    return result;
}
