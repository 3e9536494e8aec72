# Web pages of other origins, in a real browser. Python is Debian's, which has selenium.
in_browser = ['chromium', 'chromedriver', 'python3-selenium', '--', system_python.full_path()]
test('gateway_browser', needs,
  args: [in_browser, files('gateway_browser.py'), holdfast_gateway, holdfastd],
  suite: 'browser', timeout: 300, depends: [holdfast_gateway, holdfastd])
# Buyers at the sale page. One test: /usr/bin/python3 tests/integration/browser/sale_page.py build test_answer_is_lost
foreach name : ['page', 'looks', 'brand', 'phone', 'return', 'orders', 'cache', 'requests']
  test('sale-' + name, needs, args: [in_browser, files('sale_' + name + '.py'), meson.project_build_root()],
    suite: 'browser', timeout: 600, depends: [holdfast_gateway, holdfastd, holdfastctl])
endforeach
main_cases = ['what_matters_first', 'no_leader', 'orders']
test('dashboard', needs, args: [in_browser, files('dashboard.py'), main_cases], suite: 'main', priority: 1, timeout: 300)
test('dashboard-cases', needs, args: [in_browser, files('dashboard.py'), '--except', main_cases],
  suite: 'release', priority: 1, timeout: 300)
test('dashboard-orders', needs, args: [in_browser, files('dashboard_orders.py'), meson.project_build_root()],
  suite: 'browser', timeout: 300, depends: [holdfastd, holdfast_gateway, holdfastctl])
test('dashboard-checkout', needs, args: [in_browser, files('dashboard_checkout.py'), meson.project_build_root()],
  suite: 'browser', timeout: 300, depends: [holdfast_gateway, holdfastd, holdfast_relay, holdfastctl])
test('dashboard-stock', needs, args: [in_browser, files('dashboard_stock.py'), meson.project_build_root()],
  suite: 'browser', timeout: 300, depends: [holdfast_gateway, holdfastd, holdfastctl])
test('dashboard-sizes', needs, args: [in_browser, files('dashboard_sizes.py')], suite: 'browser',
  timeout: 300)
test('manual-site', needs, args: [in_browser, files('manual_site.py')], suite: 'browser', timeout: 300)
test('shop', needs, args: [in_browser, files('shop.py'), meson.project_build_root()],
  suite: 'main', priority: 1, timeout: 300, depends: [holdfast_gateway, holdfastd, holdfast_relay, holdfastctl])
