# For tests and holdfast-chaos. Without sanitizers, whose run time must come first in a process.
faultio = shared_library('faultio', 'faultio.c', 'faultio_rules.c',
  c_args: ['-U_FORTIFY_SOURCE', '-D_FORTIFY_SOURCE=0', '-U_FILE_OFFSET_BITS', '-Wno-missing-prototypes', '-fno-builtin',
    '-Wno-nonnull', '-Wno-reserved-identifier', '-Wno-cast-qual', '-Wno-missing-declarations'],
  gnu_symbol_visibility: 'hidden',
  override_options: ['b_sanitize=none'],
  dependencies: [threads, liburing.partial_dependency(compile_args: true, includes: true), # whoever is watched brings it
    cc.find_library('dl', required: false)],
  install: true, install_dir: get_option('prefix') / 'lib/holdfast')

faultclock = shared_library('faultclock', 'faultclock.c',
  c_args: ['-U_FORTIFY_SOURCE', '-D_FORTIFY_SOURCE=0', '-fno-builtin', '-Wno-nonnull', '-Wno-missing-declarations'],
  gnu_symbol_visibility: 'hidden',
  override_options: ['b_sanitize=none'],
  dependencies: [threads],
  install: true, install_dir: get_option('prefix') / 'lib/holdfast')
install_data('faultio.py', 'faultclock.py', install_dir: get_option('datadir') / 'holdfast/chaos')

if not get_option('tests')
  subdir_done()
endif

# For all tests: the system's Python has the modules that tools/setup installs, unlike that of a version manager.
system_python = find_program('/usr/bin/python3', version: '>=3.11', required: false)
if not system_python.found()
  system_python = find_program('python3')
endif

faultio_ring = executable('faultio_ring', 'faultio_ring.c', override_options: ['b_sanitize=none'], dependencies: liburing)
test('faultio', system_python,
  args: [files('test_faultio.py'), faultio.full_path(), faultio_ring.full_path()], depends: [faultio, faultio_ring], suite: 'unit', timeout: 120)

test('faultclock', system_python, args: [files('test_faultclock.py'), faultclock.full_path()],
  depends: faultclock, suite: 'unit', timeout: 60)
