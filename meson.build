project('holdfast', 'c',
  version: '0.7.0',
  license: 'Apache-2.0',
  meson_version: '>=1.0.0',
  default_options: [
    'c_std=gnu2x',        # C23, under the name that Debian 12's Meson knows
    'warning_level=3',
    'werror=true',
    'buildtype=debugoptimized',
    'b_ndebug=false',     # CHECK and assert stay on in release: see base/check.h
    'b_pie=true',
  ])

cc = meson.get_compiler('c')
# Clang is for the sanitizers, the fuzzers, the linter and the cross build.
if not cc.version().version_compare(cc.get_id() == 'clang' ? '>=22' : '>=16') or cc.get_id() not in ['gcc', 'clang']
  error('holdfast needs GCC 16, but this folder is set up with @0@ @1@. '.format(cc.get_id(), cc.version()) +
        'Set CC to GCC 16, and use a new build folder: see docs/reference/dependencies.md#gcc-16')
endif

sanitized = get_option('b_sanitize') != 'none' or get_option('fuzz')
# For large parts in which the tests spend little time. With these sanitizers, optimization doubles the time to compile them.
cold_options = get_option('b_sanitize') == 'address,undefined' ? ['optimization=0'] : []

add_project_arguments('-D_GNU_SOURCE', '-DHOLDFAST_VERSION="' + meson.project_version() + '"', language: 'c')
add_project_arguments(
  '-Wconversion', '-Wsign-conversion', '-Wshadow', '-Wstrict-prototypes', '-Wmissing-prototypes',
  '-Wcast-align', '-Wcast-qual', '-Wformat=2', '-Wimplicit-fallthrough', '-Wswitch-enum', '-Wvla',
  '-Wundef', '-Wno-missing-field-initializers',
  '-fstack-protector-strong', '-fno-strict-overflow', language: 'c')
# Records are compared and hashed as bytes, so an initializer must clear padding and the rest of a union. Clang always does.
if cc.get_id() == 'gcc'
  add_project_arguments('-fzero-init-padding-bits=all', language: 'c')
endif
# -fhardened more than doubles the instructions of an order, mostly by clearing local arrays. Each of its flags that is
# missing here costs the engine about 1 % or more.
if not sanitized and get_option('buildtype') != 'debug'
  add_project_arguments('-U_FORTIFY_SOURCE', '-D_FORTIFY_SOURCE=2', language: 'c')
endif
add_project_link_arguments('-Wl,-z,relro', '-Wl,-z,now', language: 'c')

fuzz_link_args = [] # of the targets in tests/fuzz alone
fuzz_untraced_args = [] # of code whose comparisons cannot guide libFuzzer: tests/fuzz/README.md
if get_option('fuzz')
  if cc.get_id() != 'clang'
    error('-Dfuzz=true needs Clang: CC=clang-22 meson setup build-fuzz -Dfuzz=true')
  endif
  fuzz_sanitizers = ['-fsanitize=address,undefined', '-fno-sanitize-recover=undefined']
  add_project_arguments(fuzz_sanitizers, '-fsanitize=fuzzer-no-link', language: 'c')
  add_project_link_arguments(fuzz_sanitizers, language: 'c')
  fuzz_link_args += '-fsanitize=fuzzer'
  fuzz_untraced_args += '-fno-sanitize-coverage=trace-cmp'
endif

# Every dependency of the programs is checked here, so that `meson setup` tells whether a machine can build holdfast.
# docs/reference/dependencies.md lists them, and tests/tidy/dependencies.py compares that page with this file.
if host_machine.system() != 'linux' or not cc.has_function('closefrom')
  error('holdfast needs Linux with glibc 2.34 or newer')
endif

find_program('python3', version: '>=3.10')
if get_option('tests')
  find_program('python3', version: '>=3.11')
endif
esbuild = find_program('esbuild', version: '>=0.17')
zopfli = find_program('zopfli')
protoc_c = find_program('protoc-c', required: false)
if not protoc_c.found() # Newer releases of protobuf-c are only a plug-in.
  find_program('protoc-gen-c')
  protoc_c = find_program('protoc')
endif

libuv = dependency('libuv', version: '>=1.44')
libnghttp2 = dependency('libnghttp2', version: '>=1.52')
liburing = dependency('liburing', version: '>=2.3')
libsodium = dependency('libsodium', version: '>=1.0.18')
libcrypto = dependency('libcrypto', version: '>=3.0')
libssl = dependency('libssl', version: '>=3.0')
libxxhash = dependency('libxxhash', version: '>=0.8')
zlib = dependency('zlib', version: '>=1.2.11')
libpq = dependency('libpq', version: '>=13')
libprotobuf_c = dependency('libprotobuf-c', version: '>=1.4')
libjansson = dependency('jansson', version: '>=2.14')
libmicrohttpd = dependency('libmicrohttpd', version: '>=0.9.71')
libcurl = dependency('libcurl', version: '>=7.85')
libnats = dependency('libnats', version: '>=3.4')
threads = dependency('threads')

# These two may be installed without a file for pkg-config, so their headers are checked as well.
liblmdb = dependency('lmdb', version: ['>=0.9', '<1.0'], required: false)
if not liblmdb.found()
  liblmdb = cc.find_library('lmdb', has_headers: 'lmdb.h')
endif
if cc.get_define('MDB_VERSION_MAJOR', prefix: '#include <lmdb.h>', dependencies: liblmdb) != '0'
  error('holdfast needs LMDB 0.9. LMDB 1.0 has another file format, and cannot read existing checkpoints.')
endif
# Only raft_step() is used, so the linker never takes the objects of libraft that need libuv and lz4.
libraft = dependency('raft', version: '==0.22.1', static: true, required: false)
if not libraft.found()
  libraft = cc.find_library('raft', static: true, has_headers: 'raft.h')
endif
if not cc.compiles('#include <raft.h>\n_Static_assert(RAFT_VERSION_NUMBER == 2201 && sizeof(struct raft) == 992, "");',
                   dependencies: libraft, name: 'libraft 0.22.1')
  error('holdfast needs exactly libraft 0.22.1, for a 64-bit processor and with its default options: see raft/README.md')
endif

# Debian 12 has only the C sources of llhttp, which gateway/meson.build then compiles.
libllhttp = dependency('libllhttp', version: '>=8.1', required: not import('fs').exists('/usr/share/llhttp/llhttp.c'))
llhttp_inc = declare_dependency(compile_args: ['-isystem', '/usr/share/include/llhttp'])
if not libllhttp.found() and not cc.compiles(
    '#include <llhttp.h>\n_Static_assert(LLHTTP_VERSION_MAJOR * 100 + LLHTTP_VERSION_MINOR >= 801, "");',
    dependencies: llhttp_inc, name: 'llhttp 8.1')
  error('holdfast needs llhttp 8.1 or newer')
endif

# Our headers include those of these libraries, so a file may need their folders without linking to them.
foreach used : [libuv, libnghttp2, liburing, libsodium, libssl, libcrypto, libxxhash, zlib, libprotobuf_c, libjansson, liblmdb, libraft]
  add_project_dependencies(used.partial_dependency(compile_args: true, includes: true), language: 'c')
endforeach

if cc.has_function('nghttp2_option_set_stream_reset_rate_limit', dependencies: libnghttp2) # 1.57, or backported
  libnghttp2 = declare_dependency(dependencies: libnghttp2, compile_args: '-DHAVE_NGHTTP2_RESET_LIMIT')
endif
if cc.has_function('nghttp2_option_set_max_continuations', dependencies: libnghttp2) # 1.61, or backported
  libnghttp2 = declare_dependency(dependencies: libnghttp2, compile_args: '-DHAVE_NGHTTP2_CONTINUATION_LIMIT')
endif

root_inc = include_directories('.')

subdir('base')
subdir('proto')
subdir('net')
subdir('engine')
subdir('raft')
subdir('storage')
subdir('server')
subdir('gateway')
subdir('relay')
subdir('tools')
subdir('tests/faults')
# Meson before 1.7 builds the programs of all tests before it installs, whatever their build_by_default says.
if get_option('tests')
  subdir('tests')
endif
subdir('packaging')

# A node fills its indexes with memory when it starts, and reads whole files of its log. Small ones do for tests, and save
# half a second of processor time for each start.
small_nodes = ['HOLDFAST_USERS_MAX=500000', 'HOLDFAST_ELIGIBILITIES_MAX=1000000', 'HOLDFAST_ORDERS_MAX=500000',
  'HOLDFAST_IDEMPOTENCY_MAX=1000000', 'HOLDFAST_SEGMENT_SIZE=8MiB',
  'SUDO_USER=']  # the audit log names the same persons when the tests run behind sudo
# A machine may stand still for seconds, or be busy with something else: a time limit is there for what hangs.
add_test_setup('normal', is_default: true, env: small_nodes, timeout_multiplier: 4)
add_test_setup('asan', env: small_nodes + [
  'ASAN_OPTIONS=detect_leaks=1:abort_on_error=1:strict_string_checks=1',
  'UBSAN_OPTIONS=print_stacktrace=1:halt_on_error=1'], timeout_multiplier: 8)
add_test_setup('tsan', env: small_nodes + ['TSAN_OPTIONS=halt_on_error=1:second_deadlock_stack=1:suppressions=' +
  meson.project_source_root() / 'tests/tsan.supp'], timeout_multiplier: 10)
add_test_setup('valgrind',
  exe_wrapper: ['valgrind', '--quiet', '--leak-check=full', '--error-exitcode=99'], timeout_multiplier: 20)
