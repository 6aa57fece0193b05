"""Runs the image as a container runtime and a kubelet would, with chroot. deploy/test-image builds it, and starts this file."""

import base64
import json
import os
import re
import shlex
import shutil
import ssl
import subprocess
import tempfile
import time
import unittest
import urllib.request
from pathlib import Path

from test_helm import HOOK, SERVERS, HelmCase, pod_of, secret_recipe

IMAGE = json.loads(os.environ["IMAGE_CONFIG"])
ROOT = os.environ["IMAGE_ROOT"]
# All pods share one network. The service for clients leads to the first.
HOSTS = {"localhost": "127.0.0.1", "claviger": "127.0.0.10"} | {f"claviger-{i}": f"127.0.0.1{i}" for i in range(3)}
OWN_ADDRESS = {"name": "CLAVIGER_LISTEN", "valueFrom": {"fieldRef": {"fieldPath": "status.podIP"}}}
OPENSHIFT_IDS = {"runAsUser": 1000680000, "runAsGroup": 0, "fsGroup": 1000680000}


def until_true(check):
    end = time.monotonic() + 180
    while time.monotonic() < end:
        try:
            if result := check():
                return result
        except OSError as error:
            result = error
        time.sleep(0.5)
    raise AssertionError(f"after three minutes: {result}")


def inside(setup, user, groups, variables):
    """Returns the words that run a command in the image, after the commands of setup."""
    mounts = [["mount", "--bind", ROOT, ROOT], *(["mount", "--rbind", path, ROOT + path] for path in ["/dev", "/proc"])]
    script = "\n".join(map(shlex.join, mounts + setup)) + '\nexec "$@"'
    chroot = ["setpriv", "--no-new-privs", "chroot", f"--userspec={user}", f"--groups={groups}", ROOT]
    env = ["env", "-i", "-C", IMAGE["WorkingDir"], *IMAGE["Env"], *(f"{name}={value}" for name, value in variables.items())]
    return ["unshare", "--mount", "--uts", "sh", "-ec", script, "-", *chroot, *env]


class ContainerTest(HelmCase):
    def start(self, command):
        process = subprocess.Popen(command, cwd=self.folder)
        self.addCleanup(process.wait)
        self.addCleanup(process.kill)
        return process

    def output(self, *command):
        result = self.run_here(*command)
        self.assertEqual(result.returncode, 0, result.stdout + result.stderr)
        return result.stdout

    def stop(self, server):
        server.terminate()
        self.assertEqual(server.wait(120), 0)

    def need(self, program):
        if not shutil.which(program):
            print(f"\nskip: {self.id()}: there is no {program}", flush=True)
            self.skipTest(program)

    def test_the_image_serves_with_its_own_settings(self):
        enter = inside([], IMAGE["User"], "", {})
        health = [*enter, "sh", "-c", IMAGE["Healthcheck"]["Test"][1]]
        self.assertEqual(self.run_here(*health).returncode, 1)
        server = self.start([*enter, *IMAGE["Entrypoint"], *IMAGE["Cmd"], "--insecure"])
        until_true(lambda: self.run_here(*health).returncode == 0)
        self.assertEqual(self.output(*enter, "claviger", "run", "--url", "127.0.0.2", "job", "--", "id", "-u"), "999\n")
        self.assertIn("ClavigerJobOverdue", self.output(*enter, "cat", "/usr/share/claviger/prometheus-alerts.yaml"))
        self.stop(server)

    def install(self, values):
        self.need("helm")
        self.output("sh", "-ec", secret_recipe())
        (self.folder / "hosts").write_text("".join(f"{address} {name}\n" for name, address in HOSTS.items()))
        self.release = self.objects(values | {"extraEnv": [OWN_ADDRESS], "serviceMonitor": {"enabled": True}})

    def secret(self, name):
        if name == "claviger":
            return {key: (self.folder / key).read_bytes() for key in ["ca.crt", "tls.crt", "tls.key", "password"]}
        return {key: base64.b64decode(data) for key, data in self.release[f"Secret/{name}"]["data"].items()}

    def volume(self, secret, group):
        folder = Path(tempfile.mkdtemp(dir=self.folder))
        os.chown(folder, 0, group)
        folder.chmod(0o2755 if secret else 0o2775)
        if secret:
            data = self.secret(secret["secretName"])
            for item in secret.get("items") or [{"key": key, "path": key} for key in data]:
                (folder / item["path"]).write_bytes(data[item["key"]])
                (folder / item["path"]).chmod(secret["defaultMode"])
        return str(folder)

    def create_pod(self, owner, number):
        """Returns the words that enter the pod, and its command."""
        pod, container = pod_of(self.release[owner])
        ids = OPENSHIFT_IDS | pod["securityContext"]
        secrets = {volume["name"]: volume.get("secret") for volume in pod["volumes"]}
        setup = [["hostname", f"claviger-{number}"], ["touch", f"{ROOT}/etc/hosts"], ["mount", "--bind", "hosts", f"{ROOT}/etc/hosts"]]
        for mount in container["volumeMounts"]:
            volume = self.volume(secrets.get(mount["name"]), ids["fsGroup"])
            setup.append(["mount", "--bind", "-o", "X-mount.mkdir", volume, ROOT + mount["mountPath"]])
        self.assertTrue(container["securityContext"]["readOnlyRootFilesystem"])
        setup.append(["mount", "-o", "remount,bind,ro", ROOT])
        fields = {"status.podIP": HOSTS[f"claviger-{number}"], "metadata.labels['apps.kubernetes.io/pod-index']": str(number)}
        variables = {v["name"]: v.get("value") or fields[v["valueFrom"]["fieldRef"]["fieldPath"]] for v in container.get("env", [])}
        words = container.get("command", IMAGE["Entrypoint"]) + container.get("args", [])
        command = [re.sub(r"\$\((\w+)\)", lambda name: variables.get(name[1], name[0]), word) for word in words]
        return inside(setup, f"{ids['runAsUser']}:{ids['runAsGroup']}", ids["fsGroup"], variables), command

    def await_ready(self, number):
        probe = pod_of(self.release[SERVERS])[1]["readinessProbe"]["httpGet"]
        url = f"{probe['scheme']}://{HOSTS[f'claviger-{number}']}:{probe['port']}{probe['path']}"
        trust = ssl.create_default_context(cafile=self.folder / "ca.crt")
        trust.check_hostname = False
        until_true(lambda: urllib.request.urlopen(url, context=trust, timeout=10).read())

    def client(self, enter, *arguments):
        files = ["CLAVIGER_TLS_CA=/etc/claviger/ca.crt", "CLAVIGER_PASSWORD_FILE=/etc/claviger/password"]
        return self.output(*enter, "CLAVIGER_URL=claviger", *files, "claviger", *arguments)

    def scrape_config(self, endpoint, pods):
        """Translates an endpoint of the ServiceMonitor like the Prometheus Operator."""
        [port] = [port["port"] for port in self.release["Service/claviger-metrics"]["spec"]["ports"] if port["name"] == endpoint["port"]]
        password, tls = endpoint["authorization"]["credentials"], endpoint["tlsConfig"]
        namespace = {"__meta_kubernetes_namespace": "default"}
        return {
            "job_name": endpoint["path"],
            "scrape_interval": "3s",
            "scheme": endpoint["scheme"],
            "metrics_path": endpoint["path"],
            "tls_config": {"ca_file": tls["ca"]["secret"]["key"], "server_name": tls["serverName"]},
            "authorization": {"credentials": self.secret(password["name"])[password["key"]].decode()},
            "static_configs": [{"targets": [f"{HOSTS[pod]}:{port}"], "labels": namespace | {"__meta_kubernetes_pod_name": pod}} for pod in pods],
            "relabel_configs": [{key.replace("Label", "_label"): value for key, value in rule.items()} for rule in endpoint["relabelings"]],
        }

    def assert_scraped(self, pods):
        configs = [self.scrape_config(endpoint, pods) for endpoint in self.release["ServiceMonitor/claviger"]["spec"]["endpoints"]]
        (self.folder / "prometheus.yml").write_text(json.dumps({"scrape_configs": configs}))
        self.start(["prometheus", "--config.file=prometheus.yml", "--storage.tsdb.path=series", "--web.listen-address=127.0.0.1:9090", "--log.level=warn"])

        def instances(query):
            with urllib.request.urlopen("http://127.0.0.1:9090/api/v1/query", f"query={query}".encode(), timeout=10) as answer:
                return {series["metric"]["instance"] for series in json.load(answer)["data"]["result"]}

        expected = {f"{pod}.default" for pod in pods}
        until_true(lambda: instances('jvm_memory_used_bytes{job="claviger"}') == expected)
        until_true(lambda: instances('claviger_node_ready{job="claviger-nodes"}') == expected)

    def test_the_pods_form_a_cluster_that_the_hooks_and_prometheus_reach(self):
        self.need("prometheus")
        self.install({"access": {"shared": {"allow": {"*": ["read", "lock"]}}}})
        pods = [self.create_pod(SERVERS, number) for number in range(3)]
        servers = [self.start(enter + command) for enter, command in pods]
        for number in range(3):
            self.await_ready(number)
        self.assertEqual(self.client(pods[1][0], "run", "job", "--", "id", "-u"), "999\n")
        self.assert_scraped(["claviger-0", "claviger-1", "claviger-2"])
        enter, check = self.create_pod(HOOK, 0)
        self.assertIn("leads", self.output(*enter, *check))
        pre_stop = self.run_here(*pods[2][0], *pod_of(self.release[SERVERS])[1]["lifecycle"]["preStop"]["exec"]["command"])
        self.assertEqual(pre_stop.returncode, 0)
        self.assertIn("Healthy nodes: 3 of 3", pre_stop.stderr)
        self.stop(servers[2])
        until_true(lambda: "First repair: n2" in self.run_here(*enter, *check).stderr)

    def test_a_single_server_keeps_its_data_as_a_user_that_the_image_does_not_know(self):
        self.install({"nodes": 1, "openShift": True})
        enter, command = self.create_pod(SERVERS, 0)
        for arguments in [("put", "colour", "blue"), ("get", "colour")]:
            server = self.start(enter + command)
            self.await_ready(0)
            answer = self.client(enter, "kv", *arguments)
            self.stop(server)
        self.assertIn("blue", answer)


if __name__ == "__main__":
    unittest.main()
