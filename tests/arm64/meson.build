# Only the cross build has these tests. They compare it with the native build of tools/test.
native_build = meson.project_source_root() / 'build-test'
foreach part : ['digests', 'crc', 'data_from_arm64', 'data_to_arm64', 'mixed_cluster']
  test('arm64-' + part.replace('_', '-'), find_program('python3'),
    args: [files('compare.py'), native_build, meson.project_build_root(), 'Compare.test_' + part],
    suite: 'arm64', timeout: 300)
endforeach
