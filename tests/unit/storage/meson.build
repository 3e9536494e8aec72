# unit tests of storage/
test('storage-checkpoint', executable('test_checkpoint', 'test_checkpoint.c', dependencies: [storage_dep, cmocka]),
  suite: ['unit', 'threads'], timeout: 240)
test('storage-checkpoint-sync',
  executable('test_checkpoint_sync', 'test_checkpoint_sync.c', dependencies: [storage_dep, cmocka, liblmdb]), suite: 'unit')
foreach name : ['persist_escape', 'persist_pace', 'persist_payload', 'persist_queue', 'persist_rows', 'segment', 'several_servers']
  test('storage-' + name,
    executable('test_' + name, 'test_' + name + '.c', dependencies: [storage_dep, libjansson, cmocka]), suite: 'unit')
endforeach
test('storage-checkpoint-engine',
  executable('test_checkpoint_engine', 'test_checkpoint_engine.c', dependencies: [storage_dep, engine_dep, cmocka]),
  suite: ['unit', 'threads'], timeout: 240)
test('storage-snapshot',
  executable('test_snapshot', 'test_snapshot.c', dependencies: [storage_dep, engine_dep, cmocka]),
  suite: ['unit', 'threads'], timeout: 240)
test('storage-install', executable('test_install', 'test_install.c', dependencies: [storage_dep, cmocka]),
  suite: ['unit', 'threads'], timeout: 240)
test('storage-checkpoint-growth',
  executable('test_checkpoint_growth', 'test_checkpoint_growth.c', dependencies: [storage_dep, engine_dep, cmocka]),
  suite: ['unit', 'threads'], timeout: 240)
