# Three agents on one machine: see tools/docs/installation.md.
name: cachalot

x-container: &container
  image: localhost/cachalot
  pull_policy: never  # load it from a release, and tag it
  read_only: true
  cap_drop: [ALL]
  security_opt: ["no-new-privileges:true"]

x-agent: &agent
  <<: *container
  command:
    - agent
    - --bind=:7946
    - --join=lock1:7946,lock2:7946,lock3:7946
    - --founders=lock1,lock2,lock3
    - --data-dir=/var/lib/cachalot/data  # after the first `up`, run: docker compose exec lock1 cachalot init
    - --socket=/var/lib/cachalot/agent.sock
    - --ca=/etc/cachalot/pki/ca.pem
    - --crl=/etc/cachalot/pki/crl.pem
    - --clients=:7947
  depends_on:
    certificates: {condition: service_completed_successfully}
  healthcheck:
    # A list needs a leader with a quorum.
    test: [CMD, cachalot, locks, --prefix=healthcheck/, --timeout=3s]
    interval: 5s
    start_period: 30s
  restart: unless-stopped
  stop_grace_period: 20s

services:
  # Creates the certificates on the first start. The authority's key stays in a volume that no agent mounts.
  certificates:
    <<: *container
    network_mode: none
    working_dir: /var/lib/cachalot
    entrypoint: [sh, -ec]
    command:
      - |
        if ! test -e /etc/cachalot/pki/client.pem; then
          test -e ca.pem || cachalot cert ca
          cachalot cert node lock1 lock2 lock3
          cachalot cert client client
          cp ca.pem crl.pem /etc/cachalot/pki
          mv lock?.key lock?.pem client.key client.pem /etc/cachalot/pki
        fi
        cd /etc/cachalot/pki
        mkdir -p client
        cp ca.pem crl.pem client.pem client.key client
    volumes: ["authority:/var/lib/cachalot", "pki:/etc/cachalot/pki"]

  lock1:
    <<: *agent
    environment:
      CACHALOT_CERT: /etc/cachalot/pki/lock1.pem
      CACHALOT_CERT_KEY: /etc/cachalot/pki/lock1.key
    ports: ["127.0.0.1:7951:7947"]
    volumes: ["lock1:/var/lib/cachalot", "pki:/etc/cachalot/pki:ro"]

  lock2:
    <<: *agent
    environment:
      CACHALOT_CERT: /etc/cachalot/pki/lock2.pem
      CACHALOT_CERT_KEY: /etc/cachalot/pki/lock2.key
    ports: ["127.0.0.1:7952:7947"]
    volumes: ["lock2:/var/lib/cachalot", "pki:/etc/cachalot/pki:ro"]

  lock3:
    <<: *agent
    environment:
      CACHALOT_CERT: /etc/cachalot/pki/lock3.pem
      CACHALOT_CERT_KEY: /etc/cachalot/pki/lock3.key
    ports: ["127.0.0.1:7953:7947"]
    volumes: ["lock3:/var/lib/cachalot", "pki:/etc/cachalot/pki:ro"]

volumes:
  authority:
  pki:
  lock1:
  lock2:
  lock3:
