# unit tests of engine/
engine_test_lib = static_library('engine_test', 'apply.c', 'block_store.c', include_directories: root_inc,
  c_args: fuzz_untraced_args, dependencies: [engine_dep])
engine_test_dep = declare_dependency(link_with: engine_test_lib, dependencies: [engine_dep])

# Also what the simulator compares replies with.
engine_model_lib = static_library('engine_model', 'model.c', 'model_commands.c', 'model_stock.c', 'model_sales.c',
  'model_orders.c', 'model_payment_refund.c', 'model_refunds.c', 'model_retire.c',
  'model_order_changes.c', 'model_exchange.c', 'model_extras.c', 'model_kits.c',
  'model_leftover.c', 'model_catalogue.c', 'model_shelf.c',
  'payments/model_payments.c', 'payments/model_progress.c', 'payments/model_returns.c', 'payments/model_strikes.c',
  'model_archive.c', 'model_locks.c', 'model_condition.c', 'model_line.c', 'model_turns.c', 'model_audit.c',
  include_directories: root_inc, dependencies: [engine_dep])
engine_model_dep = declare_dependency(link_with: engine_model_lib, dependencies: [engine_dep])

property = executable('property', 'property.c',
  'compare/books.c', 'compare/checkpoints.c', 'compare/events.c', 'compare/orders.c', 'compare/run.c', 'compare/sales.c',
  'random/commands.c', 'random/orders.c',
  dependencies: [engine_dep, engine_test_dep, engine_model_dep, fairness_dep, generator_dep])
test('engine-property', property, suite: 'unit', timeout: 120)
test('engine-property-greedy', property, suite: 'unit', timeout: 120,
  args: ['--fair-from', '5', '--expect-unfair', '1', '--count', '150', '--steps', '300'])
test('engine-property-catalogue', property, suite: 'unit', timeout: 120, args: ['--catalogue', '1'])
test('engine-structures',
  executable('structures', 'structures.c', dependencies: [engine_dep, engine_test_dep, cmocka]),
  suite: 'unit', timeout: 120)
test('engine-line',
  executable('line', 'line.c', dependencies: [engine_dep, engine_test_dep, cmocka, libsodium]),
  suite: 'unit', timeout: 120)
test('engine-formats',
  executable('formats', 'formats.c', dependencies: [engine_dep, engine_test_dep, cmocka]),
  suite: 'unit', timeout: 60)
test('engine-long-texts',
  executable('long_texts', 'long_texts.c', dependencies: [engine_dep, engine_test_dep, cmocka]),
  suite: 'unit', timeout: 60)
test('engine-limits',
  executable('limits', 'limits.c', dependencies: [engine_dep, engine_test_dep, cmocka]),
  suite: 'unit', timeout: 60)
test('engine-footprint',
  executable('footprint', 'footprint.c', dependencies: [engine_dep, engine_test_dep, cmocka]),
  suite: 'unit', timeout: 60)
test('engine-kept-events',
  executable('kept_events', 'kept_events.c', dependencies: [engine_dep, engine_test_dep, cmocka]),
  suite: 'unit', timeout: 120)
test('engine-side-tables',
  executable('side_tables', 'side_tables.c', dependencies: [engine_dep, engine_test_dep, cmocka]),
  suite: 'unit', timeout: 60)
# The simulator uses it too.
warehouse_lib = static_library('warehouse', 'warehouse/days.c', 'warehouse/money.c', 'warehouse/returns.c',
  'warehouse/shop.c', 'warehouse/warehouse.c',
  include_directories: root_inc, dependencies: [engine_dep])
warehouse_dep = declare_dependency(link_with: warehouse_lib, dependencies: [engine_dep])
test('engine-warehouse',
  executable('test_warehouse', 'warehouse/main.c', dependencies: [warehouse_dep, engine_test_dep, cmocka]),
  suite: 'unit', timeout: 120)
