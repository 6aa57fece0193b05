"""The cases of clients/shell-lines.txt, with the check of `manage.py claviger run`."""

import os
import subprocess
import sys

import pytest
from servers import LIMIT, PACKAGE, environment

CASES = [line.split(" ", 2) for line in (PACKAGE.parent / "shell-lines.txt").read_text().splitlines() if line[:1].isdigit()]
FILES = {
    "job.py": "import sys\nfrom claviger.django import _data_output\nsys.exit(2) if _data_output.stop_readers_of_data() else open('ran', 'w').close()",
    "logger": "#!/bin/sh\ncat >log\n",
    "mail": "#!/bin/sh\ncat >log\n",
    "ts": "#!/usr/bin/env perl\nprint <STDIN>\n",
    "systemd-cat": "#!/usr/bin/perl\nsocketpair OUT, IN, 1, 1, 0; open STDOUT, '>&OUT'; exec 'cat'\n",
    "cron": "#!/usr/bin/perl\nexit(system('dash', @ARGV) >> 8)\n",
    "cron-bash": "#!/usr/bin/perl\n$0 = 'cron'; exit(system('bash', @ARGV) >> 8)\n",
}


@pytest.mark.skipif(sys.platform != "linux", reason="needs Linux")
@pytest.mark.parametrize(("status", "shell", "line"), CASES)
def test_O19_a_line_is_refused_if_a_stand_by_would_feed_it_with_nothing(tmp_path, status, shell, line):
    for name, text in FILES.items():
        (tmp_path / name).write_text(text)
        (tmp_path / name).chmod(0o700)
    variables = environment(PYTHONPATH=str(PACKAGE / "src"), PATH=f"{tmp_path}:{os.environ['PATH']}")
    command = ["dash", "-c", 'exec "$@" >cron.out 2>&1', "-", shell, "-c", line.replace("JOB", f"{sys.executable} job.py claviger run")]
    ended = subprocess.run(command, env=variables, cwd=tmp_path, timeout=LIMIT, check=False)
    assert ended.returncode == int(status), (tmp_path / "cron.out").read_text()
    assert (tmp_path / "ran").exists() == (status == "0")
    assert not (tmp_path / "uploaded").exists()
