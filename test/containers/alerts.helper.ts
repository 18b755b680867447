/** Reads the alerts of an installed maintenance service as Prometheus would, but without the rules' delays. */
import { expect } from 'vitest'
import type { MetricName, Sample } from '../../src/core/health/metrics.ts'
import { firingOf } from '../../src/features/monitor/model/alerts.ts'
import type { Host } from './hosts.helper.ts'
import { MAINTENANCE } from './production.helper.ts'

/** Restarts the service with a full round every few seconds, instead of every five minutes. */
export async function shortenRounds(host: Host): Promise<void> {
  await host.run(`cd /etc/systemd/system
    mkdir -p ${MAINTENANCE}.d
    printf '[Service]\\nExecStart=\\n%s --full-every=2s\\n' "$(grep ^ExecStart= ${MAINTENANCE})" >${MAINTENANCE}.d/rounds.conf
    systemctl daemon-reload
    systemctl restart ${MAINTENANCE}`)
}

async function scrape(host: Host): Promise<Sample[]> {
  const { stdout } = await host.run('curl --fail --silent --show-error http://127.0.0.1:9466/metrics')
  return [...stdout.matchAll(/^(\w+)\{(.*)\} (\S+)$/gm)].map(([, metric, labels, value]) => ({
    metric: metric as MetricName,
    labels: Object.fromEntries([...labels.matchAll(/(\w+)="([^"]*)"/g)].map(([, key, text]) => [key, text])),
    value: Number(value.replace('Inf', 'Infinity')),
    notes: [],
  }))
}

/** Returns the alerts of a full round that began after this call, such as `PlenumDrift project=shop`. */
export async function alertsOn(host: Host): Promise<string[]> {
  // Each round computes this countdown once. The first value is old, and the second one's round may be running already.
  const countdown = new Set<number>()
  let samples: Sample[] = []
  const countRounds = async () => {
    samples = await scrape(host)
    const left = samples.find(({ metric }) => metric === 'plenum_certificate_left_seconds')
    if (left !== undefined) countdown.add(left.value)
    return countdown.size
  }
  await expect.poll(countRounds, { timeout: 180_000, interval: 700, message: `rounds on ${host.name}` }).toBe(3)
  return firingOf(samples).map(({ name, labels: { hub: _hub, environment: _environment, ...labels } }) =>
    [name, ...Object.entries(labels).map(([key, value]) => `${key}=${value}`)].join(' '),
  )
}

/** Returns a function that lists the alerts which the service has logged since this call, even if they have ended. */
export async function watchJournal(host: Host): Promise<() => Promise<string[]>> {
  const logged = async () => {
    const { stdout } = await host.run(`journalctl --all --output=cat --unit=${MAINTENANCE}`)
    return stdout.match(/(?:critical|warning) +Plenum.*(?:\n +.*)*/g) ?? []
  }
  const before = (await logged()).length
  return async () => (await logged()).slice(before)
}
