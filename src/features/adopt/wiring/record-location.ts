/** Records where the adopted Airflow runs, and the user's consent to ask it there. */
import { isDeepStrictEqual } from 'node:util'
import { describeFailure } from '../../../base/findings/failure.ts'
import { recordConsent } from '../../../core/runtime/consent-records.ts'
import type { ConsentRequest } from '../../../core/runtime/consent.ts'
import { type Observer, warn } from '../../../core/runtime/observer.ts'
import { HUB_FILE, type OpenHub } from '../../../core/runtime/open-hub.ts'
import { locationOf } from '../../../core/workloads/location.ts'
import { probeRequest } from '../../../core/workloads/probe-consent.ts'
import { AUTO_PYTHON } from '../../../hub/index.ts'
import type { ChartOptions } from '../project/chart-release.ts'
import { withEnvironment } from '../model/environments.ts'
import { type DetectedLocation, locationOfDeployment } from '../model/location.ts'
import type { Project } from '../project/project.ts'
import { componentOf } from '../../import/index.ts'

export interface LocationOptions extends Pick<ChartOptions, 'release' | 'namespace' | 'kubeContext'> {
  /** Also trusts an `airflow_location` that adopt did not detect itself. */
  readonly trust?: boolean | undefined
}

/**
 * Drafts `airflow_location`, and returns the consent that confirming the adoption gives. A location that came with
 * plenum.yaml may be any command, so it gets consent only if adopt would have written the same.
 */
export function draftLocation(
  project: Project,
  open: OpenHub,
  wasWired: boolean,
  { release, namespace, kubeContext: context, trust }: LocationOptions,
): ConsentRequest | undefined {
  const { draft, deployment } = project
  const { environment, target } = open
  const declared = target.airflowLocation
  const recorded = deployment.kind === 'helm' ? declared?.kubernetes : undefined
  const detected = withNamedServices(project, locationOfDeployment(deployment, { release, namespace, context }))
  const write = (location: DetectedLocation): void =>
    void draft.attempt(HUB_FILE, () =>
      draft.write(HUB_FILE, withEnvironment(draft.read(HUB_FILE), [environment, 'airflow_location'], location)),
    )
  if (isDeepStrictEqual(declared, detected)) return probeRequest(open, detected)
  if (recorded !== undefined) {
    const updated = locationOfDeployment(deployment, {
      release: release ?? recorded.release,
      namespace: namespace ?? recorded.namespace,
      context: recorded.context,
    })
    if (!isDeepStrictEqual(declared, updated)) write(updated)
    return trust === true || isDeepStrictEqual(updated, detected) ? probeRequest(open, updated) : undefined
  }
  // `plenum init` writes `python: auto` before the project has a deployment.
  if (declared !== undefined && !isDeepStrictEqual(declared, { python: AUTO_PYTHON }))
    return trust === true ? probeRequest(open, declared) : undefined
  // A project that is already adopted is not edited for this key alone, except to record a flag.
  if (wasWired && (release ?? namespace) === undefined && !draft.isChanged(HUB_FILE)) {
    const known = locationOf(open)
    return known && probeRequest(open, known)
  }
  write(detected)
  return probeRequest(open, detected)
}

/** Makes the checks ask the services that the user named, except for those that run no component. */
function withNamedServices(project: Project, location: DetectedLocation): DetectedLocation {
  if (project.airflowServices === undefined || !('compose' in location)) return location
  const services = project.airflow().flatMap((one) => (componentOf(one) === undefined ? [] : one.name))
  return { compose: { ...location.compose, services } }
}

export function saveProbeConsent({ config }: OpenHub, request: ConsentRequest, observer: Observer): void {
  try {
    recordConsent(config, request, new Date())
  } catch (error) {
    warn(observer, `could not save your consent: ${describeFailure(error).problems[0]?.message}`)
  }
}
