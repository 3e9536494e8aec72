# The deterministic simulator. See sim.h and README.md.
sim_commit = vcs_tag(input: 'sim_commit.h.in', output: 'sim_commit.h', fallback: 'unknown',
  command: [meson.project_source_root() / 'tools/version', 'commit'])
sim = executable('holdfast-sim', clock_sources, persister_sources, files('../../server/group/persist_driver.c', '../../server/group/persist_loss.c', '../../server/start/founding_rule.c'),
  'sim_main.c', 'sim_world.c', 'sim_node.c', 'sim_install.c', 'sim_json.c', 'sim_network.c', 'sim_clock.c', 'sim_clients.c', 'sim_faults.c',
  'sim_reign.c', 'sim_founding.c', 'sim_campaign.c', 'sim_check.c', 'sim_disk.c', 'sim_log.c', 'machine_chain.c', 'machine_engine.c',
  'sim_database.c', 'sim_database_faults.c', 'sim_statements.c', 'sql/copy.c', 'sim_rows.c', 'sim_prune.c', 'sim_persister.c', 'sim_replies.c',
  'workload/commands.c', 'workload/kits.c', 'workload/sim_recall.c', 'workload/warehouse_client.c',
  'books/books.c', 'books/fairness.c', 'books/money.c', 'books/prices.c', 'books/units.c', 'books/reached.c',
  'sim_trace.c', 'sim_shrink.c', sim_commit,
  # Each new leader allocates this queue, and MALLOC_PERTURB_ fills it. Simulated clusters hold few events.
  c_args: '-DPERSISTER_QUEUE_SIZE=((size_t)2 << 20)',
  dependencies: [raft_dep, engine_dep, engine_model_dep, fairness_dep, generator_dep, warehouse_dep, migrate_dep, base, threads], include_directories: root_inc)

# The suite sim is in the default stage, sim-long in the stage faults, and release-untimed in the stage release.
# 1,600 seeds in slices that may run in parallel; every 25th is
# run twice and compared. A kind of fault that never strikes in a slice fails it:
# acknowledged events that the database loses while they are in memory are rare, so these slices were chosen.
first_seeds = {'chain': ['1', '201', '401', '801', '1001'], 'engine': ['1041', '401', '521', '801', '921']}
suite_of_slice = {'chain 1': 'sim', 'engine 1041': 'release-untimed', 'engine 801': 'release-untimed', 'engine 921': 'release-untimed'}
foreach machine, count : {'chain': '200', 'engine': '120'}
  foreach first : first_seeds[machine]
    test('sim ' + machine + ' seeds from ' + first, sim, timeout: 1800,
      suite: suite_of_slice.get(machine + ' ' + first, 'sim-long'), priority: machine == 'engine' ? 2 : 1,
      args: ['--machine', machine, '--seed', first, '--count', count, '--duration', '12',
        '--twice-every', '25', '--quiet'])
  endforeach
endforeach
test('sim engine sample', sim, suite: 'sim', priority: 2, timeout: 600,
  args: ['--machine', 'engine', '--seed', '1041', '--count', '30', '--duration', '12', '--twice-every', '25', '--quiet'])
# Fairness over time. In the seeds above, hardly any user returns to a sale whose orders have left memory.
test('sim drops', sim, suite: 'sim-long', timeout: 600,
  args: ['--machine', 'engine', '--drops', '--count', '40', '--duration', '12', '--twice-every', '25', '--quiet'])
test('sim catalogue', sim, suite: 'sim-long', timeout: 600,
  args: ['--machine', 'engine', '--catalogue', '--count', '12', '--duration', '8', '--quiet'])
test('sim warehouse', sim, suite: 'sim', timeout: 600,
  args: ['--machine', 'engine', '--warehouse', '--count', '40', '--duration', '12', '--twice-every', '25', '--quiet'])
# Processes, their counts, and an end that is asked for.
test('sim campaign', sim, suite: 'sim', timeout: 300,
  args: ['--count', '8', '--jobs', '2', '--duration', '5', '--quiet'])
# The simulator must find what a missing guard breaks, within so many seeds (2nd) from here on (3rd).
foreach guard : [['n1', 60, 1], ['n2', 60, 1], ['n6', 900, 200], ['n10', 150, 100], ['n12', 40, 1], ['refill', 60, 1],
                 ['noop', 5, 1], ['hold', 5, 1], ['same-write', 5, 1], ['snapshot-stored', 200, 1], ['install-busy', 60, 1],
                 ['n14', 120, 400]]
  test('sim finds ' + guard[0], sim, suite: guard[1] > 60 ? 'sim-long' : 'sim', timeout: 300,
    args: ['--disable-guard', guard[0], '--count', guard[1].to_string(), '--seed', guard[2].to_string(),
      '--expect-violation', '--quiet'])
endforeach
# Clusters that begin by the rule of docs/internals/design/replication.md, with emptied nodes that are told to begin anew; and what
# becomes of them when nobody asks whether there are data.
test('sim founding', sim, suite: 'sim-long', timeout: 600,
  args: ['--founding', '--seed', '5001', '--count', '200', '--duration', '8', '--twice-every', '25', '--quiet'])
test('sim finds founding', sim, suite: 'sim', timeout: 300,
  args: ['--founding', '--disable-guard', 'founding', '--count', '60', '--expect-violation', '--quiet'])
# And what becomes of the cluster's time when nodes do not ask for each other's clocks.
test('sim finds clocks', sim, suite: 'sim-long', timeout: 300,
  args: ['--machine', 'engine', '--disable-guard', 'clocks', '--faults', 'clock-jump,transfer,isolate',
    '--duration', '30', '--seed', '400', '--count', '400', '--expect-violation', '--quiet'])
# A new leader begins the time anew while the former one, which is cut off, still stamps the old time.
# The seed has this course only with the messages of a leader that resends entries.
test('sim two leaders with different times', sim, suite: 'sim', timeout: 300,
  args: ['--machine', 'engine', '--seed', '2001592', '--disable-guard', 'n15', '--quiet'])
# A leader stalls between its fence and its read of the watermarks, and then finds its successor's events.
test('sim deposed leader finds later events', sim, suite: 'sim', timeout: 300,
  args: ['--machine', 'engine', '--drops', '--seed', '6000776', '--quiet'])
test('sim books of a lost exchange',
  executable('test_chain', 'books/test_chain.c', 'books/units.c', 'workload/kits.c',
    dependencies: [raft_dep, engine_test_dep, generator_dep, cmocka], include_directories: root_inc),
  suite: 'sim')
# And what a log does that cuts off what it should refuse, and a leader that stays on a stuck disk.
test('sim finds recovery', sim, suite: 'sim', timeout: 300,
  args: ['--disable-guard', 'recovery', '--count', '60', '--expect-violation', '--quiet'])
test('sim finds disk-watch', sim, suite: 'sim-long', timeout: 300,
  args: ['--disable-guard', 'disk-watch', '--faults', 'stuck-disk', '--count', '100', '--expect-violation',
    '--quiet'])
# What the persister, the database or the engine would have to get wrong, each found by its own check.
foreach guard : [['watermark', 'check_moved', 20], ['commit', '', 20],
                 ['row', 'check_moved', 20], ['replies', 'compare', 40], ['fairness', 'check_fairness', 20]]
  test('sim finds ' + guard[0], sim, suite: 'sim-long', timeout: 400,
    args: ['--machine', 'engine', '--disable-guard', guard[0], '--count', guard[2].to_string(),
      '--expect-violation', '--expect-check', guard[1], '--quiet'])
endforeach
# A failing run becomes smaller, what is printed replays it, and a violation shows its last lines.
test('sim shrink', system_python, args: [files('shrink_test.py'), sim], suite: 'faults',
  timeout: 400)
