/** `plenum server test`: reads requests from stdin and writes responses to stdout, one line of JSON each. */
import { createInterface } from 'node:readline'
import { usageError } from '../../../base/findings/failure.ts'
import { findHub } from '../../../core/runtime/find-hub.ts'
import type { GlobalOptions } from '../../../terminal/globals.ts'
import { writeTo } from '../../../terminal/io.ts'
import type { Screen } from '../../../terminal/screen.ts'
import { Calls, PROTOCOL } from '../../../testing/calls.ts'

export async function serveTests(options: GlobalOptions, { io }: Screen): Promise<number> {
  if (io.stdin.isTTY === true)
    throw usageError(
      'this command expects JSON on stdin from a test framework and cannot be run interactively',
      'see docs/reference/library.md',
    )
  const calls = new Calls(() => findHub(options.hub).file)
  const send = (value: object): Promise<void> => writeTo(io.stdout, `${JSON.stringify(value)}\n`)
  try {
    await send({ protocol: PROTOCOL })
    for await (const line of createInterface({ input: io.stdin })) await send(await calls.respond(line))
  } finally {
    await calls.stop()
  }
  return 0
}
