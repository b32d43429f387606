# SPDX-License-Identifier: Apache-2.0
"""Tests dev/check and test-report in a temporary repository."""

import json
import os
import shutil
import signal
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

DEV = Path(__file__).resolve().parents[1]

# dev/check gets no CPU between the start of the job with the pipe and the return of Popen.
STARVED_CHECK = """
import os, runpy, subprocess, time
class Starved(subprocess.Popen):
    def __init__(self, command, **options):
        super().__init__(command, **options)
        if "setsid" in str(command):
            time.sleep(100)
subprocess.Popen = Starved
runpy.run_path(os.path.join(os.path.dirname(os.path.abspath(__file__)), "checkout/dev/check"), run_name="__main__")
"""


class CheckTest(unittest.TestCase):
    def setUp(self) -> None:
        self.outside = Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.home = self.outside / "checkout"
        self.write("dev/checks/results.tsv", "header\n")
        self.write("pom.xml", "<version>0.5.0-SNAPSHOT</version>")
        self.write(".gitignore", ".varve\n")
        for name in ("check", "checks/tools.sh", "checks/test-report"):
            shutil.copy(DEV / name, self.home / "dev" / name)
        self.git("init", "-q")

    def write(self, name: str, text: str) -> None:
        (self.home / name).parent.mkdir(parents=True, exist_ok=True)
        (self.home / name).write_text(text)

    def git(self, *arguments: str) -> None:
        subprocess.check_call(["git", "-c", "user.name=test", "-c", "user.email=test", *arguments], cwd=self.home)

    def commit(self) -> None:
        self.git("add", "-A")
        self.git("commit", "-qm", "change")

    def job(self, name: str, command: str = "true", **keys: object) -> None:
        smoke = f"echo {name} >> {self.outside}/ran; {command}"
        keys = {"about": name, "smoke": smoke, "minutes": [1], "paths": [name]} | keys
        self.write(
            f"dev/checks/{name}.toml", f"[{name}]\n" + "".join(f"{k}={json.dumps(v)}\n" for k, v in keys.items())
        )
        self.commit()

    def start(self, *arguments: str, program: str = "dev/check") -> subprocess.Popen[bytes]:
        command = [sys.executable, self.home / program, *arguments]
        return subprocess.Popen(command, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)

    def check(self, *arguments: str) -> tuple[int, str]:
        """Returns the exit status and the names of the jobs that ran."""
        (self.outside / "ran").write_text("")
        return self.start(*arguments).wait(), " ".join((self.outside / "ran").read_text().split())

    def verdicts(self) -> list[str]:
        rows = [line.split("\t") for line in (self.home / "dev/checks/results.tsv").read_text().splitlines()[1:]]
        return [f"{job} {size} {verdict}" for job, size, _, _, verdict in rows]

    def test_a_failure_stays_until_the_job_is_repeated_explicitly(self) -> None:
        self.job("a", "false | cat; true")
        self.job("b")
        self.assertEqual(self.check("smoke"), (1, "a b"))
        self.commit()
        self.assertEqual(self.check("smoke"), (1, ""))
        self.assertEqual(self.check("smoke", "a"), (1, "a"))
        self.assertEqual(self.check("changed"), (1, "a"))

    def test_a_pass_after_a_failure_counts_only_after_a_change(self) -> None:
        self.job("a", f"[ -e {self.outside}/lucky ]")
        self.assertEqual(self.check("gate"), (1, "a"))
        (self.outside / "lucky").touch()
        self.write("manual/page.md", "")
        self.commit()
        self.assertEqual(self.check("gate"), (1, ""))
        self.assertEqual(self.check("gate", "a"), (1, "a"))
        self.assertEqual(self.check("gate", "a"), (1, "a"))
        self.assertEqual(self.verdicts(), ["a smoke flaky"])
        self.write("a/fix", "")
        self.commit()
        self.assertEqual(self.check("gate"), (0, "a"))

    def test_the_gate_keeps_its_verdicts_until_the_product_changes(self) -> None:
        self.job("a")
        self.job("b", minutes=[60])
        self.assertEqual(self.check("gate", "--minutes", "30"), (3, "a"))
        self.write("manual/page.md", "")
        self.write("dev/tools/src/main/Tool.java", "")
        self.commit()
        self.assertEqual(self.check("gate"), (0, "b"))
        self.write("storage/src/main/Log.java", "")
        self.commit()
        self.assertEqual(self.check("gate"), (0, "a b"))

    def test_the_gate_runs_seeds_required_and_new_jobs_and_then_the_others_that_fit(self) -> None:
        self.job("long", minutes=[200])
        self.job("short", full="false")
        self.job("soak", full="false", gate="true", gate_minutes=200)
        self.job("seeds", full="true", blocks=2)
        self.check("smoke")
        self.commit()
        self.git("tag", "v0.4.0")
        self.write("CHANGELOG.md", "## 0.5.0 (unreleased)\n## 0.4.0 (v0.4.0)\n")
        self.write("dev/checks/results.tsv", "header\n")
        self.job("new", full="true")
        self.assertEqual(self.check("gate"), (0, "short"))
        self.assertEqual(
            self.verdicts(), ["new full passed", "seeds.1 full passed", "short smoke passed", "soak gate passed"]
        )

    def test_a_job_whose_tool_cannot_be_installed_remains(self) -> None:
        self.write("dev/checks/tools.sh", "need_tools() { false; }")
        self.job("a")
        self.assertEqual((self.check("smoke"), self.verdicts()), ((3, ""), []))

    def test_an_interrupted_run_kills_its_processes_and_resumes(self) -> None:
        self.interrupt_and_resume("dev/check")

    def test_a_run_that_is_interrupted_while_it_starts_a_job_kills_that_job(self) -> None:
        (self.outside / "starved").write_text(STARVED_CHECK)
        self.interrupt_and_resume("../starved")

    def interrupt_and_resume(self, program: str) -> None:
        pipe = self.outside / "pipe"
        os.mkfifo(pipe)
        self.job("a")
        self.job("b", f"[ -p {pipe} ] || exit 0; setsid -fw sh -c 'exec > {pipe}; sleep 100; echo survived'")
        process = self.start("smoke", program=program)
        with pipe.open() as detached_process:
            process.send_signal(signal.SIGTERM)
            self.assertEqual((process.wait(), detached_process.read()), (3, ""))
        pipe.unlink()
        self.assertEqual(self.check("smoke"), (0, "b"))

    def test_a_job_that_hangs_fails(self) -> None:
        self.job("a", "sleep 100", timeout=0.005)
        self.assertEqual(self.check("smoke")[0], 1)

    def test_changed_follows_the_trigger_paths(self) -> None:
        self.job("a")
        self.job("b")
        self.assertEqual(self.check("changed"), (0, "a b"))
        self.write("b/new", "")
        self.assertEqual(self.check("changed"), (0, "b"))
        self.commit()
        self.assertEqual(self.check("changed"), (0, ""))
        self.write("b/new", "edited")
        self.commit()
        self.assertEqual(self.check("changed"), (0, "b"))

    def test_a_verdict_holds_only_for_the_uncommitted_changes_that_it_saw(self) -> None:
        self.job("a")
        self.assertEqual(self.check("smoke"), (0, "a"))
        self.write("a/fix", "")
        self.assertEqual(self.check("smoke"), (0, "a"))
        self.assertEqual(self.check("smoke"), (0, ""))
        (self.home / "a/fix").unlink()
        self.assertEqual(self.check("changed"), (0, "a"))

    def test_a_job_that_did_not_fit_goes_first_after_the_next_commit(self) -> None:
        self.job("a")
        self.job("b", minutes=[60])
        self.assertEqual(self.check("smoke", "--minutes", "30"), (3, "a"))
        self.job("c")
        self.assertEqual(self.check("smoke"), (0, "b c a"))
        self.job("d")
        self.assertEqual(self.check("smoke", "--since", "HEAD~1"), (0, "d"))

    def test_a_job_without_its_peer_gets_no_verdict(self) -> None:
        self.job("a", needs=["VARVE_NO_SUCH_PEER"])
        self.assertEqual(self.check("smoke"), (0, ""))
        self.assertEqual((self.home / "dev/checks/results.tsv").read_text(), "header\n")

    def test_a_release_runs_blocks_of_seeds_on_the_committed_sources(self) -> None:
        self.job("a", full=f"[ ! -e uncommitted ]; echo >> {self.outside}/ran", blocks=2)
        self.write("uncommitted", "")
        self.assertEqual(self.check("release"), (0, "--from 5000000 --seeds 250 --from 5000250 --seeds 250"))
        self.assertEqual(self.check("release"), (0, ""))

    def test_a_release_records_a_job_with_one_size_as_smoke(self) -> None:
        self.job("a")
        self.job("b", full="true")
        self.assertEqual(self.check("release"), (0, "a"))
        self.assertEqual(self.verdicts(), ["a smoke passed", "b full passed"])
        self.assertEqual(self.check("changed"), (0, "b"))

    def test_the_report_fails_unless_every_expected_test_passed(self) -> None:
        for outcome, expected, status in (
            ("", "ATest", 0),
            ("", "BTest", 1),
            ("<failure/>", "ATest", 1),
            ("<error/>", "ATest", 1),
            ("<skipped/>", "ATest", 1),
        ):
            cases = f'<testcase classname="p.ATest"/><testcase classname="p.ATest">{outcome}</testcase>'
            self.write("m/target/surefire-reports/TEST-a.xml", f'<testsuite time="1">{cases}</testsuite>')
            self.assertEqual(self.start(expected, program="dev/checks/test-report").wait(), status, outcome)


if __name__ == "__main__":
    unittest.main()
