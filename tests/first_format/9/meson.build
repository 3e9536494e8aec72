# The same for format 9, which new clusters do not begin with until it is released.
format_9 = executable('holdfastd', files('../../../server/main.c', '../../../server/group/beginning.c'),
  c_args: '-DBEGINNING_FORMAT=9u', dependencies: [server_dep])
