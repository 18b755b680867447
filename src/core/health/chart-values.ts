/** Checks that a release's generated values are what plenum.yaml gives today. */
import { resolve } from 'node:path'
import { abridged } from '../../base/text/plural.ts'
import { envVarsOf } from '../../hub/env-vars.ts'
import type { Session } from '../entries/find.ts'
import { deliversVariable, settingsDigest } from '../kubernetes/generated-values.ts'
import { podsOf, updateHint } from '../kubernetes/hub-pods.ts'
import { packageZip } from '../kubernetes/package-zip.ts'
import { podEndpoint } from '../kubernetes/pod-endpoint.ts'
import { note, notChecked, type Outcome, problem } from './outcome.ts'

export function checkChartValues(session: Session): Outcome {
  const { hub, target, files, endpoint } = session
  const { chartValues: path } = target
  const hint = updateHint(session)
  if (path === undefined) return { findings: [note('the release does not give its pods the env_vars yet', hint)] }
  const text = files.read(resolve(hub.folder, path))?.toString()
  // The hosted web UI has a copy of the hub, without the release's files.
  if (text === undefined) return { findings: [notChecked(`${path} is not in this folder`, hint)] }
  const pods = podsOf(session, podEndpoint(session, endpoint))
  if (!text.includes(settingsDigest(pods))) {
    const names = new Set(pods.roles.flatMap(({ purpose }) => envVarsOf(hub, purpose).map(({ name }) => name)))
    const lacking = [...names].filter((name) => !deliversVariable(text, name))
    const message = `${path} is outdated`
    // Another release of Plenum may generate other settings from the same plenum.yaml.
    if (lacking.length === 0) return { findings: [note(message, hint)] }
    return {
      findings: [problem(`${message}, so pods do not get ${abridged(lacking, 6)}`, hint, { code: 'chart-values' })],
    }
  }
  if (text.includes(packageZip())) return { findings: [], summary: `${path} is up to date` }
  return { findings: [note(`${path} has the code of another Plenum release`, hint)] }
}
