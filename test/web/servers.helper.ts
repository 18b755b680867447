/** Lets a browser test run against both kinds of server. */
import type { Visitor } from './visitor.helper.ts'

export const SERVERS = ['local', 'hosted'] as const

export type Server = (typeof SERVERS)[number]

/** A request that a proxy forwarded gets no checkout, as on a server that was started with `--url`. */
export function useServer(server: Server, { page }: Visitor): Promise<void> {
  return page.setExtraHTTPHeaders(server === 'hosted' ? { via: '1.1 proxy' } : {})
}

export async function signInAt(server: Server, person: Visitor, token: string): Promise<Visitor> {
  await useServer(server, person)
  await person.signIn(token)
  return person
}
