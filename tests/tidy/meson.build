# Architecture only: include directions, READMEs, links.
python = find_program('python3')
test('architecture', python, args: [files('architecture.py'), meson.project_source_root()], suite: 'tidy')
test('architecture-finds', python, args: [files('test_architecture.py')], suite: 'tidy', timeout: 300)
# Another version would lay out some lines otherwise: this is Debian 12's.
clang_format = find_program('clang-format', version: ['>=14', '<15'], required: false)
if clang_format.found()
  test('format', python, args: [files('format.py'), clang_format.full_path(), meson.project_source_root()], suite: 'tidy',
    timeout: 300)
endif
# New Python is typed, and passes a linter.
test('python', python, suite: 'tidy', timeout: 300,
  args: [files('python_source.py'), meson.project_source_root(), '--cache', meson.current_build_dir() / 'mypy'])
test('python-finds', python, args: [files('test_python_source.py')], suite: 'tidy', timeout: 300)
# What the pages for operators name must exist.
test('operations', python, args: [files('operations.py'), meson.project_source_root()], suite: 'tidy')
test('operations-finds', python, args: [files('test_operations.py')], suite: 'tidy')
# What is linked together has every name once.
test('duplicate-symbols', python, args: [files('duplicate_symbols.py'), base_lib, proto_lib, proto_json_lib, net_lib, node_pb_lib, engine_lib,
  raft_lib, connect_lib, migrate_lib, storage_lib, server_lib, relay_sink_lib, relay_lib, sheet_lib, ctl_lib], suite: 'tidy', timeout: 300)
# Failpoints are in builds with -Dfailpoints=true only.
if not get_option('failpoints')
  test('failpoints', python, args: [files('failpoints.py'), meson.project_source_root(), test_failpoint,
    holdfastd, holdfast_gateway, holdfast_relay, holdfastctl, holdfast_bench], suite: 'tidy')
endif
