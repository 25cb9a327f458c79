# For `promtool test rules`: exactly these alerts fire after twenty minutes. Each series has one value a minute.
rule_files: [../../docs/operate/alerts.yml]
tests:
  - name: a gateway that is not ready
    interval: 1m
    input_series:
      - {series: 'breakwater_gateway_ready{instance="healthy", for="writes"}', values: 1x20}
      - {series: 'breakwater_gateway_ready{instance="healthy", for="reads"}', values: 1x20}
      - {series: 'breakwater_gateway_ready{instance="no_key", for="writes"}', values: 0x20}
      - {series: 'breakwater_gateway_ready{instance="empty", for="reads"}', values: 0x20}
      - {series: 'breakwater_gateway_ready{instance="starting", for="reads"}', values: 1x17 0x2}
    promql_expr_test:
      - expr: count by (alertname, instance) (ALERTS{alertstate="firing"})
        eval_time: 20m
        exp_samples:
          - {labels: '{alertname="BreakwaterGatewayCannotWrite", instance="no_key"}', value: 1}
          - {labels: '{alertname="BreakwaterGatewayCannotRead", instance="empty"}', value: 1}
  - name: a store whose check never ends
    interval: 1m
    input_series:
      - {series: 'breakwater_store_check_age_seconds{instance="slow"}', values: 50000+60x20}
      - {series: 'breakwater_store_check_age_seconds{instance="never"}', values: 86000+60x20}
    promql_expr_test:
      - expr: count by (alertname, instance) (ALERTS{alertstate="firing"})
        eval_time: 20m
        exp_samples:
          - {labels: '{alertname="BreakwaterStoreUnchecked", instance="never"}', value: 1}
  - name: an old state, and a stuck group that explains it
    interval: 1m
    input_series:
      - {series: 'breakwater_gateway_state_age_seconds{instance="healthy"}', values: 0.1x20}
      - {series: 'breakwater_gateway_state_age_seconds{instance="slow"}', values: 0+60x20}
      - {series: 'breakwater_gateway_state_age_seconds{instance="stuck"}', values: 0+60x20}
      - {series: 'breakwater_gateway_ready{instance="stuck", for="writes"}', values: 0x20}
      - {series: 'breakwater_faults_left{instance="stuck"}', values: -1x20}
      - {series: 'breakwater_faults_left{instance="cut_off"}', values: -1x20}
      - {series: 'breakwater_verdict{instance="cut_off", verdict="cannot_tell"}', values: 1x20}
    promql_expr_test:
      - expr: count by (alertname, instance) (ALERTS{alertstate="firing"})
        eval_time: 20m
        exp_samples:
          - {labels: '{alertname="BreakwaterGatewayStale", instance="slow"}', value: 1}
          - {labels: '{alertname="BreakwaterGroupUnreachable", instance="cut_off"}', value: 1}
          - {labels: '{alertname="BreakwaterGroupStuck", instance="stuck"}', value: 1}
  - name: writes that fail through no fault of their callers
    interval: 1m
    input_series:
      - {series: 'breakwater_gateway_writes_total{instance="healthy", outcome="executed"}', values: 0+1000x20}
      - {series: 'breakwater_gateway_writes_total{instance="healthy", outcome="rejected"}', values: 0+500x20}
      - {series: 'breakwater_gateway_writes_total{instance="healthy", outcome="unknown"}', values: 0+1x20}
      - {series: 'breakwater_gateway_writes_total{instance="once", outcome="unknown"}', values: 0x17 1x2}
      - {series: 'breakwater_gateway_writes_total{instance="lost", outcome="executed"}', values: 0+100x20}
      - {series: 'breakwater_gateway_writes_total{instance="lost", outcome="unknown"}', values: 0+5x20}
      - {series: 'breakwater_gateway_writes_total{instance="closed", outcome="not_sent"}', values: 0+5x20}
    promql_expr_test:
      - expr: count by (alertname, instance) (ALERTS{alertstate="firing"})
        eval_time: 20m
        exp_samples:
          - {labels: '{alertname="BreakwaterWritesFailing", instance="lost"}', value: 1}
          - {labels: '{alertname="BreakwaterWritesFailing", instance="closed"}', value: 1}
  - name: slow writes, but not reads that wait for a slot
    interval: 1m
    input_series:
      - {series: 'breakwater_gateway_answer_seconds_bucket{instance="slow", method="PUT", le="1"}', values: 0+90x20}
      - {series: 'breakwater_gateway_answer_seconds_bucket{instance="slow", method="PUT", le="2.5"}', values: 0+100x20}
      - {series: 'breakwater_gateway_answer_seconds_bucket{instance="slow", method="PUT", le="+Inf"}', values: 0+100x20}
      - {series: 'breakwater_gateway_answer_seconds_bucket{instance="healthy", method="GET", le="1"}', values: 0+90x20}
      - {series: 'breakwater_gateway_answer_seconds_bucket{instance="healthy", method="GET", le="2.5"}', values: 0+100x20}
      - {series: 'breakwater_gateway_answer_seconds_bucket{instance="healthy", method="GET", le="+Inf"}', values: 0+100x20}
    promql_expr_test:
      - expr: count by (alertname, instance) (ALERTS{alertstate="firing"})
        eval_time: 20m
        exp_samples:
          - {labels: '{alertname="BreakwaterWritesSlow", instance="slow"}', value: 1}
  - name: many callers
    interval: 1m
    input_series:
      - {series: 'breakwater_gateway_connections{instance="healthy"}', values: 500x20}
      - {series: 'breakwater_gateway_connections{instance="calls"}', values: 1000x20}
      - {series: 'breakwater_gateway_streams{instance="feeds"}', values: 16000x20}
    promql_expr_test:
      - expr: count by (alertname, instance) (ALERTS{alertstate="firing"})
        eval_time: 20m
        exp_samples:
          - {labels: '{alertname="BreakwaterGatewayCrowded", instance="calls"}', value: 1}
          - {labels: '{alertname="BreakwaterGatewayCrowded", instance="feeds"}', value: 1}
  - name: a table that fills, but not one that is left over from a burst
    interval: 1m
    input_series:
      - {series: 'breakwater_gateway_idempotency_table_usage{instance="healthy"}', values: 0+0.01x20}
      - {series: 'breakwater_gateway_idempotency_table_usage{instance="idle"}', values: 0.9x20}
      - {series: 'breakwater_gateway_idempotency_table_usage{instance="busy"}', values: 0+0.04x20}
    promql_expr_test:
      - expr: count by (alertname, instance) (ALERTS{alertstate="firing"})
        eval_time: 20m
        exp_samples:
          - {labels: '{alertname="BreakwaterIdempotencyTableFilling", instance="busy"}', value: 1}
  - name: a group near its capacity, and one in which only a liar says so
    interval: 1m
    input_series:
      - {series: 'breakwater_capacity_usage{instance="full", replica="0"}', values: 0.8x20}
      - {series: 'breakwater_capacity_usage{instance="healthy", replica="0"}', values: 1x20}
      - {series: 'breakwater_capacity_usage{instance="healthy", replica="1"}', values: 0.79x20}
      - {series: 'breakwater_capacity_usage{instance="healthy", replica="2"}', values: 0.79x20}
    promql_expr_test:
      - expr: count by (alertname, instance) (ALERTS{alertstate="firing"})
        eval_time: 20m
        exp_samples:
          - {labels: '{alertname="BreakwaterCapacityFilling", instance="full"}', value: 1}
  - name: a certificate with 13 days left, and one with 15
    interval: 1m
    input_series:
      - {series: 'breakwater_gateway_certificate_expiry_timestamp_seconds{instance="soon"}', values: 1123200x20}
      - {series: 'breakwater_gateway_certificate_expiry_timestamp_seconds{instance="healthy"}', values: 1296000x20}
    promql_expr_test:
      - expr: count by (alertname, instance) (ALERTS{alertstate="firing"})
        eval_time: 20m
        exp_samples:
          - {labels: '{alertname="BreakwaterCertificateExpiring", instance="soon"}', value: 1}
  - name: a gateway that has discarded a history
    interval: 1m
    input_series:
      - {series: 'breakwater_gateway_discarded_histories{instance="lost"}', values: 1x20}
      - {series: 'breakwater_gateway_discarded_histories{instance="healthy"}', values: 0x20}
    promql_expr_test:
      - expr: count by (alertname, instance) (ALERTS{alertstate="firing"})
        eval_time: 20m
        exp_samples:
          - {labels: '{alertname="BreakwaterHistoryDiscarded", instance="lost"}', value: 1}
