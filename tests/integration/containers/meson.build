# They run the images that tests/support/container/images.py has built, not this build's programs. Python is Debian's, which has yaml.
foreach name : ['compose', 'kubernetes']
  test(name + '-page', system_python, args: [files(name + '_page.py'), meson.project_build_root()],
    suite: 'containers', timeout: 900)
endforeach
test('compose-checkout', system_python, args: [files('checkout_profile.py'), meson.project_build_root()],
  suite: 'containers', timeout: 900)
