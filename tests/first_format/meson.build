# A holdfastd that begins clusters in format 1, as the first release did, and does all else as the real one. So a test
# has the state that an upgrade finds. Not installed. In Python: support/first_format.py
first_format = executable('holdfastd', files('../../server/main.c', '../../server/group/beginning.c'),
  c_args: '-DBEGINNING_FORMAT=FORMAT_INITIAL', dependencies: [server_dep])
subdir('5')
subdir('7')
subdir('8')
