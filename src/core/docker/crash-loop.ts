const SETTLED_MS = 90_000

/** Between two crashes a container runs and answers the probe, so a recent restart must not count as running. */
export function mayBeCrashLooping(restarts: number, startedAt: string, now: number): boolean {
  return restarts > 0 && now - Date.parse(startedAt) < SETTLED_MS
}
