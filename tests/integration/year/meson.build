# A few weeks of the year. ../../README.md has the whole runs.
year_programs = [holdfastctl, holdfastd, holdfast_gateway, holdfast_relay, faultclock]
year_sample = [files('year.py'), meson.project_build_root(), '--weeks', '4', '--buyers', '120']
test('year', find_program('python3'), args: year_sample, depends: year_programs, suite: 'release', priority: 1, timeout: 300)
test('bench-year', find_program('python3'), args: [year_sample, '--no-restarts'],
  depends: year_programs, suite: 'bench', timeout: 300)
test('year-comparison', find_program('python3'), args: [files('test_comparison.py')], suite: 'tidy')
test('shop-year', find_program('python3'),
  args: [files('shop_year.py'), meson.project_build_root(), '--days', '28', '--skus', '2000'],
  depends: [holdfastctl, holdfastd, holdfast_gateway], suite: 'release', priority: 1, timeout: 300)
