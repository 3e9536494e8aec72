# Real TLS clients, each in a network namespace from which nothing else can be reached. Python is Debian's, which has selenium.
foreach name, programs : {
  'real_clients': ['curl', 'node', 'openssl', 'chromium', 'chromedriver', 'certutil', 'nghttp', 'h2load', 'firefox-esr'],
  'buyer_connections': ['chromium', 'chromedriver', 'certutil'],
  'scan': ['testssl'],
  'renewal': ['certbot', 'pebble', 'curl', 'systemd-sysusers'],
}
  test('https-' + name.replace('_', '-'), needs, args: [programs, '--', system_python.full_path(), files(name + '.py'), meson.project_build_root()],
    suite: 'https', timeout: 600, depends: [holdfast_gateway, holdfastd, holdfastctl])
endforeach

test('https-proxies', needs,
  args: [['haproxy', 'caddy', 'nginx'], '--', system_python.full_path(), files('proxies.py'), meson.project_build_root()],
  suite: 'https', timeout: 600, depends: [holdfast_gateway, holdfastd, holdfastctl])

if not sanitized
  test('https-setup-certbot', needs,
    args: [['certbot', 'pebble'], '--', system_python.full_path(), files('setup_certbot.py'), meson.project_build_root()],
    depends: [holdfastd, holdfast_gateway, holdfast_relay, holdfastctl, holdfast_bench, faultio, faultclock],
    suite: 'https', timeout: 1200)
endif
