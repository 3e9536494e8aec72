# tests/unit/engine builds them once more, with tables of its own
engine_sources = files(
  'store/due_heap.c', 'store/hash.c', 'store/map.c', 'store/memory.c', 'store/rank_tree.c', 'store/table.c',
  'state/event_kind.c', 'state/index.c', 'state/layout.c', 'state/state.c', 'state/status.c', 'state/waiting.c',
  'state/offers.c',
  'sales/denial.c', 'sales/draw.c', 'sales/eligibility.c', 'sales/entry.c', 'sales/line.c', 'sales/line_check.c',
  'sales/parts.c', 'sales/rehearsal.c', 'sales/sale.c', 'sales/sale_command.c', 'sales/sale_history.c', 'sales/sale_page.c',
  'sales/sale_retire.c', 'sales/stock.c', 'sales/stock_change.c', 'sales/stock_report.c', 'sales/user.c',
  'sales/leftover.c', 'sales/retention.c', 'sales/user_past.c',
  'turns/hold_guard.c', 'turns/turn.c', 'turns/turn_older.c', 'turns/turns.c', 'turns/turns_run.c',
  'orders/cart.c',
  'orders/fingerprint.c', 'orders/idempotency.c', 'orders/order.c', 'orders/order_archive.c', 'orders/order_details.c',
  'orders/order_place.c', 'orders/order_recall.c', 'orders/order_replace.c',
  'orders/order_settle.c', 'orders/order_texts.c', 'orders/order_update.c',
  'orders/demand.c', 'orders/gate.c', 'orders/order_extras.c',
  'refunds/exchange_price.c', 'refunds/order_exchange.c', 'refunds/order_refund.c', 'refunds/order_restock.c',
  'refunds/refund_plan.c', 'refunds/unit_worth.c',
  'payments/payment.c', 'payments/payment_part.c', 'payments/payment_refund.c', 'payments/payment_regain.c',
  'payments/payment_check.c', 'payments/payment_older.c', 'payments/payment_settle.c',
  'payments/hand_over.c', 'payments/payment_progress.c', 'payments/returnable.c',
  'cluster/database.c', 'cluster/format.c', 'cluster/limits.c', 'cluster/order_evict.c',
  'views/cheaper_sales.c',
  'views/event_view.c', 'views/holders.c', 'views/line_view.c', 'views/order_find.c', 'views/view.c',
  'audit_details.c', 'audit_log.c', 'checkpoint.c', 'credentials.c', 'deadline.c', 'engine.c', 'engine_check.c', 'event_queue.c',
  'lease.c', 'precondition.c')
engine_lib = static_library('engine', engine_sources, c_args: fuzz_untraced_args,
  include_directories: root_inc, dependencies: [base, proto, libxxhash.partial_dependency(compile_args: true, includes: true), libsodium])
engine_dep = declare_dependency(link_with: engine_lib, include_directories: root_inc,
  dependencies: [base, proto])
