/** Policies, users and mounts, each as a `Thing` for `ledger.mjs`. */

/**
 * An item that is always written as a whole. State: `null` if it does not exist, or the number in it.
 * @param {{
 *   name: string,
 *   path: string,
 *   body: (n: number) => object,
 *   numberIn: (data: any) => string | number | undefined,
 *   also?: (life: Life, n: number) => Promise<string | undefined>,
 * }} options `also` runs extra checks and returns any problem
 */
function document({ name, path, body, numberIn, also }) {
  return {
    name,
    first: null,
    next(state, random) {
      if (state !== null && random() < 0.3)
        return { label: `delete of ${state}`, to: null, send: (life) => life.must('DELETE', path) }
      const n = (state ?? 0) + 1 + random.below(1000)
      return { label: `write of ${n}`, to: n, send: (life) => life.must('POST', path, body(n)) }
    },
    async observe(life) {
      const { status, body: found } = await life.ask('GET', path)
      if (status === 404) return null
      if (status !== 200) return { status, body: found }
      const n = Number(numberIn(found.data))
      const wrong = await also?.(life, n)
      return wrong === undefined ? n : { n, wrong }
    },
  }
}

export const policy = (name) =>
  document({
    name: `policy ${name}`,
    path: `sys/policies/acl/${name}`,
    body: (n) => ({ policy: `path "soak/${n}" { capabilities = ["read"] }` }),
    numberIn: (data) => /soak\/(\d+)"/.exec(data.policy)?.[1],
  })

/** A userpass user. The password and policies are stored in a single write. */
export const user = (name) =>
  document({
    name: `user ${name}`,
    path: `auth/userpass/users/${name}`,
    body: (n) => ({ password: `password-${n}`, token_policies: [`p${n}`] }),
    numberIn: (data) => data.token_policies[0].slice(1),
    async also(life, n) {
      const login = await life.ask('POST', `auth/userpass/login/${name}`, { password: `password-${n}` }, { token: '' })
      if (login.status !== 200) return `its password does not match: ${login.status}`
      await life.must('POST', 'auth/token/revoke', { token: login.body.auth.client_token })
      return undefined
    },
  })

/**
 * A KV mount. State: `null` or `{ at, description, version, n }`. `n` is the number in its only secret, or 0 if it has
 * no secret.
 */
export function kvMount(name) {
  const places = [`mount-${name}-a`, `mount-${name}-b`]
  const secretAt = ({ at, version }) => (version === 2 ? `${at}/data/one` : `${at}/one`)

  function next(state, random) {
    if (state === null) {
      const to = { at: random.pick(places), description: String(random.below(1e9)), version: random.pick([1, 2]), n: 0 }
      const { at, description, version } = to
      return {
        label: `mount ${at} of version ${version}`,
        to,
        send: (life) =>
          life.must('POST', `sys/mounts/${at}`, { type: 'kv', description, options: { version: String(version) } }),
      }
    }
    const roll = random()
    if (roll < 0.5) {
      const n = state.n + 1
      const body = state.version === 2 ? { data: { n } } : { n }
      return { label: `write of ${n}`, to: { ...state, n }, send: (life) => life.must('POST', secretAt(state), body) }
    }
    if (roll < 0.65) {
      const description = String(random.below(1e9))
      return {
        label: 'tune',
        to: { ...state, description },
        send: (life) => life.must('POST', `sys/mounts/${state.at}/tune`, { description }),
      }
    }
    if (roll < 0.85 && state.version === 1)
      return {
        label: 'upgrade to version 2',
        to: { ...state, version: 2 },
        send: (life) => life.must('POST', `sys/mounts/${state.at}/tune`, { options: { version: '2' } }),
      }
    return { label: 'unmount', to: null, send: (life) => life.must('DELETE', `sys/mounts/${state.at}`) }
  }

  /** Reads the secret. Waits while the mount reports that it is still upgrading from version 1. */
  async function secret(life, state) {
    for (let tries = 0; ; tries += 1) {
      const { status, body } = await life.ask('GET', secretAt(state))
      if (status === 404) return 0
      if (status === 200) return state.version === 2 ? body.data.data.n : body.data.n
      if (tries > 100 || !/Upgrading/.test(JSON.stringify(body))) return { status, body }
      await new Promise((resolve) => setTimeout(resolve, 10))
    }
  }

  return {
    name: `mount ${name}`,
    first: null,
    next: (state, random) => ({ ...next(state, random), pause: 5 }),
    async observe(life) {
      const { data } = await life.must('GET', 'sys/mounts')
      const found = places.filter((place) => data[`${place}/`] !== undefined)
      if (found.length !== 1) return found.length === 0 ? null : { found }
      const [at] = found
      const { description, options } = data[`${at}/`]
      const seen = { at, description, version: Number(options.version) }
      return { ...seen, n: await secret(life, seen) }
    },
  }
}

/** An auth mount and a token from a login to that mount. State: `{ mounted, token, alive }`. */
export function authMount(name) {
  const path = `auth-${name}`
  const off = { mounted: false, token: '', alive: false }
  return {
    name: `auth mount ${name}`,
    first: off,
    next(state, random) {
      const { mounted, token, alive } = state
      if (!mounted)
        return {
          label: 'enable',
          to: { ...off, mounted: true },
          also: [{ ...off, mounted: true, token }],
          send: (life) => life.must('POST', `sys/auth/${path}`, { type: 'approle' }),
          pause: 5,
        }
      if (!alive)
        return {
          label: 'login',
          to: state,
          async send(life) {
            await life.must('POST', `auth/${path}/role/one`, {
              token_policies: ['default'],
              bind_secret_id: false,
              token_bound_cidrs: ['127.0.0.1/32'],
              token_ttl: '24h',
            })
            const { data } = await life.must('GET', `auth/${path}/role/one/role-id`)
            return life.must('POST', `auth/${path}/login`, data, { token: '' })
          },
          settle: (body) => ({ mounted, token: body.auth.client_token, alive: true }),
        }
      if (random() < 0.5)
        return {
          label: 'look',
          to: state,
          send: (life) => life.must('GET', 'auth/token/lookup-self', undefined, { token }),
          pause: 5,
        }
      return {
        label: 'disable',
        to: { mounted: false, token, alive: false },
        // The mount's tokens are revoked before the mount is removed.
        also: [{ mounted, token, alive: false }],
        send: (life) => life.must('DELETE', `sys/auth/${path}`),
        pause: 5,
      }
    },
    async observe(life, states) {
      const { data } = await life.must('GET', 'sys/auth')
      const { token } = states[0]
      const look = token === '' ? undefined : await life.ask('GET', 'auth/token/lookup-self', undefined, { token })
      return { mounted: data[`${path}/`] !== undefined, token, alive: look?.status === 200 }
    },
  }
}
