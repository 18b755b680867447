/** Gives Airflow's containers the settings in the compose files. Starts no service that is stopped. */
import { realPath } from '../../../base/system/programs.ts'
import type { DatabaseSource } from '../sources.ts'
import { askForDatabase } from './database.ts'
import { rowsNeeded } from './served.ts'
import { composeArgs, isStopped, runInStack, type Stack } from './stack.ts'

/**
 * Compose recreates only the containers whose image or settings have changed.
 * @throws {ImportError} 'finish-rows-needed' if the new containers could not use the database as it is.
 */
export async function recreateAirflow(stack: Stack, before: DatabaseSource): Promise<void> {
  const airflow = stack.services.flatMap(({ name, isAirflow }) => (isAirflow ? name : []))
  const containers = stack.containers.filter(({ service }) => airflow.includes(service))
  if (containers.length === 0) return
  const known = stack.files.map((file) => realPath(file))
  const extra = containers.flatMap(({ project }) => project.files ?? []).find((file) => !known.includes(file))
  if (extra !== undefined) throw rowsNeeded(`Airflow was started with ${extra}`, 'pass each compose file with --file')
  requireSameDatabase(before, await askForDatabase(stack, { isFresh: true }))
  const running = containers.flatMap((one) => (isStopped(one) ? [] : one.service))
  // `docker compose start` or a reboot would bring a stopped container back with its old settings.
  const stopped = containers.flatMap(({ service }) => (running.includes(service) ? [] : service))
  for (const [replicas, flag] of [
    [stopped, '--no-start'],
    [running, '--detach'],
  ] as const) {
    const names = [...new Set(replicas)]
    const scales = names.map((name) => `--scale=${name}=${replicas.filter((one) => one === name).length}`)
    if (names.length > 0)
      await runInStack(stack, composeArgs(stack, 'up', flag, '--build', '--no-deps', ...scales, '--', ...names))
  }
}

function requireSameDatabase(before: DatabaseSource, after: DatabaseSource): void {
  const keysOf = ({ fernetKeys }: DatabaseSource): string[] => fernetKeys?.reveal().match(/[^,\s]+/g) ?? []
  if (keysOf(before).some((key) => !keysOf(after).includes(key)))
    throw rowsNeeded(
      "a new container would not have the running Airflow's Fernet key, and could not decrypt the database",
      "before you recreate any container, give Airflow's services AIRFLOW__CORE__FERNET_KEY in an ignored env file. `docker compose exec SERVICE airflow config get-value core fernet_key` prints the key",
    )
  if (before.stack !== undefined && before.target.dsn.reveal() !== after.target.dsn.reveal())
    throw rowsNeeded(
      'a new container would have a different database URL than the running Airflow',
      'set the variables that Airflow was started with',
    )
}
