# Connections: all that the relay needs of storage/.
connect_lib = static_library('connect',
  'postgres/connection/connect.c',
  'postgres/connection/connect_job.c',
  'postgres/connection/connect_session.c',
  'postgres/connection/servers.c',
  include_directories: root_inc, dependencies: [base, libpq, threads])
connect_dep = declare_dependency(link_with: connect_lib, include_directories: root_inc,
  dependencies: [base, libpq, threads])

# Migrations: a library of its own, for holdfastctl needs them and nothing else of storage/.
schema_c = custom_target('schema', output: 'schema.c',
  depend_files: files('postgres/schema/schema.sql', 'postgres/schema/older.sql', 'postgres/schema/older_rows.sql', 'postgres/schema/versions.txt',
    'postgres/schema/functions/adopt.sql', 'postgres/schema/functions/erase.sql', 'postgres/schema/functions/ids.sql',
    'postgres/schema/functions/move_shard.sql', 'postgres/schema/functions/prune.sql', 'postgres/schema/functions/shards.sql',
    'postgres/schema/functions/sinks.sql', 'postgres/schema/functions/write.sql'),
  command: [find_program('python3'), files('postgres/schema/embed_schema.py'), '@OUTPUT@',
    meson.current_source_dir() / 'postgres/schema'])
migrate_lib = static_library('migrate', 'postgres/schema/migrate.c', schema_c,
  include_directories: root_inc, dependencies: [connect_dep])
migrate_dep = declare_dependency(link_with: migrate_lib, include_directories: root_inc,
  dependencies: [connect_dep])

# The persister but for its connections and its thread: also what the simulator runs.
persister_sources = files(
  'postgres/writer/persister.c',
  'postgres/writer/persister_escape.c',
  'postgres/writer/persister_missing.c',
  'postgres/writer/persister_event.c',
  'postgres/writer/persister_figures.c',
  'postgres/writer/persister_json.c',
  'postgres/writer/persister_merge.c',
  'postgres/writer/persister_queue.c',
  'postgres/writer/persister_rows.c',
  'postgres/writer/persister_start.c',
  'postgres/writer/persister_stream.c',
  'postgres/writer/persister_worker.c',
  'postgres/writer/sale_change_json.c',
)
storage_lib = static_library('storage',
  'backup/dump.c',
  'backup/folder.c',
  'backup/log.c',
  'backup/segment_reader.c',
  'backup/segment_writer.c',
  'checkpoint/checkpoint.c',
  'checkpoint/checkpoint_env.c',
  'checkpoint/checkpoint_guard.c',
  'checkpoint/checkpoint_install.c',
  'checkpoint/checkpoint_load.c',
  'checkpoint/checkpoint_reader.c',
  'checkpoint/checkpoint_sync.c',
  'checkpoint/checkpoint_verify.c',
  'checkpoint/checkpoint_writer.c',
  'checkpoint/error.c',
  persister_sources,
  'postgres/reader/archive.c',
  'postgres/reader/archive_history.c',
  'postgres/reader/archive_merge.c',
  'postgres/reader/archive_reader.c',
  'postgres/reader/archive_rows.c',
  'postgres/reader/archive_sql.c',
  'postgres/writer/audit_writer.c',
  'postgres/connection/persister_lane.c',
  'postgres/writer/persister_thread.c',
  'postgres/schema/schema_look.c',
  'checkpoint/snapshot.c',
  'checkpoint/snapshot_reader.c',
  'checkpoint/snapshot_writer.c',
  include_directories: root_inc,
  dependencies: [migrate_dep, engine_dep, proto, liblmdb, libpq, libsodium, libuv, threads,
    libxxhash.partial_dependency(compile_args: true, includes: true)])
storage_dep = declare_dependency(link_with: storage_lib, include_directories: root_inc,
  dependencies: [migrate_dep, engine_dep, proto, liblmdb, libpq, libsodium, libuv, threads])
