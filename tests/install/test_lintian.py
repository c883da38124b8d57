"""Debian's own checks of the packages."""

from debian_root import run


def test_lintian_finds_no_fault(lintian, packages):
    status, report = lintian()
    assert status == 0, report
    # _FORTIFY_SOURCE works only in an optimized build.
    is_optimized = "sedge-targets-debug.cmake" not in run(
        "dpkg-deb", "--contents", *packages.glob("libsedge-dev_*.deb")
    )
    unhardened = [line for line in report.splitlines() if "hardening-" in line]
    assert [line for line in unhardened if is_optimized or "fortify" not in line] == []
