/**
 * Recognises values that stand in for a secret: ciphertext, or a reference that another tool resolves before Airflow
 * starts. Each pattern also matches inside a longer value, such as a connection URI.
 *
 * The patterns use bounded quantifiers such as `{0,9}`, so matching a large value takes linear time.
 */
import { commandLine, plenum } from '../../base/findings/command-line.ts'

export interface StandIn {
  /** The kind of placeholder as shown in messages, such as `SOPS ciphertext`. */
  readonly what: string
  /** Tells the user how to provide the real value. */
  readonly hint: string
}

const IMPORT_COPY = 'import the copy, then delete it'
const byHand = (): string =>
  `store the real value with ${plenum('add')}, or copy it from the source Vault with ${plenum('import vault --prefix FOLDER')}`

export const argoPlaceholder = (): StandIn => ({ what: 'an Argo CD Vault plugin placeholder', hint: byHand() })

export const template = (): StandIn => ({
  what: 'a {{ … }} template',
  hint: `import the rendered file, or store the value with ${plenum('add')}`,
})
export const variableReference = (): StandIn => ({
  what: 'a ${NAME} placeholder',
  hint: `substitute the variables first (\`envsubst < FILE | ${commandLine('import SOURCE -')}\`), or store the value with ${plenum('add')}`,
})

const STAND_INS: readonly (readonly [RegExp, () => StandIn])[] = [
  [
    /ENC\[AES256_GCM,/,
    () => ({
      what: 'SOPS ciphertext',
      hint: `pass the whole encrypted file, including its \`sops\` section, to ${plenum('import helm FILE')} or ${plenum('import env-file FILE')}`,
    }),
  ],
  [
    /\$ANSIBLE_VAULT;\d\.\d;/,
    () => ({
      what: 'Ansible Vault ciphertext',
      hint: `decrypt it with \`ansible-vault\`, and store the value with ${plenum('add')}`,
    }),
  ],
  [
    /(?:^|[\s"':=])encrypted:[A-Za-z0-9+/]{20}/,
    () => ({
      what: 'dotenvx ciphertext',
      hint: `create a decrypted copy with \`dotenvx decrypt --stdout\`, ${IMPORT_COPY}`,
    }),
  ],
  [/<(?:path:[^<>#]{1,500}#|(?:secret|vault):[^<>~]{1,500}~)[^<>]{1,500}>/, argoPlaceholder],
  [
    /(?<![A-Za-z])(?:secret)?ref\+[a-z][a-z0-9]{0,40}:\/\//,
    () => ({
      what: 'a vals reference',
      hint: `store the value with ${plenum('add')}, or create a resolved copy with \`vals eval -f FILE\`, ${IMPORT_COPY}`,
    }),
  ],
  [
    // Matches `vault:PATH#KEY`, including after `>>` and inside `${…}`. Does not match a host and port such as
    // `vault:8200/ui#top`.
    /(?:^|[\s"':=>{])(?:vault|bao):(?!\d+\/)[\w.-]{1,200}\/[^\s#]{0,500}#\S|^(?:vault|bao):login$/,
    () => ({ what: 'a Bank-Vaults reference', hint: byHand() }),
  ],
  // Matches Go templates such as `{{ .Values.password }}`. It must not match Jinja, which is legitimate in an Airflow
  // variable. A Jinja expression never starts with a dot.
  [/\{\{-? {0,9}(?:\$?\.[A-Za-z]|(?:include|tpl|required|requiredEnv) [".])/, template],
  [
    /^vault:v\d+:[A-Za-z0-9+/]{20}/,
    () => ({
      what: 'Vault transit ciphertext',
      hint: `decrypt it with \`vault write transit/decrypt/KEY\`, and store the value with ${plenum('add')}`,
    }),
  ],
  [
    /(?<![\w+.-])op:\/\/[^/\n]{1,200}\/[^/\n]{1,200}\/\S/,
    () => ({
      what: 'a 1Password reference',
      hint: `create a resolved copy with \`op inject -i FILE\`, ${IMPORT_COPY}`,
    }),
  ],
]

export function findStandIn(text: string): StandIn | undefined {
  return STAND_INS.find(([pattern]) => pattern.test(text))?.[1]()
}
