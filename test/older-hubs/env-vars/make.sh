#!/bin/bash
# Makes the sample with Plenum 0.4.0 on the PATH, in an empty home folder. See ../README.md.
set -euxo pipefail
[ "$HOME" = /home/you ]

mkdir ~/harbour
cd ~/harbour
git init -q -b main --template=
cat >plenum.yaml <<END
version: 1
hub: harbour
airflow: { version: "3.3", provider: "4.8", backend: plenum }
environments:
  dev: { vault: embedded }
  staging: { vault: embedded }
projects:
  docks:
    variables: { region: north }
END
plenum up --detach
plenum up --detach -e staging
for version in 1 2 3; do printf made-up-gate-$version | plenum set GATE_KEY --yes; done
printf made-up-radio | plenum set RADIO_KEY --yes
plenum rename RADIO_KEY WIRELESS_KEY --yes
printf made-up-second-radio | plenum set RADIO_KEY --yes
printf 'made-up\nkey file\n' | plenum add env KEY_FILE --as-file --yes
printf 3 | plenum add env RETRIES --setting --yes
printf north-pier | plenum set BERTH --yes
plenum revoke BERTH --yes
printf made-up-leaked-4711 | plenum set CRANE_TOKEN --yes
printf made-up-unlisted | plenum set docks/airflow_env OF_A_BRANCH --yes
printf made-up-gate-staging | plenum set GATE_KEY --yes -e staging

plenum backup --to ~/backups --new-key ~/backup.key
plenum revoke CRANE_TOKEN --yes
printf made-up-crane-2 | plenum set CRANE_TOKEN --yes
plenum down
plenum down -e staging
git add -A
git -c user.name=you -c user.email=you@example.com commit -qm 'Declare the hub'

tar -C ~ --sort=name --owner=0 --group=0 --exclude='*.log' --exclude=lock.mdb --exclude=.plenum-audit-reserve --exclude=.cache \
  -caf /tmp/home.tar.zst .
