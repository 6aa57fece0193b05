"""Tests that CI fails when it should, and that it lists what it skips."""
import re
import subprocess
import tempfile
import unittest
from pathlib import Path

import maven_skips

HERE = Path(__file__).resolve().parent


def ci(steps, root=HERE.parent):
    ran = subprocess.run(["bash", "-uc", f". .ci/steps.sh; {steps}; finish"], cwd=root, capture_output=True, text=True, timeout=120)
    return ran.returncode, ran.stdout + ran.stderr


class StepsTest(unittest.TestCase):
    def assert_fails(self, steps, message):
        status, output = ci(f"{steps}; step later 60 true")
        self.assertEqual(1, status)
        self.assertIn(message, output)
        self.assertNotIn("later", output)
        self.assertNotIn("CI OK", output)
        return output

    def test_a_step_that_fails_runs_once_and_fails_ci(self):
        output = self.assert_fails("step one 60 sh -c 'echo ran; exit 3'", "CI FAILED at 'one': it ended with status 3")
        self.assertEqual(1, output.splitlines().count("ran"))

    def test_a_timeout_fails_ci(self):
        self.assert_fails("step slow 1 sleep 100", "CI FAILED at 'slow': it did not end within its budget of 1 s")

    def test_a_timeout_fails_ci_even_if_the_command_then_ends_with_0(self):
        self.assert_fails("""step slow 1 sh -c 'trap "exit 0" TERM; sleep 100 & wait'""", "budget of 1 s")

    def test_a_step_beside_others_fails_ci_too(self):
        self.assert_fails("start 'a b' 60 false; step one 60 sleep 0.3; await 'a b'", "CI FAILED at 'a b': it ended with status 1")
        status, output = ci("start forgotten 1 sleep 100")
        self.assertEqual(1, status)
        self.assertIn("budget of 1 s", output)

    def test_a_step_cannot_hide_another_one_of_the_same_name(self):
        self.assert_fails("start a 60 false; start a 60 true", "two steps have the name 'a'")

    def test_a_run_resumes_at_a_step_and_lists_those_that_it_left_out(self):
        status, output = ci("resume_from='b c'; step a 60 false; step 'b c d' 60 echo second; step e 60 echo third")
        self.assertEqual(status, 0, output)
        self.assertRegex(output, r"(?s)\nsecond\n.*\nthird\n.*=== skipped\na: the run resumes after this step\n")

    def test_an_unknown_step_to_resume_at_fails_ci(self):
        status, output = ci("resume_from=x; step a 60 true; step b 60 true")
        self.assertEqual(status, 1)
        self.assertIn("no step begins with 'x'. The steps are:\na\nb\n", output)

    def test_a_suite_may_lack_only_go_and_the_original_server(self):
        self.assert_fails("suite one 60 echo 'skip: a: there is no npm'", "CI FAILED at 'one': it cannot install or build")
        status, output = ci("step a 60 echo 'skip: a: root'; suite b 60 echo 'skip: b: there is no go';"
                            "suite c 60 echo 'skip: c: there is no ldlm-server of the original'")
        self.assertEqual(0, status, output)
        self.assertEqual(0, ci("resume_from=b; suite a 60 false; suite b 60 true")[0])

    def test_the_last_lines_give_times_and_skips(self):
        status, output = ci("step one 60 echo 'skip: a: no tool'; step two 70 printf 'skip: a: no tool\\nskip: b: root\\n'")
        self.assertEqual(0, status)
        self.assertRegex(output, r"s of +60  one\n.* s of +70  two\n=== skipped\na: no tool\nb: root\nCI OK in \d+ min \d+ s, with 2 lines of skips\n$")


class LanesTest(unittest.TestCase):
    STEPS = "lane a && step one 60 echo first; lane b && step two 60 echo second"

    def test_all_lanes_run_unless_one_is_chosen(self):
        for argument, expected in (("", ["first", "second"]), ("a", ["first"]), ("b", ["second"])):
            status, output = ci(f"lanes=(a b); choose_lane {argument}; {self.STEPS}")
            self.assertEqual((0, expected), (status, re.findall(r"(?m)^(?:first|second)$", output)), output)

    def test_an_unknown_lane_is_refused_with_the_list_of_lanes(self):
        for arguments in ("c", "''", "a b", "'a b'", "'*'"):
            status, output = ci(f"lanes=(a b); choose_lane {arguments}; {self.STEPS}")
            self.assertEqual(2, status, arguments)
            self.assertIn("LANE is one of: a b\n", output)

    def test_a_step_of_an_unlisted_lane_fails_ci(self):
        status, output = ci(f"lanes=(a); choose_lane; {self.STEPS}")
        self.assertEqual(1, status)
        self.assertIn("there is no lane 'b'", output)

    def test_github_runs_each_lane_and_contributors_find_it(self):
        usage = subprocess.run([HERE / "run", "--help"], capture_output=True, text=True, timeout=120).stderr
        lanes = usage.partition("one of: ")[2].split()
        self.assertIn(f"lane: [{', '.join(lanes)}]", (HERE.parent / ".github/workflows/test.yml").read_text())
        for lane in lanes:
            self.assertIn(f"\n| `{lane}` |", (HERE.parent / "CONTRIBUTING.md").read_text())


class BenchmarksTest(unittest.TestCase):
    def test_the_release_runs_each_benchmark(self):
        programs = {file.name for file in (HERE.parent / "lab/bench").iterdir() if file.is_file() and not file.suffix}
        self.assertEqual(programs - {"scale-postgresql"}, set(re.findall(r"(?m)^bench (\S+)", (HERE / "release").read_text())))


class CheckoutTest(unittest.TestCase):
    def setUp(self):
        self.root = Path(self.enterContext(tempfile.TemporaryDirectory()))
        (self.root / ".ci").symlink_to(HERE)

    def write(self, name, text):
        file = self.root / name
        file.parent.mkdir(parents=True)
        file.write_text(text)
        return file

    def test_a_step_finds_the_installed_programs(self):
        self.write("target/tools/bin/unpacked", "#!/bin/sh\necho it ran\n").chmod(0o755)
        self.assertIn("\nit ran\n", ci("step one 60 unpacked", self.root)[1])

    def test_the_last_lines_give_the_skips_of_maven(self):
        self.write("a/target/surefire-reports/TEST-a.xml", '<testcase classname="ATest"><skipped message="no mysql"/></testcase>')
        self.assertIn("=== skipped\nATest: no mysql\n", ci("list_skipped_tests", self.root)[1])

    def test_only_a_run_that_resumes_later_may_lack_the_reports_of_maven(self):
        steps = "step a 60 true; list_skipped_tests; step b 60 true"
        self.assertEqual(1, ci(steps, self.root)[0])
        self.assertEqual(0, ci(f"resume_from=b; {steps}", self.root)[0])


class MavenSkipsTest(unittest.TestCase):
    def test_disabled_tests_and_failed_assumptions_are_listed(self):
        with tempfile.TemporaryDirectory() as root:
            self.assertRaises(SystemExit, list, maven_skips.skips(Path(root)))
            reports = Path(root, "examples/shop/target/surefire-reports")
            reports.mkdir(parents=True)
            (reports / "TEST-a.xml").write_text("""<testsuite>
                <testcase classname="p.ATest" name="passes"/>
                <testcase classname="p.ATest" name="disabled"><skipped message="no MYSQL_BIN"/></testcase>
                <testcase classname="p.CTest" name="a"><skipped message="this backend has no SEMAPHORES"/></testcase>
                <testcase classname="p.CTest" name="b"><skipped message="this backend cannot revoke"/></testcase>
                <testcase classname="p.BTest" name=""><skipped>org.opentest4j.TestAbortedException: Assumption failed: no mysql
                    at p.BTest.start</skipped></testcase></testsuite>""")
            self.assertEqual(["ATest.disabled: no MYSQL_BIN", "BTest: no mysql",
                              "CTest: 2 tests of the contract do not apply to this backend"], list(maven_skips.skips(Path(root))))
