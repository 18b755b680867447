/** What Plenum promises in every set-up. The promises share one Airflow, and run in this order. */
// oxlint-disable vitest/no-standalone-expect -- tests call these functions
import { setTimeout as wait } from 'node:timers/promises'
import { expect } from 'vitest'
import { waitUntil } from '../../../src/base/system/wait-until.ts'
import { expectAgreement } from './agreement.helper.ts'
import type { SetUp } from './driver.helper.ts'
import { editOnPages } from './pages.helper.ts'
import { OWN_VALUES } from './switch-over.helper.ts'
import { type Lookup, LOOKUPS, newSecret, type Task, type Trial } from './trial.helper.ts'

/** A promise is kept if the two are equal. */
type Outcome = readonly [actual: unknown, promised: unknown]

interface Promised {
  /** Its row in docs/reference/compatibility.md. */
  readonly title: string
  /** Default: every set-up. */
  appliesTo?(this: void, setUp: SetUp): boolean
  judge(this: void, trial: Trial, first: Task): Promise<Outcome>
}

const only = (values: Record<string, string>, names: readonly string[]) =>
  Object.fromEntries(names.map((name) => [name, values[name]]))

const arrives =
  (name: Lookup): Promised['judge'] =>
  async (trial, first) => [first.got[name], trial.values[name]]

/** Runs a task that looks up everything, and requires that the checks agree with it. */
async function checkedTask(trial: Trial): Promise<Task> {
  const task = await trial.task()
  await expectAgreement(trial, task)
  return task
}

/** A saved value must be what the next task gets, unless Airflow refused it with a command to run. */
async function saved(trial: Trial, name: Lookup, path: string, body: (value: string) => object): Promise<Outcome> {
  const [id] = Object.values(body(''))
  const [got, expected] = [[], []]
  for (const [method, to] of [
    ['POST', path],
    ['PATCH', `${path}/${id}`],
  ]) {
    const value = newSecret()
    const answer = await trial.send(method, to, body(value))
    const reason = await answer.text()
    // Airflow 2 knows only its rows.
    expect(
      answer.ok || /`plenum |Edit it instead/.test(reason) || (trial.setUp.isAirflow2 && answer.status === 404),
      reason,
    ).toBe(true)
    got.push((await trial.task([name])).got[name])
    expected.push(answer.ok ? value : trial.values[name])
    if (got.at(-1) === value) trial.values[name] = value
  }
  await trial.deleteRows()
  return [got, expected]
}

const [SAVED, REFUSED] = ['saved, and the task gets the new value', 'refused, and the task gets the old value']

const ALERTS = ['DAG callback', 'callback', 'e-mail', 'notifier', 'variables']

export const PROMISES = {
  switchOver: {
    title: 'Switching over keeps every value',
    appliesTo: ({ isLaptop }) => !isLaptop,
    async judge({ switched: { before, stopped, after } }) {
      expect(before).toEqual(OWN_VALUES)
      const named = ['connection ledger', 'variable use_mocks'].filter((name) =>
        /other values for .*/.exec(stopped.stderr)?.[0].includes(name),
      )
      return [
        { status: stopped.status, named, after },
        { status: 1, named: ['connection ledger', 'variable use_mocks'], after: before },
      ]
    },
  },
  connection: { title: 'A connection arrives', judge: arrives('connection') },
  variable: { title: 'A variable arrives', judge: arrives('variable') },
  env: { title: 'An environment variable arrives', judge: arrives('env') },
  file: {
    title: 'A key file arrives, also after it was deleted',
    async judge(trial, first) {
      await trial.task(['deletion'])
      const { got } = await trial.task(['file'])
      return [
        [first.got['file'], got['file']],
        [trial.values.file, trial.values.file],
      ]
    },
  },
  masked: {
    title: "Secrets are masked in the task's log",
    async judge(trial, first) {
      const arrived = LOOKUPS.filter((name) => first.got[name] !== 'error')
      await expect.poll(() => first.log()).toContain(`${arrived.at(-1)} is `)
      const log = await first.log()
      return [arrived.filter((name) => !log.includes(`${name} is ***.`) || log.includes(trial.values[name])), []]
    },
  },
  changed: {
    title: 'A changed connection or variable reaches the next task',
    async judge(trial) {
      Object.assign(trial.values, { connection: newSecret(), variable: newSecret() })
      await trial.run(`printf ${trial.values.connection} | plenum set shop password --yes
        printf ${trial.values.variable} | plenum set till_token --yes`)
      const names = ['connection', 'variable']
      return [only((await checkedTask(trial)).got, names), only(trial.values, names)]
    },
  },
  changedEnv: {
    title: 'A changed environment variable or key file arrives after a restart',
    async judge(trial) {
      Object.assign(trial.values, { env: newSecret(), file: newSecret() })
      await trial.run(`printf ${trial.values.env} | plenum set FEED_TOKEN --yes
        printf ${trial.values.file} | plenum set BUCKET_KEY_FILE --yes`)
      const names = ['env', 'file']
      if (trial.driver.hasTaskPods && !trial.setUp.hasTeams) {
        // The next task has the new values, but the DAG processor does not.
        expect(only((await trial.task()).got, names)).toEqual(only(trial.values, names))
        expect(await trial.verify()).toMatch(/has an old value.*FEED_TOKEN/)
      } else await checkedTask(trial)
      await trial.restart()
      return [only((await checkedTask(trial)).got, names), only(trial.values, names)]
    },
  },
  addedEnv: {
    title: 'A new environment variable arrives after `set` and a restart',
    async judge(trial) {
      const added = newSecret()
      await trial.run(`printf ${added} | plenum set ADDED_TOKEN --yes`)
      await trial.restart()
      return [(await trial.task(['added'])).got, { added }]
    },
  },
  outage: {
    title: 'An outage fails the task, and its alerts are sent',
    judge: (trial) =>
      trial.withOldRows(async () => {
        const { alerts } = trial.driver.outside
        await trial.driver.beginOutage()
        try {
          const task = await trial.task(['connection', 'variable', 'template', 'pager'], 'alerting')
          if (task.state === 'failed')
            await waitUntil({ waitMs: 180_000, intervalMs: 500 }, async () => alerts.length >= ALERTS.length)
          await expectAgreement(trial, task, true)
          // A task whose pod exits has no log, so the pod must still show the cause once Vault is back.
          if (trial.driver.hasTaskPods) await trial.driver.endOutage()
          const report = await (trial.driver.hasTaskPods ? trial.verify() : task.log())
          const actual = { ...task.got, hasCause: /Vault at \S+ is (?:sealed|unreachable)/.test(report) }
          const failed = { connection: 'error', variable: 'error', template: 'error', pager: 'error', hasCause: true }
          return [
            [task.state, actual, alerts.toSorted()],
            ['failed', failed, ALERTS],
          ]
        } finally {
          await trial.driver.endOutage()
        }
      }),
  },
  recovers: {
    title: 'Airflow recovers from an outage by itself',
    async judge(trial, first) {
      const names = LOOKUPS.filter((name) => first.got[name] !== 'error')
      return [only((await checkedTask(trial)).got, names), only(trial.values, names)]
    },
  },
  startsInOutage: {
    title: 'So does an Airflow that started during the outage, with its DAG bundles',
    async judge(trial, first) {
      await trial.driver.beginOutage()
      await trial.driver.restart()
      const since = Date.now()
      // Long enough for a process that does not wait to have started, and to have given up on Vault.
      await wait(60_000)
      await trial.driver.endOutage()
      await trial.awaitAirflow(since)
      const names = LOOKUPS.filter((name) => first.got[name] !== 'error')
      const { got } = await trial.task(names)
      const hasBundle =
        trial.setUp.isAirflow2 ||
        (await waitUntil({ waitMs: 90_000, intervalMs: 1000 }, () => trial.isParsed('bundled', since)))
      return [
        { ...got, hasBundle },
        { ...only(trial.values, names), hasBundle: true },
      ]
    },
  },
  rotated: {
    title: 'A rotated password works',
    async judge(trial) {
      const old = trial.values.login
      const { status } = await trial.driver.shell('plenum rotate warehouse --yes')
      trial.values.login = await trial.run('plenum show warehouse --reveal password')
      const { got } = await checkedTask(trial)
      return [
        [status, got['login'] === old, got['login']],
        [0, false, trial.values.login],
      ]
    },
  },
  savedConnection: {
    title: "A connection that is saved in Airflow's UI takes effect, or is refused",
    async judge(trial) {
      const password = newSecret()
      const fresh = await trial.send('POST', 'connections', { connection_id: 'saved', conn_type: 'http', password })
      expect(fresh.ok, await fresh.text()).toBe(true)
      expect((await trial.task(['saved'])).got).toEqual({ saved: password })
      return saved(trial, 'connection', 'connections', (value) => ({
        connection_id: 'shop',
        conn_type: 'http',
        password: value,
      }))
    },
  },
  savedVariable: {
    title: "A variable that is saved in Airflow's UI takes effect, or is refused",
    judge: (trial) => saved(trial, 'variable', 'variables', (value) => ({ key: 'till_token', value })),
  },
  taskWrite: {
    title: "A task's `Variable.set` takes effect, or fails the task",
    async judge(trial) {
      const { state, got } = await trial.task(['own_write', 'hidden_write'])
      const after = await trial.task(['variable', 'cursor'])
      await trial.deleteRows()
      return [
        [state, got, after.got],
        ['failed', { own_write: 'set', hidden_write: 'error' }, { variable: trial.values.variable, cursor: 'tuesday' }],
      ]
    },
  },
  readOnly: {
    title: "Without `airflow_writes`, Airflow's pages show Vault and refuse an edit",
    appliesTo: ({ isLaptop, isAirflow2 }) => !isLaptop && !isAirflow2,
    judge: async (trial) => [await editOnPages(trial, 'read-only'), [REFUSED, REFUSED]],
  },
  saving: {
    title: "With `airflow_writes`, an edit on Airflow's pages reaches the next task",
    appliesTo: ({ hasTeams }) => !hasTeams,
    async judge(trial) {
      await trial.allowSaving()
      if (!trial.setUp.isAirflow2) {
        const edits = await editOnPages(trial, 'saving')
        await checkedTask(trial)
        return [edits, [SAVED, SAVED]]
      }
      const password = newSecret()
      await trial.send('POST', 'connections', { connection_id: 'written', conn_type: 'http', password })
      // Only Vault can now have it.
      await trial.deleteRows()
      return [(await trial.task(['written'])).got, { written: password }]
    },
  },
  revoked: {
    title: 'A revoked entry fails the task',
    judge: (trial) =>
      trial.withOldRows(async () => {
        await trial.run('plenum revoke shop --yes')
        const task = await checkedTask(trial)
        return [
          [task.state, task.got['connection']],
          ['failed', 'error'],
        ]
      }),
  },
  revokedEnv: {
    title: 'A revoked environment variable is gone after a restart, and the others stay',
    async judge(trial) {
      await trial.run('plenum revoke FEED_TOKEN --yes')
      await trial.restart()
      const task = await trial.task(['env', 'file'])
      await expectAgreement(trial, task)
      return [task.got, { env: 'error', file: trial.values.file }]
    },
  },
} satisfies Record<string, Promised>

export const promisesOf = (setUp: SetUp): Promised[] =>
  Object.values<Promised>(PROMISES).filter(({ appliesTo }) => appliesTo?.(setUp) ?? true)
