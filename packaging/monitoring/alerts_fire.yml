# Tests that each alert fires. Run `promtool test rules alerts_fire.yml`.
rule_files: [alerts.yml]
evaluation_interval: 1m
tests:
  - interval: 1m
    input_series:
      - {series: 'up{job="qresd", instance="hut"}', values: '1x5 0x20'}
      - {series: 'qres_stream_writes{instance="hut", stream="oven"}', values: '1x5 0x20'}
      - {series: 'qres_stream_datagrams_dropped_total{instance="hut", stream="oven"}', values: '0x5 3x20'}
      - {series: 'qres_stream_last_timestamp_seconds{instance="hut", stream="oven"}', values: '0x100'}
      - {series: 'qres_regime{instance="hut", stream="oven", column="temp"}', values: '0x5 2x20'}
      - {series: 'qres_regime{instance="hut", stream="oven", column="wind"}', values: '0x25'}
      - {series: 'qres_peers{instance="hut", swarm="hill"}', values: '0x25'}
      - {series: 'qres_bans_total{instance="hut", swarm="hill", reason="equivocation"}', values: '0x5 1x20'}
      - {series: 'qres_privacy_releases_left{instance="hut", swarm="hill"}', values: '1x5 0x20'}
    promql_expr_test:
      - expr: 'count(ALERTS{alertstate="firing"}) by (alertname)'
        eval_time: 4m
      - expr: 'count(ALERTS{alertstate="firing"}) by (alertname)'
        eval_time: 20m
        exp_samples:
          - {labels: '{alertname="QresDown"}', value: 1}
          - {labels: '{alertname="QresCannotWrite"}', value: 1}
          - {labels: '{alertname="QresStorm"}', value: 1}
          - {labels: '{alertname="QresAlone"}', value: 1}
          - {labels: '{alertname="QresMemberBanned"}', value: 1}
          - {labels: '{alertname="QresPrivacySpent"}', value: 1}
      - expr: 'count(ALERTS{alertstate="firing", alertname=~"QresDatagramsLost|QresDown"}) by (alertname)'
        eval_time: 12m
        exp_samples:
          - {labels: '{alertname="QresDatagramsLost"}', value: 1}
          - {labels: '{alertname="QresDown"}', value: 1}
      - expr: 'count(ALERTS{alertstate="firing", alertname="QresSilent"}) by (alertname)'
        eval_time: 70m
        exp_samples:
          - {labels: '{alertname="QresSilent"}', value: 1}
