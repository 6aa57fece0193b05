# shellcheck shell=bash
# A Kubernetes without nodes on loopback; to be sourced after lab/bench/common.sh and lab/bench/programs.sh.

until_true() { # COMMAND...
  local end=$((SECONDS + 120))
  until "$@" >/dev/null 2>&1; do
    ((SECONDS < end)) || { echo "still fails after two minutes: $*" >&2; return 1; }
    sleep 0.3
  done
}

# Starts etcd, the API server and the controllers, and directs helm and kubectl to them alone: start_kubernetes FOLDER
start_kubernetes() {
  local port token
  unset "${!HELM_@}" "${!KUBERNETES_@}"
  export KUBECONFIG=$1/kubeconfig KUBECACHEDIR=$1/cache HELM_CACHE_HOME=$1 HELM_CONFIG_HOME=$1 HELM_DATA_HOME=$1
  port=$(free_port) token=$(openssl rand -hex 16)
  openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 1 -keyout "$1/key" -out "$1/crt" \
    -subj /CN=api -addext subjectAltName=IP:127.0.0.1 2>/dev/null
  echo "$token,admin,admin,system:masters" >"$1/tokens"
  install -m 600 /dev/stdin "$KUBECONFIG" <<END
current-context: test
contexts: [{name: test, context: {cluster: test, user: admin, namespace: default}}]
clusters: [{name: test, cluster: {server: "https://127.0.0.1:$port", certificate-authority: crt}}]
users: [{name: admin, user: {token: "$token"}}]
END
  start_etcd "$1/etcd"
  kube-apiserver --etcd-servers "http://127.0.0.1:$ETCD_PORT" --bind-address 127.0.0.1 --advertise-address 127.0.0.1 \
    --secure-port "$port" --endpoint-reconciler-type none --service-cluster-ip-range 10.0.0.0/24 \
    --cert-dir "$1" --tls-cert-file "$1/crt" --tls-private-key-file "$1/key" --token-auth-file "$1/tokens" \
    --service-account-key-file "$1/crt" --service-account-signing-key-file "$1/key" \
    --service-account-issuer https://127.0.0.1 >"$1/api.log" 2>&1 &
  PIDS+=($!)
  until_true kubectl get --raw /readyz || { tail "$1/api.log" >&2; return 1; }
  kube-controller-manager --kubeconfig "$KUBECONFIG" --secure-port 0 --leader-elect=false \
    --controllers statefulset,job,serviceaccount,garbagecollector,pvc-protection >"$1/controllers.log" 2>&1 &
  PIDS+=($!)
}
