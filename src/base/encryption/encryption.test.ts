/** Encryption for age and PGP keys, and the errors for unusable keys and messages. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { inspect } from 'node:util'
import { Encrypter, generateHybridIdentity, generateX25519Identity, identityToRecipient } from 'age-encryption'
import { generateKey } from 'openpgp'
import { afterAll, describe, expect, it } from 'vitest'
import { sensitive } from '../sensitive/index.ts'
import { decryptWith, encryptFor, readRecipients } from './index.ts'

const folder = mkdtempSync(join(tmpdir(), 'plenum-recipients-'))
afterAll(() => rmSync(folder, { recursive: true }))

const PLAIN = Buffer.from([0, 255, 13, 10, 10])
const saying = (text: string) => async () => sensitive(text)

let files = 0
function fileOf(content: string | Uint8Array): string {
  files += 1
  const file = join(folder, String(files))
  writeFileSync(file, content)
  return file
}

async function age(passphrase = '', generate = generateX25519Identity) {
  const key = await generate()
  const lock = new Encrypter()
  lock.setPassphrase(passphrase)
  lock.setScryptWorkFactor(2)
  const recipients = await readRecipients(fileOf(`\uFEFF# a comment\r\n${await identityToRecipient(key)}\r\n`))
  return { recipients, key, file: fileOf(passphrase === '' ? key : await lock.encrypt(key)) }
}

const postQuantum = (passphrase = '') => age(passphrase, generateHybridIdentity)

async function pgp(passphrase = '') {
  const { privateKey: key, publicKey } = await generateKey({ userIDs: { name: 'holder' }, passphrase })
  return { recipients: await readRecipients(fileOf(publicKey)), key, file: fileOf(key) }
}

describe.each([
  ['age', age],
  ['post-quantum age', postQuantum],
  ['PGP', pgp],
])('%s', (_, holder) => {
  it.each([true, false])('decrypts for each recipient and no one else (armor: %s)', async (armor) => {
    const [first, second] = [await holder(), await holder()]
    const strangers = [(await age()).file, (await pgp()).file]
    const message = await encryptFor([...first.recipients, ...second.recipients], PLAIN, { armor })
    for (const { file } of [first, second])
      expect(await decryptWith({ files: [...strangers, file] }, message)).toEqual(PLAIN)
    expect(await decryptWith({ files: strangers }, message)).toBeUndefined()
  })

  it("requires the key's passphrase and the complete message", async () => {
    const { recipients, file } = await holder('right')
    const message = await encryptFor(recipients, PLAIN)
    const identities = { files: [file], passphrase: saying('right') }
    expect(await decryptWith(identities, message)).toEqual(PLAIN)
    for (const passphrase of [undefined, saying('wrong')])
      await expect(decryptWith({ ...identities, passphrase }, message)).rejects.toMatchObject({
        code: 'identity-unusable',
      })
    await expect(decryptWith(identities, message.subarray(0, -3))).rejects.toMatchObject({ code: 'encrypted-damaged' })
  })

  it('rejects anything that is not a public key, and does not echo a private key', async () => {
    const { key, file } = await holder()
    for (const given of [key, file, fileOf(''), 'age1mistyped', join(folder, 'absent')]) {
      const error = await readRecipients(given).catch((thrown: unknown) => thrown)
      expect(error).toMatchObject({ code: 'recipient-unusable' })
      expect(inspect(error)).not.toContain(key.slice(45, 70))
    }
  })
})

it('rejects a mix of kinds of key, and an empty list', async () => {
  const { recipients: usual } = await age()
  const mixes = [await pgp(), await postQuantum()].map((other) => [...usual, ...other.recipients])
  for (const recipients of [[], ...mixes])
    await expect(encryptFor(recipients, PLAIN)).rejects.toMatchObject({ code: 'recipient-unusable' })
})
