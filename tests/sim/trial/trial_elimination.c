/*
 * trial_elimination.c: finds what a view determines about one other member.
 *
 * Tests. Spec: spec/masked_groups.md 7.
 *
 * Sparse Gaussian elimination modulo a prime. The unknowns of the victim have
 * the lowest columns, so the equations determine a function of those alone if
 * and only if their echelon form has a row that starts in one.
 */
#include "trial_masks.h"

#define PRIME         UINT64_C(2147483647)
#define COLUMN_OTHERS (UINT32_C(1) << 30) /* added to the symbol */
#define COLUMN_PADS   (UINT32_C(1) << 31)
#define COLUMN_SYMBOL (COLUMN_OTHERS - 1)

ARRAY_STRUCT(sparse_row, struct mask_term); /* by descending column */

struct echelon {
    const struct trial_masks *masks;
    struct sparse_row *pivots; /* by the symbol of their first term */
    struct sparse_row row;     /* that is being reduced */
    struct sparse_row next;
};

struct mask_term sim_masks_term(uint32_t symbol, int64_t numerator,
                                uint32_t denominator) {
    uint64_t factor = (uint64_t)(numerator + (int64_t)PRIME) % PRIME;
    uint64_t power = denominator;

    for (uint64_t rest = PRIME - 2; rest != 0 && power != 1; rest >>= 1) {
        factor = (rest & 1) != 0 ? factor * power % PRIME : factor;
        power = power * power % PRIME;
    }
    return (struct mask_term){symbol, (uint32_t)factor};
}

/* Cancels the first term of the row, without a division. */
static void subtract_pivot(struct echelon *form,
                           const struct sparse_row *pivot) {
    const struct sparse_row row = form->row;

    form->next.count = 0;
    for (size_t i = 1, k = 1; i < row.count || k < pivot->count;) {
        uint32_t own = i < row.count ? row.items[i].symbol : 0;
        uint32_t other = k < pivot->count ? pivot->items[k].symbol : 0;
        uint64_t sum = 0;

        if (own >= other) {
            sum += (uint64_t)row.items[i++].factor * pivot->items[0].factor;
        }
        if (other >= own) {
            sum += (PRIME - row.items[0].factor) * pivot->items[k++].factor;
        }
        form->next.items[form->next.count] = (struct mask_term){
            own > other ? own : other, (uint32_t)(sum % PRIME)};
        form->next.count += sum % PRIME != 0;
    }
    form->row = form->next;
    form->next = row;
}

/* Reduces the known sum of some terms, and returns what remains of it. */
static const struct sparse_row *reduce_terms(struct echelon *form,
                                             const struct mask_term *terms,
                                             size_t count, uint32_t viewers,
                                             uint32_t victim) {
    struct sparse_row *row = &form->row;

    row->count = 0;
    for (size_t i = 0; i < count; i++) {
        struct mask_term term = {terms[i].symbol & COLUMN_SYMBOL,
                                 terms[i].factor};
        struct mask_symbol symbol = form->masks->symbols.items[term.symbol];
        size_t at = row->count;

        if ((symbol.owners & viewers) != 0) {
            continue;
        }
        term.symbol += symbol.kind == SYMBOL_PAD ? COLUMN_PADS
                       : symbol.owners != victim ? COLUMN_OTHERS
                                                 : 0;
        for (row->count++; at != 0 && row->items[at - 1].symbol < term.symbol;
             at--) {
            row->items[at] = row->items[at - 1];
        }
        row->items[at] = term;
    }
    while (row->count != 0 &&
           form->pivots[row->items[0].symbol & COLUMN_SYMBOL].count != 0) {
        subtract_pivot(form,
                       &form->pivots[row->items[0].symbol & COLUMN_SYMBOL]);
    }
    return row;
}

static void add_pivot(struct echelon *form, const struct sparse_row *row) {
    if (row->count != 0) {
        struct sparse_row *pivot =
            &form->pivots[row->items[0].symbol & COLUMN_SYMBOL];

        form->masks->audit->is_incomplete |=
            ARRAY_APPEND(pivot, row->items, row->count) != QRES_OK;
    }
}

/* `sums` is the view in echelon form; its rows without pads are reordered. */
static uint32_t examine_victim(struct echelon *form,
                               const struct sparse_row *sums, uint32_t victim) {
    const struct mask_symbol *symbols = form->masks->symbols.items;
    uint32_t count = (uint32_t)form->masks->symbols.count;
    uint32_t leak = TRIAL_LEAK_NONE;

    for (uint32_t i = 0; i < count; i++) {
        if (symbols[i].kind == SYMBOL_CHANGE) {
            add_pivot(form, reduce_terms(form, sums[i].items, sums[i].count, 0,
                                         victim));
        }
    }
    /* A row refers only to lower symbols of the victim, so none is reused. */
    for (uint32_t i = count; i-- != 0;) {
        const struct mask_term change = {i, 1};

        if (symbols[i].owners == victim && form->pivots[i].count != 0 &&
            leak != TRIAL_LEAK_CHANGE) {
            leak = reduce_terms(form, &change, 1, 0, victim)->count == 0
                       ? TRIAL_LEAK_CHANGE
                       : TRIAL_LEAK_FUNCTION;
        }
        form->pivots[i].count = 0;
    }
    return leak;
}

uint32_t sim_masks_find_leak(const struct trial_masks *masks,
                             uint32_t viewers) {
    size_t count = masks->symbols.count;
    struct sparse_row *rows = calloc(2 * count, sizeof *rows);
    struct echelon form = {.masks = masks, .pivots = rows};
    bool is_open = rows != NULL && ARRAY_RESERVE(&form.row, count) == QRES_OK &&
                   ARRAY_RESERVE(&form.next, count) == QRES_OK;
    uint32_t worst = TRIAL_LEAK_NONE;

    for (size_t i = 0; is_open && i < masks->equations.count; i++) {
        const struct mask_equation *equation = &masks->equations.items[i];

        if ((equation->readers & viewers) != 0) {
            add_pivot(&form, reduce_terms(&form, equation->terms,
                                          equation->count, viewers, 0));
        }
    }
    for (uint32_t i = 0; is_open && i < masks->audit->plan->members; i++) {
        uint32_t leak;

        form.pivots = rows + count;
        leak = examine_victim(&form, rows, 1u << i);
        worst = leak > worst ? leak : worst;
    }
    masks->audit->is_incomplete |= !is_open;
    for (size_t i = 0; rows != NULL && i < 2 * count; i++) {
        ARRAY_FREE(&rows[i]);
    }
    ARRAY_FREE(&form.row);
    ARRAY_FREE(&form.next);
    free(rows);
    return worst;
}
