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
  'arena.c',
  'audit.c',
  'batch.c',
  'capacity.c',
  'cluster_id.c',
  'command.c',
  'codec.c',
  'command_kind.c',
  'command_recall.c',
  'credential.c',
  'command_sale.c',
  'currency.c',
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
  'words.c',
  node_pb[0],
  implicit_include_directories: false, # proto/limits.h must not stand before <limits.h>
  include_directories: root_inc, dependencies: [base, libprotobuf_c, libsodium])
# Consumers include "proto/node.pb-c.h" and "proto/refusals.h": the build directory's root is on the include path.
proto = declare_dependency(link_with: [proto_lib, node_pb_lib], sources: [node_pb[0], refusals[0]],
  include_directories: root_inc, dependencies: [base, libprotobuf_c, libsodium])
