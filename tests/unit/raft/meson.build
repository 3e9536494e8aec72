# unit tests of raft/
# The tests spend most of their time in this disk, so it is optimized.
wal_fixture = static_library('wal_fixture', 'wal_fixture.c', 'memory_disk.c', include_directories: root_inc,
  c_args: '-O2', dependencies: [raft_dep, cmocka])
foreach name : ['core', 'damage']
  test('wal-' + name, executable('test_wal_' + name, 'test_wal_' + name + '.c',
      include_directories: root_inc, link_with: wal_fixture, dependencies: [raft_dep, cmocka]),
    suite: 'unit', timeout: 120)
endforeach
test('wal', executable('test_wal', 'test_wal.c', dependencies: [raft_dep, cmocka]),
  suite: ['unit', 'threads'], timeout: 180)
test('wal-flight', executable('test_wal_flight', 'test_wal_flight.c', dependencies: [raft_dep, libuv, cmocka]),
  suite: 'unit', timeout: 60)
test('wal-watch', executable('test_wal_watch', 'test_wal_watch.c', dependencies: [raft_dep, cmocka]),
  suite: ['unit', 'threads'], timeout: 60)
test('raft-message', executable('test_message', 'test_message.c',
    dependencies: [raft_dep, libraft, libsodium, cmocka]), suite: 'unit', timeout: 180)
transport_fixture = static_library('transport_fixture', 'transport_fixture.c', include_directories: root_inc,
  dependencies: [raft_dep, libraft, libsodium, cmocka])
foreach name : ['transport', 'transport_order', 'transport_peers']
  test('raft-' + name.replace('_', '-'), executable('test_' + name, 'test_' + name + '.c',
      include_directories: root_inc, link_with: transport_fixture,
      dependencies: [raft_dep, libraft, libsodium, cmocka]), suite: 'unit', timeout: 180)
endforeach
test('raft-replica', executable('test_replica', 'test_replica.c', dependencies: [raft_dep, libuv, cmocka]),
  suite: ['unit', 'threads'], timeout: 300)
driver_world = static_library('driver_world', 'driver_world.c', include_directories: root_inc,
  dependencies: [raft_dep, libraft, cmocka])
foreach name : ['guards', 'requests', 'members', 'checkpoints']
  test('raft-driver-' + name, executable('test_driver_' + name, 'test_driver_' + name + '.c',
      include_directories: root_inc, link_with: driver_world, dependencies: [raft_dep, libraft, cmocka]),
    suite: 'unit', timeout: 60)
endforeach
test('raft-parts', executable('test_parts', 'test_parts.c', dependencies: [raft_dep, cmocka]),
  suite: 'unit', timeout: 60)
