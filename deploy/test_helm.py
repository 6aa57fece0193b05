"""Tests the Helm chart, the certificate recipe of its manual, and the dashboard. Needs helm and openssl, but no Kubernetes."""

import base64
import http.server
import json
import os
import re
import subprocess
import tempfile
import threading
import unittest
from pathlib import Path

ROOT = Path(__file__).resolve().parent.parent


class Api(http.server.BaseHTTPRequestHandler):
    """The part of Kubernetes' API that the chart's lookup needs."""

    def do_GET(self):
        group = {"groupVersion": "apps/v1", "version": "v1"}
        kinds = {"v1": ["Service"], "apps/v1": ["StatefulSet"], "policy/v1": ["PodDisruptionBudget"], "batch/v1": ["Job"]}
        answers = {
            "/version": {"major": "1", "minor": "30", "gitVersion": "v1.30.0"},
            "/api": {"versions": ["v1"]},
            "/apis": {"groups": [{"name": name[:-3], "versions": [group | {"groupVersion": name}]} for name in kinds if "/" in name]},
            "/apis/apps/v1/namespaces/default/statefulsets/claviger": {
                "apiVersion": "apps/v1",
                "kind": "StatefulSet",
                "metadata": {
                    "name": "claviger",
                    "labels": {"app.kubernetes.io/managed-by": "Helm"},
                    "annotations": {"meta.helm.sh/release-name": "claviger", "meta.helm.sh/release-namespace": "default"},
                },
                "spec": {"replicas": self.server.replicas},
            },
        }
        for version, names in kinds.items():
            resources = [{"name": kind.lower() + "s", "kind": kind, "namespaced": True, "verbs": ["get"]} for kind in names]
            answers[("/apis/" if "/" in version else "/api/") + version] = {"groupVersion": version, "resources": resources}
        answer = answers.get(self.path.split("?")[0])
        self.send_response(200 if answer else 404)
        self.send_header("Content-Type", "application/json")
        self.end_headers()
        self.wfile.write(json.dumps(answer or {"kind": "Status", "apiVersion": "v1", "reason": "NotFound", "code": 404}).encode())

    def log_message(self, *arguments):
        pass


class ChartTest(unittest.TestCase):
    def setUp(self):
        folder = tempfile.TemporaryDirectory()
        self.addCleanup(folder.cleanup)
        self.folder = Path(folder.name)

    def run_here(self, *command, **variables):
        environment = os.environ | variables
        return subprocess.run(command, cwd=self.folder, env=environment, capture_output=True, text=True, timeout=120, check=False)

    def render(self, values, *options):
        chart = str(ROOT / "deploy/helm")
        return self.run_here("helm", "template", "claviger", chart, "--set", values, *options, KUBECONFIG=str(self.folder / "kube"))

    def upgrade(self, running, values):
        with http.server.ThreadingHTTPServer(("127.0.0.1", 0), Api) as api:
            api.replicas = running
            threading.Thread(target=api.serve_forever, daemon=True).start()
            config = {
                "current-context": "mock",
                "contexts": [{"name": "mock", "context": {"cluster": "mock", "namespace": "default"}}],
                "clusters": [{"name": "mock", "cluster": {"server": f"http://127.0.0.1:{api.server_port}"}}],
            }
            (self.folder / "kube").write_text(json.dumps(config))
            server = f"--kube-apiserver=http://127.0.0.1:{api.server_port}"
            result = self.render(values, "--dry-run=server", "--disable-openapi-validation", server)
            api.shutdown()
            return result

    def test_another_number_of_nodes_is_refused_unless_it_is_announced(self):
        for running, values in [(3, "nodes=3"), (1, "nodes=1"), (3, "nodes=5,resizeFrom=3")]:
            result = self.upgrade(running, values)
            self.assertEqual(result.returncode, 0, result.stderr)
        for running, values in [(5, "nodes=3"), (7, "nodes=3,resizeFrom=5"), (1, "nodes=3,resizeFrom=1"), (3, "nodes=1,resizeFrom=3")]:
            self.assertIn(f"but the release has {running}", self.upgrade(running, values).stderr)

    def check(self, place, answers, *arguments):
        """Runs the chart's script with a claviger that reports these states, one list for each call. Returns the result and the calls."""
        manifest = self.render("nodes=3").stdout
        script = json.loads(re.search(place + r':.*?- -c\n +- (".*?")\n', manifest, re.DOTALL).group(1))
        for call, states in enumerate(answers, 1):
            rows = "".join(f"n{i}    claviger-{i}:7660  {state}\n" for i, state in enumerate(states))
            (self.folder / f"answer{call}").write_text("NODE  ADDRESS          STATE\n" + rows)
        (self.folder / "calls").write_text("")
        for name, text in {"claviger": 'echo "$CLAVIGER_URL" >>calls; cat "answer$(wc -l <calls)"', "sleep": ":"}.items():
            (self.folder / name).write_text("#!/bin/sh\n" + text)
            (self.folder / name).chmod(0o755)
        result = self.run_here("bash", "-c", script, *arguments, PATH=f"{self.folder}:{os.environ['PATH']}", NUMBER="2")
        for answer in self.folder.glob("answer*"):
            answer.unlink()
        return result, (self.folder / "calls").read_text().split()

    def test_an_upgrade_needs_all_members_and_deletes_none(self):
        def hook(*answers):
            return self.check("helm.sh/hook", answers, "check-nodes", "upgrade", "3")[0]

        self.assertEqual(hook(["leads", "follows", "follows"]).returncode, 0)
        self.assertEqual(hook(["leads", "follows, state differs", "follows"]).returncode, 0)
        self.assertEqual(hook().returncode, 1)
        for states, advice in [
            (["does not answer", "leads", "follows"], "First repair: n0"),
            (["leads", "follows, disk full", "follows"], "First repair: n1"),
            (["leads", "follows", "follows, disk hangs"], "First repair: n2"),
            (["leads"] + 4 * ["follows"], "claviger cluster remove n3"),
        ]:
            result = hook(states)
            self.assertEqual(result.returncode, 1)
            self.assertIn(advice, result.stderr)

    def test_a_pod_goes_on_while_the_majority_needs_it(self):
        needed, spare = ["does not answer", "leads", "follows"], ["follows", "leads", "follows"]
        self.assertEqual(self.check("preStop", [needed, needed, spare, spare])[1], 3 * ["claviger://claviger-2"])
        self.assertEqual(len(self.check("preStop", [needed + 2 * ["follows"], spare])[1]), 1)
        self.assertEqual(len(self.check("preStop", [["leads", "follows", "does not answer"], spare])[1]), 1)
        self.assertEqual(len(self.check("preStop", [])[1]), 1)
        for states in (["leads", "follows, disk hangs", "follows"], ["leads", "does not answer", "follows, lags by 9 entries"]):
            self.assertEqual(len(self.check("preStop", [states, spare])[1]), 2)

    def test_a_node_of_a_cluster_is_asked_for_its_own_readiness(self) -> None:
        self.assertIn("path: /node/ready", self.render("nodes=3").stdout)
        self.assertIn("path: /health/serving", self.render("nodes=1").stdout)

    def render_access(self, content, option="--set-file=access=file"):
        (self.folder / "file").write_bytes(content)
        return self.render("nodes=3", option)

    def access_file(self, result):
        self.assertEqual(result.returncode, 0, result.stderr)
        return base64.b64decode(re.search(r"access\.yaml: (\S+)", result.stdout).group(1))

    def test_the_access_file_reaches_the_servers_and_changes_no_pod(self):
        self.assertNotIn("access.yaml", self.render("nodes=3").stdout)
        pods = set()
        for content in [b"{}", b"\xef\xbb\xbfci:\r\n  allow: {a: lock}\r\n", b'shared: {allow: {"*": [lock, read]}}']:
            result = self.render_access(content)
            self.assertEqual(self.access_file(result), content)
            pods.add(result.stdout[result.stdout.index("kind: StatefulSet") :])
        [pod] = pods
        for part in ["--access-file=/etc/claviger-access/", "mountPath: /etc/claviger-access\n", "secretName: claviger-access"]:
            self.assertIn(part, pod)
        inline = self.render_access(b"access: {ci: {allow: {a: lock}}}", "--values=file")
        self.assertEqual(self.access_file(inline), b"ci:\n  allow:\n    a: lock")

    def test_an_access_file_that_would_break_the_release_is_refused(self):
        self.assertIn("--set-file", self.render("access=access.yaml").stderr)
        self.assertIn("--set-file", self.render_access(b"ci: [").stderr)
        for content in [b"shared: {}", b'shared: {allow: {"*": [lock], "a/*": [read]}}']:
            self.assertIn("shared needs the role read", self.render_access(content).stderr)

    def test_the_certificate_of_the_manual_passes_strict_verifiers(self):
        recipe = re.search(r"^openssl req.*?^openssl rand.*?$", (ROOT / "docs/install.md").read_text(), re.DOTALL | re.MULTILINE).group()
        self.assertEqual(self.run_here("sh", "-ec", recipe, NAMESPACE="locks").returncode, 0)
        for purpose in ["sslserver", "sslclient"]:
            for host in ["claviger", "claviger-0", "claviger-6", "claviger.locks.svc", "claviger.locks.svc.cluster.local"]:
                options = ["-x509_strict", "-purpose", purpose, "-verify_hostname", host, "-CAfile", "ca.crt"]
                result = self.run_here("openssl", "verify", *options, "tls.crt")
                self.assertEqual(result.returncode, 0, result.stderr)
        self.assertIn("Server Auth", self.run_here("openssl", "x509", "-in", "tls.crt", "-noout", "-ext", "extendedKeyUsage").stdout)

    def test_the_dashboard_does_not_add_up_the_copies_of_the_leaders_metrics(self):
        dashboard = (ROOT / "deploy/monitoring/grafana-dashboard.json").read_text()
        self.assertEqual(re.findall(r"sum(?! by \(instance)\b.*", dashboard), [])


if __name__ == "__main__":
    unittest.main()
