/**
 * Tests that the audit broker writes each entry to every audit device, and rejects a request that no device could
 * record. Numbers such as S44 refer to docs/contributing/security-statements.md.
 */
import { describe, expect, it } from 'vitest'
import { LogicalError } from '../logical/index.ts'
import { AuditBroker, type AuditEvent } from './broker.ts'
import { auditedRequest, auditedResponse, PLANTED } from './exchange.helper.ts'
import { type AuditSink, AuditWriteError } from './line-sink.ts'

const OPTIONS = { hmacAccessor: true, elideListResponses: false }
const now = () => 1000
const salt = (byte: number) => Buffer.alloc(32, byte)

function sink(): AuditSink & { readonly lines: string[]; fails: boolean; closed: boolean; reopened: number } {
  return {
    lines: [],
    fails: false,
    closed: false,
    reopened: 0,
    reopen() {
      if (this.fails) throw new AuditWriteError('cannot open it')
      this.reopened += 1
    },
    write(line) {
      if (this.fails) return Promise.reject(new AuditWriteError('cannot write it'))
      this.lines.push(line)
      return Promise.resolve()
    },
    close() {
      this.closed = true
    },
  }
}

function setUp() {
  const failures: string[] = []
  const events: AuditEvent[] = []
  const broker = new AuditBroker((event) => {
    events.push(event)
    if (event.kind !== 'audit-failed') return
    failures.push(`${event.path}: ${event.error instanceof Error ? event.error.message : ''}`)
  }, now)
  const [one, two] = [sink(), sink()]
  broker.add('one/', one, salt(1), OPTIONS)
  broker.add('two/', two, salt(2), OPTIONS)
  return { broker, events, failures, one, two }
}

describe('the broker', () => {
  it('writes every entry to every device', async () => {
    const { broker, one, two } = setUp()
    await broker.request(auditedRequest(), undefined)
    await broker.response(auditedRequest(), auditedResponse(), undefined)
    for (const { lines } of [one, two]) {
      expect(lines.map((line) => JSON.parse(line).type)).toEqual(['request', 'response'])
      expect(lines.join('')).not.toMatch(PLANTED)
    }
  })

  it('S44: continues when one of two devices fails, and reports which one', async () => {
    const { broker, failures, one, two } = setUp()
    one.fails = true
    await broker.request(auditedRequest(), undefined)
    expect([one.lines.length, two.lines.length]).toEqual([0, 1])
    expect(failures).toEqual(['one/: cannot write it'])
  })

  it('S44: rejects the request with a generic internal error when all devices fail', async () => {
    const { broker, failures, one, two } = setUp()
    one.fails = true
    two.fails = true
    const refused = { code: 'internal', clientText: '1 error occurred:\n\t* internal error\n\n' }
    await expect(broker.request(auditedRequest(), undefined)).rejects.toMatchObject(refused)
    await expect(broker.response(auditedRequest(), auditedResponse(), undefined)).rejects.toBeInstanceOf(LogicalError)
    expect(failures).toHaveLength(4)
  })

  it('waits for every device, so a hanging device blocks the request', async () => {
    const { broker } = setUp()
    let release = (): void => undefined
    const hanging = new Promise<void>((resolve) => {
      release = resolve
    })
    broker.add('slow/', { write: () => hanging, reopen: () => undefined, close: () => undefined }, salt(3), OPTIONS)
    let done = false
    const stored = broker.request(auditedRequest(), undefined).then(() => (done = true))
    await new Promise(setImmediate)
    expect(done).toBe(false)
    release()
    expect(await stored).toBe(true)
  })

  it('allows every request if there is no device', async () => {
    const broker = new AuditBroker(() => undefined, now)
    expect(broker.enabled).toBe(false)
    await broker.request(auditedRequest(), undefined)
  })

  it('S12: hashes with a separate salt for each device, as sys/audit-hash does', async () => {
    const { broker, one, two } = setUp()
    await broker.request(auditedRequest(), undefined)
    const password = ({ lines }: typeof one) => JSON.parse(lines[0] ?? '').request.data.data.password as string
    expect(password(one)).toBe(broker.hash('one/', 'planted-1'))
    expect(password(two)).toBe(broker.hash('two/', 'planted-1'))
    expect(password(one)).not.toBe(password(two))
    expect(broker.hash('three/', 'x')).toBeUndefined()
  })

  it('removes a device before closing it, so that a failed close does not block requests', async () => {
    const { broker, one } = setUp()
    const stuck: AuditSink = {
      write: () => Promise.reject(new AuditWriteError('gone')),
      reopen: () => undefined,
      close: () => {
        throw new Error('EIO')
      },
    }
    broker.add('stuck/', stuck, salt(3), OPTIONS)
    expect(() => broker.remove('stuck/')).toThrow('EIO')
    expect(broker.has('stuck/')).toBe(false)
    broker.remove('one/')
    expect(one.closed).toBe(true)
  })

  it('checks a new device by writing a test entry to it', async () => {
    const { broker, one, two } = setUp()
    await broker.test('one/')
    expect(JSON.parse(one.lines[0] ?? '')).toMatchObject({ time: '1970-01-01T00:00:01.000Z', type: 'request' })
    expect(two.lines).toEqual([])
    one.fails = true
    await expect(broker.test('one/')).rejects.toBeInstanceOf(AuditWriteError)
  })

  it('reports how many entries a device missed when it recovers', async () => {
    const { broker, events, one } = setUp()
    await broker.request(auditedRequest(), undefined)
    one.fails = true
    await broker.exchange(auditedRequest(), undefined, auditedResponse(), undefined)
    one.fails = false
    await broker.response(auditedRequest(), auditedResponse(), undefined)
    expect(events.slice(1)).toEqual([{ kind: 'audit-recovered', path: 'one/', refused: 2 }])
  })

  it('reopens all devices, and reports the one that failed', () => {
    const { broker, failures, one, two } = setUp()
    one.fails = true
    broker.reopen()
    expect([one.reopened, two.reopened]).toEqual([0, 1])
    expect(failures).toEqual(['one/: cannot open it'])
  })

  it('S44: rejects requests when the only device cannot be created', async () => {
    const broker = new AuditBroker(() => undefined, now)
    broker.addRefusing('bad/', new AuditWriteError('no such device'))
    await expect(broker.request(auditedRequest(), undefined)).rejects.toMatchObject({ code: 'internal' })
  })
})
