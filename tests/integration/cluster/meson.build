# Three real nodes: kills, a lost disk, a drain.
test('cluster-smoke',
  executable('cluster_smoke', 'cluster_smoke.c', dependencies: [net, libsodium, libuv]), args: [holdfastd],
  suite: ['main', 'threads'], timeout: 300)

# Health, alerts and figures agree with what is so. One test: tests/integration/cluster/alerts.py build Monitored.test_postgres_is_away
test('alerts', find_program('python3'), args: [files('alerts.py'), meson.project_build_root()],
  depends: [holdfastd, holdfast_gateway, holdfastctl], suite: 'cluster', timeout: 300)

fs = import('fs')
alert_rules = [fs.copyfile('alerts_rules.yml'), fs.copyfile('../../../packaging/examples/prometheus/holdfast.rules.yml')]
test('alert-rules', needs, args: ['promtool', '--', 'promtool', 'test', 'rules', alert_rules[0]], depends: alert_rules,
  suite: 'cluster')
test('prometheus-config', needs, suite: 'cluster',
  args: ['promtool', '--', 'promtool', 'check', 'config', files('../../../packaging/examples/prometheus/prometheus.yml')])

# Limits that are raised while the cluster sells. One test: tests/integration/cluster/limits.py build Limits.test_reload
test('limits-raised', find_program('python3'), args: [files('limits.py'), meson.project_build_root()],
  depends: [holdfastd, holdfast_gateway, holdfastctl], suite: 'cluster', timeout: 300)

test('small-machine', find_program('python3'), args: [files('small_machine.py'), meson.project_build_root()],
  depends: [holdfastd, holdfastctl], suite: 'cluster', timeout: 120)

# Backups: under load, damaged, restored beside the cluster they are of; the database of the old one adopted.
foreach part : ['cluster', 'database']
  test('backup-' + part, find_program('python3'),
    args: [files('backup.py'), meson.project_build_root(), '--only', part],
    depends: [holdfastd, holdfast_gateway, holdfastctl, faultio], suite: part == 'database' ? 'main' : 'cluster', timeout: 300)
endforeach

# A continuous backup is verified, damaged, and restored together with its databases.
test('backup-restore', find_program('python3'), args: [files('backup_restore.py'), meson.project_build_root()],
  depends: [holdfastd, holdfast_gateway, holdfastctl], suite: 'cluster', timeout: 300)

# What a restore loses. One test: tests/integration/cluster/restore_losses.py build Losses.test_lost_exchanges
test('restore-losses', find_program('python3'), args: [files('restore_losses.py'), meson.project_build_root()],
  depends: [holdfastd, holdfast_gateway, holdfastctl, faultclock], suite: 'cluster', timeout: 300)

test('restore-state', find_program('python3'), args: [files('restore_state.py'), meson.project_build_root()],
  depends: [holdfastd, holdfast_gateway, holdfastctl], suite: 'cluster', timeout: 300)

test('restore-older', find_program('python3'), args: [files('restore_older.py'), meson.project_build_root()],
  depends: [holdfastd, holdfast_gateway, holdfastctl, faultclock], suite: 'cluster', timeout: 300)

test('restore-once', find_program('python3'), args: [files('restore_once.py'), meson.project_build_root()],
  depends: [holdfastd, holdfast_gateway, holdfastctl], suite: 'cluster', timeout: 300)

test('restore-shelf', find_program('python3'), args: [files('restore_shelf.py'), meson.project_build_root()],
  depends: [holdfastd, holdfast_gateway, holdfastctl], suite: 'cluster', timeout: 300)

test('restore-stories', find_program('python3'), args: [files('restore_stories.py'), meson.project_build_root()],
  depends: [holdfastd, holdfast_gateway, holdfastctl], suite: 'cluster', timeout: 300)

# Other seeds: tests/integration/cluster/restore_random.py build SEED
test('restore-random', find_program('python3'), args: [files('restore_random.py'), meson.project_build_root()],
  depends: [holdfastd, holdfast_gateway, holdfastctl], suite: 'chaos', timeout: 1200)

test('restore-strays', find_program('python3'), args: [files('restore_strays.py'), meson.project_build_root()],
  depends: [holdfastd, holdfast_gateway, holdfast_relay, holdfastctl], suite: 'faults', timeout: 300)

# Applying the losses without a shell. Without names, the script runs every scenario of restore-losses in both of its ways.
test('restore-apply', find_program('python3'),
  args: [files('restore_apply.py'), meson.project_build_root(), 'Applied.test_nothing_is_done_unasked',
    'Applied.test_a_run_ends_between_missing_and_oversold_units', 'Applied.test_many_orders_are_released_at_once',
    'Applied.test_a_refused_exchange_keeps_its_units_off_sale', 'Applied.test_rows_that_must_wait',
    'Applied.test_a_shortfall_waits_for_a_delivery', 'Applied.test_a_shortfall_pauses_lost_sales',
    'Applied.test_a_short_part_pauses_the_sales_of_its_kits',
    'Applied.test_lost_kits_hold_back_their_parts', 'Applied.test_an_exchange_records_no_wrong_refund',
    'Applied.test_an_exchange_waives_as_much_as_the_lost_one',
    'Applied.test_exchanges_after_a_waiver_refund_as_much_as_the_lost_ones',
    'Applied.test_an_exchange_passes_at_a_rounded_price_or_between_free_units',
    'Applied.test_an_exchange_that_only_returns_units_is_not_blocked_by_a_price',
    'Applied.test_a_price_that_is_set_for_one_exchange_spoils_no_other', 'Interrupted.test_lost_exchanges'],
  depends: [holdfastd, holdfast_gateway, holdfastctl], suite: 'cluster', timeout: 300)
test('restore-apply-all', find_program('python3'), args: [files('restore_apply.py'), meson.project_build_root(), 'Applied'],
  depends: [holdfastd, holdfast_gateway, holdfastctl, faultclock], suite: 'chaos', timeout: 1200)

# The continuous backup. One test: tests/integration/cluster/backup_service.py build Service.test_gap_and_damage
test('backup-service', find_program('python3'), args: [files('backup_service.py'), meson.project_build_root()],
  depends: [holdfastd, holdfast_gateway, holdfastctl], suite: 'cluster', timeout: 300)

# Keys, names and limits of the host. One: tests/integration/cluster/configuration.py GATEWAY NODE HOLDFASTCTL NAME
test('configuration', find_program('python3'),
  args: [files('configuration.py'), holdfast_gateway, holdfastd, holdfastctl],
  suite: 'cluster', timeout: 300, depends: [holdfast_gateway, holdfastd, holdfastctl])

# JSON logs and unknown variables. One: tests/integration/cluster/logs.py build test_daemons
test('logs', find_program('python3'), args: [files('logs.py'), meson.project_build_root()],
  depends: [holdfastd, holdfast_gateway, holdfast_relay, holdfastctl], suite: 'cluster', timeout: 120)

# Listen addresses without a host, with and without IPv6.
test('all-interfaces', find_program('python3'), args: [files('all_interfaces.py'), meson.project_build_root()],
  depends: [holdfastd, holdfast_gateway, holdfast_relay, holdfastctl], suite: 'cluster', timeout: 120)

# Nodes that fell behind, were emptied, or die while they catch up. One, longer:
# tests/integration/cluster/catch_up.py build kill-follower --rounds 20
foreach name : ['behind', 'emptied', 'kill-follower', 'kill-leader']
  test('catch-up-' + name, find_program('python3'), args: [files('catch_up.py'), meson.project_build_root(), name],
    depends: [holdfastd, holdfast_gateway, holdfastctl], suite: 'faults', timeout: 300)
endforeach

# How a cluster begins. One of them: tests/integration/cluster/new_cluster.py build test_acknowledged_units_stay
foreach name, tests : {
  'command': ['test_one_command', 'test_from_two_terminals', 'test_interrupted', 'test_single_node'],
  'data': ['test_acknowledged_units_stay', 'test_two_disks_lost'],
  'lists': ['test_flag_on_some', 'test_lists_differ', 'test_other_cluster', 'test_corrected_key'],
}
  test('new-cluster-' + name, system_python,
    args: [files('new_cluster.py'), meson.project_build_root(), tests],
    depends: [holdfastd, holdfastctl], suite: 'cluster', timeout: 300)
endforeach

# All data is lost, and an empty cluster begins under the same id. One test: tests/integration/cluster/refounded.py build NAME
test('refounded', system_python, args: [files('refounded.py'), meson.project_build_root()],
  depends: [holdfastd, holdfast_gateway, holdfastctl], suite: 'cluster', timeout: 300)

# Members come and go. One of them: tests/integration/cluster/membership.py BUILD --only rolling [--long]
foreach name : ['grow', 'replace', 'move', 'moved-source', 'mistakes', 'rolling', 'busy-leader', 'stalled-successor', 'guards', 'drain']
  test('membership-' + name, system_python,
    args: [files('membership.py'), meson.project_build_root(), '--only', name],
    depends: [holdfastd, holdfastctl, holdfast_gateway], suite: name in ['grow', 'replace'] ? 'main' : 'cluster', timeout: 300)
endforeach

# Leaders that are cut off from PostgreSQL or short of CPU time.
guard_cases = ['only_the_leader_is_cut_off', 'an_outage_for_all_causes_no_election', 'a_leader_that_refuses_the_database_stays']
foreach suite, words : {'faults': guard_cases, 'chaos': ['--except', guard_cases]}
  test('leader-guard-' + suite, system_python,
    args: [files('leader_guard.py'), meson.project_build_root(), words],
    depends: [holdfastd, holdfast_gateway, holdfastctl], suite: suite, timeout: 600)
endforeach

test('deposed-leader', system_python, args: [files('deposed_leader.py'), meson.project_build_root()],
  depends: [holdfastd, holdfast_gateway, holdfastctl], suite: 'chaos', timeout: 300)

test('past-sales', system_python, args: [files('past_sales.py'), meson.project_build_root()],
  depends: [holdfastd, holdfast_gateway, holdfastctl], suite: 'cluster', timeout: 300)

test('long-polls', system_python, args: [files('long_polls.py'), meson.project_build_root()],
  depends: [holdfastd, holdfast_gateway, holdfastctl], suite: 'cluster', timeout: 300)

# Disks that fail, fill, hang or crawl. One case: tests/integration/cluster/disk_trouble.py BUILD log stuck
foreach name, words : {
  'errors': ['log', 'write_eio', 'write_enospc', 'sync_eio', 'spare_enospc', 'read_eio', 'identity_eio'],
  'stuck': ['log', 'stuck', 'stop_while_stuck', 'slow'],
  'space': ['space'],
}
  test('disk-trouble-' + name, system_python,
    args: [files('disk_trouble.py'), meson.project_build_root(), words],
    depends: [holdfastd, holdfast_gateway, holdfastctl, faultio], suite: 'faults', timeout: 300)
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
  test('failures-' + name, find_program('python3'), args: [files('failures.py'), meson.project_build_root(), tests],
    depends: [holdfastd, holdfast_gateway, holdfastctl], suite: 'faults', timeout: 300)
endforeach

# All Raft connections are reset several times a second.
test('resets', find_program('python3'), args: [files('resets.py'), meson.project_build_root()],
  depends: [holdfastd, holdfast_gateway, holdfastctl], suite: 'cluster', timeout: 300)

# Wrong clocks under real nodes. The long form: tests/integration/cluster/clock.py build --jumps 200
foreach part : [['clock', ['leaders_wall_clock_jumps', 'all_clocks_step', 'all_hosts_are_suspended', 'elected_with_a_wrong_clock']],
                ['clock-restart', ['restart_of_all']]]
  test(part[0], system_python, args: [files('clock.py'), meson.project_build_root()] + part[1],
    suite: 'faults', timeout: 300,
    depends: [holdfastd, holdfast_gateway, holdfastctl, faultclock])
endforeach

# A damaged data directory: refused, verified, rebuilt, refilled. One case: tests/integration/cluster/damage.py BUILD data
test('damaged-node', system_python, args: [files('damage.py'), meson.project_build_root()],
  depends: [holdfastd, holdfast_gateway, holdfastctl], suite: 'faults', timeout: 300)

# Restarts as they are seen from outside. One of them: tests/integration/cluster/restart.py build test_all_at_once
test('restart', find_program('python3'), args: [files('restart.py'), meson.project_build_root()],
  depends: [holdfastd, holdfast_gateway, holdfastctl, faultio], suite: 'cluster', timeout: 300)

# The part of the above that ThreadSanitizer can check in reasonable time.
if get_option('b_sanitize') == 'thread'
  test('restart-threads', find_program('python3'),
    args: [files('restart.py'), meson.project_build_root(), 'test_all_at_once'],
    depends: [holdfastd, holdfast_gateway, holdfastctl], suite: 'threads', timeout: 60)
endif

# Node and gateway under valgrind's memcheck, for a short sale, a checkpoint and a restart.
test('memcheck', find_program('python3'), args: [files('memcheck.py'), holdfast_gateway, holdfastd],
  depends: [holdfast_gateway, holdfastd], suite: 'valgrind', timeout: 300)

# A cluster that sells changes over to credentials and encrypted links.
test('credentials', find_program('python3'), args: [files('credentials.py'), meson.project_build_root()],
  depends: [holdfastd, holdfast_gateway, holdfastctl], suite: 'main', timeout: 300)
