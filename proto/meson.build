protoc_c = find_program('protoc-c')
node_pb = custom_target('node_pb', input: 'node.proto', output: ['node.pb-c.h', 'node.pb-c.c'],
  command: ['sh', '-c', '"$1" --c_out="$2" --proto_path="$3" "$4" && sed -i -e "1i #pragma GCC system_header" -e "s/(char [*])protobuf_c/(char *)(uintptr_t)protobuf_c/g" "$5"',
            'sh', protoc_c, '@OUTDIR@', '@CURRENT_SOURCE_DIR@', '@INPUT@', '@OUTPUT0@'])
# Generated code is not held to our warnings; nor are its macros where they are used (the pragma).
node_pb_lib = static_library('node_pb', node_pb, dependencies: [libprotobuf_c],
  override_options: ['warning_level=0', 'werror=false'], c_args: ['-w'], implicit_include_directories: false)

refusals = custom_target('refusals', output: ['refusals.h', 'refusals.c'], depend_files: 'refusals.py',
  command: [find_program('python3'), files('write_refusals.py'), '@OUTPUT@'])

proto_lib = static_library('proto',
  'address.c',
  'arena.c',
  'audit.c',
  'batch.c',
  'capacity.c',
  'client.c',
  'cluster_health.c',
  'cluster_id.c',
  'client_call.c',
  'client_cluster.c',
  'client_renew.c',
  'client_submit.c',
  'client_sync.c',
  'command.c',
  'codec.c',
  'command_kind.c',
  'command_recall.c',
  'credential.c',
  'command_sale.c',
  'currency.c',
  'link.c',
  'link_buffer.c',
  'link_connect.c',
  'link_handshake.c',
  'link_key.c',
  'link_output.c',
  'link_server.c',
  'link_tls.c',
  'new_id.c',
  'order_id.c',
  'order_text.c',
  'problem.c',
  refusals,
  'record.c',
  'records.c',
  'reply.c',
  'sale_definition.c',
  'sale_options.c',
  'sale_page.c',
  'shard.c',
  'submit_frame.c',
  'submit_times.c',
  'user_id.c',
  'webhook.c',
  'words.c',
  node_pb[0],
  implicit_include_directories: false, # proto/limits.h must not stand before <limits.h>
  include_directories: root_inc, dependencies: [base, libprotobuf_c, libuv, libsodium, libssl, libcrypto])
# Consumers include "proto/node.pb-c.h" and "proto/refusals.h": the build directory's root is on the include path.
proto = declare_dependency(link_with: [proto_lib, node_pb_lib], sources: [node_pb[0], refusals[0]],
  include_directories: root_inc, dependencies: [base, libprotobuf_c, libuv, libsodium, libssl, libcrypto])

# Figures over HTTP: for nodes and relays. Whoever links it needs libmicrohttpd.
libmicrohttpd = dependency('libmicrohttpd')
status_http_dep = declare_dependency(
  link_with: static_library('status_http', 'status_http.c', implicit_include_directories: false,
    include_directories: root_inc, dependencies: [base, libuv, libmicrohttpd]),
  include_directories: root_inc, dependencies: [base, libuv, libmicrohttpd])
