# A complete shop on one host: holdfast and PostgreSQL. In this folder, run:
#   docker compose up --detach --wait
# docs/operations/containers.md has the next steps.

name: holdfast

# By default, Docker keeps a container's log until the disk is full.
x-logging: &logging
  driver: json-file
  options: {max-size: 20m, max-file: "5"}

x-holdfast: &holdfast
  image: localhost/holdfast
  pull_policy: never
  # The node's address is stored in its log, so it must be a name that never changes.
  hostname: holdfast
  # setup derives the cluster's limits from this value, once. Raise it before the first start.
  mem_limit: 2g
  read_only: true
  cap_drop: [ALL]
  security_opt: ["no-new-privileges:true"]
  logging: *logging
  tmpfs: [/tmp]
  volumes:
    - config:/etc/holdfast
    - data:/var/lib/holdfast
    - backup:/var/lib/holdfast-backup
    - socket:/var/run/postgresql
    # For the backup of the checkout service's database.
    - checkout-socket:/var/run/checkout-postgresql

services:
  # It has no network, and therefore no password. Only containers with the volume `socket` can connect,
  # and a sandbox keeps the public gateway from doing so.
  postgres: &postgres
    # The tag names the Debian release, because another glibc can sort text differently, which invalidates indexes.
    image: docker.io/library/postgres:17-trixie
    network_mode: none
    shm_size: 256m
    logging: *logging
    environment:
      POSTGRES_USER: holdfast
      POSTGRES_HOST_AUTH_METHOD: trust
    volumes:
      - postgres:/var/lib/postgresql/data
      - socket:/var/run/postgresql
    healthcheck:
      # The temporary server of the first start does not listen on TCP.
      test: [CMD, pg_isready, --host, 127.0.0.1, --username, holdfast]
      interval: 2s
      retries: 60
    stop_grace_period: 60s
    restart: unless-stopped

  # Writes the configuration and the secrets. Later runs apply changed flags, and fail if the data volume was emptied.
  setup:
    <<: *holdfast
    build:
      context: ../..
      dockerfile: packaging/container/Containerfile
    command:
      - holdfastctl
      - setup
      - --dir=/etc/holdfast
      - --hosts=holdfast
      - --domain=localhost:8443
      - --certificate=self-signed
      - --postgres=postgresql://holdfast@/holdfast?host=/var/run/postgresql
      - --listen-admin=0.0.0.0:8081
      - --yes
    depends_on:
      postgres: {condition: service_healthy}

  holdfast:
    <<: *holdfast
    command: [holdfastctl, serve]
    depends_on:
      setup: {condition: service_completed_successfully}
    ports:
      - "8443:8443"
      # The dashboard and the administration API use plain HTTP.
      - "127.0.0.1:8081:8081"
    ulimits:
      nofile: 65536
    healthcheck:
      test: [CMD, curl, --fail, --silent, --show-error, --noproxy, "*", "http://127.0.0.1:8082/readyz"]
      interval: 5s
      start_period: 120s
    # More than the sum of the stop timeouts in docs/operations/serve.md. A stop usually takes seconds.
    stop_grace_period: 200s
    restart: unless-stopped

  # The checkout service has its own server, because whoever can connect to the other one is its superuser.
  checkout-postgres:
    <<: *postgres
    profiles: [checkout]
    environment:
      POSTGRES_USER: holdfast-checkout
      POSTGRES_HOST_AUTH_METHOD: trust
    volumes:
      - checkout-postgres:/var/lib/postgresql/data
      - checkout-socket:/var/run/postgresql
    healthcheck:
      test: [CMD, pg_isready, --host, 127.0.0.1, --username, holdfast-checkout]
      interval: 2s
      retries: 60

  # Sign-in, Stripe Checkout, mails and the staff page. It starts only with --profile checkout, after ./checkout-setup.
  checkout:
    profiles: [checkout]
    image: localhost/holdfast-checkout
    pull_policy: never
    build:
      context: ../..
      dockerfile: packaging/container/Containerfile.checkout
    # As process 1, Node.js would ignore a SIGTERM that comes while it loads the program.
    init: true
    read_only: true
    cap_drop: [ALL]
    security_opt: ["no-new-privileges:true"]
    logging: *logging
    volumes:
      # With SELinux, z lets containers read the folder.
      - ./secrets/checkout:/etc/holdfast-checkout:ro,z
      - checkout-socket:/var/run/postgresql
    depends_on:
      checkout-postgres: {condition: service_healthy}
      holdfast: {condition: service_healthy}
    ports:
      # In use only if checkout.toml has tls_file. Otherwise the gateway forwards /shop/ to port 8071.
      - "8444:8443"
    ulimits:
      nofile: 65536
    healthcheck:
      test: [CMD, node, -e, "fetch('http://127.0.0.1:8070/health').then(answer => process.exit(answer.ok ? 0 : 1))"]
      interval: 10s
      start_period: 60s
    stop_grace_period: 60s
    restart: unless-stopped

volumes:
  config:
  data:
  backup:
  postgres:
  socket:
  checkout-postgres:
  checkout-socket:
