# promtool test rules: what each alert waits for, and that a healthy cluster is silent. alerts.py shows the same
# expressions against real faults.
rule_files: [holdfast.rules.yml]
evaluation_interval: 5s
tests:
  - name: healthy
    interval: 5s
    input_series:
      - {series: 'up{job="holdfast-node",instance="a"}', values: '1x200'}
      - {series: 'up{job="holdfast-node",instance="b"}', values: '1x200'}
      - {series: 'up{job="holdfast-node",instance="c"}', values: '1x200'}
      - {series: 'holdfast_has_leader{job="holdfast-node",instance="a"}', values: '1x200'}
      - {series: 'holdfast_has_leader{job="holdfast-node",instance="b"}', values: '1x200'}
      - {series: 'holdfast_has_leader{job="holdfast-node",instance="c"}', values: '1x200'}
      - {series: 'holdfast_is_leader{job="holdfast-node",instance="a"}', values: '1x200'}
      - {series: 'holdfast_is_leader{job="holdfast-node",instance="b"}', values: '0x200'}
      - {series: 'holdfast_persist_connected{job="holdfast-node",instance="a"}', values: '1x200'}
      - {series: 'holdfast_persist_connected{job="holdfast-node",instance="b"}', values: '0x200'}
    alert_rule_test:
      - {eval_time: 10m, alertname: HoldfastNoLeader, exp_alerts: []}
      - {eval_time: 10m, alertname: HoldfastDown, exp_alerts: []}
      # A follower does not write to PostgreSQL, and that is as it should be.
      - {eval_time: 10m, alertname: HoldfastPostgresAway, exp_alerts: []}
  - name: two of three are killed
    interval: 5s
    input_series:
      - {series: 'up{job="holdfast-node",instance="a"}', values: '1x200'}
      - {series: 'up{job="holdfast-node",instance="b"}', values: '1x12 0x188'}
      - {series: 'up{job="holdfast-node",instance="c"}', values: '1x12 0x188'}
      - {series: 'holdfast_has_leader{job="holdfast-node",instance="a"}', values: '1x12 0x188'}
      - {series: 'holdfast_has_leader{job="holdfast-node",instance="b"}', values: '1x12 stale'}
      - {series: 'holdfast_has_leader{job="holdfast-node",instance="c"}', values: '1x12 stale'}
    alert_rule_test:
      - {eval_time: 1m, alertname: HoldfastNoLeader, exp_alerts: []}
      - eval_time: 75s
        alertname: HoldfastNoLeader
        exp_alerts:
          - exp_labels: {severity: page}
            exp_annotations: {summary: "Most nodes have no leader: the cluster cannot take orders"}
      - {eval_time: 90s, alertname: HoldfastDown, exp_alerts: []}
      - eval_time: 150s
        alertname: HoldfastDown
        exp_alerts:
          - exp_labels: {severity: page, job: holdfast-node, instance: b}
            exp_annotations: {summary: "holdfast-node at b is not responding"}
          - exp_labels: {severity: page, job: holdfast-node, instance: c}
            exp_annotations: {summary: "holdfast-node at c is not responding"}
  - name: one is down for a day, and one scrape of another one fails
    interval: 5s
    input_series:
      - {series: 'up{job="holdfast-node",instance="a"}', values: '1x200'}
      - {series: 'up{job="holdfast-node",instance="b"}', values: '1x12 0 1x187'}
      - {series: 'up{job="holdfast-node",instance="c"}', values: '0x200'}
      - {series: 'up{job="holdfast-gateway",instance="a"}', values: '1x12 0 1x187'}
      - {series: 'holdfast_has_leader{job="holdfast-node",instance="a"}', values: '1x200'}
      - {series: 'holdfast_has_leader{job="holdfast-node",instance="b"}', values: '1x12 stale 1x187'}
      - {series: 'holdfast_has_leader{job="holdfast-gateway",instance="a"}', values: '1x12 stale 1x187'}
    alert_rule_test:
      - {eval_time: 65s, alertname: HoldfastNoLeader, exp_alerts: []}
      - {eval_time: 70s, alertname: HoldfastNoLeader, exp_alerts: []}
      - {eval_time: 65s, alertname: HoldfastGatewayWithoutLeader, exp_alerts: []}
      - {eval_time: 70s, alertname: HoldfastGatewayWithoutLeader, exp_alerts: []}
      - eval_time: 70s
        alertname: HoldfastDown
        exp_alerts:
          - exp_labels: {severity: page, job: holdfast-node, instance: c}
            exp_annotations: {summary: "holdfast-node at c is not responding"}
  - name: the log's disk
    interval: 5s
    input_series:
      # a: of 100 writes a second 5 take 11 ms. b: 5 take 30 ms.
      - {series: 'holdfast_append_duration_seconds_bucket{instance="a",le="0.01"}', values: '0+475x200'}
      - {series: 'holdfast_append_duration_seconds_bucket{instance="a",le="0.025"}', values: '0+500x200'}
      - {series: 'holdfast_append_duration_seconds_bucket{instance="a",le="0.05"}', values: '0+500x200'}
      - {series: 'holdfast_append_duration_seconds_bucket{instance="a",le="+Inf"}', values: '0+500x200'}
      - {series: 'holdfast_append_duration_seconds_bucket{instance="b",le="0.01"}', values: '0+475x200'}
      - {series: 'holdfast_append_duration_seconds_bucket{instance="b",le="0.025"}', values: '0+475x200'}
      - {series: 'holdfast_append_duration_seconds_bucket{instance="b",le="0.05"}', values: '0+500x200'}
      - {series: 'holdfast_append_duration_seconds_bucket{instance="b",le="+Inf"}', values: '0+500x200'}
    alert_rule_test:
      - eval_time: 15m
        alertname: HoldfastDiskSlow
        exp_alerts:
          - exp_labels: {severity: ticket, instance: b}
            exp_annotations: {summary: "Log writes of b are slow: orders wait unless a majority of the nodes is faster"}
  - name: all are killed
    interval: 5s
    input_series:
      - {series: 'up{job="holdfast-node",instance="a"}', values: '0x100'}
      - {series: 'up{job="holdfast-node",instance="b"}', values: '0x100'}
      - {series: 'up{job="holdfast-node",instance="c"}', values: '0x100'}
    alert_rule_test:
      - eval_time: 1m
        alertname: HoldfastNoLeader
        exp_alerts:
          - exp_labels: {severity: page}
            exp_annotations: {summary: "Most nodes have no leader: the cluster cannot take orders"}
  - name: PostgreSQL is away
    interval: 5s
    input_series:
      - {series: 'holdfast_is_leader{job="holdfast-node",instance="a"}', values: '1x100'}
      - {series: 'holdfast_persist_connected{job="holdfast-node",instance="a"}', values: '0x100'}
      - {series: 'holdfast_persist_lag_seconds{job="holdfast-node",instance="a"}', values: '0+5x100'}
      - {series: 'holdfast_archive_away{job="holdfast-node",instance="a"}', values: '0x100'}
      - {series: 'holdfast_archive_away{job="holdfast-node",instance="b"}', values: '1x100'}
    alert_rule_test:
      - eval_time: 150s
        alertname: HoldfastArchiveAway
        exp_alerts:
          - exp_labels: {severity: ticket, job: holdfast-node, instance: b}
            exp_annotations: {summary: "The node at b cannot read orders of past sales from PostgreSQL"}
      - {eval_time: 30s, alertname: HoldfastPostgresAway, exp_alerts: []}
      - eval_time: 90s
        alertname: HoldfastPostgresAway
        exp_alerts:
          - exp_labels: {severity: page, job: holdfast-node, instance: a}
            exp_annotations: {summary: "The leader cannot write to PostgreSQL: events wait in memory"}
      - eval_time: 100s
        alertname: HoldfastPostgresBehind
        exp_alerts:
          - exp_labels: {severity: ticket}
            exp_annotations: {summary: "The oldest event not yet written to PostgreSQL is 100 s old"}
  - name: limits fill
    interval: 5s
    input_series:
      - {series: 'holdfast_limit_used{job="holdfast-node",instance="a",limit="users_max"}', values: '812x100'}
      - {series: 'holdfast_limit_max{job="holdfast-node",instance="a",limit="users_max"}', values: '1000x100'}
      - {series: 'holdfast_limit_level{job="holdfast-node",instance="a",limit="users_max"}', values: '1x100'}
      - {series: 'holdfast_limit_level{job="holdfast-node",instance="b",limit="users_max"}', values: '1x100'}
      - {series: 'holdfast_limit_level{job="holdfast-node",instance="a",limit="orders_max"}', values: '0x100'}
      - {series: 'holdfast_limit_level{job="holdfast-node",instance="a",limit="skus_max"}', values: '0x10 2x90'}
      - {series: 'holdfast_limit_max{job="holdfast-node",instance="a",limit="events_max"}', values: '1000x100'}
      - {series: 'holdfast_limit_used{job="holdfast-node",instance="a",limit="events_max"}', values: '400x10 501x90'}
    alert_rule_test:
      - {eval_time: 4m, alertname: HoldfastLimitNear, exp_alerts: []}
      - eval_time: 6m
        alertname: HoldfastLimitNear
        exp_alerts:
          - exp_labels: {severity: ticket, limit: users_max}
            exp_annotations: {summary: "users_max is nearly reached (81 %): run holdfastctl status for the remedy"}
      - {eval_time: 50s, alertname: HoldfastLimitReached, exp_alerts: []}
      - eval_time: 2m
        alertname: HoldfastLimitReached
        exp_alerts:
          - exp_labels: {severity: page, limit: skus_max}
            exp_annotations: {summary: "skus_max is reached and requests are refused: run holdfastctl status for the remedy"}
      - {eval_time: 45s, alertname: HoldfastBacklogFills, exp_alerts: []}
      - eval_time: 2m
        alertname: HoldfastBacklogFills
        exp_alerts:
          - exp_labels: {severity: page}
            exp_annotations: {summary: "501 events wait for PostgreSQL or are reserved by unpaid orders: orders are refused when events-max is reached"}
  - name: a follower is cut off, and later PostgreSQL falls behind
    interval: 5s
    input_series:
      - {series: 'holdfast_is_leader{job="holdfast-node",instance="a"}', values: '1x100'}
      - {series: 'holdfast_has_leader{job="holdfast-node",instance="a"}', values: '1x100'}
      - {series: 'holdfast_has_leader{job="holdfast-node",instance="b"}', values: '0x100'}
      - {series: 'holdfast_startup_phase{job="holdfast-node",instance="b"}', values: '0x100'}
      - {series: 'holdfast_persist_lag_seconds{job="holdfast-node",instance="a"}', values: '0x48 40x52'}
      - {series: 'holdfast_persist_lag_seconds{job="holdfast-node",instance="b"}', values: '0+5x100'}
      - {series: 'holdfast_limit_level{job="holdfast-node",instance="b",limit="events_max"}', values: '2x100'}
    alert_rule_test:
      - {eval_time: 20s, alertname: HoldfastNodeCutOff, exp_alerts: []}
      - eval_time: 1m
        alertname: HoldfastNodeCutOff
        exp_alerts:
          - exp_labels: {severity: page, job: holdfast-node, instance: b}
            exp_annotations: {summary: "b is cut off from the leader: check the network between the nodes"}
      - {eval_time: 3m, alertname: HoldfastPostgresBehind, exp_alerts: []}
      - {eval_time: 3m, alertname: HoldfastLimitReached, exp_alerts: []}
      - eval_time: 6m
        alertname: HoldfastPostgresBehind
        exp_alerts:
          - exp_labels: {severity: ticket}
            exp_annotations: {summary: "The oldest event not yet written to PostgreSQL is 40 s old"}
  - name: PostgreSQL accepts connections, but no writes
    interval: 5s
    input_series:
      - {series: 'holdfast_is_leader{instance="a"}', values: '1x80'}
      - {series: 'holdfast_persist_connected{instance="a"}', values: '1x40 0x3 1x3 0x3 1x30'}
      # One connection is lost while there is nothing to write. Later, every write fails.
      - {series: 'holdfast_persist_errors_total{instance="a"}', values: '0 1x35 2+1x44'}
      - {series: 'holdfast_persist_lag_seconds{instance="a"}', values: '0x36 5+5x44'}
      - {series: 'holdfast_persist_events_total{instance="a"}', values: '7x66 9x14'}
    alert_rule_test:
      - {eval_time: 100s, alertname: HoldfastPostgresAway, exp_alerts: []}
      - eval_time: 5m
        alertname: HoldfastPostgresAway
        exp_alerts:
          - exp_labels: {severity: page, instance: a}
            exp_annotations: {summary: "The leader cannot write to PostgreSQL: events wait in memory"}
      - {eval_time: 6m, alertname: HoldfastPostgresAway, exp_alerts: []}
  - name: single processes lose PostgreSQL or their log
    interval: 5s
    input_series:
      - {series: 'holdfast_postgres_cut_off{job="holdfast-node",instance="a"}', values: '1x40'}
      - {series: 'holdfast_relay_ready{job="holdfast-relay",instance="r"}', values: '0x40'}
      - {series: 'holdfast_stderr_lost_total{job="holdfast-gateway",instance="g"}', values: '0x12 900x28'}
    alert_rule_test:
      - eval_time: 2m
        alertname: HoldfastNodeWithoutPostgres
        exp_alerts:
          - exp_labels: {severity: ticket, job: holdfast-node, instance: a}
            exp_annotations: {summary: "a cannot reach PostgreSQL and gave up leadership"}
      - eval_time: 2m
        alertname: HoldfastRelayWithoutPostgres
        exp_alerts:
          - exp_labels: {severity: ticket, job: holdfast-relay, instance: r}
            exp_annotations: {summary: "The relay at r cannot read PostgreSQL and delivers no events"}
      - {eval_time: 1m, alertname: HoldfastLogLinesLost, exp_alerts: []}
      - eval_time: 2m
        alertname: HoldfastLogLinesLost
        exp_alerts:
          - exp_labels: {severity: ticket, job: holdfast-gateway, instance: g}
            exp_annotations: {summary: "g is dropping log lines: check the log collector and the disk"}
  - name: the move of a shard is interrupted
    interval: 5s
    input_series:
      - {series: 'holdfast_persist_shards_missing{job="holdfast-node",instance="a"}', values: '0x12 1x40'}
      - {series: 'holdfast_persist_shards_missing{job="holdfast-node",instance="b"}', values: '0x52'}
      - {series: 'holdfast_persist_sinks_suspect{job="holdfast-node",instance="a"}', values: '0x12 1x40'}
    alert_rule_test:
      - {eval_time: 100s, alertname: HoldfastSinksSuspect, exp_alerts: []}
      - eval_time: 150s
        alertname: HoldfastSinksSuspect
        exp_alerts:
          - exp_labels: {severity: ticket, job: holdfast-node, instance: a}
            exp_annotations:
              summary: "PostgreSQL has lost data, so webhooks may be missing: check holdfastctl webhook list"
      - {eval_time: 100s, alertname: HoldfastShardMissing, exp_alerts: []}
      - eval_time: 150s
        alertname: HoldfastShardMissing
        exp_alerts:
          - exp_labels: {severity: page, job: holdfast-node, instance: a}
            exp_annotations:
              summary: "1 shards are stored on no known PostgreSQL server, so their events wait in memory: run holdfastctl persist status"
  - name: no backup service reports, until one reaches a node
    interval: 1m
    input_series:
      - {series: 'holdfast_backup_exists{job="holdfast-node",instance="a"}', values: '0x20'}
      - {series: 'holdfast_backup_exists{job="holdfast-node",instance="b"}', values: '0x12 1x8'}
    alert_rule_test:
      - {eval_time: 9m, alertname: HoldfastNoBackup, exp_alerts: []}
      - eval_time: 11m
        alertname: HoldfastNoBackup
        exp_alerts:
          - exp_labels: {severity: page}
            exp_annotations: {summary: "The cluster has no backup: start the service holdfast-backup"}
      - {eval_time: 14m, alertname: HoldfastNoBackup, exp_alerts: []}
  - name: the backup cannot reach one node, has a gap, and then stops
    interval: 1m
    input_series:
      - {series: 'holdfast_backup_age_seconds{job="holdfast-node",instance="a"}', values: '600+60x20'}
      - {series: 'holdfast_backup_problem{job="holdfast-node",instance="a",problem="database"}', values: '1x20'}
      - {series: 'holdfast_backup_age_seconds{job="holdfast-node",instance="b"}', values: '0x9 0+60x10'}
      - {series: 'holdfast_backup_problem{job="holdfast-node",instance="b",problem="database"}', values: '0x20'}
      - {series: 'holdfast_backup_problem{job="holdfast-node",instance="b",problem="gap"}', values: '1x20'}
    alert_rule_test:
      - {eval_time: 4m, alertname: HoldfastBackupProblem, exp_alerts: []}
      - eval_time: 6m
        alertname: HoldfastBackupProblem
        exp_alerts:
          - exp_labels: {severity: ticket, problem: gap}
            exp_annotations: {summary: "The backup has a problem (gap): see the log of the backup service"}
      - {eval_time: 13m, alertname: HoldfastBackupStale, exp_alerts: []}
      - eval_time: 15m
        alertname: HoldfastBackupStale
        exp_alerts:
          - exp_labels: {severity: page}
            exp_annotations: {summary: "The backup is 5m 0s old: see the log of the backup service"}
  - name: certificates that are not renewed
    interval: 1m
    input_series:
      # a expires after 24 hours and 15 minutes. b lives for only 10 hours, and its renewal is not due yet.
      - {series: 'holdfast_tls_certificate_expiry_timestamp_seconds{instance="a"}', values: '87300x20'}
      - {series: 'holdfast_tls_certificate_expires_soon{instance="a"}', values: '1x20'}
      - {series: 'holdfast_tls_certificate_expiry_timestamp_seconds{instance="b"}', values: '36000x20'}
      - {series: 'holdfast_tls_certificate_expires_soon{instance="b"}', values: '0x20'}
    alert_rule_test:
      - {eval_time: 9m, alertname: HoldfastCertificateNotRenewed, exp_alerts: []}
      - eval_time: 11m
        alertname: HoldfastCertificateNotRenewed
        exp_alerts:
          - exp_labels: {severity: ticket, instance: a}
            exp_annotations: {summary: "The certificate of a expires soon and has not been renewed"}
      - {eval_time: 14m, alertname: HoldfastCertificateExpires, exp_alerts: []}
      - eval_time: 16m
        alertname: HoldfastCertificateExpires
        exp_alerts:
          - exp_labels: {severity: page, instance: a}
            exp_annotations: {summary: "The certificate of a expires within a day, or has expired: renew it now"}
  - name: the files of one certificate are wrong for a moment, and those of another stay wrong
    interval: 5s
    input_series:
      - {series: 'holdfast_tls_certificate_reload_failed{instance="a"}', values: '0x12 1x6 0x100'}
      - {series: 'holdfast_tls_certificate_reload_failed{instance="b"}', values: '0x12 1x106'}
    alert_rule_test:
      - {eval_time: 90s, alertname: HoldfastCertificateUnusable, exp_alerts: []}
      - eval_time: 7m
        alertname: HoldfastCertificateUnusable
        exp_alerts:
          - exp_labels: {severity: ticket, instance: b}
            exp_annotations: {summary: "b cannot use its new certificate files and would not start again: see its log"}
