# The longest tests have a priority, so that they begin first and the short ones fill the end.

# A private PostgreSQL for tests in C.
pg_fixture = declare_dependency(
  link_with: static_library('pg_fixture', '../support/pg_fixture.c', dependencies: [libpq],
    c_args: ['-DPG_FIXTURE_SCRIPT="' + meson.current_source_dir() / '../support/private_pg.sh' + '"']),
  include_directories: include_directories('../support'), dependencies: [libpq])

test('persister-migrate',
  executable('persister_migrate', 'postgres/persister_migrate.c',
    dependencies: [migrate_dep, proto, pg_fixture, cmocka, threads]),
  suite: 'integration', timeout: 180)

# The schema's functions, on rows that the test writes.
test('persister-schema', find_program('python3'), args: [files('postgres/persister_schema.py')], suite: 'integration', timeout: 300)

# A new database has the schema of one that was upgraded.
test('schema-equal', find_program('python3'), args: [files('postgres/schema_equal.py'), meson.project_build_root()],
  suite: 'integration', timeout: 180, depends: holdfastctl)

# Events such as the engine's, for tests and the benchmark of the persister.
event_source = declare_dependency(
  link_with: static_library('event_source', '../support/event_source.c', dependencies: [engine_dep, proto, base]),
  include_directories: include_directories('../support'), dependencies: [engine_dep])

# One test of them: build/tests/integration/persister_faults test_server_crashes
persister_node = static_library('persister_node', '../support/persister_node.c', '../support/persister_oracle.c', '../support/pg_proxy.c',
  dependencies: [storage_dep, event_source, pg_fixture, libjansson, cmocka, threads])
persister_tests = {}
foreach name : ['faults', 'leaders', 'archive']
  persister_tests += {name: executable('persister_' + name, 'postgres/persister_' + name + '.c', link_with: persister_node,
    c_args: ['-DMIGRATIONS="' + meson.project_source_root() / 'tests/golden/migrations"'],
    dependencies: [storage_dep, event_source, pg_fixture, libjansson, cmocka, threads])}
  test('persister-' + name, persister_tests[name], suite: 'integration', timeout: 300)
endforeach

# Who did what, on its way into PostgreSQL and read from both places.
test('audit-copy',
  executable('audit_copy', 'postgres/audit_copy.c', dependencies: [server_dep, engine_test_dep, pg_fixture, cmocka]),
  suite: 'integration', timeout: 300)

# The same in a cluster. One test: tests/integration/ctl/audit_log.py build test_a_person_goes
test('audit-log', find_program('python3'), args: [files('ctl/audit_log.py'), meson.project_build_root()],
  depends: [holdfastd, holdfast_gateway, holdfastctl], suite: 'integration', timeout: 600)
test('gateway_people', find_program('python3'), args: [files('gateway/gateway_people.py'), meson.project_build_root()],
  depends: [holdfastd, holdfast_gateway, holdfastctl], suite: 'integration', timeout: 300)

# Three real nodes: kills, a lost disk, a drain.
test('cluster-smoke',
  executable('cluster_smoke', 'cluster/cluster_smoke.c', dependencies: [net, libsodium, libuv]), args: [holdfastd],
  suite: ['integration', 'threads'], timeout: 300)

test('order-changes', find_program('python3'), args: [files('shop/order_changes.py'), meson.project_build_root()],
  depends: [holdfastd, holdfast_gateway, holdfastctl], suite: 'integration', timeout: 300)

test('payments', find_program('python3'), args: [files('shop/payments.py'), meson.project_build_root()],
  depends: [holdfastd, holdfast_gateway, holdfastctl], suite: 'integration', timeout: 300)

# Refunds at the payment platform, and chargebacks.
test('payment-refunds', find_program('python3'), args: [files('shop/payment_refunds.py'), meson.project_build_root()],
  depends: [holdfastd, holdfast_gateway, holdfastctl], suite: 'integration', timeout: 300)

# What Stripe, Adyen and PayPal tell of a payment's life, through the module of docs/guides/payments.md.
test('payment-platforms', find_program('python3'), args: [files('shop/payment_platforms.py'), meson.project_build_root()],
  depends: [holdfastd, holdfast_gateway, holdfastctl], suite: 'integration', timeout: 300)

test('stock-ledger', find_program('python3'), args: [files('shop/stock_ledger.py'), meson.project_build_root()],
  depends: [first_format, holdfastd, holdfast_gateway, holdfastctl], suite: 'integration', timeout: 300)
# One sale from draft to reopening.
test('sales', find_program('python3'), args: [files('shop/sales.py'), meson.project_build_root()],
  depends: [first_format, holdfastd, holdfast_gateway, holdfastctl], suite: 'integration', timeout: 300)

test('invitations', find_program('python3'), args: [files('shop/invitations.py'), meson.project_build_root()],
  depends: [first_format, holdfast_gateway, holdfastctl], suite: 'integration', timeout: 120)

test('ids', find_program('python3'), args: [files('gateway/ids.py'), meson.project_build_root()],
  depends: [first_format, holdfastd, holdfast_gateway, holdfastctl], suite: 'integration', timeout: 300)

# holdfastctl against a real cluster. One test: tests/integration/ctl/ctl_audit.py build/tools/ctl/holdfastctl TheAudit.test_a_lost_event
foreach name : ['audit', 'counts', 'resources', 'nodes', 'demo', 'operator']
  test('ctl-' + name, find_program('python3'), args: [files('ctl/ctl_' + name + '.py'), holdfastctl],
    depends: [first_format, holdfastd, holdfast_gateway, holdfast_relay], suite: 'integration', timeout: 300)
endforeach
# Health, alerts and figures agree with what is so. One test: tests/integration/cluster/alerts.py build Monitored.test_postgres_is_away
test('alerts', find_program('python3'), args: [files('cluster/alerts.py'), meson.project_build_root()],
  depends: [holdfastd, holdfast_gateway, holdfastctl], suite: 'integration', timeout: 300)
promtool = find_program('promtool', required: false)
if promtool.found()
  configure_file(input: 'cluster/alerts_rules.yml', output: 'alerts_rules.yml', copy: true)
  configure_file(input: '../../packaging/examples/prometheus/holdfast.rules.yml', output: 'holdfast.rules.yml', copy: true)
  test('alert-rules', promtool, args: ['test', 'rules', meson.current_build_dir() / 'alerts_rules.yml'],
    suite: 'tidy')
  test('prometheus-config', promtool, suite: 'tidy',
    args: ['check', 'config', meson.project_source_root() / 'packaging/examples/prometheus/prometheus.yml'])
endif
# If-Match and If-None-Match on every route that writes.
test('preconditions', find_program('python3'), args: [files('gateway/preconditions.py'), meson.project_build_root()],
  depends: [holdfastd, holdfast_gateway, holdfastctl], suite: 'integration', timeout: 300)
# Reads while followers are cut off and stopped.
test('reads', find_program('python3'), args: [files('gateway/reads.py'), meson.project_build_root()],
  depends: [holdfastd, holdfast_gateway, holdfastctl], suite: 'integration', timeout: 300)
test('refusals', find_program('python3'), args: [files('gateway/refusals.py'), meson.project_build_root()],
  depends: [holdfastd, holdfast_gateway, holdfastctl], suite: 'integration', timeout: 300)
# Limits that are raised while the cluster sells. One test: tests/integration/cluster/limits.py build Limits.test_reload
test('limits-raised', find_program('python3'), args: [files('cluster/limits.py'), meson.project_build_root()],
  depends: [holdfastd, holdfast_gateway, holdfastctl], suite: 'integration', timeout: 300)
# Orders that have left memory. One test: tests/integration/shop/old_orders.py build test_one_order
test('old-orders', find_program('python3'), args: [files('shop/old_orders.py'), meson.project_build_root()],
  depends: [holdfastd, holdfast_gateway, holdfastctl], suite: 'integration', timeout: 600)
# A rush, returns, late money and a chargeback within a year of replicated time.
test('sales-year', find_program('python3'), args: [files('shop/sales_year.py'), meson.project_build_root()],
  depends: [holdfastd, holdfast_gateway, holdfastctl, faultclock], suite: 'integration', timeout: 600)
# Refunds and payments weeks later. One test: tests/integration/shop/recalled_orders.py build test_leader_killed_in_the_middle
test('recalled-orders', find_program('python3'), args: [files('shop/recalled_orders.py'), meson.project_build_root()],
  depends: [holdfastd, holdfast_gateway, holdfastctl], suite: 'integration', timeout: 600)
# Shards on two PostgreSQL servers. One test: tests/integration/postgres/moving_shards.py build test_mover_is_killed
foreach name, tests : {
  'moves': ['test_back_and_forth'],
  'lists': ['test_list_before_a_shard_is_written', 'test_list_while_a_shard_arrives'],
  'down': ['test_one_server_is_down', 'test_leaders_are_killed'],
  'killed': ['test_mover_is_killed'],
}
  test('moving-shards-' + name, find_program('python3'),
    args: [files('postgres/moving_shards.py'), meson.project_build_root(), tests],
    depends: [holdfastd, holdfast_gateway, holdfastctl], suite: 'integration', timeout: 300)
endforeach
# Clusters without PostgreSQL. One test: tests/integration/postgres/no_database.py build test_refused_where_one_is_configured
test('no-database', find_program('python3'), args: [files('postgres/no_database.py'), meson.project_build_root()],
  depends: [first_format, holdfastd, holdfast_gateway, holdfastctl], suite: 'integration', timeout: 300)
# Old rows go, and the audit stays green. One test: tests/integration/shop/retention.py build Retention.test_3_erase
test('retention', find_program('python3'), args: [files('shop/retention.py'), meson.project_build_root()],
  depends: [holdfastd, holdfast_gateway, holdfast_relay, holdfastctl], suite: 'integration', timeout: 600)
# holdfastctl webhook and outbox on tables alone, without a relay.
test('ctl-outbox', find_program('python3'), args: [files('ctl/ctl_outbox.py'), holdfastctl],
  suite: 'integration', timeout: 300)
# Real processes: what they are made of must be built, and holdfastctl finds the daemons beside itself.
test('sale-kill', find_program('python3'), args: [files('shop/sale_kill.py'), holdfastctl, holdfast_bench],
  depends: [holdfastd, holdfast_gateway, holdfast_relay], suite: 'integration', timeout: 300)
test('rush', find_program('python3'), args: [files('shop/rush.py'), meson.project_build_root()],
  depends: [holdfastd, holdfast_gateway, holdfast_relay, holdfastctl, holdfast_bench], suite: 'integration', timeout: 300)
# Backups: under load, damaged, restored beside the cluster they are of; the database of the old one adopted.
foreach part : ['cluster', 'database']
  test('backup-' + part, find_program('python3'),
    args: [files('cluster/backup.py'), meson.project_build_root(), '--only', part],
    depends: [holdfastd, holdfast_gateway, holdfastctl, faultio], suite: 'integration', timeout: 300)
endforeach
# The gateway in front of a real node. Again, one of them: tests/integration/gateway/gateway_http.py GATEWAY NODE NAME
foreach name : ['gateway_http', 'gateway_behaviour', 'gateway_tokens', 'gateway_traces']
  test(name, find_program('python3'), args: [files('gateway' / name + '.py'), holdfast_gateway, holdfastd],
    suite: ['integration', 'threads'], timeout: 300, depends: [first_format, holdfast_gateway, holdfastd])
endforeach
# They measure memory and time, which thread sanitizers change.
foreach name : ['gateway_shares', 'gateway_hot_sales', 'gateway_refuses']
  test(name, find_program('python3'), args: [files('gateway' / name + '.py'), holdfast_gateway, holdfastd],
    suite: 'integration', timeout: 300, depends: [holdfast_gateway, holdfastd, faultclock])
endforeach
# Web pages of other origins, in a real browser. Python is Debian's, which has selenium.
if find_program('chromium', required: false).found() and find_program('chromedriver', required: false).found()
  test('gateway_browser', find_program('/usr/bin/python3'),
    args: [files('browser/gateway_browser.py'), holdfast_gateway, holdfastd],
    suite: 'integration', timeout: 300, depends: [holdfast_gateway, holdfastd])
  # Buyers at the sale page. One test: /usr/bin/python3 tests/integration/browser/sale_page.py build test_answer_is_lost
  foreach name : ['page', 'looks', 'brand']
    test('sale-' + name, find_program('/usr/bin/python3'), args: [files('browser/sale_' + name + '.py'), meson.project_build_root()],
      suite: 'integration', timeout: 600, depends: [holdfast_gateway, holdfastd, holdfastctl])
  endforeach
  test('dashboard', find_program('/usr/bin/python3'), args: [files('browser/dashboard.py')], suite: 'integration', timeout: 300)
  test('dashboard-sizes', find_program('/usr/bin/python3'), args: [files('browser/dashboard_sizes.py')], suite: 'integration',
    timeout: 300)
  test('shop', find_program('/usr/bin/python3'), args: [files('browser/shop.py'), meson.project_build_root()],
    suite: 'integration', timeout: 300, depends: [holdfast_gateway, holdfastd, holdfast_relay, holdfastctl])
  test('shop-6223a82', find_program('/usr/bin/python3'),
    args: [files('browser/shop.py'), meson.project_build_root(), files('../golden/format2-6223a82/shop.py')],
    suite: 'integration', timeout: 300, depends: [holdfast_gateway, first_format, holdfast_relay, holdfastctl])
endif
# Debian's Python has python3-jsonschema.
test('openapi_sale', find_program('/usr/bin/python3'),
  args: [files('gateway/openapi_sale.py'), holdfast_gateway, holdfastd],
  suite: 'integration', timeout: 300, depends: [holdfast_gateway, holdfastd])
test('gateway_port', find_program('python3'), args: [files('gateway/gateway_port.py'), holdfast_gateway, holdfastd],
  suite: 'integration', timeout: 300, depends: [holdfast_gateway, holdfastd])
test('nginx_front', find_program('python3'), args: [files('gateway/nginx_front.py'), holdfast_gateway, holdfastd],
  suite: 'integration', timeout: 300, depends: [holdfast_gateway, holdfastd])
# Keys, names and limits of the host. One: tests/integration/cluster/configuration.py GATEWAY NODE HOLDFASTCTL NAME
test('configuration', find_program('python3'),
  args: [files('cluster/configuration.py'), holdfast_gateway, holdfastd, holdfastctl],
  suite: 'integration', timeout: 300, depends: [holdfast_gateway, holdfastd, holdfastctl])
# The same arguments.
test('token_claims', find_program('python3'),
  args: [files('gateway/token_claims.py'), holdfast_gateway, holdfastd, holdfastctl],
  suite: 'integration', timeout: 300, depends: [first_format, holdfast_gateway, holdfastd, holdfastctl])
# Nodes that fell behind, were emptied, or die while they catch up. One, longer:
# tests/integration/cluster/catch_up.py build kill-follower --rounds 20
foreach name : ['behind', 'emptied', 'kill-follower', 'kill-leader']
  test('catch-up-' + name, find_program('python3'), args: [files('cluster/catch_up.py'), meson.project_build_root(), name],
    depends: [holdfastd, holdfast_gateway, holdfastctl], suite: 'integration', timeout: 300)
endforeach
# How a cluster begins. One of them: tests/integration/cluster/new_cluster.py build test_acknowledged_units_stay
foreach name, tests : {
  'command': ['test_one_command', 'test_from_two_terminals', 'test_interrupted', 'test_single_node'],
  'data': ['test_acknowledged_units_stay', 'test_two_disks_lost'],
  'lists': ['test_flag_on_some', 'test_lists_differ', 'test_other_cluster', 'test_corrected_key'],
}
  test('new-cluster-' + name, find_program('/usr/bin/python3'),
    args: [files('cluster/new_cluster.py'), meson.project_build_root(), tests],
    depends: [holdfastd, holdfastctl], suite: 'integration', timeout: 300)
endforeach
# In which data format a cluster begins, and a restored one. One of them: tests/integration/upgrade/data_format.py build test_restored
test('data-format', find_program('python3'), args: [files('upgrade/data_format.py'), meson.project_build_root()],
  depends: [first_format, holdfastd, holdfast_gateway, holdfastctl], suite: 'integration', priority: 2, timeout: 900)
# Members come and go. One of them: tests/integration/cluster/membership.py BUILD --only rolling [--long]
foreach name : ['grow', 'replace', 'move', 'mistakes', 'rolling', 'guards', 'drain']
  test('membership-' + name, find_program('/usr/bin/python3'),
    args: [files('cluster/membership.py'), meson.project_build_root(), '--only', name],
    depends: [holdfastd, holdfastctl, holdfast_gateway], suite: 'integration', timeout: 300)
endforeach

# Disks that fail, fill, hang or crawl. One case: tests/integration/cluster/disk_trouble.py BUILD log stuck
foreach name, words : {
  'errors': ['log', 'write_eio', 'write_enospc', 'sync_eio', 'spare_enospc', 'read_eio', 'identity_eio'],
  'stuck': ['log', 'stuck', 'stop_while_stuck', 'slow'],
  'space': ['space'],
}
  test('disk-trouble-' + name, find_program('/usr/bin/python3'),
    args: [files('cluster/disk_trouble.py'), meson.project_build_root(), words],
    depends: [holdfastd, holdfast_gateway, holdfastctl, faultio], suite: 'integration', timeout: 300)
endforeach

# Rows of docs/reference/failure-matrix.md. One of them: tests/integration/cluster/failures.py build test_leader_cut_off
foreach name, tests : {
  'processes': ['test_one_node_killed', 'test_majority_lost', 'test_own_changes_are_read',
    'test_gateway_killed'],
  'network': ['test_leader_cut_off', 'test_follower_cut_off', 'test_draw_without_a_follower',
    'test_gateway_cut_off_from_the_leader', 'test_slow_network'],
  'limits': ['test_database_down_until_the_backlog_is_full', 'test_a_limit_of_memory', 'test_wrong_key'],
  'versions': ['test_newer_files_are_refused', 'test_a_member_of_another_format', 'test_a_client_of_another_version'],
}
  test('failures-' + name, find_program('python3'), args: [files('cluster/failures.py'), meson.project_build_root(), tests],
    depends: [holdfastd, holdfast_gateway, holdfastctl], suite: 'integration', timeout: 300)
endforeach
# From the first release to this build, node by node under load, and back; then the format is raised. Needs the
# history of the repository, and builds that release once. The long form: upgrade_rolling.py 4bd068a build --seconds 30 --back
test('upgrade', find_program('python3'),
  args: [files('upgrade/upgrade_rolling.py'), '4bd068a', meson.project_build_root(), '--seconds', '0', '--back', '--raise'],
  depends: [holdfastd, holdfast_gateway, holdfastctl], priority: 2, suite: 'integration', timeout: 900)
# The same from 6223a82, with each data format that it knows.
test('upgrade-6223a82', find_program('python3'),
  args: [files('upgrade/upgrade_rolling.py'), '6223a82', meson.project_build_root(), '--seconds', '0', '--again', '2', '--raise'],
  depends: [holdfastd, holdfast_gateway, holdfastctl], priority: 2, suite: 'integration', timeout: 900)
# With PostgreSQL, and payments of before, in between and after.
test('upgrade-payments', find_program('python3'),
  args: [files('upgrade/upgrade_payments.py'), '4bd068a', meson.project_build_root()],
  depends: [holdfastd, holdfast_gateway, holdfastctl], priority: 2, suite: 'integration', timeout: 900)
# With PostgreSQL, and all that data formats 2 and 3 have.
test('upgrade-postgres', find_program('python3'),
  args: [files('upgrade/upgrade_postgres.py'), '6223a82', meson.project_build_root()],
  depends: [holdfastd, holdfast_gateway, holdfastctl], priority: 2, suite: 'integration', timeout: 900)
# From 6223a82 on, on three hosts: an upgrade, credentials, changed secrets, lost and moved hosts, a backup, the audit log.
test('admin-week', find_program('python3'), args: [files('upgrade/admin_week.py'), meson.project_build_root()],
  depends: [holdfastd, holdfast_gateway, holdfast_relay, holdfastctl], priority: 2, suite: 'integration', timeout: 900)
# Wrong clocks under real nodes. The long form: tests/integration/cluster/clock.py build --jumps 200
foreach part : [['clock', ['leaders_wall_clock_jumps', 'all_clocks_step', 'all_hosts_are_suspended', 'elected_with_a_wrong_clock']],
                ['clock-restart', ['restart_of_all']]]
  test(part[0], find_program('/usr/bin/python3'), args: [files('cluster/clock.py'), meson.project_build_root()] + part[1],
    suite: 'integration', timeout: 300,
    depends: [holdfastd, holdfast_gateway, holdfastctl, faultclock])
endforeach

# A damaged data directory: refused, verified, rebuilt, refilled. One case: tests/integration/cluster/damage.py BUILD data
test('damaged-node', find_program('/usr/bin/python3'), args: [files('cluster/damage.py'), meson.project_build_root()],
  depends: [holdfastd, holdfast_gateway, holdfastctl], suite: 'integration', timeout: 300)
# Restarts as they are seen from outside. One of them: tests/integration/cluster/restart.py build test_all_at_once
test('restart', find_program('python3'), args: [files('cluster/restart.py'), meson.project_build_root()],
  depends: [holdfastd, holdfast_gateway, holdfastctl, faultio], suite: 'integration', timeout: 300)

# Of persister, restarts and relay, what ThreadSanitizer can look at within CI's time.
if get_option('b_sanitize') == 'thread'
  test('persister-threads', persister_tests['faults'], args: 'test_backends_terminated', suite: 'threads', timeout: 60)
  test('restart-threads', find_program('python3'),
    args: [files('cluster/restart.py'), meson.project_build_root(), 'test_all_at_once'],
    depends: [holdfastd, holdfast_gateway, holdfastctl], suite: 'threads', timeout: 60)
  test('relay-threads', find_program('python3'),
    args: [files('postgres/relay_webhooks.py'), meson.project_build_root(), 'test_events_arrive', 'test_sinks_come_and_go',
           'test_postgres_restarts'],
    depends: [holdfast_relay, holdfastctl], suite: 'threads', timeout: 60)
endif

# A sample of the campaign over the failpoints, on programs made for it: the ones above have none. All of it:
# tests/integration/chaos/failpoints.py build-failpoints --make
# The seed was chosen so that few runs take many of the ways that lead to a point (TRIGGERS).
failpoints_build = get_option('failpoints') ? [meson.project_build_root()] : \
  [meson.project_build_root() + '-failpoints', '--make'] # beside it, for ccache
test('failpoint-campaign', find_program('/usr/bin/python3'),
  args: [files('chaos/failpoints.py'), failpoints_build, '--runs', '7', '--seed', '130'],
  depends: [holdfastd, holdfast_gateway, holdfast_relay, holdfastctl], priority: 2, suite: 'integration', timeout: 600)

# Every kind of fault of tools/chaos, and that nothing is left of it. One: tests/integration/chaos/chaos_faults.py build --kind pause
foreach part : ['processes', 'network', 'packets', 'disk', 'kernel-disk', 'damage', 'clock', 'postgres', 'failover',
                'events', 'failpoints', 'stands', 'leftovers']
  test('chaos-' + part, find_program('/usr/bin/python3'),
    args: [files('chaos/chaos_faults.py'), meson.project_build_root(), part],
    depends: [holdfastd, holdfast_gateway, holdfast_relay, holdfastctl, faultio, faultclock],
    suite: 'integration', timeout: 300)
endforeach
# The fault tool from its command line. One of them: tests/integration/chaos/chaos_cli.py build Runs.test_interrupted
foreach part : ['ByHand', 'Runs', 'Many', 'SideBySide', 'Shrinking']
  test('chaos-cli-' + part.to_lower(), find_program('/usr/bin/python3'),
    args: [files('chaos/chaos_cli.py'), meson.project_build_root(), part],
    depends: [holdfastd, holdfast_gateway, holdfast_relay, holdfastctl, faultio, faultclock], priority: 1, suite: 'integration', timeout: 600)
endforeach
# A sample of workloads × faults (docs: tools/chaos/README.md). Another one: --seed N; all of them: no --sample.
test('chaos-sample', find_program('/usr/bin/python3'), suite: 'chaos', timeout: 900,
  args: [files('chaos/chaos_sample.py'), meson.project_build_root()],
  depends: [holdfastd, holdfast_gateway, holdfast_relay, holdfastctl, faultio, faultclock])
# Node and gateway under valgrind's memcheck, for a short sale, a checkpoint and a restart.
test('memcheck', find_program('python3'), args: [files('cluster/memcheck.py'), holdfast_gateway, holdfastd],
  depends: [holdfast_gateway, holdfastd], suite: 'integration', timeout: 300)
# PostgreSQL as it is out there. One of them: tests/integration/postgres/postgres_connections.py build test_poolers
foreach name, tests : {
  'hosts': ['test_standby_first', 'test_silent_first_host', 'test_encrypted', 'test_reload_of_the_servers'],
  'shards': ['test_many_shards'],
  'network': ['test_vanished_server', 'test_dead_name_server'],
  'poolers': ['test_poolers', 'test_idle_sessions'],
  'texts': ['test_other_encodings', 'test_logical_replication'],
}
  test('postgres-' + name, find_program('/usr/bin/python3'),
    args: [files('postgres/postgres_connections.py'), meson.project_build_root(), tests],
    depends: [holdfastd, holdfast_relay, holdfastctl], suite: 'integration', timeout: 300)
endforeach
# It fails over to a copy that lacks the newest orders.
test('postgres-lost', find_program('/usr/bin/python3'), args: [files('postgres/postgres_lost.py'), meson.project_build_root()],
  depends: [holdfastd, holdfastctl], suite: 'integration', timeout: 300)
# holdfast-relay, a private PostgreSQL and receivers that fail in every way. One of them:
# tests/integration/postgres/relay_webhooks.py build test_gone
foreach name, tests : {
  'events': ['test_events_arrive', 'test_replay', 'test_sinks_come_and_go', 'test_certificates_are_verified', 'test_credentials',
             'test_ends_when_asked', 'test_rights_as_documented'],
  'refused': ['test_one_order_is_refused', 'test_dead_events', 'test_one_event_gets_no_answer', 'test_one_event_gets_502',
              'test_too_many_refusals', 'test_an_event_that_was_deleted'],
  'away': ['test_a_sink_that_is_away', 'test_retry_after_is_honoured', 'test_nobody_is_there_yet', 'test_gone'],
  'hangs': ['test_a_relay_that_hangs', 'test_a_long_answer_keeps_the_sink'],
  'crashes': ['test_killed_relays', 'test_postgres_restarts', 'test_a_restored_cluster',
              'test_a_database_that_cannot_be_written', 'test_new_shards'],
}
  test('relay-' + name, find_program('python3'), args: [files('postgres/relay_webhooks.py'), meson.project_build_root(), tests],
    depends: [holdfast_relay, holdfastctl], suite: 'integration', timeout: 300)
endforeach
test('relay-nats', find_program('python3'), args: [files('postgres/relay_nats.py'), meson.project_build_root()],
  depends: [holdfast_relay, holdfastctl], suite: 'integration', timeout: 300)

# A cluster that sells changes over to credentials and encrypted links.
test('credentials', find_program('python3'), args: [files('cluster/credentials.py'), meson.project_build_root()],
  depends: [holdfastd, holdfast_gateway, holdfastctl], suite: 'integration', timeout: 300)

# The package, installed on three hosts as docs/operations/deploy.md says. Quick where the build is configured for /usr:
# then it is packed as it is. With another package: tests/integration/upgrade/deploy_page.py PACKAGE.deb
if not sanitized
  test('deploy-page', find_program('/usr/bin/python3'), args: [files('upgrade/deploy_page.py'), meson.project_build_root()],
    depends: [holdfastd, holdfast_gateway, holdfast_relay, holdfastctl, holdfast_bench, faultio, faultclock],
    suite: 'integration', timeout: 900)
endif
