# Alerts for a holdfast cluster. severity page: orders are refused or at risk, somebody must look now; severity ticket:
# within the day. The jobs are those of prometheus.yml beside this file. docs/operations/monitoring.md.
groups:
  - name: holdfast-nodes
    interval: 5s
    rules:
      - alert: HoldfastNoLeader
        expr: (sum(holdfast_has_leader{job="holdfast-node"}) or vector(0)) * 2 < count(up{job="holdfast-node"})
        # Longer than one failed scrape.
        for: 10s
        labels: {severity: page}
        annotations:
          summary: "Most nodes have no leader: the cluster cannot take orders"
      - alert: HoldfastDown
        expr: up{job=~"holdfast-(node|gateway|relay)"} == 0
        for: 1m
        labels: {severity: page}
        annotations:
          summary: "{{ $labels.job }} at {{ $labels.instance }} is not responding"
      - alert: HoldfastNodeCutOff
        # The figures of such a node are outdated, so the rules on limits and on PostgreSQL's lag ignore it.
        expr: holdfast_has_leader{job="holdfast-node"} == 0 and holdfast_startup_phase == 0 and on () holdfast_is_leader == 1
        for: 30s
        labels: {severity: page}
        annotations:
          summary: "{{ $labels.instance }} is cut off from the leader: check the network between the nodes"
      - alert: HoldfastLeadershipWanders
        expr: increase(holdfast_leader_changes_total{job="holdfast-node"}[10m]) > 3
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }} saw more than three leader changes in ten minutes"
      - alert: HoldfastFollowerLags
        expr: holdfast_peer_lag_entries > 10000
        for: 1m
        labels: {severity: ticket}
        annotations:
          summary: "Node {{ $labels.peer }} is {{ $value }} log entries behind the leader"
      - alert: HoldfastNoCheckpoint
        expr: holdfast_checkpoint_failures > 0 or time() - holdfast_checkpoint_last_success_timestamp_seconds > 600
        for: 3m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }} is not writing checkpoints, so its log keeps growing"
      - alert: HoldfastDiskSlow
        # An edge of the histogram's buckets: between two edges a quantile is a guess.
        expr: histogram_quantile(0.99, rate(holdfast_append_duration_seconds_bucket[5m])) > 0.025
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: "Log writes of {{ $labels.instance }} are slow: orders wait unless a majority of the nodes is faster"
      - alert: HoldfastDiskSilent
        expr: holdfast_log_write_age_seconds > 1
        labels: {severity: page}
        annotations:
          summary: "The disk that holds the log of {{ $labels.instance }} is not responding"
      - alert: HoldfastOnHold
        expr: holdfast_on_hold == 1 and holdfast_is_leader == 1
        labels: {severity: page}
        annotations:
          summary: "The cluster accepts no orders after a restore, a rollback, or a start without PostgreSQL"
      - alert: HoldfastDiskLow
        expr: holdfast_disk_low == 1
        labels: {severity: page}
        annotations:
          summary: "The disk of {{ $labels.instance }} is nearly full: the node refuses new orders while it leads"
      - alert: HoldfastDiskFills
        expr: holdfast_disk_free_bytes < 2 * holdfast_disk_low_bytes
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: "The disk of {{ $labels.instance }} is running out of space"
      - alert: HoldfastNoBackup
        # A node knows of the backup only from the service's reports since the node started.
        expr: max(holdfast_backup_exists) == 0
        for: 10m
        labels: {severity: page}
        annotations:
          summary: "The cluster has no backup: start the service holdfast-backup"
      - alert: HoldfastBackupStale
        expr: min(holdfast_backup_age_seconds) > 60
        for: 2m
        labels: {severity: page}
        annotations:
          summary: "The backup is {{ $value | humanizeDuration }} old: see the log of the backup service"
      - alert: HoldfastBackupProblem
        expr: max by (problem) (holdfast_backup_problem and on (instance) holdfast_backup_age_seconds <= 60) == 1
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: "The backup has a problem ({{ $labels.problem }}): see the log of the backup service"
      - alert: HoldfastClockWrong
        expr: holdfast_clock_suspect == 1
        for: 1m
        labels: {severity: ticket}
        annotations:
          summary: "The clock of {{ $labels.instance }} disagrees with the majority of the nodes"
      - alert: HoldfastTimeApart
        expr: abs(holdfast_clock_difference_seconds) >= 10 and on (instance) holdfast_is_leader == 1
        for: 1m
        labels: {severity: page}
        annotations:
          summary: "Cluster time differs from the wall clocks by {{ $value | humanizeDuration }}: sales open early or late"
      - alert: HoldfastNodeStarts
        expr: holdfast_startup_phase != 0
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }} has been starting for five minutes"
      - alert: HoldfastNodeRefills
        expr: holdfast_refilling == 1
        for: 30m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }} has been refilling for 30 minutes and cannot vote yet"
      - alert: HoldfastLoopStalls
        expr: histogram_quantile(0.99, rate(holdfast_loop_lag_seconds_bucket[5m])) > 0.05
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: "The event loop of {{ $labels.instance }} is delayed: the process lacks CPU time"
      - alert: HoldfastLogLinesLost
        expr: increase(holdfast_stderr_lost_total[5m]) > 0 or increase(holdfast_access_log_lost_total[5m]) > 0 or increase(holdfast_traces_lost_total[5m]) > 0
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }} is dropping log lines: check the log collector and the disk"
      - alert: HoldfastSumsWrong
        expr: holdfast_invariant_violations_total > 0
        labels: {severity: page}
        annotations:
          summary: "{{ $labels.instance }} found a violated invariant: run holdfastctl audit"
      - alert: HoldfastLimitNear
        # The value is the percentage in use. Which limits there are, and when one is near, is the nodes' matter.
        expr: 100 * max by (limit) (holdfast_limit_used / holdfast_limit_max) and max by (limit) (holdfast_limit_level unless on (instance) holdfast_has_leader == 0) == 1
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.limit }} is nearly reached ({{ $value | printf \"%.0f\" }} %): run holdfastctl status for the remedy"
      - alert: HoldfastLimitReached
        expr: max by (limit) (holdfast_limit_level unless on (instance) holdfast_has_leader == 0) == 2
        for: 10s
        labels: {severity: page}
        annotations:
          summary: "{{ $labels.limit }} is reached and requests are refused: run holdfastctl status for the remedy"
      - alert: HoldfastVersionsDiffer
        expr: count(count by (version) (holdfast_build_info)) > 1
        for: 1d
        labels: {severity: ticket}
        annotations:
          summary: "Programs of different versions have run side by side for a day"

  - name: holdfast-postgres
    interval: 5s
    rules:
      - alert: HoldfastPostgresAway
        # Only the leader writes. If only its writes fail, it is connected during each retry.
        expr: (holdfast_persist_connected == 0 or (increase(holdfast_persist_errors_total[2m]) > 0 and increase(holdfast_persist_events_total[1m]) == 0 and on (instance) holdfast_persist_lag_seconds > 30)) and on (instance) holdfast_is_leader == 1
        for: 1m
        labels: {severity: page}
        annotations:
          summary: "The leader cannot write to PostgreSQL{{ with $labels.server }} server {{ . }}{{ end }}: events wait in memory"
      - alert: HoldfastNodeWithoutPostgres
        expr: holdfast_postgres_cut_off == 1
        for: 1m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }} cannot reach PostgreSQL and gave up leadership"
      - alert: HoldfastShardMissing
        # Moving shards is not meant: only a move that was interrupted, or a server that the nodes do not know.
        expr: holdfast_persist_shards_missing > 0
        for: 1m
        labels: {severity: page}
        annotations:
          summary: "{{ $value }} shards are stored on no known PostgreSQL server, so their events wait in memory: run holdfastctl persist status"
      - alert: HoldfastSinksSuspect
        # Only PostgreSQL stores the sinks, so a lost one has no metrics of its own.
        expr: holdfast_persist_sinks_suspect == 1
        for: 1m
        labels: {severity: ticket}
        annotations:
          summary: "PostgreSQL has lost data, so webhooks may be missing: check holdfastctl webhook list"
      - alert: HoldfastArchiveAway
        # Every node reads, so one without a way to PostgreSQL refuses its share.
        expr: holdfast_archive_away == 1
        for: 2m
        labels: {severity: ticket}
        annotations:
          summary: "The node at {{ $labels.instance }} cannot read orders of past sales from PostgreSQL"
      - alert: HoldfastPostgresBehind
        expr: max(holdfast_persist_lag_seconds unless on (instance) holdfast_has_leader == 0) > 30
        for: 1m
        labels: {severity: ticket}
        annotations:
          summary: "The oldest event not yet written to PostgreSQL is {{ $value }} s old"
      - alert: HoldfastBacklogFills
        # Half of events-max. When it is full orders are refused.
        expr: max(holdfast_limit_used{limit="events_max"} unless on (instance) holdfast_has_leader == 0) > on () max(holdfast_limit_max{limit="events_max"}) / 2
        labels: {severity: page}
        annotations:
          summary: "{{ $value }} events wait for PostgreSQL or are reserved by unpaid orders: orders are refused when events-max is reached"
      - alert: HoldfastTwoPersisters
        expr: holdfast_persist_fenced == 1
        for: 1m
        labels: {severity: page}
        annotations:
          summary: "{{ $labels.instance }} acts as leader, but a newer leader is writing to PostgreSQL"

  - name: holdfast-gateways
    interval: 5s
    rules:
      - alert: HoldfastGatewayWithoutLeader
        expr: holdfast_has_leader{job="holdfast-gateway"} == 0
        for: 10s
        labels: {severity: page}
        annotations:
          summary: "{{ $labels.instance }} cannot reach a leader"
      - alert: HoldfastCallersTurnedAway
        expr: sum by (instance) (rate(holdfast_http_requests_total{code=~"5.."}[5m])) > 1
        for: 1m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }} answers {{ $value }} requests a second with a server error"
      - alert: HoldfastCertificateNotRenewed
        # The gateway's margin depends on the certificate's lifetime, so a short-lived one does not always fire.
        expr: holdfast_tls_certificate_expires_soon == 1
        for: 10m
        labels: {severity: ticket}
        annotations:
          summary: "The certificate of {{ $labels.instance }} expires soon and has not been renewed"
      - alert: HoldfastCertificateExpires
        expr: holdfast_tls_certificate_expiry_timestamp_seconds - time() < 86400 and holdfast_tls_certificate_expires_soon == 1
        labels: {severity: page}
        annotations:
          summary: "The certificate of {{ $labels.instance }} expires within a day, or has expired: renew it now"
      - alert: HoldfastCertificateUnusable
        expr: holdfast_tls_certificate_reload_failed == 1
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }} cannot use its new certificate files and would not start again: see its log"

  - name: holdfast-relays
    interval: 5s
    rules:
      - alert: HoldfastRelayWithoutPostgres
        # A relay that starts without PostgreSQL knows no sinks, so none of the rules below can fire.
        expr: holdfast_relay_ready == 0
        for: 1m
        labels: {severity: ticket}
        annotations:
          summary: "The relay at {{ $labels.instance }} cannot read PostgreSQL and delivers no events"
      - alert: HoldfastSinkBehind
        expr: max by (sink) (holdfast_outbox_oldest_seconds) > 300
        labels: {severity: ticket}
        annotations:
          summary: "Events for {{ $labels.sink }} have been waiting for {{ $value }} s"
      - alert: HoldfastEventsGivenUp
        expr: max by (sink) (holdfast_outbox_undelivered{state="dead"}) > 0
        labels: {severity: ticket}
        annotations:
          summary: "{{ $value }} events could not be delivered to {{ $labels.sink }}: run holdfastctl outbox list"
      - alert: HoldfastSinkUnserved
        expr: sum by (sink) (holdfast_outbox_serving) == 0 and max by (sink) (holdfast_outbox_enabled) == 1
        for: 1m
        labels: {severity: ticket}
        annotations:
          summary: "No relay is delivering events to {{ $labels.sink }}"
      - alert: HoldfastSinkDisabled
        expr: max by (sink) (holdfast_outbox_enabled) == 0
        labels: {severity: ticket}
        annotations:
          summary: "The sink {{ $labels.sink }} is disabled and receives no events"
