/** Asks the web UI's server to run an operation with the user's token. A failure is thrown as a `RequestFailure`. */
import type { ApiReply, Routes } from '../../src/features/ui/actions.ts'
import { RequestFailure, errorsIn, exchange } from './request.ts'
import { endSession, tokenFor } from './session.ts'
import { sentence } from '../format.ts'

type Request<Name extends keyof Routes> = Routes[Name]['request']
type Result<Name extends keyof Routes> = Routes[Name]['result']

const REASONS: Readonly<Record<number, RequestFailure['reason']>> = {
  403: 'denied',
  404: 'absent',
  429: 'unavailable',
  502: 'lost',
  503: 'unavailable',
  504: 'lost',
}

/** Aborting `signal` also stops the operation on the server, unless it is a confirmed write. */
export async function askWithWarnings<Name extends keyof Routes>(
  env: string,
  route: Name,
  request: Request<Name>,
  signal?: AbortSignal,
): Promise<ApiReply<Result<Name>>> {
  const token = tokenFor(env)
  const { status, json } = await exchange(env, `/api/${encodeURIComponent(env)}/${route}`, {
    method: 'POST',
    token,
    body: request,
    signal,
  })
  if (status === 200 && json !== undefined) return json as ApiReply<Result<Name>>
  if (status === 401) throw endSession(env, token)
  const errors = errorsIn(json)
  const message = errors.length > 0 ? errors.map(sentence).join(' ') : `The web UI’s server returned status ${status}.`
  throw new RequestFailure(status === 200 ? 'lost' : (REASONS[status] ?? 'refused'), message)
}

export async function ask<Name extends keyof Routes>(
  env: string,
  route: Name,
  request: Request<Name>,
  signal?: AbortSignal,
): Promise<Result<Name>> {
  return (await askWithWarnings(env, route, request, signal)).result
}
