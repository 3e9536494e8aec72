# The checkers of tools/chaos, checked. Longer: test_checkers.py --seeds 300 --mutations 3000 --steps 60000 --seed N
test('chaos-checkers', system_python, args: [files('test_checkers.py')],
  suite: ['unit', 'once'], timeout: 900)
test('chaos-shop', system_python, args: [files('test_shop.py')], suite: ['unit', 'once'], timeout: 300)
test('chaos-ambiguity', system_python, args: [files('test_ambiguity.py')], suite: ['unit', 'once'])
test('chaos-exchanges', system_python, args: [files('test_exchanges.py')], suite: ['unit', 'once'], timeout: 300)
test('chaos-caller', system_python, args: [files('test_caller.py')], suite: ['unit', 'once'], timeout: 300)
test('chaos-collect', system_python, args: [files('test_collect.py')], suite: ['unit', 'once'], timeout: 300)
test('chaos-export', system_python, args: [files('test_export.py')], suite: ['unit', 'once'], timeout: 300)
test('chaos-report', system_python, args: [files('test_report.py')], suite: ['unit', 'once'], timeout: 300)
test('chaos-side-by-side', system_python, args: [files('test_side_by_side.py')], suite: ['unit', 'once'],
  timeout: 300)
test('chaos-deliveries', system_python, args: [files('test_deliveries.py')], suite: ['unit', 'once'])
test('chaos-demo', system_python, args: [files('test_demo.py')], suite: ['unit', 'once'])
test('chaos-shipments', system_python, args: [files('test_shipments.py')], suite: ['unit', 'once'])
test('chaos-restore', system_python, args: [files('test_restore.py')], suite: ['unit', 'once'])
test('chaos-surroundings-checkers', system_python, args: [files('test_surroundings.py')], suite: ['unit', 'once'])
test('chaos-schedule', system_python, args: [files('test_schedule.py')], suite: ['unit', 'once'])
