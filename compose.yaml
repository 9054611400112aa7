# Three protected nodes on 127.0.0.1:6660, 6661 and 6662, and for Redis clients on 6380, 6381 and 6382:
#   docker compose up -d
#   docker compose exec node1 dynakv status
# This builds the image, unless you have loaded that of a release: docker load -i dynakv-image.tar.gz
# `docker compose down` keeps the data and the secret. With `--volumes` it deletes them.
name: dynakv

x-container: &container
  image: dynakv
  pull_policy: never
  read_only: true
  cap_drop: [ALL]
  security_opt: ["no-new-privileges:true"]

x-node: &node
  <<: *container
  command: ["0.0.0.0:6660", "node1:6660", "node2:6660", "node3:6660", "--redis-port", "6380"]
  restart: unless-stopped
  stop_grace_period: 2m
  depends_on:
    secret:
      condition: service_completed_successfully

services:
  # Creates the secret at the first start.
  secret:
    <<: *container
    build: .
    entrypoint: [/bin/sh, -c]
    command: ["cd /run/secrets/dynakv && test -e cluster.secret || dynakv secret cluster.secret"]
    volumes: ["secret:/run/secrets/dynakv"]
    healthcheck:
      disable: true
  node1:
    <<: *node
    ports: ["127.0.0.1:6660:6660", "127.0.0.1:6380:6380"]
    volumes: ["secret:/run/secrets/dynakv:ro", "data1:/var/lib/dynakv"]
  node2:
    <<: *node
    ports: ["127.0.0.1:6661:6660", "127.0.0.1:6381:6380"]
    volumes: ["secret:/run/secrets/dynakv:ro", "data2:/var/lib/dynakv"]
  node3:
    <<: *node
    ports: ["127.0.0.1:6662:6660", "127.0.0.1:6382:6380"]
    volumes: ["secret:/run/secrets/dynakv:ro", "data3:/var/lib/dynakv"]

volumes:
  secret:
  data1:
  data2:
  data3:
