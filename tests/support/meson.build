# Tests are registered whether or not their tools are installed, so that a missing tool is a visible skip.
needs = find_program('needs')

# A private PostgreSQL for tests in C.
pg_fixture = declare_dependency(
  link_with: static_library('pg_fixture', 'pg_fixture.c', dependencies: [libpq],
    c_args: ['-DPG_FIXTURE_SCRIPT="' + meson.current_source_dir() / 'private_pg.py' + '"']),
  include_directories: include_directories('.'), dependencies: [libpq])

# Events such as the engine's, for tests and the benchmark of the persister.
event_source = declare_dependency(
  link_with: static_library('event_source', 'event_source.c', dependencies: [engine_dep, proto, base]),
  include_directories: include_directories('.'), dependencies: [engine_dep])

# A persister with a scripted engine and a proxy in front of PostgreSQL.
persister_node = static_library('persister_node', 'persister_node.c', 'persister_oracle.c', 'pg_proxy.c',
  dependencies: [storage_dep, event_source, pg_fixture, libjansson, cmocka, threads])
