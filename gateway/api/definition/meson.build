write_sale_options = executable('write_sale_options', 'write_sale_options.c', '../../../proto/record/sale_options.c',
  include_directories: root_inc, native: true)
sale_option_rows = custom_target('sale_options', output: 'sale_options.jsonl', command: [write_sale_options], capture: true)

api_files = custom_target('api', output: ['route_handlers.h', 'routes.c', 'openapi.json', 'openapi.c'],
  depends: sale_option_rows,
  depend_files: files('events.py', 'kinds.py', 'parameters.py', 'route_docs.py', 'routes.py', 'sale_options.py', 'schemas.py', 'states.py',
                      '../../../proto/problem/refusals.py'),
  command: [find_program('python3'), files('write_api.py'), meson.project_version(), '@OUTDIR@'],
  env: {'PYTHONPATH': meson.project_source_root() / 'proto/problem', 'PYTHONDONTWRITEBYTECODE': '1',
        'SALE_OPTIONS': sale_option_rows.full_path()})
