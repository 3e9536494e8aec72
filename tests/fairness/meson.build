# The checker of progress, value, order and limits, and its own tests: README.md.
fairness_lib = static_library('fairness', 'entries.c', 'fairness.c', 'holds.c', 'ledger.c', 'leftovers.c', 'limits.c',
  'money.c', 'order.c', 'pools.c', 'progress.c', 'refusals.c', 'units.c', 'value.c',
  include_directories: root_inc, dependencies: [engine_dep, libsodium])
fairness_dep = declare_dependency(link_with: fairness_lib, dependencies: [engine_dep, libsodium])

fairness_script_lib = static_library('fairness_script', 'search/archive.c', 'search/print.c', 'search/script.c',
  'search/shrink.c',
  include_directories: root_inc, dependencies: [fairness_dep])
fairness_search = executable('fairness-search', 'search/main.c', 'search/run.c', link_with: fairness_script_lib,
  dependencies: [fairness_dep, generator_dep])
test('fairness-search', fairness_search, suite: 'unit', timeout: 120)
test('fairness-search-format-5', fairness_search, args: ['--format', '5'], suite: 'unit', timeout: 120)
test('fairness-search-format-6', fairness_search, args: ['--format', '6'], suite: 'unit', timeout: 120)
test('fairness-cases',
  executable('fairness-cases', 'cases.c', link_with: fairness_script_lib, dependencies: [fairness_dep, cmocka]),
  suite: 'unit', timeout: 60)
