# Alert rules for Prometheus. monitoring.md says what to do about each.
groups:
  - name: breakwater
    rules:
      - alert: BreakwaterGatewayDown
        expr: up{job="breakwater"} == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "Prometheus cannot reach the gateway, so no other alert can fire."
          runbook: monitoring.md#breakwatergatewaydown
      - alert: BreakwaterForked
        expr: breakwater_verdict{verdict="forked"} == 1
        for: 0s
        labels: {severity: critical}
        annotations:
          summary: "Agreement is broken, so suites may be sold twice."
          runbook: monitoring.md#breakwaterforked
      - alert: BreakwaterCompromised
        expr: breakwater_verdict{verdict="compromised"} == 1
        for: 0s
        labels: {severity: critical}
        annotations:
          summary: "More replicas are faulty than the group tolerates, so they could sell a suite twice."
          runbook: monitoring.md#breakwatercompromised
      - alert: BreakwaterGroupStuck
        expr: breakwater_faults_left < 0 unless on (instance) breakwater_verdict{verdict=~"forked|cannot_tell"} == 1
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: "No quorum works, so nobody can book."
          runbook: monitoring.md#breakwatergroupstuck
      - alert: BreakwaterGroupUnreachable
        expr: breakwater_verdict{verdict="cannot_tell"} == 1
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: "This gateway sees no working quorum. The group may be down, or the gateway may be cut off."
          runbook: monitoring.md#breakwatergroupunreachable
      - alert: BreakwaterNoSpare
        expr: breakwater_faults_left == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "The next fault stops the group."
          runbook: monitoring.md#breakwaternospare
      - alert: BreakwaterReplicaDown
        expr: breakwater_up == 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "Replica {{ $labels.replica }} does not answer."
          runbook: monitoring.md#breakwaterreplicadown
      - alert: BreakwaterReplicaNotVoting
        expr: breakwater_voting == 0 and breakwater_up == 1
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "Replica {{ $labels.replica }} runs, but does not vote."
          runbook: monitoring.md#breakwaterreplicanotvoting
      - alert: BreakwaterDiskFull
        expr: breakwater_replica_info{role="paused"} == 1
        for: 15s
        labels: {severity: critical}
        annotations:
          summary: "The disk of replica {{ $labels.replica }} is full."
          runbook: monitoring.md#breakwaterdiskfull
      - alert: BreakwaterDiskSlow
        expr: rate(breakwater_store_sync_seconds_sum[5m]) / rate(breakwater_store_sync_seconds_count[5m]) > 0.1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Writes of replica {{ $labels.replica }} take over 100 ms."
          runbook: monitoring.md#breakwaterdiskslow
      - alert: BreakwaterDiskFailing
        expr: breakwater_store_recent_repairs >= 3
        for: 0s
        labels: {severity: warning}
        annotations:
          summary: "Replica {{ $labels.replica }} has repaired its store three times within a week."
          runbook: monitoring.md#breakwaterdiskfailing
      - alert: BreakwaterStoreUnchecked
        expr: breakwater_store_check_age_seconds > 86400
        for: 0s
        labels: {severity: warning}
        annotations:
          summary: "Replica {{ $labels.replica }} has finished no check of its store for a day."
          runbook: monitoring.md#breakwaterstoreunchecked
      - alert: BreakwaterLiar
        expr: breakwater_convicted == 1
        for: 0s
        labels: {severity: critical}
        annotations:
          summary: "Replica {{ $labels.replica }} is convicted of lying."
          runbook: monitoring.md#breakwaterliar
      - alert: BreakwaterClockSkewed
        expr: breakwater_clock_skewed == 1
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "The clock of replica {{ $labels.replica }} is wrong."
          runbook: monitoring.md#breakwaterclockskewed
      - alert: BreakwaterTimeAhead
        expr: breakwater_agreed_time_ahead_seconds > 30
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "Agreed time is ahead of the clocks, so calls with a deadline are refused."
          runbook: monitoring.md#breakwatertimeahead
      - alert: BreakwaterVotesLate
        expr: sum by (instance, peer) (rate(breakwater_missed_votes_total[5m])) > 0 and on (instance, peer) label_replace(breakwater_up == 1, "peer", "$1", "replica", "(.*)")
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "Replica {{ $labels.peer }} runs, but its votes come more than a second late."
          runbook: monitoring.md#breakwatervoteslate
      - alert: BreakwaterLinkSilent
        expr: breakwater_peer_silent == 1 and on (instance, peer) label_replace(breakwater_up == 1, "peer", "$1", "replica", "(.*)")
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "Replica {{ $labels.replica }} hears nothing from replica {{ $labels.peer }}, which runs."
          runbook: monitoring.md#breakwaterlinksilent
      - alert: BreakwaterCapacityFilling
        expr: quantile by (instance) (0.5, breakwater_capacity_usage) >= 0.8
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "The group has {{ $value | humanizePercentage }} of the suites that max_suites allows."
          runbook: monitoring.md#breakwatercapacityfilling
  - name: breakwater-gateway
    rules:
      - alert: BreakwaterGatewayCannotWrite
        expr: breakwater_gateway_ready{for="writes"} == 0 unless on (instance) breakwater_faults_left < 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "Gateway {{ $labels.instance }} cannot book, although a quorum answers."
          runbook: monitoring.md#breakwatergatewaycannotwrite
      - alert: BreakwaterGatewayCannotRead
        expr: breakwater_gateway_ready{for="reads"} == 0
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "Gateway {{ $labels.instance }} has no state to answer reads from."
          runbook: monitoring.md#breakwatergatewaycannotread
      - alert: BreakwaterGatewayStale
        expr: breakwater_gateway_state_age_seconds > 30 unless on (instance) breakwater_faults_left < 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "Gateway {{ $labels.instance }} answers reads from an old state."
          runbook: monitoring.md#breakwatergatewaystale
      - alert: BreakwaterWritesFailing
        expr: rate(breakwater_gateway_writes_total{outcome=~"unknown|not_sent"}[2m]) / on (instance) group_left sum by (instance) (rate(breakwater_gateway_writes_total[2m])) > 0.01
        for: 3m
        labels: {severity: critical}
        annotations:
          summary: "Over 1% of the writes at gateway {{ $labels.instance }} end as {{ $labels.outcome }}."
          runbook: monitoring.md#breakwaterwritesfailing
      - alert: BreakwaterIdempotencyTableFilling
        expr: breakwater_gateway_idempotency_table_usage > 0.7 and delta(breakwater_gateway_idempotency_table_usage[2m]) > 0
        labels: {severity: warning}
        annotations:
          summary: "A client has used {{ $value | humanizePercentage }} of its room for idempotency keys."
          runbook: monitoring.md#breakwateridempotencytablefilling
      - alert: BreakwaterWritesSlow
        expr: histogram_quantile(0.99, sum by (instance, le) (rate(breakwater_gateway_answer_seconds_bucket{method=~"PUT|POST|DELETE"}[5m]))) > 1
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "Over 1% of the writes at gateway {{ $labels.instance }} take more than a second."
          runbook: monitoring.md#breakwaterwritesslow
      - alert: BreakwaterHistoryDiscarded
        expr: breakwater_gateway_discarded_histories > 0
        labels: {severity: critical}
        annotations:
          summary: "The group may have lost bookings that gateway {{ $labels.instance }} had seen."
          runbook: monitoring.md#breakwaterhistorydiscarded
      - alert: BreakwaterCertificateExpiring
        expr: breakwater_gateway_certificate_expiry_timestamp_seconds - time() < 14 * 86400
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The TLS certificate of gateway {{ $labels.instance }} has less than 14 days left."
          runbook: monitoring.md#breakwatercertificateexpiring
      - alert: BreakwaterGatewayCrowded
        expr: breakwater_gateway_connections > 900 or breakwater_gateway_streams > 15000
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Gateway {{ $labels.instance }} is near its limit of connections or streams."
          runbook: monitoring.md#breakwatergatewaycrowded
