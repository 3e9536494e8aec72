# unit tests of tools/
foreach name : ['request', 'client', 'people', 'usage']
  test('bench-' + name, executable('test_bench_' + name, 'test_bench_' + name + '.c',
    dependencies: [bench_dep, cmocka]), suite: 'unit')
endforeach
test('bench-checks', find_program('python3'),
  args: [files('test_bench_checks.py'), holdfast_bench, sanitized or cc.get_id() == 'clang' ? ['--sample'] : []],
  depends: holdfastctl,
  suite: sanitized ? 'unit' : 'release', priority: 2, timeout: 900)
foreach name : ['backup_prune', 'config_archive', 'host_config', 'parse', 'refusal', 'table', 'output', 'read_json', 'stock_count', 'stock_file', 'sku_alike', 'top']
  test('ctl-' + name, executable('test_ctl_' + name, 'test_ctl_' + name + '.c',
    dependencies: [ctl_dep, cmocka]), suite: 'unit')
endforeach
test('ctl-sizes', executable('test_ctl_sizes', 'test_ctl_sizes.c', dependencies: [ctl_dep, cmocka]),
  args: files('../../../docs/operations/sizing.md'), suite: 'unit')
test('ctl-serve-rules', executable('test_ctl_serve', 'test_ctl_serve.c', dependencies: [ctl_dep, cmocka]),
  args: meson.project_source_root(), suite: 'unit')
test('ctl-key', find_program('python3'), suite: 'unit', args: [files('test_ctl_key.py'), holdfastctl])
test('ctl-trace', find_program('python3'), suite: 'unit', args: [files('test_ctl_trace.py'), holdfastctl])
test('ctl-config', find_program('python3'), suite: 'cluster', timeout: 120, args: [files('test_ctl_config.py'), holdfastctl])
test('ctl-context', find_program('python3'), suite: 'unit', args: [files('test_ctl_context.py'), holdfastctl])
test('ctl-check', find_program('python3'), suite: 'unit', args: [files('test_ctl_check.py'), holdfastctl], depends: [holdfastd, holdfast_gateway])
test('ctl-pages', find_program('python3'), suite: 'unit', timeout: 120,
  args: [files('test_ctl_pages.py'), holdfastctl, meson.project_source_root()])
test('services', find_program('python3'), suite: ['unit', 'once'],
  args: [files('test_services.py'), meson.project_source_root()])
test('version', needs, suite: ['unit', 'once'],
  args: ['git', '--', 'python3', files('test_version.py'), meson.project_source_root()])
test('setup', find_program('python3'), suite: ['unit', 'once'],
  args: [files('test_setup.py'), meson.project_source_root()])
test('setup-libraft', find_program('python3'), suite: ['unit', 'once'],
  args: [files('test_libraft.py'), meson.project_source_root()])
test('other-machines', find_program('python3'), suite: ['unit', 'once'], timeout: 120,
  args: [files('test_other_machines.py'), meson.project_source_root()])
test('used-checkout', find_program('python3'), suite: ['unit', 'once'], timeout: 120,
  args: [files('test_used_checkout.py'), meson.project_source_root()])
test('standalone', needs, suite: ['unit', 'once'], timeout: 120,
  args: ['patchelf', '--', find_program('python3').full_path(), files('test_standalone.py'), meson.project_source_root(),
    holdfastd, holdfast_gateway, holdfast_relay, holdfastctl])
test('example-shop', find_program('python3'), suite: ['unit', 'once'],
  args: [files('test_example_shop.py'), meson.project_source_root()])
# holdfast-chaos: what needs no process; its pages against its command table.
test('chaos-plan', system_python, args: [files('chaos_plan.py')], suite: ['unit', 'once'])
test('chaos-pages', system_python, suite: ['unit', 'once'],
  args: [meson.project_source_root() / 'tools/chaos/holdfast-chaos', 'pages', '--check'])
