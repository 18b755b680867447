/** Tests `plenum server install` under real systemd: bad input, undo and upgrades. */
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { type Host, NO_HOSTS, newSite, type Site } from './hosts.helper.ts'

const INSTALL = 'plenum server install --yes'
const FRESH = `${INSTALL} --from /tmp/bao-1.json`

/** Everything that an installation could change. */
const STATE = `getent passwd; getent group; ls -d /opt/* 2>&1 || true
find /etc/plenum /etc/systemd/system /etc/logrotate.d -printf '%p %m %u %g\\n' -type f -exec md5sum {} ';' 2>&1 | sort || true`

/** Prints each key or data file that a member of the audit group can read, and then the logs that it can read. */
const AS_AUDITOR = `for file in $(find /etc/plenum /opt/openbao -type f -name '*.key' -o -name '*.db' -o -name '*.shares' -o -name 'audit.log*'); do
  setpriv --reuid nobody --regid plenum-audit --clear-groups test -r $file && echo $file || true
done | sort`

const HUB = `mkdir -p ~/hub && cd ~/hub && cat >plenum.yaml <<END
version: 1
hub: made-up
airflow: { version: "3.4", provider: "4.8" }
environments:
  prod:
    vault: { address: "https://fresh.example.com:8200", ca_cert: cluster/prod/ca.pem }
projects:
  one: { variables: { one_region: north } }
END
echo made-up-password >~/password
plenum cluster config -e prod --server openbao --seal shamir --node fresh.example.com
plenum cluster export bao-1 -e prod >/tmp/bao-1.json`

describe('plenum server install', { timeout: 600_000 }, () => {
  let site: Site | undefined
  let fresh: Host
  beforeAll(async () => {
    if (NO_HOSTS !== undefined) return
    site = newSite()
    ;[fresh] = await site.start({ fresh: ['openbao'] })
  }, 600_000)
  afterAll(() => site?.remove(), 120_000)

  async function expectRefusal(host: Host, script: string, message: string, user = 'root'): Promise<void> {
    const before = await host.run(STATE)
    const { status, stderr } = await host.attempt(script, { user })
    expect(stderr).toContain(message)
    expect(status).not.toBe(0)
    expect((await host.run(STATE)).stdout).toBe(before.stdout)
  }

  it('changes nothing on bad input, and keeps keys, edits and data in an upgrade', async ({ skip }) => {
    skip(NO_HOSTS !== undefined, NO_HOSTS)
    await fresh.run(HUB)
    await expectRefusal(fresh, FRESH, 'must run as root', 'airflow')
    await expectRefusal(fresh, `unshare -m sh -c 'mount -t tmpfs none /run; ${FRESH}'`, 'does not run systemd')
    await expectRefusal(fresh, INSTALL, 'missing --from')
    await expectRefusal(fresh, FRESH.replace(' --yes', ''), 'confirmation required')
    const port22 =
      'plenum cluster config --dir /tmp/p --node fresh.example.com:22 && plenum cluster export bao-1 --dir /tmp/p'
    await expectRefusal(fresh, `${port22} | ${INSTALL} --from -`, 'port 22 is in use')
    await fresh.run('mkdir /etc/plenum; touch /etc/plenum/server.hcl')
    await expectRefusal(fresh, FRESH, '[server-built-in]')
    await fresh.run('rm -r /etc/plenum')
    const node = 'plenum cluster config --dir /tmp/c --server vault --node fresh.example.com'
    const exported = `${node} && plenum cluster export vault-1 --dir /tmp/c | ${INSTALL} --from -`
    await expectRefusal(fresh, exported, '`vault` was not found')
    await fresh.run('ln -s /bin/false /usr/bin/vault')
    await expectRefusal(fresh, exported, 'the installation was undone')

    const { stdout, stderr } = await fresh.run(FRESH)
    expect(stderr).toContain('ProtectSystem=')
    expect(stdout + stderr).not.toContain('PRIVATE KEY')
    await fresh.run(`for name in a b c; do age-keygen -o ~/$name.key; age-keygen -y ~/$name.key >~/$name.pub; done
      plenum cluster init -e prod --trust --holder ~/a.pub --holder ~/b.pub --holder ~/c.pub
      plenum cluster harden -e prod --identity ~/a.key --password-file ~/password --yes
      echo 'log_level = "warn"' >>/opt/openbao/server.hcl`)
    const kept = 'cd /opt/openbao; md5sum server.hcl node.* ca.pem /etc/plenum/cluster/ca.key'
    const before = await fresh.run(kept)
    const changed = `sed s/2160h/2200h/ /tmp/bao-1.json | ${INSTALL} --from -`
    await expectRefusal(fresh, changed, 'was edited on this host')
    expect((await fresh.run(INSTALL)).stderr).toMatch(/keeping your edits[^]*the restart seals[^]*the server is sealed/)
    expect(await fresh.run(kept)).toEqual(before)

    const shares = await fresh.run(`age -d -i ~/a.key cluster/prod/keys/share-1.age | tee /etc/plenum/unseal.shares
      age -d -i ~/c.key cluster/prod/keys/share-3.age | tee -a /etc/plenum/unseal.shares`)
    await expectRefusal(fresh, 'plenum cluster unseal --installed', 'is accessible to other users')
    await fresh.run('chmod 600 /etc/plenum/unseal.shares')
    await fresh.run('cd /etc/plenum/cluster; mv ca.pem ca.pem.right; cp /tmp/c/ca.pem .')
    await expectRefusal(fresh, 'plenum cluster unseal --installed --wait 1s', '[vault-tls]')
    // The server cannot start with this certificate, unless it is replaced first.
    await fresh.run(`mv /etc/plenum/cluster/ca.pem{.right,}; echo damaged >/opt/openbao/node.pem
      systemctl kill --signal KILL openbao
      plenum cluster status -e prod --wait 3m
      plenum cluster renew --installed --force
      systemctl start plenum-certificate
      logrotate --force /etc/logrotate.conf
      plenum up -e prod --yes`)
    for (const share of shares.stdout.trim().split('\n')) expect(await fresh.journal()).not.toContain(share)
    const readable = async () => (await fresh.run(AS_AUDITOR)).stdout
    await expect
      .poll(readable, { timeout: 90_000 })
      .toBe('/opt/openbao/logs/audit.log\n/opt/openbao/logs/audit.log.1\n')
  })
})
