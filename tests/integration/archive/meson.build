# The archive of this build, on a host that is not Debian.
if not sanitized
  test('archive-page', system_python, args: [files('archive_page.py'), meson.project_build_root()],
    depends: [holdfastd, holdfast_gateway, holdfast_relay, holdfastctl, holdfast_bench, faultio, faultclock],
    suite: 'package', timeout: 900)
endif
