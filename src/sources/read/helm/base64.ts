/** Decodes the values below `data` of a Kubernetes secret, which are base64. */
import { type Sensitive, sensitive } from '../../../base/sensitive/index.ts'
import type { Note } from '../found.ts'

export type Decoded =
  | { readonly kind: 'text'; readonly value: Sensitive<string>; readonly notes: readonly Note[] }
  | { readonly kind: 'refused'; readonly text: string; readonly hint: string }

const BASE64 = /^[A-Za-z0-9+/]*={0,2}$/

/** Line breaks within the base64 are ignored, as Kubernetes does. */
export function base64Text(written: string): Decoded {
  const text = written.replaceAll(/[\r\n]/g, '')
  if (text.length % 4 !== 0 || !BASE64.test(text)) {
    const hint = 'encode it, or write it below stringData as it is'
    return { kind: 'refused', text: 'its value is no base64, which Kubernetes refuses below data', hint }
  }
  const clear = utf8(Buffer.from(text, 'base64'))
  if (clear === undefined) {
    const hint = 'Vault stores text: leave it out with --except, or store its base64 with `plenum add`'
    return { kind: 'refused', text: 'its value is binary; it is not imported', hint }
  }
  return { kind: 'text', value: sensitive(clear), notes: clear.endsWith('\n') ? [LINE_BREAK] : [] }
}

const LINE_BREAK: Note = {
  kind: 'dialect',
  text: 'the encoded text ends in a line break, which is imported too; echo without -n adds one',
}

function utf8(bytes: Buffer): string | undefined {
  try {
    return new TextDecoder('utf-8', { fatal: true, ignoreBOM: true }).decode(bytes)
  } catch (error) {
    if (error instanceof TypeError) return undefined
    throw error
  }
}
