"""Tests the Helm chart, the certificate recipe of its manual, and the dashboard. Needs helm, openssl and PyYAML, but no Kubernetes."""

import base64
import hashlib
import json
import os
import re
import shutil
import subprocess
import tempfile
import unittest
from pathlib import Path

import yaml

ROOT = Path(__file__).resolve().parent.parent
CHART = ROOT / "deploy/helm"
SERVERS, HOOK = "StatefulSet/claviger", "Job/claviger-upgrade-check"
ALL_VALUES = yaml.safe_load((ROOT / "deploy/test-values.yaml").read_bytes())


def secret_recipe():
    return re.search(r"^openssl req.*?^openssl rand.*?$", (ROOT / "docs/kubernetes.md").read_text(), re.DOTALL | re.MULTILINE).group()


def pod_of(owner):
    """Returns the specification of the pod, and its container."""
    pod = owner["spec"]["template"]["spec"]
    return pod, pod["containers"][0]


class HelmCase(unittest.TestCase):
    chart = CHART

    def setUp(self):
        folder = tempfile.TemporaryDirectory()
        self.addCleanup(folder.cleanup)
        self.folder = Path(folder.name)

    def run_here(self, *command, **variables):
        environment = os.environ | variables
        return subprocess.run(command, cwd=self.folder, env=environment, capture_output=True, text=True, timeout=120, check=False)

    def render(self, values, *options):
        return self.run_here("helm", "template", "claviger", self.chart, "--set", values, *options, KUBECONFIG=str(self.folder / "kube"))

    def render_file(self, values):
        (self.folder / "given.json").write_text(json.dumps(values))
        return self.render("", "--values=given.json")

    def objects(self, values):
        """Returns the objects of a release by KIND/NAME. A warning fails."""
        result = self.render_file(values)
        self.assertEqual((result.returncode, result.stderr), (0, ""))
        return {f"{each['kind']}/{each['metadata']['name']}": each for each in yaml.safe_load_all(result.stdout) if each}


class ValuesTest(HelmCase):
    def test_each_value_of_the_schema_has_a_default_and_a_comment(self):
        known = set(json.loads((CHART / "values.schema.json").read_text())["properties"])
        values = (CHART / "values.yaml").read_text()
        of_subchart = {"global", "enabled"}
        self.assertEqual(known - of_subchart, set(yaml.safe_load(values)))
        self.assertEqual(known - of_subchart, set(re.findall(r"^# \S.*\n(\w+):", values, re.MULTILINE)))
        for name in of_subchart:
            self.assertRegex(values, f'# .*"{name}"')

    def test_each_value_has_an_effect(self):
        def without(values, name):
            return {key: value for key, value in values.items() if key != name}

        fewer = {name: without(ALL_VALUES, name) for name in ALL_VALUES}
        for group in ["service", "serviceAccount", "serviceMonitor", "prometheusRule", "image"]:
            fewer |= {f"{group}.{name}": ALL_VALUES | {group: without(ALL_VALUES[group], name)} for name in ALL_VALUES[group]}
        whole = self.render_file(ALL_VALUES).stdout
        self.assertEqual([name for name, values in fewer.items() if self.render_file(values).stdout == whole], [])

    def test_the_hook_can_run_where_the_servers_run_and_gets_no_clients(self):
        release = self.objects(ALL_VALUES)
        for owner in [SERVERS, HOOK]:
            pod, container = pod_of(release[owner])
            for name in ["imagePullSecrets", "nodeSelector", "tolerations", "priorityClassName"]:
                self.assertEqual(pod[name], ALL_VALUES[name])
            self.assertIn(f"ServiceAccount/{pod['serviceAccountName']}", release)
            self.assertNotIn("fsGroup", pod["securityContext"])
            self.assertIs(container["securityContext"]["readOnlyRootFilesystem"], False)
            self.assertEqual((container["image"], container["imagePullPolicy"]), ("registry.example.org:5000/locks:1.10", "Always"))
        self.assertEqual(list(pod_of(release[HOOK])[0]["affinity"]), ["nodeAffinity"])
        self.assertNotIn("app", release[HOOK]["spec"]["template"]["metadata"]["labels"])

    def test_the_hook_can_be_omitted_without_a_change_to_the_servers(self) -> None:
        others = {name: each for name, each in self.objects(ALL_VALUES).items() if not name.endswith("-upgrade-check")}
        self.assertEqual(self.objects(ALL_VALUES | {"skipUpgradeCheck": True}), others)

    def test_a_mesh_learns_that_all_ports_have_tls(self) -> None:
        services = [each for name, each in self.objects({}).items() if name.startswith("Service/")]
        self.assertEqual({port.get("appProtocol") for each in services for port in each["spec"]["ports"]}, {"tls"})

    def test_the_claim_has_the_kind_that_kubernetes_would_add(self) -> None:
        [claim] = self.objects({})[SERVERS]["spec"]["volumeClaimTemplates"]
        self.assertEqual((claim["apiVersion"], claim["kind"]), ("v1", "PersistentVolumeClaim"))

    def test_null_removes_a_label_from_the_node_selector(self) -> None:
        pod, _ = pod_of(self.objects({"nodeSelector": {"pool": None, "disk": "ssd"}})[SERVERS])
        self.assertEqual(pod["nodeSelector"], {"disk": "ssd"})

    def test_each_object_has_the_common_texts_unchanged(self):
        for each in self.objects(ALL_VALUES).values():
            self.assertEqual(each["metadata"]["labels"]["team"], "007")
            self.assertEqual(each["metadata"]["annotations"]["note"], ALL_VALUES["commonAnnotations"]["note"])

    def container(self, **values):
        return pod_of(self.objects(values)[SERVERS])[1]

    def test_the_image_is_a_name_or_its_parts(self):
        version, digest = yaml.safe_load((CHART / "Chart.yaml").read_text())["appVersion"], "sha256:" + 64 * "a"
        for image, expected in [
            (None, f"registry.example.org/claviger:{version}"),
            ("locks:1", "locks:1"),
            ({"repository": "locks", "tag": ""}, f"locks:{version}"),
            ({"repository": "locks", "digest": digest}, f"locks@{digest}"),
            ({"repository": "locks", "tag": "1", "digest": digest}, f"locks:1@{digest}"),
        ]:
            self.assertEqual(self.container(image=image)["image"], expected)

    def test_no_default_puts_a_request_above_its_limit(self):
        for values, expected in [
            ({"memory": "1Gi"}, ["1Gi", "1Gi"]),
            ({"resources": {"limits": {"memory": "3Gi"}}}, ["640Mi", "3Gi"]),
            ({"resources": {"limits": {"memory": "650M"}}}, ["650M", "650M"]),
            ({"resources": {"requests": {"memory": "1Gi"}}}, ["1Gi", "1Gi"]),
        ]:
            resources = self.container(**values)["resources"]
            self.assertEqual([resources["requests"]["memory"], resources["limits"]["memory"]], expected)

    def test_options_for_java_keep_the_size_of_the_heap(self):
        variables = self.container(nodes=1, extraEnv=ALL_VALUES["extraEnv"])["env"]
        self.assertEqual(variables, [{"name": "CLAVIGER_JAVA_OPTS", "value": "-XX:MaxRAMPercentage=40 -Da=b"}])

    def test_the_forms_of_other_charts_are_read(self) -> None:
        values = {"storageClass": "-", "options": ["--log-level info"], "nameOverride": "locks", "image": {"tag": 20261229}}
        servers = self.objects(values)[f"{SERVERS}-locks"]
        self.assertEqual(servers["spec"]["volumeClaimTemplates"][0]["spec"]["storageClassName"], "")
        self.assertEqual(pod_of(servers)[1]["args"][-1], "--log-level=info")
        self.assertEqual(pod_of(servers)[1]["image"], "registry.example.org/claviger:20261229")
        self.assertIn(SERVERS, self.objects({"nameOverride": "claviger"}))

    def test_a_value_that_would_be_ignored_or_misread_is_refused(self):
        for values, message in [
            ({"replicaCount": 5}, "replicaCount"),
            ({"image": {"tags": "1"}}, "tags"),
            ({"image": {"tag": 1.10}}, "in quotes"),
            ({"image": {"repository": "locks:1"}}, "repository"),
            ({"resources": {"limit": {}}}, "limit"),
            ({"resources": {"limits": {"cpu": "900m"}, "requests": {"cpu": 1}}}, "exceeds its limit"),
            ({"securityContext": {"fsGroup": 1}}, "fsGroup"),
            ({"memory": "640m"}, "0.64 bytes"),
            ({"resources": {"limits": {"memory": 1024}}}, "1024 bytes"),
            ({"serviceMonitor": {"enabled": True, "interval": "45s", "scrapeTimeout": "1m"}}, "exceeds the interval"),
            ({"storage": "4GB"}, "storage"),
            ({"storage": 10}, "Use the unit Mi or Gi"),
            ({"options": ["--log-level info --grpc-port off"]}, "an item of its own"),
            ({"options": ["--password=$(SECRET)"]}, "key password of the secret"),
            ({"extraEnv": [{"name": "CLAVIGER_PASSWORD", "value": "${SECRET}"}]}, "key password of the secret"),
            ({"secret": "${SECRET}"}, "placeholder"),
            ({"access": {"team": {"passwords": ["{{ .Values.hash }}"]}}}, "placeholder"),
            ({"stopWaitSeconds": "1h"}, "stopWaitSeconds"),
            ({"nodes": 2}, "3, 5 or 7"),
            ({"podLabels": {"app": "locks"}}, "selects the servers"),
            ({"extraEnv": [{"name": "NUMBER", "value": "1"}]}, "NUMBER"),
            ({"serviceMonitor": {"enabled": "false"}}, "enabled"),
            ({"serviceMonitor": {"enabled": True}, "nodes": 1, "access": "shared: {}"}, "needs the role read"),
        ]:
            result = self.render_file(values)
            self.assertEqual(result.returncode, 1, values)
            self.assertIn(message, result.stderr)

    def test_the_defaults_of_the_first_release_give_the_same_objects(self):
        expected = self.objects({"image": "locks:1"})
        self.chart = shutil.copytree(CHART, self.folder / "chart")
        (self.chart / "values.yaml").write_bytes(subprocess.check_output(["git", "show", "d9fb36b6:deploy/helm/values.yaml"], cwd=ROOT))
        self.assertEqual(self.objects({"image": "locks:1"}), expected)

    def test_the_chart_has_the_alert_rules(self):
        rules = yaml.safe_load((ROOT / "deploy/helm/files/prometheus-alerts.yaml").read_bytes())
        self.assertEqual(self.objects(ALL_VALUES)["PrometheusRule/claviger"]["spec"], rules)

    def test_it_works_as_a_subchart(self):
        self.chart = self.folder / "shop"
        shutil.copytree(CHART, self.chart / "charts/claviger")
        dependency = {"name": "claviger", "version": "*", "condition": "claviger.enabled"}
        (self.chart / "Chart.yaml").write_text(json.dumps({"apiVersion": "v2", "name": "shop", "version": "1.0.0", "dependencies": [dependency]}))
        values = ALL_VALUES | {"enabled": True, "fullnameOverride": "locks"}
        release = self.objects({"global": {"other": 1, "imagePullSecrets": ["login", "shop"]}, "claviger": values})
        self.assertEqual([name for name in release if "/locks" not in name], [])
        self.assertEqual(pod_of(release["StatefulSet/locks"])[0]["imagePullSecrets"], [{"name": "login"}, {"name": "shop"}])


class ChartTest(HelmCase):
    def check(self, place, answers, *arguments):
        """Runs the chart's script with a claviger that reports these states, one list for each call. Returns the result and the calls."""
        manifest = self.render("nodes=3").stdout
        script = json.loads(re.search(place + r':.*?- -c\n +- (".*?")\n', manifest, re.DOTALL).group(1))
        for call, states in enumerate(answers, 1):
            rows = "".join(f"n{i}    claviger-{i}:7660  {state}\n" for i, state in enumerate(states))
            (self.folder / f"answer{call}").write_text("NODE  ADDRESS          STATE\n" + rows)
        (self.folder / "calls").write_text("")
        for name, text in {"claviger": 'echo "$CLAVIGER_URL$CLAVIGER_JAVA_OPTS" >>calls; cat "answer$(wc -l <calls)"', "sleep": ":"}.items():
            (self.folder / name).write_text("#!/bin/sh\n" + text)
            (self.folder / name).chmod(0o755)
        result = self.run_here("bash", "-c", script, *arguments, PATH=f"{self.folder}:{os.environ['PATH']}", NUMBER="2", CLAVIGER_JAVA_OPTS="-Dport=1")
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

    def test_prometheus_gets_a_password_that_can_only_read(self):
        self.assertNotIn("Secret/claviger-access", self.objects({"serviceMonitor": {"enabled": True}}))
        # This stands for a cluster that has the secret.
        self.chart = shutil.copytree(self.chart, self.folder / "with-secret")
        (self.chart / "templates/_monitoring.tpl").write_text('{{ define "claviger.sharedPassword" }}c2VjcmV0{{ end }}')
        self.assertEqual(*(self.objects({"serviceMonitor": {"enabled": True}}) for _ in range(2)))
        self.assertNotIn("Secret/claviger-access", self.objects({"serviceMonitor": {"enabled": True}, "options": ["--access-file=/a"]}))
        team = {"ci": {"allow": {"a": "lock"}}}
        for access in [None, team, json.dumps(team), yaml.safe_dump(team).strip()]:
            release = self.objects({"serviceMonitor": {"enabled": True}, "access": access})
            [credentials] = {json.dumps(each["authorization"]["credentials"]) for each in release["ServiceMonitor/claviger"]["spec"]["endpoints"]}
            name, key = json.loads(credentials)["name"], json.loads(credentials)["key"]
            digest = hashlib.sha256(base64.b64decode(release[f"Secret/{name}"]["data"][key])).hexdigest()
            identities = yaml.safe_load(base64.b64decode(release["Secret/claviger-access"]["data"]["access.yaml"]))
            self.assertEqual(identities.pop("chart-monitoring"), {"passwords": [f"sha256:{digest}"], "allow": {"*": ["read"]}})
            self.assertEqual(identities, team if access else {})
            self.assertIn("--access-file=/etc/claviger-access/access.yaml", pod_of(release[SERVERS])[1]["args"])
        self.assertNotIn("Secret/claviger-access", self.objects({"serviceMonitor": {"enabled": True, "passwordSecret": {"name": "own"}}}))

    def test_an_access_file_that_would_break_the_release_is_refused(self):
        self.assertIn("--set-file", self.render("access=access.yaml").stderr)
        self.assertIn("--set-file", self.render_access(b"ci: [").stderr)
        for content in [b"shared: {}", b'shared: {allow: {"*": [lock], "a/*": [read]}}']:
            self.assertIn("shared needs the role read", self.render_access(content).stderr)

    def test_the_certificate_of_the_manual_passes_strict_verifiers(self):
        self.assertEqual(self.run_here("sh", "-ec", secret_recipe(), NAMESPACE="locks").returncode, 0)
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
