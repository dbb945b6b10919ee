/*
 * monitor_sink.h: the state of the monitor of a stream.
 *
 * Module: recorder/sink.
 */
#ifndef QRESD_MONITOR_SINK_H
#define QRESD_MONITOR_SINK_H

#include "gauges.h"
#include "series_monitor.h"
#include "stream.h"

/* The models of the stream's columns. The stream must have a monitor sink. */
const struct gauges *monitor_sink_gauges(const struct stream *stream);
/* The same for its series. */
const struct series_monitor *monitor_sink_series(const struct stream *stream);
/* The anomalies of both since the recorder started. */
uint64_t monitor_sink_anomaly_count(const struct stream *stream);
/* The stream's devices, and in `output` the destination of their alerts. */
struct device_silence *monitor_sink_silence(struct stream *stream,
                                            struct silence_output *output);

#endif
