# What sends: also in holdfastctl, for `webhook test`.
relay_sink_lib = static_library('relay_sink',
  'cloudevent.c',
  'ladder.c',
  'nats_servers.c',
  'probe.c',
  'sink.c',
  'sink_http.c',
  'sink_nats.c',
  include_directories: root_inc, dependencies: [base, proto, net, libsodium, libcurl, libnats, libjansson])
relay_sink_dep = declare_dependency(link_with: relay_sink_lib, include_directories: root_inc,
  dependencies: [base, proto, net, libsodium, libcurl, libnats, libjansson])

relay_lib = static_library('relay',
  'outbox.c',
  'relay.c',
  'status.c',
  'window.c',
  'courier.c',
  include_directories: root_inc, dependencies: [relay_sink_dep, connect_dep, status_http_dep, libxxhash])
relay_dep = declare_dependency(link_with: relay_lib, include_directories: root_inc,
  dependencies: [relay_sink_dep, connect_dep, status_http_dep, libxxhash])

holdfast_relay = executable('holdfast-relay', 'main.c', commit_of_build, dependencies: [relay_dep], install: true)
