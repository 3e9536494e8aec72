test('gateway_people', find_program('python3'), args: [files('gateway_people.py'), meson.project_build_root()],
  depends: [holdfastd, holdfast_gateway, holdfastctl], suite: 'main', timeout: 300)

test('ids', find_program('python3'), args: [files('ids.py'), meson.project_build_root()],
  depends: [holdfastd, holdfast_gateway, holdfastctl], suite: 'cluster', timeout: 300)

# If-Match and If-None-Match on every route that writes.
test('preconditions', find_program('python3'), args: [files('preconditions.py'), meson.project_build_root()],
  depends: [holdfastd, holdfast_gateway, holdfastctl], suite: 'cluster', timeout: 300)

# Reads while followers are cut off and stopped.
test('reads', find_program('python3'), args: [files('reads.py'), meson.project_build_root()],
  depends: [holdfastd, holdfast_gateway, holdfastctl], suite: 'cluster', timeout: 300)

test('cluster-orders', find_program('python3'), args: [files('cluster_orders.py'), meson.project_build_root()],
  depends: [holdfastd, holdfast_gateway, holdfastctl], suite: 'cluster', timeout: 300)

test('refusals', find_program('python3'), args: [files('refusals.py'), meson.project_build_root()],
  depends: [holdfastd, holdfast_gateway, holdfastctl], suite: 'cluster', timeout: 300)

# The gateway in front of a real node. Again, one of them: tests/integration/gateway/gateway_http.py GATEWAY NODE NAME
foreach name : ['gateway_http', 'gateway_tokens', 'gateway_traces', 'gateway_tls', 'gateway_certificates']
  test(name, find_program('python3'), args: [files(name + '.py'), holdfast_gateway, holdfastd],
    suite: ['main', 'threads'], timeout: 300, depends: [holdfast_gateway, holdfastd])
endforeach
slow_cases = ['who_waits_costs_nothing', 'slow_reader_harms_nobody', 'a_slow_line_gets_the_whole_answer']
script = [files('gateway_behaviour.py'), holdfast_gateway, holdfastd]
test('gateway_behaviour', find_program('python3'), args: [script, '--except', slow_cases],
  suite: ['main', 'threads'], timeout: 300)
test('gateway_behaviour-cases', find_program('python3'), args: [script, slow_cases],
  suite: ['cluster', 'threads'], timeout: 300)

# Extras, payments under way, exchanges and parts, with the examples of their guides.
foreach name : ['order_totals', 'order_exchanges']
  test(name, find_program('python3'), args: [files(name + '.py'), holdfast_gateway, holdfastd],
    suite: 'main', timeout: 300, depends: [holdfast_gateway, holdfastd, holdfastctl])
endforeach

test('catalogue_http', find_program('python3'), args: [files('catalogue_http.py'), holdfast_gateway, holdfastd],
  suite: 'main', timeout: 300, depends: [holdfast_gateway, holdfastd, holdfastctl])

foreach name, suite : {'large_pages': 'cluster', 'small_pages_are_cheap': 'bench'}
  test('sale_lists_' + name, find_program('python3'), args: [files('sale_lists.py'), meson.project_build_root(), 'test_' + name],
    suite: suite, timeout: 300, depends: [holdfast_gateway, holdfastd, holdfastctl])
endforeach

test('gateway_https', find_program('python3'), args: [files('gateway_https.py'), holdfast_gateway, holdfastd],
  suite: 'main', timeout: 300, depends: [holdfast_gateway, holdfastd, holdfastctl])

# They measure memory and time, which thread sanitizers change.
foreach name : ['gateway_shares', 'gateway_hot_sales', 'gateway_refuses']
  test(name, find_program('python3'), args: [files(name + '.py'), holdfast_gateway, holdfastd],
    suite: name == 'gateway_refuses' ? 'main' : 'cluster', timeout: 300, depends: [holdfast_gateway, holdfastd, faultclock])
endforeach

# Again, over HTTPS with two workers.
foreach name : ['gateway_http', 'gateway_behaviour', 'gateway_shares', 'gateway_refuses']
  test(name + '-https-workers', find_program('python3'),
    args: [files(name + '.py'), holdfast_gateway, holdfastd, '--https-workers'],
    suite: name == 'gateway_shares' ? 'release' : 'cluster', timeout: 300,
    depends: [holdfast_gateway, holdfastd, faultclock])
endforeach

# Debian's Python has python3-h2 and python3-jsonschema.
with_h2 = ['python3-h2', '--', system_python.full_path()]
test('gateway_http-http2', needs,
  args: [with_h2, files('gateway_http.py'), holdfast_gateway, holdfastd, '--https-workers', '--http2'],
  suite: 'main', timeout: 300, depends: [holdfast_gateway, holdfastd])
test('gateway_http2', needs, args: [with_h2, files('gateway_http2.py'), holdfast_gateway, holdfastd],
  suite: ['main', 'threads'], timeout: 300, depends: [holdfast_gateway, holdfastd])
test('gateway_http2_shared', needs, args: [with_h2, files('gateway_http2_shared.py'), holdfast_gateway, holdfastd],
  suite: 'cluster', timeout: 300, depends: [holdfast_gateway, holdfastd])
test('gateway_forward', system_python, args: [files('gateway_forward.py'), holdfast_gateway, holdfastd],
  suite: 'main', timeout: 300, depends: [holdfast_gateway, holdfastd])
test('openapi_sale', needs,
  args: ['python3-jsonschema', '--', system_python.full_path(), files('openapi_sale.py'), holdfast_gateway, holdfastd],
  suite: 'main', timeout: 300, depends: [holdfast_gateway, holdfastd])

test('gateway_one', find_program('python3'), args: [files('gateway_one.py'), holdfast_gateway, holdfastd, fake_node],
  suite: 'main', timeout: 300, depends: [holdfast_gateway, holdfastd, fake_node])

test('gateway_anonymous', find_program('python3'), args: [files('gateway_anonymous.py'), holdfast_gateway, holdfastd],
  suite: 'cluster', timeout: 300, depends: [holdfast_gateway, holdfastd])

test('gateway_port', find_program('python3'), args: [files('gateway_port.py'), holdfast_gateway, holdfastd],
  suite: 'cluster', timeout: 300, depends: [holdfast_gateway, holdfastd])

test('nginx_front', find_program('python3'), args: [files('nginx_front.py'), holdfast_gateway, holdfastd],
  suite: 'cluster', timeout: 300, depends: [holdfast_gateway, holdfastd])

# The same arguments.
test('token_claims', find_program('python3'),
  args: [files('token_claims.py'), holdfast_gateway, holdfastd],
  suite: 'main', timeout: 300, depends: [holdfast_gateway, holdfastd, holdfastctl])

main_cases = ['number_of_workers', 'connections_spread_evenly', 'a_worker_is_killed_under_load', 'metrics_cover_all_workers']
test('gateway_workers', find_program('python3'), args: [files('gateway_workers.py'), holdfast_gateway, holdfastd, main_cases],
  suite: 'main', timeout: 300, depends: [holdfast_gateway, holdfastd])
test('gateway_workers-cases', find_program('python3'),
  args: [files('gateway_workers.py'), holdfast_gateway, holdfastd, '--except', main_cases],
  suite: 'cluster', timeout: 300, depends: [holdfast_gateway, holdfastd])

test('route_problems', find_program('python3'), args: [files('route_problems.py'), meson.project_build_root()],
  suite: 'main', timeout: 300, depends: [holdfastd, holdfast_gateway, holdfastctl])

test('shelf_http', find_program('python3'), args: [files('shelf_http.py'), meson.project_build_root()],
  suite: 'main', timeout: 300, depends: [holdfastd, holdfast_gateway, holdfastctl])
