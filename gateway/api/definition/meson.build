api_files = custom_target('api', output: ['route_handlers.h', 'routes.c', 'openapi.json', 'openapi.c'],
  depend_files: files('kinds.py', 'parameters.py', 'routes.py', 'schemas.py', '../../../proto/problem/refusals.py'),
  command: [import('python').find_installation('python3'), files('write_api.py'), meson.project_version(), '@OUTDIR@'],
  env: {'PYTHONPATH': meson.project_source_root() / 'proto/problem', 'PYTHONDONTWRITEBYTECODE': '1'})
