# The suite upgrade runs only programs of the first and the last release. Tests that need another one are in the suite release.

# In which data format a cluster begins, and a restored one. One of them: tests/integration/upgrade/data_format.py build test_restored
test('data-format', find_program('python3'), args: [files('data_format.py'), meson.project_build_root()],
  depends: [first_format, holdfastd, holdfast_gateway, holdfastctl], suite: 'upgrade', priority: 2, timeout: 900)

# From the first release to this build, node by node under load, and back; then the format is raised. Needs the
# history of the repository, and builds that release once. The long form: upgrade_rolling.py 4bd068a build --seconds 30 --back
test('upgrade', find_program('python3'),
  args: [files('upgrade_rolling.py'), '4bd068a', meson.project_build_root(), '--seconds', '0', '--back', '--raise'],
  depends: [holdfastd, holdfast_gateway, holdfastctl], priority: 2, suite: 'upgrade', timeout: 900)

# The same from 6223a82, with each data format that it knows.
test('upgrade-6223a82', find_program('python3'),
  args: [files('upgrade_rolling.py'), '6223a82', meson.project_build_root(), '--seconds', '0', '--again', '2', '--raise'],
  depends: [holdfastd, holdfast_gateway, holdfastctl], priority: 2, suite: 'release', timeout: 900)

# A demo directory of the last release whose demo used the cluster key.
test('upgrade-demo', find_program('python3'),
  args: [files('upgrade_demo.py'), 'feda2b08', meson.project_build_root()],
  depends: [holdfastd, holdfast_gateway, holdfastctl], priority: 2, suite: 'release', timeout: 900)

# Today's demo and fault tool with the node of a release that has no root key.
test('earlier-programs', find_program('python3'),
  args: [files('earlier_programs.py'), '6223a82', meson.project_build_root()],
  depends: [holdfastd, holdfast_gateway, holdfastctl], priority: 2, suite: 'release', timeout: 900)

# With PostgreSQL, and payments of before, in between and after.
test('upgrade-payments', find_program('python3'),
  args: [files('upgrade_payments.py'), '4bd068a', meson.project_build_root()],
  depends: [holdfastd, holdfast_gateway, holdfastctl], priority: 2, suite: 'upgrade', timeout: 900)

# With PostgreSQL, and all that data formats 2 and 3 have.
test('upgrade-postgres', find_program('python3'),
  args: [files('upgrade_postgres.py'), '6223a82', meson.project_build_root()],
  depends: [holdfastd, holdfast_gateway, holdfastctl], priority: 2, suite: 'release', timeout: 900)

# From release 0.2.0 to data format 5: what is refused before the raise, and what old orders can do after it.
test('upgrade-orders', find_program('python3'),
  args: [files('upgrade_orders.py'), 'feda2b08', meson.project_build_root()],
  depends: [holdfastd, holdfast_gateway, holdfastctl], priority: 2, suite: 'release', timeout: 900)

# From releases 0.3.0 to 0.6.0 and back, with credentials and all that their data formats have; then the format is raised.
foreach release : ['3e526ac3', '230a38fc', 'ebd44226', '23f6113c']
  test('upgrade-' + release, find_program('python3'),
    args: [files('upgrade_release.py'), release, meson.project_build_root()],
    depends: [holdfastd, holdfast_gateway, holdfastctl], priority: 2, suite: release == '23f6113c' ? 'upgrade' : 'release', timeout: 900)
endforeach

test('upgrade-carts', find_program('python3'), args: [files('upgrade_carts.py'), meson.project_build_root()],
  depends: [holdfastd, holdfast_gateway, holdfastctl], suite: 'release', timeout: 900)

test('upgrade-withheld', find_program('python3'), args: [files('upgrade_withheld.py'), meson.project_build_root()],
  depends: [holdfastd, holdfast_gateway, holdfastctl], suite: 'upgrade', timeout: 900)

foreach name, part : {'restore-releases': ['upgrade', ['4bd068a', '23f6113c']],
    'restore-middle-releases': ['release', ['6223a82', 'feda2b08', '3e526ac3', '230a38fc', 'ebd44226']]}
  test(name, find_program('python3'), args: [files('restore_releases.py'), meson.project_build_root(), part[1]],
    depends: [holdfastd, holdfast_gateway, holdfastctl], suite: part[0], timeout: 900)
endforeach

test('upgrade-counts', find_program('python3'), args: [files('upgrade_counts.py'), meson.project_build_root()],
  depends: [first_format, holdfastd, holdfast_gateway, holdfastctl], suite: 'release', timeout: 900)

# From 6223a82 on, on three hosts: an upgrade, credentials, changed secrets, lost and moved hosts, a backup, the audit log.
test('admin-week', find_program('python3'), args: [files('admin_week.py'), meson.project_build_root()],
  depends: [holdfastd, holdfast_gateway, holdfast_relay, holdfastctl], priority: 3, suite: 'release', timeout: 900)

# The package, installed on three hosts as docs/operations/manual-setup.md says. Quick where the build is configured for /usr:
# then it is packed as it is. With another package: tests/integration/upgrade/deploy_page.py PACKAGE.deb
if not sanitized
  test('deploy-page', system_python, args: [files('deploy_page.py'), meson.project_build_root()],
    depends: [holdfastd, holdfast_gateway, holdfast_relay, holdfastctl, holdfast_bench, faultio, faultclock],
    suite: 'package', timeout: 900)

  # The same hosts are destroyed, and restored as docs/operations/backup-and-restore.md says.
  test('all-hosts-lost-page', system_python,
    args: [files('all_hosts_lost_page.py'), meson.project_build_root()],
    depends: [holdfastd, holdfast_gateway, holdfast_relay, holdfastctl, holdfast_bench, faultio, faultclock],
    suite: 'package', timeout: 900)

  # What each of the two packages contains, and the upgrade from a single one.
  test('faults-package', system_python, args: [files('faults_package.py'), meson.project_build_root()],
    depends: [holdfastd, holdfast_gateway, holdfast_relay, holdfastctl, holdfast_bench, faultio, faultclock],
    suite: 'package', timeout: 300)
endif

# A holdfastd that raises its cluster to a format that is not final, and is otherwise the real one. It is not installed.
self_raising_node = executable('self_raising_node', files('../../../server/main.c', '../../../server/group/format_raise.c'),
  commit_of_build, c_args: ['-DRAISE_FORMAT=FORMAT_NEWEST', '-DLEASE_TTL_MS=345600000'], dependencies: [server_dep])
test('self-raise', find_program('python3'), args: [files('self_raise.py'), meson.project_build_root()],
  depends: [self_raising_node, holdfastd, holdfast_gateway, holdfastctl, faultclock], priority: 2, suite: 'upgrade', timeout: 300)

test('refused-release', find_program('python3'), args: [files('refused_release.py'), meson.project_build_root()],
  depends: [holdfastd, holdfastctl], suite: 'release', timeout: 900)
