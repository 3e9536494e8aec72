# The same for format 7, that of release 0.5.0.
format_7 = executable('holdfastd', files('../../../server/main.c', '../../../server/group/beginning.c'),
  c_args: '-DBEGINNING_FORMAT=7u', dependencies: [server_dep])
