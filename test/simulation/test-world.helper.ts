import { onTestFinished } from 'vitest'
import { World } from './world.helper.ts'

/** Returns an applied hub on embedded servers, which stop when the test ends. */
export async function startWorld(): Promise<World> {
  const world = await World.create(undefined)
  onTestFinished(() => world.close())
  await world.setUp()
  return world
}
