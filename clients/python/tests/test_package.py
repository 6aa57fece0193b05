"""The installed package."""

import shutil
import subprocess
import sys
from xml.etree import ElementTree

import claviger
import pytest
from servers import LIMIT, PACKAGE, ROOT, environment, recipe


def test_the_version_and_the_licence_are_those_of_the_project():
    assert claviger.__version__ == ElementTree.parse(ROOT / "pom.xml").findtext("{*}parent/{*}version")
    assert (PACKAGE / "LICENSE").read_text() == (ROOT / "LICENSE").read_text()


@pytest.mark.parametrize("source", ["wheel", "git"])
def test_pip_installs_it_outside_the_checkout(source, server, tmp_path):
    def run(*arguments):
        return subprocess.check_output(arguments, cwd=tmp_path, env=environment(), text=True, timeout=LIMIT)

    pip, offline = [sys.executable, "-m", "pip", "--disable-pip-version-check"], ["--no-index", "--no-build-isolation"]
    if source == "wheel":
        run(*pip, "wheel", *offline, PACKAGE)
        (requirement,) = tmp_path.glob("*.whl")
    else:
        # A repository of its own has the changes that are not committed yet.
        shutil.copytree(PACKAGE, tmp_path / "repository/clients/python")
        git = ["git", "-C", "repository", "-c", "user.name=test", "-c", "user.email=test@example.com"]
        for step in (["init", "-q"], ["add", "."], ["commit", "-q", "--no-gpg-sign", "-m", "Add the package"]):
            run(*git, *step)
        requirement = f"git+{(tmp_path / 'repository').as_uri()}#subdirectory=clients/python"
    run(*pip, "install", *offline, "--target", "site", requirement)
    assert (tmp_path / "site/claviger/py.typed").exists()
    (tmp_path / "test_locks.py").write_text(recipe("test_locks.py"))
    tested = "import sys; sys.path.append('site'); import pytest; sys.exit(pytest.main(['-q', 'test_locks.py']))"
    assert source == "git" or "2 passed" in run(sys.executable, "-c", tested)
    code = f"import claviger\nwith claviger.connect({server.url!r}).lock('invoices/42') as lease: print(lease.token)"
    # Without site-packages, only the standard library is there.
    assert int(run(sys.executable, "-I", "-S", "-c", "import sys; sys.path.append('site')\n" + code)) > 0
