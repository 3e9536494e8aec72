# tests/unit/engine builds them once more, with tables of its own
engine_sources = files(
  'store/memory.c', 'store/table.c', 'store/map.c', 'store/due_heap.c', 'store/hash.c', 'state/limits.c', 'state/state.c', 'state/index.c',
  'engine.c', 'sales/stock.c', 'sales/stock_change.c', 'sales/stock_report.c', 'sales/sale.c', 'sales/sale_history.c', 'sales/sale_page.c', 'sales/rehearsal.c', 'sales/user.c', 'sales/eligibility.c', 'orders/order.c', 'orders/order_place.c',
  'orders/order_settle.c', 'orders/order_refund.c', 'orders/order_replace.c', 'orders/order_recall.c', 'payments/payment.c', 'payments/payment_part.c', 'payments/payment_refund.c', 'payments/payment_regain.c', 'sales/denial.c', 'lease.c', 'event_queue.c',
  'deadline.c', 'precondition.c', 'audit_log.c', 'credentials.c', 'orders/idempotency.c', 'orders/fingerprint.c', 'store/rank_tree.c', 'sales/entry.c', 'sales/turns.c', 'sales/draw.c', 'sales/line_view.c', 'sales/line_check.c',
  'state/format.c', 'state/database.c', 'state/load.c', 'orders/order_details.c', 'orders/order_texts.c', 'orders/order_find.c', 'orders/holders.c', 'view.c', 'engine_check.c')
engine_lib = static_library('engine', engine_sources,
  include_directories: root_inc, dependencies: [base, proto, libxxhash.partial_dependency(compile_args: true, includes: true), libsodium])
engine_dep = declare_dependency(link_with: engine_lib, include_directories: root_inc,
  dependencies: [base, proto])
