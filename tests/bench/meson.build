# bench
# Tests run a moment of each, which says nothing about speed.
benches = []
# See tests/bench/persister_bench.c for its command line.
benches += executable('persister_bench', 'persister_bench.c',
  dependencies: [storage_dep, pg_fixture, event_source, libuv])
benches += executable('engine_bench', 'engine_bench.c', dependencies: [engine_dep])
# Checkpoints beside a loop, and restarts from one: see its head for the command line.
benches += executable('checkpoint_bench', 'checkpoint_bench.c', dependencies: [server_dep, storage_dep, engine_dep, libuv])
# The log path of three nodes, open or closed loop.
benches += executable('log_bench', 'log_bench.c', dependencies: [raft_dep, libsodium, libuv, threads])
# What checking a user token costs.
benches += executable('token_bench', 'token_bench.c', dependencies: [gateway_dep])
# The load generator of whole_path.py.
benches += executable('http_load', 'http_load.c', 'load_connection.c', dependencies: [bench_dep, libnghttp2, libssl])

# Each command of docs/reference/benchmarks.md. One part: tests/bench/short_runs.py BUILD peers
benchmarked = [holdfastd, holdfast_gateway, holdfast_relay, holdfastctl, holdfast_bench, benches]
foreach part : ['path', 'carts', 'peers', 'orders', 'everything', 'crowd', 'waiting', 'database', 'programs']
  test('bench-' + part, find_program('python3'), args: [files('short_runs.py'), meson.project_build_root(), part],
    depends: benchmarked, suite: 'bench', timeout: 300)
endforeach
test('bench-page', find_program('python3'), args: [files('short_runs.py'), meson.project_build_root(), 'page'], suite: 'tidy')
# It has limits in seconds, so it runs alone.
test('bench-page-load', needs, args: [in_browser, files('page_load.py'), meson.project_build_root()],
  depends: [holdfastd, holdfast_gateway, holdfastctl], suite: 'bench', is_parallel: false, timeout: 300)
# A whole shop in a memory control group of 2 GB. It needs root.
test('bench-small-host', find_program('python3'), args: [files('small_host.py'), meson.project_build_root()],
  depends: [holdfastd, holdfast_gateway, holdfast_relay, holdfastctl, holdfast_bench], suite: 'bench', timeout: 600)
# Two recoveries each of a few hundred and of 2,500 orders. It needs root.
test('bench-recovery', find_program('python3'), args: [files('recovery.py'), meson.project_build_root(), '--orders', '2500'],
  depends: [holdfastd, holdfast_gateway, holdfastctl, holdfast_bench], suite: 'bench', timeout: 300)
# No cost of the engine grows with the number of sales or SKUs. It counts instructions, so it runs at full size.
scale_steps = executable('scale_steps', 'scale/steps.c', 'scale/reads.c', link_with: scenario_lib,
  dependencies: [engine_dep, engine_test_dep])
test('bench-scale', find_program('python3'), args: [files('scale/scale.py'), meson.project_build_root()],
  depends: scale_steps, suite: 'bench', timeout: 300)
# The chart and the tables of the whole path show the committed results.
test('bench-figures', find_program('python3'), args: [files('path_report.py'), '--check'], suite: 'tidy')
