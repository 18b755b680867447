/** A stand-in for Vault's `sys/generate-root`, which the embedded server lacks. test/openbao tests the real one. */
import { type Core, decodeShare } from '../../src/server/index.ts'

/** The store must have one key share. */
export function addGenerateRoot(core: Core): void {
  const handle = core.handle.bind(core)
  const otp = 'x'.repeat(64)
  const reply = (status: number, body: object) => ({ status, body: JSON.stringify(body) })
  core.handle = async (request) => {
    if (request.path === 'sys/generate-root/attempt') return reply(200, { nonce: 'attempt', otp })
    if (request.path !== 'sys/generate-root/update') return handle(request)
    return core.generateRootToken(decodeShare(String(request.body?.['key']))).then(
      (token) => {
        const encoded = Buffer.from(Buffer.from(token).map((byte, at) => byte ^ otp.charCodeAt(at)))
        return reply(200, { complete: true, encoded_token: encoded.toString('base64') })
      },
      (error: Error) => reply(400, { errors: [error.message] }),
    )
  }
}
