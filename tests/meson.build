# Debian 13's mold cannot read the linker scripts with which GCC 16 adds libgcc_s and libatomic, so neither is asked for.
mold_args = ['-fuse-ld=mold'] + (cc.get_id() == 'gcc' ? ['-static-libgcc', '-fno-link-libatomic'] : [])
if meson.is_cross_build() or not cc.has_multi_link_arguments(mold_args)
  mold_args = []
endif

# Most unit tests run for less time than it takes to optimize and link them. The libraries that they test stay optimized.
# Without optimization, gcc does not know the ranges of values, and would warn of texts that do fit.
cmocka = declare_dependency(dependencies: dependency('cmocka', version: '>=1.1.5'),
  compile_args: ['-O0', '-Wp,-U_FORTIFY_SOURCE', '-Wno-format-truncation', '-Wno-format-overflow'],
  link_args: mold_args)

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
