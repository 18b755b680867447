/** Chooses and checks a store's loopback port. The port changes only if the user asks. */
import { CommandError } from '../../../base/findings/failure.ts'
import type { ConfigFolder } from '../config-folder.ts'
import { type OpenHub } from '../open-hub.ts'
import { canListen, findStablePorts } from '../embedded/ports.ts'
import { listStoreRecords } from './store.ts'
import { plenum } from '../../../base/findings/command-line.ts'

/** Returns a free port that no other store has, running or not. */
export async function unusedPort(
  config: ConfigFolder,
  find: () => Promise<number> = () => findStablePorts(1),
): Promise<number> {
  const port = await find()
  return listStoreRecords(config).some((record) => record.port === port) ? unusedPort(config, find) : port
}

/** @throws {CommandError} */
export async function requireServicePort(hub: OpenHub, port: number): Promise<void> {
  if (await canListen(port)) return
  throw new CommandError('listen-port-taken', `cannot start the OpenBao service: port ${port} is in use`, {
    hint: `stop the program that uses it, or move the service to a free port with ${plenum('up --port 0', hub.environment)}`,
  })
}
