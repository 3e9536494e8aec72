# A sample of the campaign over the failpoints, on programs made for it: the ones above have none. All of it:
# tests/integration/chaos/failpoints.py build-failpoints --make
# The seed was chosen so that few runs take many of the ways that lead to a point (TRIGGERS).
failpoints_build = get_option('failpoints') ? [meson.project_build_root()] : \
  [meson.project_build_root() + '-failpoints', '--make'] # beside it, for ccache
test('failpoint-campaign', system_python,
  args: [files('failpoints.py'), failpoints_build, '--runs', '7', '--seed', '130'],
  depends: [holdfastd, holdfast_gateway, holdfast_relay, holdfastctl], priority: 2, suite: 'faults', timeout: 600)

# Every kind of fault of tools/chaos, and that nothing is left of it. One: tests/integration/chaos/chaos_faults.py build --kind pause
foreach part : ['processes', 'workers', 'network', 'packets', 'disk', 'kernel-disk', 'damage', 'clock', 'postgres', 'failover',
                'events', 'surroundings', 'failpoints', 'stands', 'leftovers']
  test('chaos-' + part, system_python,
    args: [files('chaos_faults.py'), meson.project_build_root(), part],
    depends: [holdfastd, holdfast_gateway, holdfast_relay, holdfastctl, faultio, faultclock],
    suite: 'chaos', timeout: 300)
endforeach

# The fault tool from its command line. One of them: tests/integration/chaos/chaos_cli.py build Runs.test_interrupted
foreach part : ['ByHand', 'Runs', 'Many', 'SideBySide', 'Shrinking']
  test('chaos-cli-' + part.to_lower(), system_python,
    args: [files('chaos_cli.py'), meson.project_build_root(), part],
    depends: [holdfastd, holdfast_gateway, holdfast_relay, holdfastctl, faultio, faultclock], priority: 1, suite: 'chaos', timeout: 600)
endforeach

# Scenarios in which hosts, the database or a log collector misbehave.
foreach incident : [
  'hosts-restored-from-snapshots', 'follower-restored-from-a-snapshot', 'leader-cut-off-from-the-database', 'all-disks-stall',
  'log-collector-stuck', 'processes-throttled', 'warehouse-counts-in-the-rush', 'carts-share-stock-with-drops',
  'database-restored-from-an-old-copy', 'warehouse-ships-in-the-rush']
  test('chaos-' + incident, system_python,
    args: [files('surroundings.py'), meson.project_build_root(), incident],
    depends: [holdfastd, holdfast_gateway, holdfast_relay, holdfastctl, faultio, faultclock], suite: 'chaos', timeout: 300)
endforeach

# A sample of workloads × faults (docs: tools/chaos/README.md). Another one: --seed N; all of them: no --sample.
foreach name, part : {'chaos-sample': ['faults', ['--count', '2']], 'chaos-sample-long': ['release', []]}
  test(name, system_python, suite: part[0], priority: 1, timeout: 900,
    args: [files('chaos_sample.py'), meson.project_build_root(), part[1]],
    depends: [holdfastd, holdfast_gateway, holdfast_relay, holdfastctl, faultio, faultclock])
endforeach

# The restore drill, with and without the archived log and PostgreSQL. More seeds: restore_drill.py build --seed 6 --count 40
test('restore-drill', system_python, suite: 'faults', priority: 1, timeout: 600,
  args: [files('restore_drill.py'), meson.project_build_root()],
  depends: [holdfastd, holdfast_gateway, holdfast_relay, holdfastctl, faultio, faultclock])
