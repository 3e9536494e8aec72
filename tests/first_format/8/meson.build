# The same for format 8, that of release 0.6.0.
format_8 = executable('holdfastd', files('../../../server/main.c', '../../../server/group/beginning.c'),
  c_args: '-DBEGINNING_FORMAT=8u', dependencies: [server_dep])
