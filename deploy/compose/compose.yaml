# Three members on one host, without TLS, for development and tests. See docs/operations/deploy.md.
name: quorate

x-member: &member
  image: quorate
  # n1 builds the image. Never pull an unrelated image of the same name.
  pull_policy: never
  init: true
  restart: unless-stopped
  stop_grace_period: 15s
  read_only: true
  cap_drop: [ALL]
  security_opt: [no-new-privileges]
  # For "docker compose exec n1 quorate status".
  environment:
    QUORATE_ENDPOINTS: n1:7101,n2:7101,n3:7101
  # Readiness requires a quorum, so members must not depend on each other's health. The image has no curl.
  healthcheck:
    test:
      - CMD
      - node
      - -e
      - http.get('http://127.0.0.1:7101/readyz',r=>process.exit(r.statusCode===200?0:1))
    interval: 5s
    timeout: 5s
    start_period: 1m

x-settings: &settings ./cluster.yml:/etc/quorate/cluster.yml:ro,z

services:
  n1:
    <<: *member
    # Run "npm run archive" first.
    build: { context: ../.., dockerfile: deploy/Containerfile }
    command: member --name n1 --settings /etc/quorate/cluster.yml --listen 0.0.0.0
    ports: ["127.0.0.1:7101:7101"]
    volumes: [*settings, "n1:/var/lib/quorate"]
  n2:
    <<: *member
    command: member --name n2 --settings /etc/quorate/cluster.yml --listen 0.0.0.0
    ports: ["127.0.0.1:7102:7101"]
    volumes: [*settings, "n2:/var/lib/quorate"]
  n3:
    <<: *member
    command: member --name n3 --settings /etc/quorate/cluster.yml --listen 0.0.0.0
    ports: ["127.0.0.1:7103:7101"]
    volumes: [*settings, "n3:/var/lib/quorate"]

volumes:
  n1:
  n2:
  n3:
