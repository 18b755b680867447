/**
 * Moves the date of test hosts forward, with libfaketime inside their containers. The monotonic clock stays real, so a
 * jump makes no timer fire. Processes that ran before `fakeClock` keep the real date, as does OpenBao between its start and the next jump.
 */
import { uptime } from 'node:os'
import { setTimeout as sleep } from 'node:timers/promises'
import { shiftOpenBao } from './go-clock.helper.ts'
import type { Host } from './hosts.helper.ts'

export interface Clock {
  /** The hosts' time, in Unix ms. */
  now(this: void): number
  jump(this: void, ms: number): Promise<void>
}

/** How long libfaketime may keep using the previous offset. */
const CACHE_MS = 2000

/**
 * The image has libfaketime's settings in its environment, which neither services nor SSH sessions inherit. sshd itself
 * keeps the real date, because it may not open the offset's file during a login.
 */
const PRELOAD = `settings=$(env | grep FAKE)
  systemctl set-environment $settings FAKETIME_SKIP_CMDS=sshd
  echo "$settings" >>/etc/environment
  echo +0 >/etc/faketimerc
  echo /usr/lib/libfaketimeMT.so.1 >/etc/ld.so.preload
  systemctl restart ssh`

/** A process's start time is computed from the uptime. With the real one, a jump would look like a restart of Airflow. */
const FAKE_UPTIME = `install -D -m 644 /dev/stdin /etc/systemd/system/plenum-credentials-.service.d/uptime.conf <<END
[Service]
BindReadOnlyPaths=-/run/uptime:/proc/uptime
END`

export async function fakeClock(hosts: readonly Host[]): Promise<Clock> {
  const onAll = (script: string) => Promise.all(hosts.map((host) => host.run(script, { user: 'root' })))
  await onAll(`${PRELOAD}\n${FAKE_UPTIME}`)
  let offsetMs = 0
  return {
    now: () => Date.now() + offsetMs,
    async jump(ms) {
      offsetMs += ms
      await onAll(`echo +${offsetMs / 1000} >/etc/faketimerc.new
        mv /etc/faketimerc.new /etc/faketimerc
        echo '${uptime() + (offsetMs + CACHE_MS) / 1000} 0' >/run/uptime`)
      for (const host of hosts) shiftOpenBao(host, offsetMs / 1000)
      await sleep(CACHE_MS)
    },
  }
}
