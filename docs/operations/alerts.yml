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
      - alert: BreakwaterGroupStuck
        expr: breakwater_faults_left < 0
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: "No quorum works, so nobody can book."
          runbook: monitoring.md#breakwatergroupstuck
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
      - alert: BreakwaterLiar
        expr: breakwater_convicted == 1
        for: 0s
        labels: {severity: critical}
        annotations:
          summary: "Replica {{ $labels.replica }} was proved to lie."
          runbook: monitoring.md#breakwaterliar
      - alert: BreakwaterClockAstray
        expr: breakwater_clock_astray == 1
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "The clock of replica {{ $labels.replica }} is wrong."
          runbook: monitoring.md#breakwaterclockastray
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
