/** Keeps a copy of a test host's files on another, and tries its credentials with curl and psql, and none of Plenum's code. */
import { expect } from 'vitest'
import type { Host } from './hosts.helper.ts'
import { isAccepted, type Login } from './production.helper.ts'

/** Prints the AppRole logins and the tokens in the copy. */
const SEARCH = String.raw`python3 - <<'END'
import json, pathlib, re
logins, tokens = {}, {}
for file in pathlib.Path('copy').rglob('*'):
    if file.is_symlink() or not file.is_file():
        continue
    text = file.read_text(errors='replace')
    role, secret = (re.search(rf'"{name}_?id": ?"([\w-]+)"', text, re.I) for name in ('role', 'secret'))
    if file.name == 'secret_id':
        logins[str(file)] = {'role_id': file.with_name('role_id').read_text().strip(), 'secret_id': text.strip()}
    elif role and secret:
        logins[str(file)] = {'role_id': role[1], 'secret_id': secret[1]}
    for token in re.findall(r'\b(?:hv)?[sb]\.[\w-]{24,}', text):
        tokens[token] = str(file)
print(json.dumps({'logins': logins, 'tokens': tokens}))
END`

/** Sends a request to the test's Vault from a host that has `ca.pem`. With a body, it is a POST. */
export async function askVault(from: Host, path: string, { token = '', body }: { token?: string; body?: object }) {
  const options = [`header = "X-Vault-Token: ${token}"`, body ? `data = ${JSON.stringify(JSON.stringify(body))}` : '']
  const curl = `curl --silent --show-error --cacert ca.pem --config - --write-out '%{http_code}'`
  const { stdout } = await from.run(`${curl} https://vault.example.com:8200/v1/${path}`, { stdin: options.join('\n') })
  // A sealed or broken server must not count as a refusal, but OpenBao answers a wrong share with 500.
  const isWrongShare = stdout.includes('recovery key does not match')
  if (!isWrongShare) expect(Number(stdout.slice(-3)), `${path}: ${stdout}`).toBeOneOf([200, 204, 400, 403])
  return JSON.parse(stdout.slice(0, -3) || '{}')
}

interface Copying {
  readonly from: Host
  readonly to: Host
  readonly database: Host
  /** The entries' paths in the mount. */
  readonly paths: readonly string[]
  /** The passwords that the machine's user knows, by administrator. */
  readonly passwords: Record<string, string>
}

export interface Copy {
  /** Logs in and reads wherever that works, and keeps the tokens and values. Names the logins and tokens that worked. */
  useInVault(this: void): Promise<string[]>
  /** Names the database users for which a kept password works. */
  useInDatabase(this: void): Promise<string[]>
  hasRead(this: void, value: string): boolean
}

export async function copyOf({ from, to, database, paths, passwords }: Copying): Promise<Copy> {
  const pack = `shopt -s nullglob
    tar --create --gzip --exclude=/home/airflow/.local /etc /home /root /var/lib/plenum* /run/plenum* >/tmp/files || [ $? = 1 ]
    base64 /tmp/files`
  const { stdout: stdin } = await from.run(pack, { user: 'root' })
  await to.run('mkdir copy; base64 --decode | tar --extract --gzip --directory copy', { stdin })
  const found = JSON.parse((await to.run(SEARCH)).stdout)
  const tokens = new Map(Object.entries<string>(found.tokens))
  const logins = [
    ...Object.entries<object>(found.logins).map(([name, body]) => ({ name, path: 'auth/approle/login', body })),
    ...Object.entries(passwords).map(([name, password]) => ({
      name,
      path: `auth/userpass/login/${name}`,
      body: { password },
    })),
  ]
  const values = new Map<string, Partial<Login>>()
  return {
    async useInVault() {
      const working: string[] = []
      for (const { name, path, body } of logins) {
        const { auth } = await askVault(to, path, { body })
        if (!auth) continue
        working.push(`login of ${name}`)
        tokens.set(auth.client_token, name)
      }
      for (const [token, name] of tokens) {
        const asked = ['auth/token/lookup-self', ...paths.map((path) => `secret/data/${path}`)]
        const answers = await Promise.all(asked.map((path) => askVault(to, path, { token })))
        if (answers.some(({ data }) => data)) working.push(`token of ${name}`)
        for (const { data } of answers) if (data?.data) values.set(JSON.stringify(data.data), data.data)
      }
      return working
    },
    async useInDatabase() {
      const users: string[] = []
      for (const { login, password } of values.values())
        if (login && password && (await isAccepted(database, { login, password }))) users.push(login)
      return users.toSorted()
    },
    hasRead: (value) => [...values.values()].some((data) => Object.values(data).includes(value)),
  }
}
