# Prometheus alerting rules for recorders scraped under the job name `qresd`.
groups:
  - name: qres
    rules:
      - alert: QresDown
        expr: up{job="qresd"} == 0
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }}: the recorder is unreachable"
      - alert: QresCannotWrite
        expr: qres_stream_writes == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }}: cannot write stream {{ $labels.stream }}"
          description: "Up to 32 MB of rows are buffered in memory. Check whether the disk is full."
      - alert: QresDatagramsLost
        expr: increase(qres_stream_datagrams_dropped_total[10m]) > 0
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }}: stream {{ $labels.stream }} dropped datagrams"
      - alert: QresSilent
        expr: time() - qres_stream_last_timestamp_seconds > 3600
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }}: stream {{ $labels.stream }} has received no data for an hour"
      - alert: QresStorm
        expr: count by (instance, stream) (qres_regime == 2) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }}: anomaly in {{ $value }} columns of stream {{ $labels.stream }}"
      - alert: QresAlone
        expr: qres_peers == 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }}: no peer in swarm {{ $labels.swarm }} is reachable"
      - alert: QresMemberBanned
        expr: increase(qres_bans_total[1h]) > 0
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }}: a node in swarm {{ $labels.swarm }} was banned for signing conflicting updates"
      - alert: QresPrivacySpent
        expr: qres_privacy_releases_left == 0
        labels: {severity: info}
        annotations:
          summary: "{{ $labels.instance }}: the privacy budget for swarm {{ $labels.swarm }} is spent"
