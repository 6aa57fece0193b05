"""Programs in the shapes of public code for Django. They run in one process, whose views have ATOMIC_REQUESTS."""

import re
from pathlib import Path

import pytest
from django_programs import SETUP, lines
from servers import python

CORPUS = Path(__file__).with_name("corpus_of_django.py").read_text()
OPTIONS = "database['ATOMIC_REQUESTS'] = True; options.update(ROOT_URLCONF='__main__', ALLOWED_HOSTS=['testserver'], SECRET_KEY='a')"


@pytest.fixture(scope="module")
def results(server):
    with python(CORPUS, str(server.port), "corpus", first=SETUP % OPTIONS) as process:
        try:
            return dict(line.split(" ", 1) for line in lines(process))
        finally:
            process.kill()


@pytest.mark.parametrize("program", re.findall(r"^@program\ndef (\w+)", CORPUS, re.MULTILINE))
def test_E2_a_program(results, program):
    assert results[program] == "None"
