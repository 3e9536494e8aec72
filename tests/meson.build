# Most unit tests run for less time than it takes to optimize and link them. The libraries that they test stay optimized.
# Without optimization, gcc does not know the ranges of values, and would warn of texts that do fit.
cmocka = declare_dependency(dependencies: dependency('cmocka', version: '>=1.1.5'),
  compile_args: ['-O0', '-Wp,-U_FORTIFY_SOURCE', '-Wno-format-truncation', '-Wno-format-overflow'],
  link_args: meson.is_cross_build() ? [] : cc.get_supported_link_arguments('-fuse-ld=mold'))

subdir('support')
subdir('generator')
subdir('fairness')
foreach folder : ['base', 'proto', 'engine', 'raft', 'storage', 'server', 'gateway', 'relay', 'tools', 'chaos']
  subdir('unit' / folder)
endforeach
subdir('table')
subdir('sim')
subdir('planted')
subdir('fuzz')
subdir('tidy')
subdir('damage')
subdir('integration')
subdir('golden')
subdir('bench')
if meson.is_cross_build()
  subdir('arm64')
endif
