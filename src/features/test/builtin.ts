/**
 * Tests a connection without Airflow. For PostgreSQL, MySQL and HTTP connections, the test logs in. For other types,
 * the test does not log in and checks only that the host is reachable.
 */
import { testLogin } from './database.ts'
import { testRequest } from './http.ts'
import { addressOf } from './model/address.ts'
import { planLogin } from './model/database.ts'
import { planRequest } from './model/http.ts'
import { NO_ADDRESS, outcomeOf, PORT_OPEN, type TestOutcome } from './model/result.ts'
import type { Subject } from './model/subject.ts'
import { type AttemptOptions, type Limits, probe } from './reach.ts'

export interface BuiltinOptions extends AttemptOptions {
  readonly env: NodeJS.ProcessEnv
}

export function hasBuiltinLogin(type: string): type is 'postgres' | 'mysql' | 'http' {
  return type === 'postgres' || type === 'mysql' || type === 'http'
}

export async function testBuiltin(subject: Subject, options: BuiltinOptions): Promise<TestOutcome> {
  const { type } = subject
  if (!hasBuiltinLogin(type)) return testReachability(subject, options, null)
  const plan = type === 'http' ? planRequest(subject) : planLogin(type, subject)
  switch (plan.kind) {
    case 'invalid':
      return outcomeOf('builtin', plan.verdict)
    case 'unsafe': {
      const outcome = await testReachability(subject, options, null)
      return outcome.status === 'failed' ? outcome : { ...outcome, ...plan.verdict }
    }
    case 'unsupported':
      return testReachability(subject, options, plan.reason)
    case 'request':
      return outcomeOf('builtin', await testRequest(plan, options.env, options))
    case 'login':
      return outcomeOf('builtin', await testLogin(plan.dsn, subject, plan.caveat, options))
  }
}

export async function testReachability(subject: Subject, limits: Limits, note: string | null): Promise<TestOutcome> {
  const address = addressOf(subject)
  if (typeof address === 'string') return outcomeOf('none', NO_ADDRESS[address], note)
  return outcomeOf('reachability', (await probe(address, limits)) ?? PORT_OPEN, note)
}
