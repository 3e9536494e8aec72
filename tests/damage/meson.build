# Damage to data directories: README.md.
holdfast_damage = executable('holdfast-damage', 'main.c', 'template.c', 'wound.c', 'outcome.c', 'value.c',
  dependencies: [base, engine_dep, raft_dep, storage_dep, server_dep, libsodium, libuv, liblmdb],
  include_directories: root_inc)
# A slice; a seed alone: build/tests/damage/holdfast-damage --seed N --count 1
test('damage', holdfast_damage, args: ['--seed', '1', '--count', '200', '--quiet'], suite: 'faults',
  timeout: 300)
