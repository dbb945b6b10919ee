/*
 * gauge.c: the anomaly and stuck-value detectors of one column or series.
 *
 * Module: recorder/monitor.
 */
#include "recorder_monitor_private.h"

#include "stream_monitor.h"
#include "text_csv.h"

struct gauge_view gauge_view(const struct gauge *gauge) {
    static const struct qres_neuron none;
    const struct qres_mind *mind;

    if (!gauge->has_learner) {
        return (struct gauge_view){&gauge->detector, &gauge->model.neuron,
                                   gauge->model.last,
                                   qres_model_predict(&gauge->model)};
    }
    mind = learner_mind(gauge->learner);
    return (struct gauge_view){learner_detector(gauge->learner),
                               mind != NULL ? &mind->model.neuron : &none,
                               gauge->learner->last,
                               learner_predict(gauge->learner)};
}

void gauge_bind(struct gauge *gauge, struct learner *learner) {
    gauge->is_matched = true;
    if (learner != NULL) {
        gauge->has_learner = true;
        gauge->learner = learner;
        /* A restored learner keeps its unit, even if 20.5 follows 20.55. */
        gauge_set_decimals(gauge, learner->decimals);
    }
}

void gauge_unbind(struct gauge *gauge, enum detector_claim claim) {
    if (gauge->anomaly != NULL) {
        gauge->anomaly->claims &= (uint8_t) ~(unsigned)claim;
    }
    if (gauge->has_learner) {
        learner_unbind(gauge->learner);
    }
}

void gauge_set_decimals(struct gauge *gauge, uint32_t decimals) {
    if (decimals != gauge->decimals) {
        gauge->still = (struct qres_still){0};
        gauge->trend = (struct qres_trend){0};
        gauge->seen = 0;
        gauge->decimals = (uint8_t)decimals;
    }
}

static void start_model(struct gauge *gauge, int64_t sample) {
    unsigned scale = qres_model_scale(gauge->first, GAUGE_FIRST);

    qres_model_init(&gauge->model, sample, scale);
    qres_detector_init(&gauge->detector, gauge->model.neuron.shift, 0);
}

bool gauge_step(struct gauge *gauge, int64_t sample) {
    gauge->has_moved |= gauge->has_sample && sample != gauge->still.last;
    gauge->has_sample = true;
    if (gauge->has_learner) {
        if (gauge->seen < GAUGE_FIRST) {
            gauge->seen++;
        }
        learner_step(gauge->learner, sample, gauge->decimals);
    } else if (gauge_has_model(gauge)) {
        struct qres_model *model = &gauge->model;

        (void)qres_detector_step(
            &gauge->detector, sample,
            qres_sub64_wrap(sample, qres_model_predict(model)),
            qres_model_spread(model));
        qres_model_learn(model, sample);
    } else {
        gauge->first[gauge->seen++] = sample;
        if (gauge_has_model(gauge)) {
            start_model(gauge, sample);
        }
    }
    (void)qres_trend_step(&gauge->trend, sample);
    return qres_still_step(&gauge->still, sample) != 0;
}

/* ---- gauge names --------------------------------------------------------- */

/* The names of a gauge in events, alerts and silences. */

bool monitor_label(const struct stream_monitor *monitor, uint32_t number,
                   char out[SERIES_LABEL_SIZE]) {
    uint32_t key;
    uint32_t field;

    series_index_at(monitor->index, number, &key, &field);
    return series_name_label(name_table_at(&monitor->index->fields, field),
                             name_table_at(&monitor->index->keys, key), out);
}

const char *name_kind(const struct row_check *check) {
    return check->row != NULL ? "series" : "column";
}

struct qres_cell name_gauge(const struct row_check *check,
                            const struct gauge *gauge,
                            char label[SERIES_LABEL_SIZE]) {
    if (check->row == NULL) {
        return check->monitor->columns[gauge->number].name;
    }
    (void)monitor_label(check->monitor, gauge->number, label);
    return qres_cell_of(label);
}

struct qres_cell name_exactly(const struct row_check *check,
                              struct qres_cell field,
                              uint8_t text[SERIES_FULL_NAME_SIZE]) {
    return check->row != NULL ? series_name_join(field, check->row->key, text)
                              : field;
}

void unquote_alert_name(struct qres_cell cell, char out[ALERT_TEXT_SIZE]) {
    size_t quote = qres_row_is_quoted(cell) ? 1 : 0;
    size_t size = 0;

    for (size_t i = quote; i + quote < cell.size && size + 1 < ALERT_TEXT_SIZE;
         i++) {
        out[size++] = (char)cell.text[i];
        i += cell.text[i] == '"' ? quote : 0;
    }
    out[size] = '\0';
}

bool gauge_is_silenced(const struct row_check *check, const struct gauge *gauge,
                       enum alert_kind kind) {
    char label[SERIES_LABEL_SIZE];
    char series[ALERT_TEXT_SIZE];

    if (check->hook->alerts.marks.count == 0) {
        return false;
    }
    unquote_alert_name(name_gauge(check, gauge, label), series);
    return hook_is_silenced(
        check->hook,
        (struct alert_key){kind, check->monitor->store.stream, series, 0});
}

bool storm_is_silenced(const struct row_check *check) {
    bool is_silenced = false;

    for (const struct gauge *gauge = check->group->first; gauge != NULL;
         gauge = gauge->next) {
        if (gauge_is_silenced(check, gauge, ALERT_STORM)) {
            is_silenced = true;
        } else if (gauge_is_storm(gauge)) {
            return false;
        }
    }
    return is_silenced;
}
