# unit tests of gateway/
foreach name : ['handshakes', 'http_parse', 'http_server', 'socket_batch']
  test('gateway-' + name, executable('test_gateway_' + name, 'test_' + name + '.c',
    dependencies: [gateway_http_dep, cmocka]), suite: 'unit', timeout: 120)
endforeach
foreach name : ['admission', 'auth', 'buyer', 'jwks', 'forwarded', 'json', 'json_order', 'json_payment', 'seen_by', 'shared_state', 'token_claim']
  test('gateway-' + name, executable('test_gateway_' + name, 'test_' + name + '.c',
    dependencies: [gateway_dep, cmocka]), suite: 'unit', timeout: 120)
endforeach

test('gateway-sandbox', executable('test_gateway_sandbox', 'test_sandbox.c', '../../../gateway/process/sandbox.c',
  dependencies: [gateway_dep, cmocka]), suite: 'unit')

# With an OpenSSL client in memory.
foreach name : ['tickets', 'tls_session']
  test('gateway-' + name, executable('test_gateway_' + name, 'test_' + name + '.c', 'tls_client.c',
    dependencies: [gateway_http_dep, cmocka]), suite: 'unit', timeout: 120)
endforeach

# With a clock of its own, and sockets in memory.
test('gateway-slow_reader', executable('test_gateway_slow_reader', 'test_slow_reader.c', '../../fuzz/memory_uv.c',
  dependencies: [gateway_http_dep, cmocka]), suite: 'unit')

# The node and the buyer's connection are played.
test('gateway-early_refusal', executable('test_gateway_early_refusal', 'test_early_refusal.c',
  dependencies: [gateway_dep, cmocka],
  link_args: ['-Wl,--wrap=upstream_ask_sale,--wrap=problem_send_early,--wrap=client_time_ms',
              '-Wl,--wrap=http_server_flush,--wrap=claims_learn,--wrap=client_cluster_tag']),
  suite: 'unit')

# What is served, and what the documents say, are the same.
test('gateway-route', executable('test_gateway_route', 'test_route.c', dependencies: [gateway_dep, cmocka],
  link_args: ['-Wl,--wrap=auth_identify']), suite: 'unit', timeout: 120)

# The real state machine behind the real node protocol, to try the gateway without a cluster.
fake_node = executable('fake_node', 'fake_node.c',
  dependencies: [base, proto, engine_dep, server_dep, libuv, libsodium])

test('gateway-reads', find_program('python3'), args: [files('test_reads.py'), holdfast_gateway, fake_node], suite: 'unit', timeout: 120)
test('gateway-authors', find_program('python3'), args: [files('test_authors.py'), holdfast_gateway, fake_node], suite: 'unit', timeout: 120)
test('gateway-later_sale', find_program('python3'), args: [files('test_later_sale.py'), holdfast_gateway, fake_node, holdfastctl],
  suite: 'unit', timeout: 120)
test('gateway-unknown_withheld', find_program('python3'), args: [files('test_unknown_withheld.py'), holdfast_gateway, fake_node],
  suite: 'unit', timeout: 120)
