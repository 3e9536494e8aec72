# The generated pages of docs/reference, and for each the command that prints it.
# `ninja reference` rewrites all of them, and the test reference-NAME fails when a page is stale.
python = find_program('python3')

option_printers = []
foreach daemon : [[holdfastd, server_dep], [holdfast_gateway, gateway_dep], [holdfast_relay, relay_dep]]
  option_printers += executable('options-of-' + daemon[0].name(), 'print_options.c',
    objects: daemon[0].extract_all_objects(recursive: false), dependencies: daemon[1], link_args: '-Wl,--wrap=options_parse')
endforeach

reference_pages = {
  'options': [files('options_page.py'), option_printers],
  'metrics': [files('metrics_page.py'), meson.project_source_root()],
  'events': [files('events_page.py'), api_files[2], files('../../engine/state/event_kind.c')],
  'sql-columns': [files('sql_columns_page.py', '../../storage/postgres/schema/schema.sql')],
  'routes': [files('routes_page.py'), sale_option_rows],
  'problems': [files('problems_page.py', '../../proto/problem/refusals.py', '../../proto/problem/problems.md.in')],
  'cli': [write_pages],
}

page_tool = files('page.py')
page_writers = []
foreach name, generator : reference_pages
  page_path = meson.project_source_root() / 'docs/reference' / name + '.md'
  page_writers += custom_target('reference-' + name, output: name + '.written', build_always_stale: true,
    command: [python, page_tool, 'write', page_path, generator])
  test('reference-' + name, python, args: [page_tool, 'check', page_path, generator], suite: 'unit')
endforeach
alias_target('reference', page_writers)
