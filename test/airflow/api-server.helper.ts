/**
 * Starts the REST API of a real Airflow on a migrated database: `airflow api-server` for 3.4, `airflow webserver` for
 * 2.11. It listens on a free loopback port, has one worker and treats every user as an administrator. Tests create
 * connections and variables through it, as the Airflow 3 UI does. The server runs in its own process group, which is
 * stopped by `stop()` or when the test process exits (child.helper.ts).
 */
import { writeFileSync } from 'node:fs'
import { delimiter, dirname, join } from 'node:path'
import type { Json } from '../../src/base/sensitive/index.ts'
import { freePort } from '../ports.helper.ts'
import { type AirflowLine, environmentOf, pythonOf } from './airflow.helper.ts'
import { startChild, until } from './child.helper.ts'
import type { Editor, Entered } from './entered.helper.ts'

interface Program {
  readonly arguments: (port: number, apps: string) => readonly string[]
  readonly env: Readonly<Record<string, string>>
  /** The base path of the API. */
  readonly api: string
  readonly prepare: (home: string) => void
  /** Returns the headers that authenticate a request. */
  readonly logIn: (address: string) => Promise<Readonly<Record<string, string>>>
}

const PROGRAMS: Readonly<Record<AirflowLine, Program>> = {
  '3.4': {
    arguments: (port, apps) => [
      'api-server',
      '--apps',
      apps,
      '--host',
      '127.0.0.1',
      '--port',
      String(port),
      '--workers',
      '1',
    ],
    env: { AIRFLOW__CORE__SIMPLE_AUTH_MANAGER_ALL_ADMINS: 'True' },
    api: '/api/v2',
    prepare: () => undefined,
    async logIn(address) {
      const { access_token: token } = (await answerOf(await fetch(`${address}/auth/token`))) as Record<string, Json>
      return { authorization: `Bearer ${String(token)}` }
    },
  },
  '2.11': {
    arguments: (port) => ['webserver', '--hostname', '127.0.0.1', '--port', String(port), '--workers', '1'],
    env: {},
    api: '/api/v1',
    prepare: (home) => writeFileSync(join(home, 'webserver_config.py'), 'AUTH_ROLE_PUBLIC = "Admin"\n'),
    logIn: () => Promise.resolve({}),
  },
}

const PATIENCE_MS = 180_000
const COLLECTIONS: Readonly<Record<Entered['kind'], string>> = { connection: 'connections', variable: 'variables' }

interface ApiServer extends Editor {
  readonly address: string
  send(method: string, path: string, body?: Json): Promise<Response>
  /** Like `send`, but throws unless the request succeeds. */
  request(method: string, path: string, body?: Json): Promise<void>
  said(): string
}

interface ApiServerOptions {
  readonly env?: Readonly<Record<string, string>>
  /** `core` omits the API for Airflow 3 tasks, which takes several seconds to build. */
  readonly apps?: 'all' | 'core'
  /** A custom login, for a server where not every user is an administrator. */
  readonly logIn?: Program['logIn']
}

export async function startApiServer(
  line: AirflowLine | '3.3',
  home: string,
  options: ApiServerOptions = {},
): Promise<ApiServer> {
  const program = PROGRAMS[line === '3.3' ? '3.4' : line]
  const { env = {}, apps = 'all', logIn = program.logIn } = options
  const [port, python] = [await freePort(), pythonOf(line)]
  program.prepare(home)
  const child = startChild(python, ['-m', 'airflow', ...program.arguments(port, apps)], {
    cwd: home,
    env: {
      ...environmentOf(home),
      ...program.env,
      ...env,
      // The webserver looks for gunicorn on the PATH.
      PATH: [dirname(python), process.env['PATH'] ?? ''].join(delimiter),
    },
  })
  const address = `http://127.0.0.1:${port}`
  const answers = async (): Promise<true | undefined> => {
    if (child.process.exitCode !== null) throw new Error('it ended')
    try {
      return (await fetch(`${address}${program.api}/version`)).ok ? true : undefined
    } catch {
      // Not listening yet.
      return undefined
    }
  }
  let headers: Readonly<Record<string, string>>
  try {
    if ((await until(answers, { everyMs: 250, timeoutMs: PATIENCE_MS })) === undefined) throw new Error('no answer')
    headers = await logIn(address)
  } catch (cause) {
    await child.stop()
    throw new Error(`the API of Airflow ${line} does not come up:\n${child.said().slice(-4000)}`, { cause })
  }
  const send = (method: string, path: string, body?: Json): Promise<Response> =>
    fetch(`${address}${program.api}/${path}`, {
      method,
      ...(body === undefined
        ? { headers }
        : { headers: { ...headers, 'content-type': 'application/json' }, body: JSON.stringify(body) }),
    })
  const request = async (method: string, path: string, body?: Json): Promise<void> => {
    await answerOf(await send(method, path, body))
  }
  return {
    address,
    send,
    said: () => child.said(),
    request,
    create: (entered) => request('POST', COLLECTIONS[entered.kind], bodyOf(entered)),
    edit: (entered) => request('PATCH', pathOf(entered), bodyOf(entered)),
    remove: (entered) => request('DELETE', pathOf(entered)),
    async stop() {
      await child.stop()
    },
  }
}

const pathOf = ({ kind, id }: Pick<Entered, 'kind' | 'id'>): string => `${COLLECTIONS[kind]}/${encodeURIComponent(id)}`

function bodyOf(entered: Entered): Json {
  if (entered.kind === 'variable') {
    const body = { key: entered.id, value: entered.value }
    // Airflow 2.11 rejects a description of `null`.
    return entered.description === null ? body : { ...body, description: entered.description }
  }
  const { id, connType, description, host, login, password, schema, port, extra } = entered
  return {
    connection_id: id,
    conn_type: connType,
    description,
    host,
    login,
    password,
    schema,
    port,
    extra: extra?.text ?? null,
  }
}

async function answerOf(answer: Response): Promise<unknown> {
  const text = await answer.text()
  if (!answer.ok) throw new Error(`Airflow answers ${answer.status} to ${answer.url}: ${text.slice(0, 1000)}`)
  return text === '' ? undefined : JSON.parse(text)
}
