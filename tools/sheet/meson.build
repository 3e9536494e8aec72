# Reads tables as spreadsheets save them. It knows nothing about stock.
sheet_lib = static_library('sheet', 'sheet.c', 'sheet_date.c', 'sheet_garbled.c', 'sheet_number.c',
  include_directories: root_inc, dependencies: [base])
sheet_dep = declare_dependency(link_with: sheet_lib, dependencies: [base])
