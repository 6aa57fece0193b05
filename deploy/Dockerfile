# Runs each program of Claviger. Build the packages first, with deploy/package:
#   docker build -t claviger -f deploy/Dockerfile target/packages
FROM debian:trixie-slim

# The user id is that of LDLM's image, so its volumes can be used.
COPY claviger_*.deb /tmp/
RUN useradd --system --uid 999 --user-group --home-dir /var/lib/claviger claviger \
    && apt-get update \
    && apt-get install -y --no-install-recommends /tmp/claviger_*.deb \
    && rm -rf /var/lib/apt/lists/* /tmp/claviger_*.deb \
    && install -d -o claviger -g claviger -m 700 /var/lib/claviger

# tcpnetlock's image has these options. Without them, only the container itself would reach the server.
# The script uses bash, because dash would drop variables such as app.mode.
RUN printf '%s\n' '#!/bin/bash' \
    '[ "$*" != tcpnetlock_server ] || set -- tcpnetlock_server --info --listen 0.0.0.0 --port 7654' \
    'exec "$@"' >/entrypoint && chmod 755 /entrypoint

ENV CLAVIGER_LISTEN=0.0.0.0 \
    CLAVIGER_DATA_DIR=/var/lib/claviger/data \
    LDLM_LISTEN_ADDRESS=0.0.0.0:3144 \
    LDLM_IPC_SOCKET_FILE=/tmp/ldlm-ipc.sock
USER 999:999
WORKDIR /var/lib/claviger
VOLUME /var/lib/claviger
EXPOSE 7654 3144 3145 7660
# Each server opens its port when it can answer.
HEALTHCHECK --start-period=30s --timeout=3s \
    CMD bash -c '</dev/tcp/127.0.0.1/7654 || </dev/tcp/127.0.0.1/3144' 2>/dev/null
ENTRYPOINT ["/entrypoint"]
CMD ["claviger", "serve"]
