"""check_libc_symbols.py PROGRAM LIBRARY...: Sedge redefines no function of the C library.

A program's own definition would replace the function for libzmq and every other shared library, too. A sanitizer's
runtime does that on purpose, so in a sanitized build the check looks only at Sedge's static libraries.
"""

import re
import subprocess
import sys


def output_of(*command):
    return subprocess.run(command, check=True, capture_output=True, text=True).stdout


def defined_functions(*arguments):
    listing = output_of("nm", "--defined-only", "--extern-only", *arguments)
    return set(re.findall(r"^\w+ [TWi] (\w+)", listing, re.MULTILINE))


def main():
    program, *libraries = sys.argv[1:]
    libc = defined_functions("--dynamic", re.search(r"libc\.so\S* => (\S+)", output_of("ldd", program))[1])
    assert {"recv", "epoll_wait", "epoll_ctl", "getpid"} <= libc, "the C library's symbols were not found"
    linked = defined_functions(program)
    is_sanitized = any(name.startswith("__interceptor_") for name in linked)
    ours = defined_functions(*libraries) | (set() if is_sanitized else linked)
    redefined = sorted(ours & libc)
    for name in redefined:
        print(f"{program} redefines {name} of the C library")
    print(f"{len(ours)} functions checked, {len(redefined)} complaints")
    sys.exit(1 if redefined else 0)


main()
