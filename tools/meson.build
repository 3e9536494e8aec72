# tools
subdir('bench')
subdir('sheet')
subdir('ctl')

# The fault tool, and `holdfastctl demo`: Python, whole; chaos/programs.py finds the programs that it starts. In the build
# directory a link stands where holdfastctl looks for them.
run_command('ln', '-sfn', meson.current_source_dir() / 'chaos', meson.current_build_dir() / 'chaos', check: true)
install_subdir('chaos', install_dir: get_option('datadir') / 'holdfast',
  exclude_files: ['README.md', 'faults/README.md', 'check/README.md'],
  exclude_directories: ['porcupine', '__pycache__', 'faults/__pycache__', 'check/__pycache__'])
install_symlink('holdfast-chaos', install_dir: get_option('bindir'),
  pointing_to: '..' / get_option('datadir') / 'holdfast/chaos/holdfast-chaos')
