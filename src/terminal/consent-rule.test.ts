import { expect, it } from 'vitest'
import { consentRule } from './consent-rule.ts'

const SCRIPT = { interactive: false, processEnv: {} }
const TERMINAL = { interactive: true, processEnv: {} }
const PIPELINE = { interactive: false, processEnv: { CI: 'true' } }

it.each([
  [{ command: 'uses', ...SCRIPT }, 'refuse'],
  [{ command: 'uses', ...TERMINAL }, 'ask'],
  [{ command: 'uses', ...PIPELINE }, 'announce'],
  [{ command: 'uses', ...SCRIPT, trust: true }, 'accept'],
  [{ command: 'adopt', ...SCRIPT, yes: true }, 'accept'],
  [{ command: 'adopt', ...SCRIPT, yes: true, dryRun: true }, 'refuse'],
  [{ command: 'apply', ...TERMINAL, yes: true, dryRun: true }, 'ask'],
  [{ command: 'adopt', ...PIPELINE, dryRun: true }, 'refuse'],
  [{ command: 'import', ...PIPELINE, dryRun: true }, 'refuse'],
  [{ command: 'import', ...SCRIPT, yes: true }, 'announce'],
  [{ command: 'promote', ...SCRIPT, dryRun: true }, 'refuse'],
  [{ command: 'promote', ...PIPELINE, dryRun: true }, 'announce'],
  [{ command: 'plan', ...TERMINAL }, 'ask'],
  [{ command: 'plan', ...PIPELINE, interactive: true }, 'announce'],
  [{ command: 'apply', ...SCRIPT, yes: true }, 'announce'],
  [{ command: 'apply', ...TERMINAL, yes: true }, 'accept'],
])('%j: %s', (situation, action) => {
  expect(consentRule(situation).action).toBe(action)
})

it.each([
  [{ CI: '1' }, true],
  [{ TF_BUILD: 'True' }, true],
  [{ JENKINS_URL: 'https://jenkins.example.com', BUILD_NUMBER: '7' }, true],
  [{ JENKINS_URL: 'https://jenkins.example.com' }, false],
  [{ CI: 'false' }, false],
  [{ CI: '' }, false],
])('%j is a pipeline: %s', (processEnv, isPipeline) => {
  expect(consentRule({ command: 'uses', interactive: false, processEnv }).isInspecting).toBe(!isPipeline)
})
