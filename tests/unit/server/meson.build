# unit tests of server/
foreach name : ['checkpoint_schedule', 'clock', 'clock_agreement', 'disk_guard', 'founding_rule', 'leader_guard', 'limits_raise', 'submit_queue', 'node_parts', 'rights']
  test('server-' + name, executable('test_server_' + name, 'test_' + name + '.c',
    dependencies: [server_dep, engine_test_dep, cmocka]), suite: 'unit')
endforeach
test('server-replay', executable('test_server_replay', 'test_replay.c', files('../../fuzz/commands.c'),
  dependencies: [server_dep, cmocka]), suite: 'unit')
# The part alone: replica, identity and the other members are played.
test('founding',
  executable('test_founding', 'test_founding.c', files('../../../server/start/founding.c'),
    dependencies: [proto, base, libuv, cmocka], include_directories: root_inc),
  suite: 'unit', timeout: 60)
# The driver alone: the persister is played.
test('persist-driver',
  executable('test_persist_driver', 'test_persist_driver.c', files('../../../server/group/persist_driver.c', '../../../server/group/persist_loss.c'),
    dependencies: [engine_dep, engine_test_dep, proto, base, libuv, cmocka], include_directories: root_inc),
  suite: 'unit', timeout: 60)
# How a cluster begins: members are played.
test('beginning',
  executable('test_beginning', 'test_beginning.c',
    files('../../../server/group/beginning.c', '../../../server/group/submit_queue.c'),
    dependencies: [engine_dep, engine_test_dep, proto, base, libuv, libsodium, cmocka], include_directories: root_inc),
  suite: 'unit', timeout: 60)
# The part alone: group, state and replica are played.
test('read-requests',
  executable('test_read_requests', 'test_read_requests.c', files('../../../server/group/reads/read_requests.c'),
    dependencies: [proto, base, libuv, cmocka], include_directories: root_inc),
  suite: 'unit', timeout: 60)
# The part alone: state, queue and archive are played.
test('recalls',
  executable('test_recalls', 'test_recalls.c', files('../../../server/group/recalls.c', '../../../server/group/user_totals.c'),
    dependencies: [proto, base, libuv, cmocka], include_directories: root_inc),
  suite: 'unit', timeout: 60)
# Reads of orders with the real state: PostgreSQL is played.
test('order-reads',
  executable('test_order_reads', 'test_order_reads.c',
    files('../../../server/group/reads/payment_reads.c',
      '../../../server/group/reads/order_reads.c', '../../../server/group/reads/history_reads.c',
      '../../../server/group/reads/audit_reads.c', '../../../server/group/reads/order_list.c',
      '../../../server/group/reads/draw_reads.c',
      '../../../server/group/reads/missing_reads.c', '../../../server/group/reads/views.c'),
    dependencies: [engine_dep, engine_test_dep, proto, base, libuv, cmocka], include_directories: root_inc),
  suite: 'unit', timeout: 60)
