# They boot the disks that tests/support/container/guest/disks.py has made.
foreach case : ['shop', 'checkout', 'demo']
  test('docker-' + case, system_python, args: [files('real_engine.py'), meson.project_build_root(), case],
    suite: 'docker', timeout: 1800)
endforeach
