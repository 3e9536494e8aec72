# Fuzz targets: README.md. With -Dfuzz=true (clang) each is a libFuzzer program that the smoke test runs
# for a bounded number of runs; in every other build a program that runs its corpus.
fuzz_smoke = find_program('smoke')
fuzz_common = ['fuzz.c', 'commands.c']
if not get_option('fuzz')
  fuzz_common += 'replay.c'
endif
fuzz_common_lib = static_library('fuzz_common', fuzz_common, include_directories: root_inc,
  dependencies: [base, proto, libsodium])

# name, dependencies, runs of the smoke test (3 to 5 s under ASan and UBSan), longest input, further sources
memory_uv = ['memory_uv.c']
http_world = ['http_world.c', memory_uv]
fuzz_targets = [
  ['apply', [engine_dep, engine_test_dep, generator_dep], '1000', '3072', ['script/compact.c', 'script/orders.c', 'script/reads.c']],
  ['checkpoint', [storage_dep, engine_test_dep, liblmdb], '2000', '1024', ['state.c']],
  ['clients', [gateway_dep, server_dep, engine_test_dep], '300', '512',
    [http_world, '../unit/gateway/tls_client.c', 'clients/visitor.c', 'clients/frames.c', 'clients/seeds.c']],
  ['command', [proto], '400000', '4096', []],
  ['copy', [storage_dep, libjansson], '2500', '1024', ['events.c']],
  ['forward', [gateway_dep, server_dep, engine_test_dep], '4000', '512', http_world],
  ['frame', [proto], '400000', '4096', []],
  ['handshake', [net, libsodium], '400000', '512', []],
  ['host_files', [ctl_dep], '20000', '512', []],
  ['http', [gateway_dep, server_dep, engine_test_dep], '8000', '4096', http_world],
  ['http2', [gateway_dep, server_dep, engine_test_dep], '400', '2048', [http_world, '../unit/gateway/tls_client.c', 'clients/frames.c']],
  ['ids', [net], '1000000', '96', []],
  ['json', [gateway_dep, server_dep, engine_test_dep], '3000', '2048', http_world],
  ['jwks', [gateway_dep], '50000', '2048', []],
  ['link', [net, libuv, libsodium], '20000', '4096', memory_uv],
  ['message', [raft_dep, libraft], '800000', '4096', []],
  ['options', [base], '2000', '512', []],
  ['page', [gateway_dep], '5000', '512', []],
  ['proxy', [gateway_http_dep], '1000000', '512', []],
  ['segment', [storage_dep], '5000', '2048', []],
  ['snapshot', [storage_dep, engine_test_dep, libxxhash], '2000', '4096', ['state.c']],
  ['stock_file', [ctl_dep], '20000', '1024', []],
  ['tls', [gateway_dep, server_dep, engine_test_dep], '600', '1024', [http_world, '../unit/gateway/tls_client.c']],
  ['token', [gateway_dep], '300000', '1024', []],
  ['wal', [raft_dep], '5000', '512', ['../unit/raft/memory_disk.c']],
  ['webhook', [net], '300000', '1024', []],
]
# A replay runs 256 mutations of each input, but fewer where the inputs are many and slow.
fuzz_mutations = {'apply': '16', 'clients': '24'}
fuzz_programs = []
foreach t : fuzz_targets
  fuzz_program = executable('fuzz_' + t[0], 'fuzz_' + t[0] + '.c', t[4], include_directories: root_inc,
    c_args: t[0] == 'apply' ? fuzz_untraced_args : [], link_whole: fuzz_common_lib, dependencies: [t[1], proto, libsodium],
    link_args: fuzz_link_args + (t[4].contains('http_world.c') ? ['-Wl,--wrap=clock_wall_ms'] : []))
  fuzz_mode = get_option('fuzz') ? ['--runs', t[2]] : ['--replay', fuzz_mutations.get(t[0], '256')]
  test('fuzz ' + t[0], fuzz_smoke, suite: 'fuzz-smoke', timeout: 120,
    args: [fuzz_mode, t[3], fuzz_program, meson.current_source_dir() / 'corpus' / t[0]])
  fuzz_programs += fuzz_program
endforeach
alias_target('fuzz', fuzz_programs)
