# Bugs that must be found, see README.md. Their own suite, because they build a copy of the sources.
test('planted', system_python, args: [files('run'), '--all'], suite: 'planted',
  timeout: 1800, is_parallel: false)
