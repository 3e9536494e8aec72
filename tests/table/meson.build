# tests/bench/scale uses the same language.
scenario_lib = static_library('scenario_steps', 'words.c', 'commands.c', 'archive.c', dependencies: [engine_dep])
scenario = executable('scenario', 'scenario.c', 'expect.c', link_with: scenario_lib,
  dependencies: [engine_dep, engine_test_dep])
foreach name : ['stock', 'sale', 'eligibility', 'invitation', 'order', 'precedence', 'settle', 'refund', 'waiting', 'replace', 'extend', 'reference', 'free', 'late_payment',
                'expiry', 'idempotency', 'retention', 'lease', 'denial', 'backlog', 'kept_events', 'capacity', 'catalogue', 'catalogue_room',
                'restore_carts', 'hold', 'withheld', 'accepted_loss', 'shelf', 'shipment', 'ambiguous_units', 'to_restock', 'floor',
                'format', 'payment', 'payment_refund', 'payment_part', 'payment_regain', 'payment_review', 'recall', 'recall_changed_row', 'sale_changes', 'lapse', 'rehearsal', 'stock_changes', 'stock_count', 'stock_missing', 'stock_events', 'database', 'line', 'claims', 'precondition', 'limits',
                'accept_late', 'retention_closing', 'tighten', 'manual_payments', 'manual_refunds',
                'extras', 'extras_checkout', 'payment_pending', 'payment_old', 'exchange', 'exchange_recall', 'recall_room', 'dispute', 'parts', 'line_hold',
                'line_progress', 'line_kits', 'exchange_value', 'refund_amounts', 'restock', 'restock_limit', 'exchange_closed', 'goodwill', 'unassigned_money', 'failed_refund', 'strike_recall',
                'exchange_money', 'gifts', 'leftover', 'limits_archived', 'line_greed', 'line_pause', 'shared_sku', 'closed_sales']
  test(name, scenario, args: files('scenarios' / name + '.scenario'), suite: 'table')
endforeach
