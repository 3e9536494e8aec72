# tools
subdir('bench')
subdir('sheet')
subdir('ctl')
if get_option('tests')
  subdir('docs')
endif

# The fault tool and the local cluster of `holdfastctl demo` are Python. In the build directory, a link is where
# holdfastctl and holdfast-bench look for each. It is relative, so that the checkout can be moved.
foreach folder : ['chaos', 'local']
  run_command('ln', '-sfnr', meson.current_source_dir() / folder, meson.current_build_dir() / folder, check: true)
endforeach
install_subdir('local', install_dir: get_option('datadir') / 'holdfast',
  exclude_files: ['README.md'], exclude_directories: ['__pycache__'])
install_subdir('chaos', install_dir: get_option('datadir') / 'holdfast',
  exclude_files: ['README.md', 'faults/README.md', 'check/README.md', 'workloads/README.md'],
  exclude_directories: ['porcupine', '__pycache__', 'faults/__pycache__', 'check/__pycache__', 'workloads/__pycache__'])
install_symlink('holdfast-chaos', install_dir: get_option('bindir'),
  pointing_to: '..' / get_option('datadir') / 'holdfast/chaos/holdfast-chaos')
