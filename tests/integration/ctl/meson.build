# The same in a cluster. One test: tests/integration/ctl/audit_log.py build test_a_person_goes
test('audit-log', find_program('python3'), args: [files('audit_log.py'), meson.project_build_root(), 'test_everything'],
  depends: [holdfastd, holdfast_gateway, holdfastctl], suite: 'main', priority: 1, timeout: 600)
test('audit-log-cases', find_program('python3'),
  args: [files('audit_log.py'), meson.project_build_root(), '--except', 'test_everything'],
  depends: [holdfastd, holdfast_gateway, holdfastctl], suite: 'cluster', timeout: 600)

test('audit-selling', find_program('python3'), args: [files('audit_selling.py'), meson.project_build_root()],
  depends: [holdfastd, holdfast_gateway, holdfastctl], suite: 'cluster', timeout: 300)

# Whose name each change is recorded under; and each documented task with the credential that it is written for.
foreach name : ['audit_entries', 'staff_tasks']
  test(name.replace('_', '-'), find_program('python3'), args: [files(name + '.py'), meson.project_build_root()],
    depends: [holdfastd, holdfast_gateway, holdfastctl, faultclock], suite: 'cluster', timeout: 300)
endforeach

# holdfastctl against a real cluster. One test: tests/integration/ctl/ctl_audit.py build/tools/ctl/holdfastctl TheAudit.test_a_lost_event
foreach name : ['audit', 'nodes', 'demo', 'operator']
  test('ctl-' + name, find_program('python3'), args: [files('ctl_' + name + '.py'), holdfastctl],
    depends: [holdfastd, holdfast_gateway, holdfast_relay], suite: 'cluster',
    priority: name == 'demo' ? 1 : 0, timeout: 300)
endforeach
foreach name, main_cases : {
  'counts': ['Counts.test_shopify', 'LastUnits.test_each_command'],
  'resources': ['StockFiles.test_stock_files', 'StockFiles.test_deliveries_in_a_file', 'Sales.test_sales', 'Resources.test_skus',
    'Resources.test_eligibilities', 'Resources.test_orders', 'Resources.test_leases', 'Resources.test_the_denylist'],
}
  script = [files('ctl_' + name + '.py'), holdfastctl]
  test('ctl-' + name, find_program('python3'), args: [script, main_cases],
    depends: [holdfastd, holdfast_gateway, holdfast_relay], suite: 'main', timeout: 300)
  test('ctl-' + name + '-cases', find_program('python3'), args: [script, '--except', main_cases],
    depends: [holdfastd, holdfast_gateway, holdfast_relay], suite: 'cluster', timeout: 300)
endforeach

# Counts of the units on hand, floors and the filters of SKUs.
test('ctl-shelf', find_program('python3'), args: [files('ctl_shelf.py'), holdfastctl],
  depends: [holdfastd, holdfast_gateway, holdfast_relay], suite: 'cluster', timeout: 300)

# The demo's credentials and encrypted links; and what `demo up --shop` accepts.
foreach name : ['links', 'shops']
  test('demo-' + name, find_program('python3'), args: [files('demo_' + name + '.py'), holdfastctl],
    depends: [holdfastd, holdfast_gateway], suite: 'cluster', timeout: 300)
endforeach

# A demo that is moved, copied, or used with sudo.
foreach name, suite : {'Moved': 'cluster', 'Others': 'chaos'}
  test('demo-places-' + name.to_lower(), find_program('python3'), args: [files('demo_places.py'), holdfastctl, name],
    depends: [holdfastd, holdfast_gateway, holdfast_relay], suite: suite, timeout: 600)
endforeach

# holdfastctl webhook and outbox on tables alone, without a relay.
test('ctl-outbox', find_program('python3'), args: [files('ctl_outbox.py'), holdfastctl],
  suite: 'cluster', timeout: 300)

# `check` and hints on a host with a public and an administration gateway.
test('ctl-host-services', find_program('python3'), args: [files('host_services.py'), meson.project_build_root()],
  depends: [holdfastctl, holdfast_gateway], suite: 'cluster', timeout: 120)

# Hosts whose keys, databases or lists of nodes differ.
foreach name, part : {
  'ctl-differences': ['main', ['test_a_key_is_rotated']],
  'ctl-differences-cases': ['cluster', ['--except', 'test_a_key_is_rotated']],
}
  test(name, find_program('python3'), args: [files('differences.py'), meson.project_build_root(), part[1]],
    depends: [holdfastd, holdfast_gateway, holdfastctl], suite: part[0], timeout: 300)
endforeach

# It limits the address space, which sanitizers cannot work with.
test('ctl-memory', find_program('python3'), args: [files('ctl_memory.py'), meson.project_build_root()],
  depends: [holdfastctl], suite: 'cluster', timeout: 120)

# holdfastctl setup --dir, which starts no service.
foreach name, cases : {
  'setup-dir': ['OneHost', 'Corrections', 'Bundles', 'Growing', 'Database'],
  'setup-dir-several-hosts': ['SeveralHosts'],
}
  test(name, find_program('python3'), args: [files('setup_dir.py'), meson.project_build_root(), cases],
    depends: [holdfastctl, holdfastd, holdfast_gateway, holdfast_relay], suite: 'cluster', priority: 1, timeout: 300)
endforeach

# holdfastctl recover --dir, with the real services.
test('ctl-recover', find_program('python3'), args: [files('recover.py'), meson.project_build_root()],
  depends: [holdfastctl, holdfastd, holdfast_gateway, holdfast_relay, faultio, faultclock], suite: 'cluster', priority: 1, timeout: 600)
rollback_sample = ['hold_and_recovery', 'sold_while_the_database_was_away', 'overruled_with_the_backup_elsewhere',
  'three_hosts_with_the_backup']
test('ctl-rollback', find_program('python3'), args: [files('rollback.py'), meson.project_build_root(), rollback_sample],
  depends: [holdfastctl, holdfastd, holdfast_gateway, holdfast_relay], suite: 'faults', priority: 1, timeout: 600)
test('ctl-rollback-cases', find_program('python3'),
  args: [files('rollback.py'), meson.project_build_root(), '--except', rollback_sample],
  depends: [holdfastctl, holdfastd, holdfast_gateway, holdfast_relay], suite: 'chaos', timeout: 1200)
test('ctl-recover-checkout', find_program('python3'), args: [files('recover_checkout.py'), meson.project_build_root()],
  depends: [holdfastctl, holdfastd, holdfast_gateway, holdfast_relay], suite: 'cluster', timeout: 600)

# holdfastctl serve with the real programs. One test: tests/integration/ctl/serve.py build test_second_signal
test('ctl-serve', find_program('python3'), args: [files('serve.py'), meson.project_build_root()],
  depends: [holdfastd, holdfast_gateway, holdfast_relay, holdfastctl, faultclock, faultio], suite: 'cluster', timeout: 300)

# Extras, exchanges and SKUs made of parts.
test('ctl-orders', find_program('python3'), args: [files('ctl_orders.py'), meson.project_build_root()],
  depends: [holdfastd, holdfast_gateway, holdfastctl], suite: 'main', timeout: 120)

# Catalogue sales in holdfastctl and in PostgreSQL.
test('ctl-catalogue', find_program('python3'),
  args: [files('ctl_catalogue.py'), meson.project_build_root(), '--except', 'test_pages_of_long_carts'],
  depends: [holdfastd, holdfast_gateway, holdfast_relay, holdfastctl], suite: 'cluster', timeout: 300)
test('ctl-catalogue-pages', find_program('python3'),
  args: [files('ctl_catalogue.py'), meson.project_build_root(), 'test_pages_of_long_carts'],
  depends: [holdfastd, holdfast_gateway, holdfastctl], suite: 'bench', timeout: 300)

test('blocked-logs', system_python, args: [files('blocked_logs.py'), meson.project_build_root()],
  depends: [holdfastd, holdfast_gateway, holdfast_relay, holdfastctl], suite: 'cluster', timeout: 120)
