# Four replicas and a gateway, with fault injection, and the lab: things to try. docs/use/compose.md says how.
#   docker compose up
name: breakwater

x-container: &container
  image: localhost/breakwater
  pull_policy: never
  read_only: true
  cap_drop: [ALL]
  security_opt: [no-new-privileges]

x-replica: &replica
  <<: *container
  restart: always  # the only policy with which both Docker and podman start a container again after a reboot
  healthcheck:
    test: [CMD, breakwater, health, --probe, ready]
    interval: 10s
    start_period: 60s

services:
  replica-0:
    <<: *replica
    command: replica --first-start --id 0 --host replica-0:7400 --request-file /exchange/0.request --cluster-file /exchange/cluster.toml
    volumes: ["replica-0:/var/lib/breakwater", "exchange:/exchange"]
  replica-1:
    <<: *replica
    command: replica --first-start --id 1 --host replica-1:7400 --request-file /exchange/1.request --cluster-file /exchange/cluster.toml
    volumes: ["replica-1:/var/lib/breakwater", "exchange:/exchange"]
  replica-2:
    <<: *replica
    command: replica --first-start --id 2 --host replica-2:7400 --request-file /exchange/2.request --cluster-file /exchange/cluster.toml
    volumes: ["replica-2:/var/lib/breakwater", "exchange:/exchange"]
  replica-3:
    <<: *replica
    command: replica --first-start --id 3 --host replica-3:7400 --request-file /exchange/3.request --cluster-file /exchange/cluster.toml
    volumes: ["replica-3:/var/lib/breakwater", "exchange:/exchange"]

  # Forms the group from the replicas' requests, unless it exists, and exits. All services use the image that is built here.
  init:
    <<: *container
    build:
      context: .
      dockerfile: Containerfile
    command: >-
      init --if-missing --fault-injection --publish /exchange/cluster.toml
      --request /exchange/0.request /exchange/1.request /exchange/2.request /exchange/3.request
    volumes: ["operator:/var/lib/breakwater", "exchange:/exchange"]

  # It has the operator's key, because the dashboard injects faults. So only this machine may reach it.
  gateway:
    <<: *container
    command: gateway --listen 0.0.0.0:${BREAKWATER_PORT:-8080} --name gateway
    ports: ["127.0.0.1:${BREAKWATER_PORT:-8080}:${BREAKWATER_PORT:-8080}"]
    restart: always
    depends_on:  # only for "up": after a restart of the engine, the gateway finds what init has left on its volume
      init: {condition: service_completed_successfully}
    volumes: ["operator:/var/lib/breakwater", "exchange:/exchange:ro", "scratch:/tmp"]

  # It needs no group, and has no keys. It waits for init only because that service builds the image.
  lab:
    <<: *container
    command: lab --listen 0.0.0.0:${BREAKWATER_LAB_PORT:-8470}
    ports: ["127.0.0.1:${BREAKWATER_LAB_PORT:-8470}:${BREAKWATER_LAB_PORT:-8470}"]
    restart: always
    depends_on:
      init: {condition: service_started}

  # docker compose run --rm audit
  audit:
    <<: *container
    profiles: [tools]
    network_mode: none
    entrypoint:
      - sh
      - -ec
      - |
        rm -rf stores/replica-* stores/cluster.toml
        for id in 0 1 2 3; do breakwater store copy --dir /volumes/$$id --id $$id stores >/dev/null || true; done
        exec breakwater audit --dir stores "$$@"
      - audit
    command: []
    volumes: ["operator:/var/lib/breakwater", "replica-0:/volumes/0", "replica-1:/volumes/1", "replica-2:/volumes/2", "replica-3:/volumes/3"]

volumes:
  replica-0:
  replica-1:
  replica-2:
  replica-3:
  operator:
  exchange:  # only public files: the requests and cluster.toml
  scratch:  # not a tmpfs, because "bench" measures a disk there, and "docker compose cp" must reach it
