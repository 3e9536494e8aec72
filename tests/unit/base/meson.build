# unit tests of base/
foreach name : ['base', 'file', 'host_cpus', 'host_memory', 'log_blocked', 'name_limit', 'options', 'secret_file', 'timer_heap']
  test('base-' + name, executable('test_base_' + name, 'test_' + name + '.c', dependencies: [base, cmocka]),
    suite: 'unit')
endforeach
test('base-log', executable('test_base_log', 'test_log.c', dependencies: [base, cmocka, libjansson]), suite: 'unit')
test('base-pages', executable('test_base_pages', 'test_pages.c', dependencies: [base, cmocka],
  link_args: ['-Wl,--wrap=madvise', '-Wl,--wrap=getpagesize']), suite: 'unit')
# With sources of its own: failpoints are not in the library unless asked for.
test_failpoint = executable('test_base_failpoint', 'test_failpoint.c', failpoint_sources,
  c_args: ['-DHOLDFAST_FAILPOINTS'], dependencies: [base, cmocka])
test('base-failpoint', test_failpoint, suite: 'unit')
# ThreadSanitizer is shown a race: it must say so.
if get_option('b_sanitize') == 'thread'
  test('race', executable('race', 'race.c', dependencies: [base, threads]), suite: 'threads', should_fail: true)
endif
