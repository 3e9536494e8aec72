# In which data format a cluster begins, and a restored one. One of them: tests/integration/upgrade/data_format.py build test_restored
test('data-format', find_program('python3'), args: [files('data_format.py'), meson.project_build_root()],
  depends: [holdfastd, holdfast_gateway, holdfastctl, faultclock], suite: 'upgrade', priority: 2, timeout: 900)

# From the previous release to this build, node by node under load. Needs the history of the repository, and builds that release once.
foreach name, case : {'upgrade': 'test_upgrade_and_roll_back', 'upgrade-in-format-8': 'test_previous_release_in_format_8'}
  test(name, find_program('python3'), args: [files('upgrade_rolling.py'), meson.project_build_root(), case],
    depends: [holdfastd, holdfast_gateway, holdfastctl, faultclock], priority: 2, suite: 'upgrade', timeout: 900)
endforeach

# A demo directory of the previous release that uses the cluster key.
test('upgrade-demo', find_program('python3'), args: [files('upgrade_demo.py'), meson.project_build_root()],
  depends: [holdfastd, holdfast_gateway, holdfast_relay, holdfastctl], priority: 2, suite: 'release', timeout: 900)

test('count-retries', find_program('python3'), args: [files('count_retries.py'), meson.project_build_root()],
  depends: [holdfastd, holdfast_gateway, holdfastctl], suite: 'release', timeout: 300)

# From the previous release on, on three hosts: an upgrade, credentials, changed secrets, lost and moved hosts, a backup, the audit log.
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
  depends: [holdfastd, holdfast_gateway, holdfastctl], suite: 'release', timeout: 900)
