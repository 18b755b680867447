# Runs the service in a container that needs no access to Vault. Run these commands in the hub's folder:
#
#   plenum env --project trading --format compose --out .plenum/trading.env
#   docker compose -f services/compose.yaml up
services:
  sign-order:
    image: node:26.15.1-alpine
    command: [node, /services/sign-order.mjs]
    env_file: ../.plenum/trading.env
    volumes:
      - .:/services:ro
