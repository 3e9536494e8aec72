site_name: holdfast manual
docs_dir: ../../docs
site_dir: ../../build-manual
strict: true
# A browser that reads from the disk does not open a folder's index.html.
use_directory_urls: false
theme:
  name: null
  custom_dir: theme
  static_templates: [search.html]
plugins: []
hooks: [site_pages.py, site_search.py]
markdown_extensions:
  - toc:
      permalink: "#"
