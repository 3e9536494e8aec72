cmocka = dependency('cmocka', version: '>=1.1.5')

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
subdir('first_format')
subdir('integration')
subdir('golden')
subdir('bench')
if meson.is_cross_build()
  subdir('arm64')
endif
