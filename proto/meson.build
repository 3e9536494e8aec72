node_pb = custom_target('node_pb', input: 'node/node.proto', output: ['node.pb-c.h', 'node.pb-c.c'],
  command: ['sh', '-c', '"$1" --c_out="$2" --proto_path="$3" "$4" && sed -i -e "1i #pragma GCC system_header" -e "s/(char [*])protobuf_c/(char *)(uintptr_t)protobuf_c/g" "$5"',
            'sh', protoc_c, '@OUTDIR@', meson.current_source_dir() / 'node', 'node.proto', '@OUTPUT0@'])
# Generated code is not held to our warnings; nor are its macros where they are used (the pragma).
node_pb_lib = static_library('node_pb', node_pb, dependencies: [libprotobuf_c],
  override_options: ['warning_level=0', 'werror=false'], c_args: ['-w'], implicit_include_directories: false)

refusals = custom_target('refusals', output: ['refusals.h', 'refusals.c'], depend_files: 'problem/refusals.py',
  command: [find_program('python3'), files('problem/write_refusals.py'), '@OUTPUT@'])

proto_lib = static_library('proto',
  'node/arena.c',
  'record/audit.c',
  'command/batch.c',
  'command/capacity.c',
  'node/cluster_id.c',
  'node/gateway_report.c',
  'node/hide_buyers.c',
  'command/command.c',
  'command/catalogue.c',
  'command/codec.c',
  'command/command_body.c',
  'command/command_format.c',
  'command/command_kind.c',
  'command/command_lists.c',
  'command/command_recall.c',
  'command/dated_count.c',
  'command/footprint.c',
  'credential.c',
  'command/command_sale.c',
  'record/currency.c',
  'record/new_id.c',
  'record/order_fields.c',
  'record/order_id.c',
  'record/order_text.c',
  'problem/late_refusal.c', 'problem/problem.c',
  refusals,
  'record/record.c',
  'record/records.c',
  'command/reply.c',
  'record/sale_definition.c',
  'record/sale_options.c',
  'record/sale_page.c',
  'record/shard.c',
  'node/submit_frame.c',
  'node/submit_times.c',
  'record/person.c', 'record/stored_text.c', 'record/user_id.c',
  'record/words.c',
  'recovery/held_back.c', 'recovery/restore_key.c', 'recovery/withheld.c',
  node_pb[0],
  implicit_include_directories: false, # proto/limits.h must not stand before <limits.h>
  include_directories: root_inc, dependencies: [base, libprotobuf_c, libsodium])
# Consumers include "proto/node.pb-c.h" and "proto/refusals.h": the build directory's root is on the include path.
proto = declare_dependency(link_with: [proto_lib, node_pb_lib], sources: [node_pb[0], refusals[0]],
  include_directories: root_inc, dependencies: [base, libprotobuf_c, libsodium])

# JSON documents that both the gateway and holdfastctl read or write. A separate library keeps jansson out of the engine.
proto_json_lib = static_library('proto_json',
  'json/api_keys.c',
  'json/json_explain.c',
  'json/json_read.c',
  'json/json_write.c',
  'json/sale_document.c',
  'json/sale_phases.c',
  implicit_include_directories: false, include_directories: root_inc, dependencies: [proto, libjansson])
proto_json = declare_dependency(link_with: proto_json_lib, dependencies: [proto, libjansson])
