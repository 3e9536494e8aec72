# Finding orders, SKUs and stock changes.
test('shelf-finding', find_program('python3'), args: [files('finding.py'), meson.project_build_root()],
  depends: [holdfastd, holdfast_gateway, holdfastctl, faultclock], suite: 'main', timeout: 300)
test('shelf-archived', find_program('python3'), args: [files('archived.py'), meson.project_build_root()],
  depends: [holdfastd, holdfast_gateway, holdfastctl], suite: 'cluster', timeout: 300)
