/**
 * Rewords `Leak.secret` for a finding's message. The strings in `Leak.secret` must not change, because baselines use
 * them to identify findings.
 */

export function describeLeakedSecret({ secret }: { readonly secret: string }): string {
  if (secret === 'the answer of a secret store') return "a secret store's response"
  if (secret === 'the address of a connection with its password') return 'a connection URI with its password'
  return secret.replace(/^(\S+) of the environment$/, 'the environment variable $1')
}
