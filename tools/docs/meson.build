# The generated pages of docs/reference, and for each the command that prints it.
# `ninja reference` rewrites all of them, and the test reference-NAME fails when a page is stale.
python = find_program('python3')
reference_pages = {
  'cli': [write_pages],
}

page_tool = files('page.py')
page_writers = []
foreach name, generator : reference_pages
  page_path = meson.project_source_root() / 'docs/reference' / name + '.md'
  page_writers += custom_target('reference-' + name, output: name + '.written', build_always_stale: true,
    command: [python, page_tool, 'write', page_path, generator])
  test('reference-' + name, python, args: [page_tool, 'check', page_path, generator], suite: 'unit')
endforeach
alias_target('reference', page_writers)
