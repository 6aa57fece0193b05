"""manage.py claviger run, once ls and receipts trim"""

import subprocess
import sys

import pytest
from django_programs import lines
from servers import LIMIT, PACKAGE, environment

COMMAND = """
from django.core.management import BaseCommand

class Command(BaseCommand):
    def add_arguments(self, parser):
        parser.add_argument("--code", default="")
        parser.add_argument("words", nargs="*")

    def handle(self, *_, code, words, **__):
        print("sent", *words, flush=True)
        exec("import claviger, multiprocessing, os, signal, sys, threading, time\\n" + code, {})
"""
PARSES_ITSELF = """
from django.core.management import BaseCommand

class Command(BaseCommand):
    def run_from_argv(self, argv):
        print(*argv[1:])
"""
SLEEPS = "--code", "time.sleep(600)"


@pytest.fixture
def manage(server, tmp_path):
    """Starts `manage.py claviger` in a project with the command send_alerts, whose zone is not that of the host."""
    (tmp_path / "shop/management/commands").mkdir(parents=True)
    (tmp_path / "shop/management/commands/send_alerts.py").write_text(COMMAND)
    (tmp_path / "shop/management/commands/for_tenant.py").write_text(PARSES_ITSELF)
    database = {"ENGINE": "django.db.backends.postgresql", "HOST": "127.0.0.1", "USER": "test", "NAME": "postgres", "PORT": server.port}
    settings = f"DATABASES = {{'default': {database}}}\nINSTALLED_APPS = ['claviger.django', 'shop']\nTIME_ZONE = 'Pacific/Chatham'"
    (tmp_path / "settings.py").write_text(settings)
    variables, started = environment(PYTHONPATH=f"{PACKAGE / 'src'}:{tmp_path}", DJANGO_SETTINGS_MODULE="settings"), []

    def start(*words, shell=(), **more):
        pipes = {"stdout": subprocess.PIPE, "stderr": subprocess.PIPE}
        command = [*shell, sys.executable, "-m", "django", "claviger", *words]
        started.append(subprocess.Popen(command, env=variables | more, cwd=tmp_path, text=True, **pipes))
        return started[-1]

    yield start
    for process in started:
        with process:
            process.kill()


def end(process):
    output, _ = process.communicate(timeout=LIMIT)
    return process.returncode, output


def test_O1_two_hosts_and_the_command_line_run_a_command_once(manage, server, name):
    yearly = "0 3 1 1 *"
    hosts = [manage("run", "--once-per", yearly, name, "--", "send_alerts") for _ in range(2)]
    assert sorted(map(end, hosts)) == [(0, ""), (0, "sent\n")]
    other = server.command("run", "--once-per", yearly, name, "--", "echo", "again")
    assert (other.returncode, other.stdout) == (0, "")
    assert end(manage("run", "--once-per", yearly, "--zone", "Asia/Kolkata", name + "/india", "--", "send_alerts")) == (0, "sent\n")
    _, own, india = (line.split() for line in end(manage("once", "ls", name))[1].splitlines())
    assert own[0] == name and own[2:4] == ["succeeded", "1"] and india[1].endswith("-12-31T21:30Z")


def test_O19_a_line_that_a_stand_by_would_feed_with_nothing_is_refused(manage, name, tmp_path):
    (tmp_path / "backup").write_text("rows")
    line = manage("run", "--once", "v1", name, "--", "send_alerts", shell=("bash", "-c", '"$@" | gzip >new && mv new backup', "-"))
    assert "would pass empty data" in line.communicate(timeout=LIMIT)[1] and line.returncode != 0
    assert (tmp_path / "backup").read_text() == "rows"


def test_O19_a_line_with_a_log_runs(manage, name, tmp_path):
    assert end(manage("run", "--once", "v1", name, "--", "send_alerts", shell=("bash", "-c", '"$@" | tee -a log; exit', "-")))[0] == 0
    assert (tmp_path / "log").read_text().startswith("sent\n")


@pytest.mark.parametrize(("kind", "key"), [("cronie", "-12-31T21:30Z"), ("debian", "-12-31T23:00Z")])
def test_O51_a_schedule_has_the_zone_that_its_cron_obeys(manage, name, kind, key):
    variables = {"CLAVIGER_CRON": kind, "CRON_TZ": "Asia/Kolkata", "CLAVIGER_CRON_TZ": "Asia/Dubai"}
    assert end(manage("run", "--once-per", "0 3 1 1 *", name, "--", "send_alerts", **variables)) == (0, "sent\n")
    assert key in end(manage("once", "ls", name))[1]


def test_the_status_is_that_of_the_command_until_no_attempt_is_left(manage, name):
    def run(key, code):
        return end(manage("run", "--once", key, "--attempts", "2", name, "--", "send_alerts", "--code", code))

    assert [run("v1", code) for code in ("sys.exit(7)", "raise claviger.LockBusyError('its own')", "")] == [(7, "sent\n"), (1, "sent\n"), (121, "")]
    assert [run("v2", "sys.exit(0)") for _ in range(2)] == [(0, "sent\n"), (0, "")]
    assert [line.split()[1:3] for line in end(manage("once", "ls", name, "--per-job", "1"))[1].splitlines()[1:]] == [["v2", "succeeded"]]


def test_a_mistake_in_the_line_uses_no_attempt(manage, client, name):
    calls = [
        manage("run", "--once", "v1", name, "--", "send_alert"),
        manage("run", "--once", "v1", name, "--", "send_alerts", "--wrong"),
        manage("run", "--once", "daily", name, "--", "send_alerts"),
        manage("run", "--once", "${VERSION}", name, "--", "send_alerts"),
        manage("run", "--once-per", "0 3", name, "--", "send_alerts"),
        manage("run", "--keep", "9d", name, "--", "send_alerts"),
    ]
    assert list(map(end, calls)) == [(127, ""), *5 * [(2, "")]]
    assert end(manage("run", "--once", "v1", "--attempts", "1", name, "--", "send_alerts")) == (0, "sent\n")


@pytest.mark.parametrize("when", [("--once", "v1"), ("--once-per", "day"), ("--once-per", "0 3 1 1 *")])
def test_O19_both_checks_report_a_refused_start_until_the_job_has_run(manage, client, server, name, when):
    refusals = [
        (("send_alert",), (), "there is no management command 'send_alert'"),
        (("send_alerts", "--password=tulip"), (), "send_alerts does not accept its arguments"),
        (("send_alerts",), ("bash", "-c", '"$@" >new; exit', "-"), "would pass empty data"),
    ]
    for words, shell, reason in refusals:
        assert end(manage("run", *when, name, "--", *words, shell=shell))[0] != 0
        (job,) = client.check_jobs(name)
        check = server.command("once", "check", name)
        assert job.state == "failed" and reason in job.details
        assert check.returncode != 0 and reason in check.stdout and "tulip" not in check.stdout
    assert end(manage("run", *when, name, "--", "send_alerts")) == (0, "sent\n")
    assert not client.check_jobs(name)[0].needs_attention


@pytest.mark.parametrize(("key", "meant"), [("daily", "day"), ("0 3 1 1 *", "0 3 1 1 *")])
def test_O19_the_check_reports_a_schedule_that_was_passed_as_a_key(manage, client, name, key, meant):
    assert end(manage("run", "--once", key, name, "--", "send_alerts")) == (2, "")
    assert "never again" in client.check_jobs(name)[0].details
    assert end(manage("run", "--once-per", meant, name, "--", "send_alerts")) == (0, "sent\n")
    assert not client.check_jobs(name)[0].needs_attention


def test_a_refusal_keeps_its_status_if_it_cannot_be_recorded(manage, name):
    assert end(manage("run", "--once-per", "day", name, "--", "send_alert", CLAVIGER_URL="bogus://x")) == (127, "")


def test_a_taken_lock_fails_or_skips(manage, client, name):
    with client.lock(name):
        assert [end(manage("run", option, name, "--", "send_alerts")) for option in ("--no-wait", "--skip")] == [(123, ""), (0, "")]


def test_S7_a_loss_a_time_limit_and_sigterm_stop_the_command(manage, client, server, name):
    revoked, late, terminated = (
        manage("run", *options, f"{name}/{number}", "--", "send_alerts", *SLEEPS)
        for number, options in enumerate([[], ["--at-most", "2s"], ["--once-per", "month"]])
    )
    assert [each.stdout.readline() for each in (revoked, late, terminated)] == 3 * ["sent\n"]
    server.revoke(f"{name}/0")
    terminated.terminate()
    assert [end(each)[0] for each in (revoked, late, terminated)] == [122, 124, 143]
    assert client.check_jobs(f"{name}/2")[0].state == "failed" and not client.lock(f"{name}/2").locked()


def test_a_command_runs_as_it_does_from_a_shell(manage, name, tmp_path):
    assert end(manage("run", name, "--", "send_alerts", "--", "a", "--code=1/0")) == (0, "sent a --code=1/0\n")
    assert end(manage("run", name, "--no-wait", "--", "for_tenant", "--", "--schema=a")) == (0, "for_tenant -- --schema=a\n")
    fails = "--code", "from django.core.management import CommandError; raise CommandError('bad', returncode=7)"
    plain, traced = (manage("run", name, "--", "send_alerts", *fails, *more) for more in ([], ["--traceback"]))
    assert (plain.communicate(timeout=LIMIT)[1], plain.returncode) == ("CommandError: bad\n", 7)
    assert "Traceback" in traced.communicate(timeout=LIMIT)[1] and traced.returncode == 1
    (tmp_path / "shop/__init__.py").write_text("from django.core import checks\nchecks.register(lambda **_: [checks.Error('bad')])")
    assert [end(manage("run", name, "--", "send_alerts", *more)) for more in ([], ["--skip-checks"])] == [(1, ""), (0, "sent\n")]


def test_call_command_keeps_the_streams_and_the_connection_of_its_caller(django):
    code = """
        import io
        with transaction.atomic():
            add()
            call_command("claviger", "run", name, "--", "check", stdout=(output := io.StringIO()))
        print(entries(), "no issues" in output.getvalue())
        """
    assert lines(django(code)) == ["1 True"]


@pytest.mark.parametrize(
    ("code", "status"),
    [
        ("try: signal.raise_signal(signal.SIGTERM)\nexcept KeyboardInterrupt: pass", 143),
        ("try: signal.raise_signal(signal.SIGTERM)\nexcept KeyboardInterrupt: sys.exit(0)", 143),
        ("signal.signal(signal.SIGTERM, lambda *_: None); signal.raise_signal(signal.SIGTERM)", 143),
        ("signal.signal(signal.SIGINT, lambda *_: None); signal.raise_signal(signal.SIGINT)", 130),
    ],
)
def test_O41_a_command_that_handles_a_signal_has_failed(manage, client, name, code, status):
    assert end(manage("run", "--once-per", "month", name, "--", "send_alerts", "--code", code))[0] == status
    assert client.check_jobs(name)[0].state == "failed"


def test_a_forked_child_ends_as_it_does_without_the_lock(manage, name):
    code = """
for _ in range(10):
    child = multiprocessing.get_context("fork").Process(target=time.sleep, args=[600])
    child.start(), child.terminate(), child.join()
    assert child.exitcode == -signal.SIGTERM
for leave in sys.exit, bool:
    if os.fork() == 0:
        leave()
        break
    assert os.wait()[1] == 0
"""
    process = manage("run", "--once", "v1", name, "--", "send_alerts", "--code", code)
    assert (*process.communicate(timeout=LIMIT), process.returncode) == ("sent\n", "", 0)


@pytest.mark.parametrize(
    "start",
    [
        "threading.Thread(target=lambda: [threading.main_thread().join(), work()]).start()",
        "import concurrent.futures; sys.pool = concurrent.futures.ThreadPoolExecutor(); sys.pool.submit(work); sys.exit(0)",
        "multiprocessing.get_context('fork').Process(target=work).start()",
    ],
)
def test_S1_the_lock_lasts_until_the_workers_of_a_command_have_ended(manage, name, start):
    code = f"from claviger.django import client\ndef work(): time.sleep(1); print(client.lock({name!r}).locked(), flush=True)\n{start}"
    assert end(manage("run", "--once", "v1", name, "--", "send_alerts", "--code", code)) == (0, "sent\nTrue\n")


@pytest.mark.parametrize(
    ("options", "code", "status"),
    [
        (["--at-most", "2s"], "while True:\n try: time.sleep(600)\n except: pass", 124),
        (["--at-most", "2s"], "thread = threading.Thread(target=time.sleep, args=[600]); thread.start(); thread.join()", 124),
        ([], "threading.Thread(target=time.sleep, args=[600]).start(); signal.raise_signal(signal.SIGTERM)", 143),
    ],
)
def test_S7_work_that_does_not_stop_ends_with_its_process(manage, name, options, code, status):
    assert end(manage("run", *options, "--grace", "0.1s", name, "--", "send_alerts", "--code", code))[0] == status


def test_S7_the_interrupt_reaches_the_main_thread_while_it_blocks(manage, name):
    # A signal for the whole process would go to the thread that accepts it.
    code = """signal.pthread_sigmask(signal.SIG_BLOCK, [signal.SIGTERM])
other = lambda: (signal.pthread_sigmask(signal.SIG_UNBLOCK, [signal.SIGTERM]), time.sleep(600))
threading.Thread(target=other, daemon=True).start()
while signal.SIGTERM not in signal.sigpending(): time.sleep(0.01)
print('main')"""
    assert end(manage("run", "--at-most", "2s", name, "--", "send_alerts", "--code", code)) == (124, "sent\nmain\n")


@pytest.mark.skipif(sys.platform != "linux", reason="needs /proc")
@pytest.mark.parametrize(("stop", "trap", "status"), [("revoke", "", 122), ("terminate", "", 143), ("terminate", "trap '' TERM; ", 143)])
def test_S7_the_programs_of_an_interrupted_command_end_before_it(manage, server, name, stop, trap, status):
    script = trap + "sh -c 'echo started; sleep 600; echo next step'; echo next step"
    code = f"import subprocess; multiprocessing.get_context('spawn').Lock(); subprocess.run({script!r}, shell=True)"
    run = manage("run", "--grace", "0.5s" if trap else "10m", name, "--", "send_alerts", "--code", code)
    assert [run.stdout.readline(), run.stdout.readline()] == ["sent\n", "started\n"]
    server.revoke(name) if stop == "revoke" else run.terminate()
    assert end(run) == (status, "")  # An orphan would keep the pipe open.


@pytest.mark.skipif(sys.platform != "linux", reason="needs /proc")
@pytest.mark.parametrize(
    "work",
    [
        "pool = multiprocessing.get_context('fork').Pool(2); print('started', flush=True); pool.map(time.sleep, [600])",
        "signal.signal(signal.SIGTERM, lambda *_: sys.exit(1)); subprocess.run('(echo started; sleep 600) | cat', shell=True)",
        "subprocess.run('(echo started; sleep 600) | cat', shell=True, env={'PATH': os.defpath})",
        "subprocess.run('trap \"\" TERM; (echo started; sleep 600) | cat', shell=True)",
    ],
)
def test_a_terminated_command_leaves_neither_a_process_nor_its_lock(manage, client, name, work):
    run = manage("run", name, "--", "send_alerts", "--code", "import subprocess; " + work)
    assert [run.stdout.readline(), run.stdout.readline()] == ["sent\n", "started\n"]
    run.terminate()
    assert "is killed" not in run.communicate(timeout=LIMIT)[1] and run.returncode != 0
    assert not client.lock(name).locked()


def test_S7_a_time_limit_interrupts_a_command_under_gevent(manage, name, tmp_path):
    (tmp_path / "sitecustomize.py").write_text("from gevent import monkey; monkey.patch_all()")
    code = "try: time.sleep(600)\nfinally: print(time.sleep.__module__)"
    assert end(manage("run", "--at-most", "2s", name, "--", "send_alerts", "--code", code)) == (124, "sent\ngevent.hub\n")


def test_the_logger_of_an_interrupted_command_gets_its_last_line(manage, name):
    run = manage("run", "--at-most", "2s", name, "--", "send_alerts", *SLEEPS, shell=("bash", "-c", 'exec "$@" 2> >(cat)', "-"))
    status, output = end(run)
    assert status == 124 and "CommandError: lost the lock" in output


def test_only_old_receipts_are_trimmed(django):
    code = """
        import datetime
        from claviger.django.models import Receipt
        from django.utils import timezone
        call_command("migrate", verbosity=0)
        Receipt.objects.bulk_create(
            Receipt(f"{days}/{number}", name, created=timezone.now() - datetime.timedelta(days)) for days in (89, 91) for number in range(600)
        )
        call_command("claviger", "receipts", "trim", "--older-than", "90d")
        print(Receipt.objects.filter(job=name).count())
        """
    assert lines(django(code)) == ["Deleted 600 receipts.", "600"]
