test('order-changes', find_program('python3'), args: [files('order_changes.py'), meson.project_build_root()],
  depends: [holdfastd, holdfast_gateway, holdfastctl], suite: 'main', timeout: 300)

test('payments', find_program('python3'), args: [files('payments.py'), meson.project_build_root()],
  depends: [holdfastd, holdfast_gateway, holdfastctl], suite: 'main', timeout: 300)

# Refunds at the payment platform, and chargebacks.
test('payment-refunds', find_program('python3'), args: [files('payment_refunds.py'), meson.project_build_root()],
  depends: [holdfastd, holdfast_gateway, holdfastctl], suite: 'main', timeout: 300)

# What Stripe, Adyen and PayPal tell of a payment's life, through examples/payments/platforms.py.
test('payment-platforms', find_program('python3'), args: [files('payment_platforms.py'), meson.project_build_root()],
  depends: [holdfastd, holdfast_gateway, holdfastctl], suite: 'cluster', timeout: 300)

test('stock-ledger', find_program('python3'), args: [files('stock_ledger.py'), meson.project_build_root()],
  depends: [holdfastd, holdfast_gateway, holdfastctl], suite: 'main', timeout: 300)

test('dated-counts', find_program('python3'), args: [files('dated_counts.py'), meson.project_build_root()],
  depends: [holdfastd, holdfast_gateway, holdfastctl], suite: 'main', timeout: 120)

test('stock-batches', find_program('python3'), args: [files('stock_batches.py'), meson.project_build_root()],
  depends: [holdfastd, holdfast_gateway, holdfastctl], suite: 'main', timeout: 180)

# One sale from draft to reopening.
test('sales', find_program('python3'), args: [files('sales.py'), meson.project_build_root()],
  depends: [holdfastd, holdfast_gateway, holdfastctl], suite: 'main', timeout: 300)

test('invitations', find_program('python3'), args: [files('invitations.py'), meson.project_build_root()],
  depends: [holdfastd, holdfast_gateway, holdfastctl], suite: 'main', timeout: 120)

# Orders that have left memory. One test: tests/integration/shop/old_orders.py build test_one_order
main_cases = ['test_one_order', 'test_lists']
test('old-orders', find_program('python3'), args: [files('old_orders.py'), meson.project_build_root(), main_cases],
  depends: [holdfastd, holdfast_gateway, holdfastctl, faultclock], suite: 'main', priority: 1, timeout: 600)
test('old-orders-cases', find_program('python3'),
  args: [files('old_orders.py'), meson.project_build_root(), '--except', main_cases],
  depends: [holdfastd, holdfast_gateway, holdfastctl, faultclock], suite: 'cluster', timeout: 600)

test('checkout-webhook', find_program('python3'), args: [files('checkout_webhook.py'), meson.project_build_root()],
  depends: [holdfastd, holdfast_gateway, holdfastctl], suite: 'cluster', timeout: 120)

# A rush, returns, late money and a chargeback within a year of replicated time.
test('sales-year', find_program('python3'), args: [files('sales_year.py'), meson.project_build_root()],
  depends: [holdfastd, holdfast_gateway, holdfastctl, faultclock], suite: 'cluster', timeout: 600)

# Refunds and payments weeks later. One test: tests/integration/shop/recalled_orders.py build test_leader_killed_in_the_middle
test('recalled-orders', find_program('python3'), args: [files('recalled_orders.py'), meson.project_build_root()],
  depends: [holdfastd, holdfast_gateway, holdfastctl, faultclock], suite: 'cluster', timeout: 600)

test('closed-sales', find_program('python3'), args: [files('closed_sales.py'), meson.project_build_root()],
  depends: [holdfastd, holdfast_gateway, holdfastctl, faultclock], suite: 'cluster', timeout: 300)

test('goodwill-refunds', find_program('python3'), args: [files('goodwill.py'), meson.project_build_root()],
  depends: [holdfastd, holdfast_gateway, holdfastctl, faultclock], suite: 'main', timeout: 300)

test('recall-room', find_program('python3'), args: [files('recall_room.py'), meson.project_build_root()],
  depends: [holdfastd, holdfast_gateway, holdfastctl, faultclock], suite: 'cluster', timeout: 300)

# The proof of a draw a month later. One test: tests/integration/shop/draw_lists.py build test_without_postgres
test('draw-lists', find_program('python3'), args: [files('draw_lists.py'), meson.project_build_root()],
  depends: [holdfastd, holdfast_gateway, holdfastctl, faultclock], suite: 'cluster', timeout: 300)

# Old rows go, and the audit stays green. One test: tests/integration/shop/retention.py build Retention.test_3_erase
test('retention', find_program('python3'), args: [files('retention.py'), meson.project_build_root()],
  depends: [holdfastd, holdfast_gateway, holdfast_relay, holdfastctl], suite: 'main', priority: 1, timeout: 600)

# Real processes: what they are made of must be built, and holdfastctl finds the daemons beside itself.
test('sale-kill', find_program('python3'), args: [files('sale_kill.py'), meson.project_build_root()],
  depends: [holdfastd, holdfast_gateway, holdfast_relay, holdfastctl, holdfast_bench], suite: 'main', priority: 1, timeout: 300)

test('rush', find_program('python3'), args: [files('rush.py'), meson.project_build_root()],
  depends: [holdfastd, holdfast_gateway, holdfast_relay, holdfastctl, holdfast_bench], suite: 'cluster', timeout: 300)

test('bench-https', find_program('python3'), args: [files('bench_https.py'), meson.project_build_root()],
  depends: [holdfastd, holdfast_gateway, holdfastctl, holdfast_bench], suite: 'cluster', timeout: 300)

# The commands of README.md and docs/start.md, and the first examples of guides, as they are written.
test('tutorial', find_program('python3'), args: [files('tutorial.py'), meson.project_build_root()],
  depends: [holdfastd, holdfast_gateway, holdfast_relay, holdfastctl], suite: 'main', timeout: 180)

test('catalogue-year', find_program('python3'), args: [files('catalogue_year.py'), meson.project_build_root()],
  depends: [holdfastd, holdfast_gateway, holdfastctl], suite: 'chaos', timeout: 600)

test('shop-system', find_program('python3'), args: [files('shop_system.py'), meson.project_build_root()],
  depends: [holdfastd, holdfast_gateway, holdfastctl], suite: 'main', timeout: 300)

test('replacement-payments', find_program('python3'), args: [files('replacement_payments.py'), meson.project_build_root()],
  depends: [holdfastd, holdfast_gateway, holdfastctl], suite: 'cluster', timeout: 300)

test('reference-payments', find_program('python3'), args: [files('reference_payments.py'), meson.project_build_root()],
  depends: [holdfastd, holdfast_gateway, holdfastctl], suite: 'cluster', timeout: 300)

test('fair-rules', find_program('python3'), args: [files('fair_rules.py'), meson.project_build_root()],
  depends: [holdfastd, holdfast_gateway, holdfastctl], suite: 'main', timeout: 300)

test('shipment-commands', find_program('python3'), args: [files('shipment_commands.py'), meson.project_build_root()],
  depends: [holdfastd, holdfastctl], suite: 'main', timeout: 120)

test('shipment-import', find_program('python3'), args: [files('shipment_import.py'), meson.project_build_root()],
  depends: [holdfastd, holdfastctl], suite: 'main', timeout: 300)
