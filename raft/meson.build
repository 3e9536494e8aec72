raft_sources = files(
  'record.c', 'replica.c', 'replica_verify.c',
  'driver.c', 'driver_change.c', 'driver_checkpoint.c', 'driver_receive.c', 'driver_refill.c', 'driver_request.c', 'driver_send.c',
  'driver_start.c',
  'entry_times.c', 'install.c', 'log_cache.c', 'log/log_seed.c', 'membership.c', 'read_index.c',
  'message.c',
  'transport.c', 'transport_connection.c', 'transport_route.c',
  'log/wal.c',
  'log/wal_core.c',
  'log/wal_flight.c',
  'log/wal_format.c',
  'log/wal_inspect.c',
  'log/wal_io_posix.c',
  'log/wal_recover.c',
  'log/wal_threads.c',
  'log/wal_watch.c')
raft_lib = static_library('raft_node', raft_sources,
  include_directories: root_inc, dependencies: [base, proto, net, libraft, libuv, liburing, libsodium, threads])
raft_dep = declare_dependency(link_with: raft_lib, include_directories: root_inc,
  dependencies: [base, proto, net, libraft, libuv, liburing, threads])
