test('persister-migrate',
  executable('persister_migrate', 'persister_migrate.c',
    dependencies: [migrate_dep, proto, pg_fixture, cmocka, threads]),
  suite: 'cluster', timeout: 180)

# The schema's functions, on rows that the test writes.
test('persister-schema', find_program('python3'), args: [files('persister_schema.py')], suite: 'cluster', timeout: 300)

# A new database has the schema of one that was upgraded.
test('schema-equal', find_program('python3'), args: [files('schema_equal.py'), meson.project_build_root()],
  suite: 'cluster', timeout: 180, depends: holdfastctl)

# One test of them: build/tests/integration/postgres/persister_faults test_server_crashes
persister_tests = {}
foreach name : ['faults', 'leaders', 'archive']
  persister_tests += {name: executable('persister_' + name, 'persister_' + name + '.c', link_with: persister_node,
    c_args: ['-DMIGRATIONS="' + meson.project_source_root() / 'tests/golden/migrations"'],
    dependencies: [storage_dep, event_source, pg_fixture, libjansson, cmocka, threads])}
  test('persister-' + name, persister_tests[name], suite: 'faults', priority: 1, timeout: 300)
endforeach

# Who did what, on its way into PostgreSQL and read from both places.
test('audit-copy',
  executable('audit_copy', 'audit_copy.c', dependencies: [server_dep, engine_test_dep, pg_fixture, cmocka]),
  suite: 'cluster', timeout: 300)

# Shards on two PostgreSQL servers. One test: tests/integration/postgres/moving_shards.py build test_mover_is_killed
foreach name, tests : {
  'moves': ['test_back_and_forth'],
  'lists': ['test_list_before_a_shard_is_written', 'test_list_while_a_shard_arrives'],
  'down': ['test_one_server_is_down', 'test_leaders_are_killed'],
  'killed': ['test_mover_is_killed'],
}
  test('moving-shards-' + name, find_program('python3'),
    args: [files('moving_shards.py'), meson.project_build_root(), tests],
    depends: [holdfastd, holdfast_gateway, holdfastctl], suite: name == 'moves' ? 'main' : 'cluster', timeout: 300)
endforeach

# Clusters without PostgreSQL. One test: tests/integration/postgres/no_database.py build test_refused_where_one_is_configured
test('no-database', find_program('python3'), args: [files('no_database.py'), meson.project_build_root()],
  depends: [holdfastd, holdfast_gateway, holdfastctl, faultclock], suite: 'main', timeout: 300)

# The part of the above that ThreadSanitizer can check in reasonable time.
if get_option('b_sanitize') == 'thread'
  test('persister-threads', persister_tests['faults'], args: 'test_backends_terminated', suite: 'threads', timeout: 60)
endif

# The part of the above that ThreadSanitizer can check in reasonable time.
if get_option('b_sanitize') == 'thread'
  test('relay-threads', find_program('python3'),
    args: [files('relay_webhooks.py'), meson.project_build_root(), 'test_events_arrive', 'test_sinks_come_and_go',
           'test_postgres_restarts'],
    depends: [holdfast_relay, holdfastctl], suite: 'threads', timeout: 60)
endif

# PostgreSQL as it is out there. One of them: tests/integration/postgres/postgres_connections.py build test_poolers
foreach name, tests : {
  'hosts': ['test_standby_first', 'test_silent_first_host', 'test_encrypted', 'test_reload_of_the_servers',
            'test_password_on_the_command_line'],
  'shards': ['test_many_shards'],
  'network': ['test_vanished_server', 'test_dead_name_server', 'test_another_host_is_verified'],
  'poolers': ['test_poolers', 'test_idle_sessions'],
  'texts': ['test_other_encodings', 'test_logical_replication'],
}
  test('postgres-' + name, system_python,
    args: [files('postgres_connections.py'), meson.project_build_root(), tests],
    depends: [holdfastd, holdfast_gateway, holdfast_relay, holdfastctl, faultclock],
    suite: name == 'shards' ? 'release' : 'cluster', timeout: 300)
endforeach

# The programs are upgraded before the database.
test('postgres-unmigrated', system_python, args: [files('unmigrated.py'), meson.project_build_root()],
  depends: [holdfastd, holdfast_relay, holdfastctl], suite: 'cluster', timeout: 300)

# The whole cluster starts while the database is down.
test('postgres-start-hold', system_python, args: [files('start_hold.py'), meson.project_build_root()],
  depends: [holdfastd, holdfastctl], suite: 'cluster', timeout: 300)

# It fails over to a copy that lacks the newest orders.
test('postgres-lost', system_python, args: [files('postgres_lost.py'), meson.project_build_root()],
  depends: [holdfastd, holdfastctl], suite: 'cluster', timeout: 300)

# It returns to a copy that is older than the retention time.
test('postgres-accepted-loss', system_python, args: [files('accepted_loss.py'), meson.project_build_root()],
  depends: [holdfastd, holdfast_gateway, holdfastctl], suite: 'cluster', timeout: 300)

# holdfast-relay, a private PostgreSQL and receivers that fail in every way. One of them:
# tests/integration/postgres/relay_webhooks.py build test_gone
foreach name, tests : {
  'events': ['test_events_arrive', 'test_replay', 'test_sinks_come_and_go', 'test_certificates_are_verified', 'test_credentials',
             'test_ends_when_asked', 'test_rights_as_documented', 'test_imported_shipments_reach_no_sink'],
  'refused': ['test_one_order_is_refused', 'test_dead_events', 'test_one_event_gets_no_answer', 'test_one_event_gets_502',
    'test_failing_orders_do_not_block_others',
              'test_too_many_refusals', 'test_an_event_that_was_deleted'],
  'away': ['test_a_sink_that_is_away', 'test_retry_after_is_honoured', 'test_nobody_is_there_yet', 'test_gone'],
  'idle': ['test_an_idle_receiver_stops'],
  'hangs': ['test_a_relay_that_hangs', 'test_a_long_answer_keeps_the_sink'],
  'crashes': ['test_killed_relays', 'test_postgres_restarts', 'test_start_without_postgres', 'test_a_restored_cluster',
              'test_a_database_that_cannot_be_written', 'test_new_shards'],
}
  test('relay-' + name, find_program('python3'), args: [files('relay_webhooks.py'), meson.project_build_root(), tests],
    depends: [holdfast_relay, holdfastctl], suite: name == 'events' ? 'main' : 'cluster', timeout: 300)
endforeach

test('relay-nats', find_program('python3'), args: [files('relay_nats.py'), meson.project_build_root(), 'events_are_stored_once'],
  depends: [holdfast_relay, holdfastctl], suite: 'main', timeout: 300)
test('relay-nats-cases', find_program('python3'),
  args: [files('relay_nats.py'), meson.project_build_root(), '--except', 'events_are_stored_once'],
  depends: [holdfast_relay, holdfastctl], suite: 'cluster', timeout: 300)

# Extras and exchanges: rows, events, recalls, a restore's rewind, erasure and pruning.
test('stored-totals', find_program('python3'), args: [files('stored_totals.py'), meson.project_build_root()],
  depends: [holdfastd, holdfast_gateway, holdfastctl, faultclock], suite: 'cluster', timeout: 300)

# The same for shipments.
test('stored-shipments', find_program('python3'), args: [files('stored_shipments.py'), meson.project_build_root()],
  depends: [holdfastd, holdfast_gateway, holdfastctl], suite: 'cluster', timeout: 300)
