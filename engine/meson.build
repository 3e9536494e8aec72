# tests/unit/engine builds them once more, with tables of its own
engine_sources = files(
  'memory.c', 'table.c', 'map.c', 'due_heap.c', 'hash.c', 'limits.c', 'state.c', 'index.c',
  'engine.c', 'stock.c', 'stock_change.c', 'stock_report.c', 'sale.c', 'sale_history.c', 'sale_page.c', 'rehearsal.c', 'user.c', 'eligibility.c', 'order.c', 'order_place.c',
  'order_settle.c', 'order_refund.c', 'order_replace.c', 'order_recall.c', 'payment.c', 'payment_part.c', 'payment_refund.c', 'payment_regain.c', 'denial.c', 'lease.c', 'event_queue.c',
  'deadline.c', 'precondition.c', 'audit_log.c', 'credentials.c', 'idempotency.c', 'fingerprint.c', 'rank_tree.c', 'entry.c', 'turns.c', 'draw.c', 'line_view.c', 'line_check.c',
  'format.c', 'database.c', 'load.c', 'order_details.c', 'order_texts.c', 'order_find.c', 'holders.c', 'view.c', 'engine_check.c')
engine_lib = static_library('engine', engine_sources,
  include_directories: root_inc, dependencies: [base, proto, libxxhash.partial_dependency(compile_args: true, includes: true), libsodium])
engine_dep = declare_dependency(link_with: engine_lib, include_directories: root_inc,
  dependencies: [base, proto])
