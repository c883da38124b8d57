# A mesh of three nodes on one machine:
#   docker compose -f scripts/packaging/compose.yaml up --detach --wait
#
# The nodes advertise their service names, so they find each other again when containers get new addresses.
# The mesh has no keys, so its ports are published to this machine only. A published port is not loopback to the
# node, which therefore needs SEDGE_OPEN to serve clients there, and SEDGE_HTTP_API for its console.
name: sedge

x-node: &node
  build:
    context: ../..
    dockerfile: scripts/packaging/Containerfile
  restart: unless-stopped
  stop_grace_period: 60s
  read_only: true
  cap_drop: [ALL]
  security_opt: ["no-new-privileges:true"]
  ulimits:
    nofile: 32768

x-mesh: &mesh
  SEDGE_JOIN: sedge1,sedge2,sedge3
  SEDGE_BOOTSTRAP_EXPECT: "3"
  SEDGE_OPEN: "true"
  SEDGE_HTTP_API: open

services:
  sedge1:
    <<: *node
    environment:
      <<: *mesh
      SEDGE_NAME: sedge1
      SEDGE_ADVERTISE: sedge1:7701
    volumes: ["sedge1:/var/lib/sedge"]
    ports: ["127.0.0.1:7701:7701", "127.0.0.1:7780:7780"]

  sedge2:
    <<: *node
    environment:
      <<: *mesh
      SEDGE_NAME: sedge2
      SEDGE_ADVERTISE: sedge2:7701
    volumes: ["sedge2:/var/lib/sedge"]
    ports: ["127.0.0.1:7801:7701", "127.0.0.1:7880:7780"]

  sedge3:
    <<: *node
    environment:
      <<: *mesh
      SEDGE_NAME: sedge3
      SEDGE_ADVERTISE: sedge3:7701
    volumes: ["sedge3:/var/lib/sedge"]
    ports: ["127.0.0.1:7901:7701", "127.0.0.1:7980:7780"]

volumes:
  sedge1:
  sedge2:
  sedge3:
