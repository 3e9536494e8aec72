# What earlier versions wrote: README.md. All read every format* directory there is.
golden_directories = ['format1-4bd068a', 'format1-6223a82', 'format2-6223a82', 'format3-911ef5e6', 'format4-a582f06b',
                      'format5-e9a868d0', 'format5-3e526ac3', 'format6-28f4e0b6', 'format6-230a38fc', 'format7-434f8ce4',
                      'format7-27251c4d', 'format8-f3fe8cb5', 'format8-23f6113c', 'format9-4da9308e']
golden_paths = []
decisions = executable('decisions', 'decisions.c', dependencies: [engine_dep])
foreach name : golden_directories
  golden_paths += meson.current_source_dir() / name
  unpacked = custom_target('decisions-' + name, input: name / 'decisions.xz', output: 'decisions-' + name,
    build_by_default: true, # Meson 1.7 no longer builds a test's arguments with the default target.
    command: [find_program('python3'), '-c',
      'import lzma, sys; open(sys.argv[2], "wb").write(lzma.open(sys.argv[1]).read())', '@INPUT@', '@OUTPUT@'])
  test('golden-decisions-' + name, decisions, args: unpacked, suite: 'unit')
endforeach
golden_paths += meson.current_source_dir() / 'format9-28541482' # Its decisions are those of 4da9308e.
# What record-decisions records; by itself it asks for the invariants only.
lives = executable('lives', 'lives.c', 'life.c', 'sales.c', 'stories_format_2.c', 'stories_format_3.c',
  'stories_format_4.c', 'stories_format_5.c',
  dependencies: [engine_dep, engine_test_dep])
data_formats = ['1', '2', '3', '4', '5', '6', '7', '8', '9']
foreach format : data_formats
  test('golden-lives-' + format, lives, args: format, suite: 'unit')
endforeach
test('golden-stories-6', scenario, args: files('stories_format_6.scenario'), suite: 'table')
test('golden-stories-7', scenario, args: files('stories_format_7.scenario'), suite: 'table')
test('golden-stories-8', scenario, args: files('stories_format_8.scenario'), suite: 'table')
test('golden-stories-9', scenario, args: files('stories_format_9.scenario'), suite: 'table')
test('golden-before-7', scenario, args: files('before_format_7.scenario'), suite: 'table')
test('golden-before-8', scenario, args: files('before_format_8.scenario'), suite: 'table')
test('golden-after-raise', scenario, args: files('after_raise.scenario'), suite: 'table')
test('golden-frames', executable('golden_frames', 'frames.c', dependencies: [raft_dep, proto, libraft]),
  args: golden_paths, suite: 'unit')
raised_sample = meson.current_source_dir() / 'format8-23f6113c'
foreach name, part : {'golden-data': ['upgrade', golden_paths], 'golden-data-sample': ['main', raised_sample]}
  test(name, find_program('python3'), args: [files('check.py'), meson.project_build_root(), part[1]],
    suite: part[0], priority: 1, timeout: 180, depends: [holdfastd, holdfast_gateway, holdfastctl, faultclock])
endforeach
test('golden-database', find_program('python3'), args: [files('database.py'), meson.project_build_root(), golden_paths],
  suite: 'upgrade', timeout: 180, depends: [holdfastd, holdfast_gateway, holdfastctl, faultclock])
# Backups, holds and lists of losses. The suite upgrade has the first release and those with the most kinds of recording.
foreach name, suite : {'format1-4bd068a': 'upgrade', 'format1-6223a82': 'release', 'format4-feda2b08': 'release',
    'format5-3e526ac3': 'release', 'format6-230a38fc': 'release', 'format7-ebd44226': 'upgrade',
    'format8-23f6113c': 'upgrade', 'format9-28541482': 'upgrade'}
  test('golden-recovery-' + name, find_program('python3'), args: [files('recovery/check.py'), meson.project_build_root(), name],
    suite: suite, timeout: 180, depends: [holdfastd, holdfast_gateway, holdfastctl, faultclock])
endforeach
# One script of HTTP requests, and the responses of release 0.7.0.
test('golden-programs', find_program('python3'),
  args: [files('programs.py'), meson.project_build_root(), files('format9-28541482/programs.json')],
  suite: 'main', priority: 1, timeout: 180, depends: [holdfastd, holdfast_gateway, holdfastctl])
# What holdfastctl of each release in cli_script.py printed for programs.
test('golden-cli', find_program('python3'), args: [files('cli.py'), meson.project_build_root()],
  suite: 'upgrade', priority: 2, timeout: 300, depends: [holdfastd, holdfast_gateway, holdfast_relay, holdfastctl])
test('golden-columns', find_program('python3'), args: files('columns.py'), suite: 'tidy')
