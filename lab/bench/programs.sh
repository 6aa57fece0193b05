# shellcheck shell=bash
# The servers that Claviger is compared with; to be sourced after common.sh. An installed program is used as it is. A missing
# one is unpacked from Debian's packages into PEERS_CACHE, which needs no root and starts no service.
PEERS_CACHE=${PEERS_CACHE:-$PWD/lab/target/peers}

# Unpacks a package, with the dependencies that this machine lacks: unpack_package PACKAGE FOLDER
unpack_package() (
  local packages archive
  packages=$(LC_ALL=C apt-get install --simulate --reinstall --no-install-recommends "$1" | awk '$1 == "Inst" {print $2}')
  [ -n "$packages" ] && mkdir -p "$PEERS_CACHE" && draft=$(mktemp -d "$2.XXXXXX") && cd "$draft" || return
  trap 'rm -rf "$draft"' EXIT
  echo "fetching $1 into $2" >&2
  # shellcheck disable=SC2086 # The names are words.
  apt-get download -qq -o APT::Sandbox::User="$(id -un)" $packages >&2 || return
  for archive in *.deb; do
    dpkg-deb --extract "$archive" root || return
  done
  mv -T root "$2" || [ -d "$2" ]
)

# Puts the programs of a peer on the PATH, or fails: find_peer redis|postgres|etcd|etcdctl
find_peer() {
  local program package root folder
  case $1 in
    redis) program=redis-server package=redis-server ;;
    postgres) program=initdb package=postgresql ;;
    etcd) program=etcd package=etcd-server ;;
    etcdctl) program=etcdctl package=etcd-client ;;
  esac
  PATH=$PATH:$(compgen -G '/usr/lib/postgresql/*/bin' | sort -V | tail -1 | grep . || echo /usr/bin)
  ! command -v "$program" >/dev/null || return 0
  root=$(realpath -m "$PEERS_CACHE/$package")
  [ -d "$root" ] || unpack_package "$package" "$root" || {
    echo "$program is not installed, and apt-get cannot fetch the package $package. Install it, or run apt-get update." >&2
    return 1
  }
  for folder in "$root"/usr/bin "$root"/usr/lib/postgresql/*/bin; do
    [ ! -x "$folder/$program" ] || PATH=$folder:$PATH
  done
  for folder in "$root"/{usr/,}lib/*-linux-gnu*; do
    [ ! -d "$folder" ] || export LD_LIBRARY_PATH=$folder${LD_LIBRARY_PATH:+:$LD_LIBRARY_PATH}
  done
}

# Starts one etcd with its default settings on free ports, and sets ETCD_PORT and ETCD_PID: start_etcd NEW_FOLDER
# The port serves gRPC and the JSON gateway. Call `find_peer etcd` first.
start_etcd() {
  local peer_url
  mkdir -p "$1"
  ETCD_PORT=$(free_port) peer_url=http://127.0.0.1:$(free_port)
  : >"$1/log"
  etcd --name a --data-dir "$1/data" --initial-cluster "a=$peer_url" \
    --listen-client-urls "http://127.0.0.1:$ETCD_PORT" --advertise-client-urls "http://127.0.0.1:$ETCD_PORT" \
    --listen-peer-urls "$peer_url" --initial-advertise-peer-urls "$peer_url" >"$1/log" 2>&1 &
  ETCD_PID=$!
  PIDS+=("$ETCD_PID")
  wait_for_line "$1/log" 'ready to serve client requests'
}
