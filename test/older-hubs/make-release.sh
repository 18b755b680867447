#!/bin/bash
# Makes a release's sample with the `plenum` on the PATH, in an empty home folder. See README.md.
set -euxo pipefail
[ "$HOME" = /home/you ]
commit() { git add -A && git commit -qm "$1"; }
write_values() {
  printf 'DOCKS_API_PASSWORD=made-up-api-%s\nGATEWAY_TOKEN=made-up-gateway-%s\n' "$1" "$1" >"$2"
  cat >legacy.env <<END
AIRFLOW_CONN_CRANES_DB=postgres://cranes:made-up-db-$1-1@db.example.com:5432/lifts
AIRFLOW_VAR_DOCKS_TOKEN=made-up-token-$1-1
LOG_LEVEL=info
END
}

mkdir ~/harbour
cd ~/harbour
git init -q -b main --template=
git config user.name you
git config user.email you@example.com
printf '.env\n.env.staging\nlegacy.env\n' >.gitignore
cat >plenum.yaml <<END
version: 1
hub: harbour
airflow: { version: "3.3", provider: "4.8" }
teams: apart
env_files: [.env]
environments:
  dev: { vault: embedded }
  staging: { vault: embedded, env_files: [.env.staging] }
projects:
  cranes:
    variables:
      cranes_shift: early
  docks:
    connections:
      docks_api:
        conn_type: http
        host: api.example.com
        password: { env: DOCKS_API_PASSWORD }
        extra: { timeout: 30 }
        share_with: [cranes]
    variables:
      docks_region: { value: north, shared: true }
    secrets:
      gateway: { token: { env: GATEWAY_TOKEN }, signing_key: { generate: { length: 24 } } }
    env_vars:
      GATEWAY_KEY: { secret: gateway, field: token }
END
commit 'Declare the hub'

source=(env-file legacy.env --project 'cranes_*=cranes' --project 'docks_*=docks' --yes)
write_values staging .env.staging
plenum up --detach -e staging
plenum import "${source[@]}" -e staging
write_values dev .env
plenum import "${source[@]}"
plenum up --detach
plenum import finish "${source[@]}"
for version in 2 3; do printf made-up-db-dev-$version | plenum set cranes_db password --yes; done
commit 'Import the secrets'

plenum people add analyst --role edit --project cranes --yes >/dev/null
plenum revoke docks_token --yes
printf made-up-token-dev-2 | plenum set docks_token --yes
plenum revoke docks_token --lift --yes

age-keygen -o ~/backup.key
plenum backup --to ~/backups --recipient "$(age-keygen -y ~/backup.key)"
plenum revoke docks_token --yes -e staging
plenum down
plenum down -e staging

tar -C ~ --sort=name --owner=0 --group=0 --exclude='*.log' --exclude=lock.mdb --exclude=.plenum-audit-reserve --exclude=.cache \
  -caf /tmp/home.tar.zst .
