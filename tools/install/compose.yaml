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
    - --data-dir=/var/lib/cachalot/data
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
  # Creates the authority and the certificates on the first start.
  certificates:
    <<: *container
    network_mode: none
    working_dir: /etc/cachalot/pki
    entrypoint: [sh, -ec]
    command:
      - |
        test -e ca.pem || cachalot cert ca
        test -e lock3.pem || cachalot cert node lock1 lock2 lock3
        test -e client.pem || cachalot cert client client
    volumes: ["pki:/etc/cachalot/pki"]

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
  pki:
  lock1:
  lock2:
  lock3:
