# unit tests of proto/
link_fixture = static_library('link_fixture', 'link_fixture.c', include_directories: root_inc,
  dependencies: [net, libuv, libsodium, cmocka])
foreach name : ['link', 'link_strangers', 'link_tls']
  test(name.replace('_', '-'), executable('test_' + name, 'test_' + name + '.c', include_directories: root_inc,
      link_with: link_fixture, dependencies: [net, libuv, libsodium, cmocka]),
    suite: 'unit', timeout: 120)
endforeach
# With a clock of its own, and sockets in memory.
test('link-time', executable('test_link_time', 'test_link_time.c', '../../fuzz/memory_uv.c',
    include_directories: root_inc, dependencies: [net, libuv, libsodium, cmocka]), suite: 'unit')
test('link-key', executable('test_link_key', 'test_link_key.c', dependencies: [net, libuv, libsodium, cmocka]),
  suite: 'unit', timeout: 120)
test('status-http', executable('test_status_http', 'test_status_http.c', dependencies: [status_http_dep, cmocka]),
  suite: 'unit', timeout: 120)
client_fixture = static_library('client_fixture', 'client_fixture.c', include_directories: root_inc,
  dependencies: [net, libuv, libsodium, cmocka])
foreach name : ['client', 'client_endpoints', 'client_reads']
  test('proto-' + name.replace('_', '-'), executable('test_' + name, 'test_' + name + '.c',
      include_directories: root_inc, link_with: client_fixture, dependencies: [net, libuv, libsodium, cmocka]),
    suite: 'unit', timeout: 120)
endforeach
foreach name : ['submit_frame', 'cluster_health', 'currency', 'ids', 'order_id', 'webhook']
  test('proto-' + name, executable('test_' + name, 'test_' + name + '.c', dependencies: [net, libuv, libsodium, cmocka]),
    suite: 'unit', timeout: 120)
endforeach
command_samples = static_library('command_samples', 'command_samples.c', include_directories: root_inc, dependencies: [proto])
test('proto-command-format', executable('test_command_format', 'test_command_format.c', include_directories: root_inc,
    link_with: command_samples, dependencies: [proto, cmocka],
    link_args: '-Wl,--wrap=command_kind_format,--wrap=command_sale_format,--wrap=sale_page_format,'
      + '--wrap=order_texts_format,--wrap=order_texts_given_format'), suite: 'unit')
foreach name : ['batch', 'command', 'command_lists', 'restore_key']
  test('proto-' + name.replace('_', '-'), executable('test_' + name, 'test_' + name + '.c', include_directories: root_inc,
      link_with: command_samples, dependencies: [proto, cmocka]), suite: 'unit', timeout: 120)
endforeach
