/*
 * merge.c: one value from many, of which nearly half may lie.
 *
 * Room: swarm. Spec: spec/protocol.md 6.2.
 *
 * The trimmed mean of each coordinate: sort, leave out floor(9 n / 20) values
 * at each end, average the rest. While fewer than half lie, the result is
 * between the lowest and the highest honest value (Yin et al., Byzantine-Robust
 * Distributed Learning: Towards Optimal Statistical Rates, 2018).
 *
 * Example: 0.9 1.0 1.1 1.2 900 leaves out two at each end and gives 1.1, where
 * the mean is 181.
 *
 * Every node must get the same bits from the same slots: all of it is protocol.
 */
#include "merge.h"

/* Shell sort with the gaps of Knuth, The Art of Computer Programming, 5.2.1. */
void qres_merge_sort(int32_t *values, size_t count) {
    for (size_t gap = count > 40   ? 40
                      : count > 13 ? 13
                                   : 4;
         gap > 0; gap /= 3) {
        for (size_t i = gap; i < count; i++) {
            int32_t value = values[i];
            size_t to = i;

            while (to >= gap && values[to - gap] > value) {
                values[to] = values[to - gap];
                to -= gap;
            }
            values[to] = value;
        }
    }
}

int64_t qres_merge_divide(int64_t sum, uint64_t count) {
    /* Many processors divide 32 bits several times as fast. */
    uint64_t size = (qres_abs64(sum) | count) <= UINT32_MAX
                        ? (uint32_t)qres_abs64(sum) / (uint32_t)count
                        : qres_abs64(sum) / count;
    uint64_t rest = qres_abs64(sum) - size * count;

    size += 2 * rest + (size & 1) > count;
    return sum < 0 ? -(int64_t)size : (int64_t)size;
}

int32_t qres_merge_trimmed(int32_t *values, size_t count) {
    size_t trimmed = merge_trimmed_count(count);
    uint64_t kept = count - 2 * trimmed;
    int64_t sum = 0;

    QRES_ASSERT(count >= 1 && count <= MERGE_COUNT_MAX);
    qres_merge_sort(values, count);
    for (size_t i = trimmed; i < count - trimmed; i++) {
        sum += values[i];
    }
    sum = qres_merge_divide(sum, kept);
    /* What is promised: the mean is among the values that were kept. */
    QRES_ASSERT(sum >= values[trimmed] && sum <= values[count - trimmed - 1]);
    return (int32_t)sum;
}

int32_t qres_merge_variance(const int32_t *values, size_t count, int32_t mean) {
    size_t trimmed = merge_trimmed_count(count);
    uint64_t kept = count - 2 * trimmed;
    uint64_t sum = 0;

    QRES_ASSERT(count >= 1 && count <= QRES_AUTHORS_MAX);
    for (size_t i = trimmed; i < count - trimmed; i++) {
        uint64_t size = qres_abs64((int64_t)values[i] - mean);

        /* Below 2^64 >> 16, and at most 14 of them. */
        sum += (size * size) >> 16;
    }
    sum /= kept;
    return sum > INT32_MAX ? INT32_MAX : (int32_t)sum;
}
