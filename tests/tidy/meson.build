# Architecture only: include directions, READMEs, links.
python = find_program('python3')
test('architecture', python, args: [files('architecture.py'), meson.project_source_root()], suite: 'tidy')
test('architecture-finds', python, args: [files('test_architecture.py')], suite: 'lint', timeout: 300)
test('source-files', python, args: [files('test_source_files.py')], suite: 'tidy')
# Another version would lay out some lines otherwise: this is Debian 12's.
test('format', needs, suite: 'lint', timeout: 300,
  args: ['clang-format-14', '--', python.full_path(), files('format.py'), 'clang-format-14', meson.project_source_root()])
# Every test belongs to exactly one stage, and the runner counts failures and skips.
test('stages', python, args: [files('../runner/test_runner.py'), meson.project_build_root()], suite: 'tidy', timeout: 300)
# Without the tests, the build makes what is installed and nothing else.
test('install-targets', python, args: [files('install_targets.py'), meson.project_source_root(), meson.project_build_root()],
  suite: 'tidy', timeout: 120)
# New Python is typed, and passes a linter.
test('python', python, suite: 'lint', priority: 1, timeout: 300,
  args: [files('python_source.py'), meson.project_source_root(), '--cache', meson.current_build_dir() / 'mypy'])
test('python-finds', python, args: [files('test_python_source.py')], suite: 'lint', timeout: 300)
# What the pages for operators name must exist.
test('operations', python, args: [files('operations.py'), meson.project_source_root()], suite: 'tidy')
test('operations-finds', python, args: [files('test_operations.py')], suite: 'lint')
# Paths, commands, counts and dates in the manual are up to date.
test('manual', python, args: [files('manual.py'), meson.project_source_root()], suite: 'tidy', timeout: 120)
test('manual-finds', python, args: [files('test_manual.py')], suite: 'lint')
test('site', python, args: [files('site_output.py')], suite: 'lint', timeout: 300)
# The page of dependencies agrees with the Meson files, and the installed Python keeps to its oldest version.
test('dependencies', python, args: [files('dependencies.py'), meson.project_source_root()], suite: 'tidy')
test('dependencies-finds', python, args: [files('test_dependencies.py')], suite: 'lint')
# The programs know every HOLDFAST_ variable, so that they warn only of others.
test('variables', python, args: [files('variables.py'), meson.project_source_root()], suite: 'tidy', timeout: 120)
test('variables-finds', python, args: [files('test_variables.py')], suite: 'lint')
# The engine has layers, only small cycles, and needs no network or database library.
test('engine-cycles', python, suite: 'tidy',
  args: [files('engine_cycles.py'), meson.project_source_root(), engine_lib, proto_lib, node_pb_lib, base_lib])
test('engine-cycles-finds', python, args: [files('test_engine_cycles.py')], suite: 'lint', timeout: 300)
# The engine asks for data formats by the name of a rule.
test('format-checks', python, args: [files('format_checks.py'), meson.project_source_root()], suite: 'tidy')
test('format-checks-finds', python, args: [files('test_format_checks.py')], suite: 'lint')
# What is linked together has every name once.
test('duplicate-symbols', python, args: [files('duplicate_symbols.py'), base_lib, proto_lib, proto_json_lib, net_lib, node_pb_lib, engine_lib,
  raft_lib, connect_lib, migrate_lib, storage_lib, server_lib, relay_sink_lib, relay_lib, sheet_lib, ctl_lib], suite: 'tidy', timeout: 300)
# Failpoints are in builds with -Dfailpoints=true only.
if not get_option('failpoints')
  test('failpoints', python, args: [files('failpoints.py'), meson.project_source_root(), test_failpoint,
    holdfastd, holdfast_gateway, holdfast_relay, holdfastctl, holdfast_bench], suite: 'tidy')
endif
# New JavaScript and TypeScript pass ESLint and the type checker. These tools come from npm: the stage installs them.
javascript_tools = meson.project_build_root() / 'javascript-tools'
test('javascript', python, args: [files('javascript_source.py'), meson.project_source_root(), javascript_tools],
  suite: 'lint', timeout: 300)
test('javascript-finds', python, args: [files('test_javascript_source.py'), javascript_tools], suite: 'lint', timeout: 300)
# Static analysis of new C files and of those that parse input.
foreach name, part : {'c-lint': ['lint', ['--quick']], 'c-lint-deep': ['release-untimed', []]}
  test(name, python, args: [files('../../tools/lint'), '--slice', part[1]], suite: part[0], timeout: 1800, is_parallel: false)
endforeach
test('c-lint-finds', python, args: [files('test_lint.py')], suite: 'lint', timeout: 300)
test('engine-symbols', find_program('engine_symbols.py'), args: [engine_lib], suite: 'tidy')
