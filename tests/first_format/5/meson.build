# The same for format 5, whose rules differ from those of format 6 in many places.
format_5 = executable('holdfastd', files('../../../server/main.c', '../../../server/group/beginning.c'),
  c_args: '-DBEGINNING_FORMAT=5u', dependencies: [server_dep])
