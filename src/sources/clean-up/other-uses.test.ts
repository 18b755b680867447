import { expect, it } from 'vitest'
import { keyUser, variablesUsedIn } from './other-uses.ts'

it('distinguishes uses of variables in a compose file from their definitions', () => {
  const text = `services:
  a:
    command: bash -c "echo $$AIRFLOW_VAR_A $\${AIRFLOW_VAR_B:-x}"
    environment:
      AIRFLOW__SMTP__SMTP_PASSWORD_CMD: printenv AIRFLOW_VAR_C
      AIRFLOW_VAR_D: \${AIRFLOW_VAR_E:-x} # AIRFLOW_VAR_F
  b:
    environment:
      - AIRFLOW_VAR_G=1
      - AIRFLOW_VAR_H
  c: { environment: [AIRFLOW_VAR_I, "AIRFLOW_VAR_J=1"] }
`
  const used = variablesUsedIn([{ path: '/c.yaml', shown: 'c.yaml', bytes: Buffer.from(text) }], 'compose')
  expect([...used.keys()]).toEqual(['AIRFLOW_VAR_A', 'AIRFLOW_VAR_B', 'AIRFLOW_VAR_C'])
})

it.each([
  ['Secret("env", "URL", "prod-conns", "wh")', true],
  ['Secret("env", None, secret=f"{release}-conns")', true],
  ['Secret("env", "URL", "prod-conns", key="crm")', false],
  ['Secret("env", "URL", "other", "wh")', false],
])('decides whether %s needs a key: %s', (text, isNeeded) => {
  const part = { file: '/v.yaml', line: 1, lastLine: 1, name: 'wh', holder: '{{ .Release.Name }}-conns' }
  expect(keyUser([part], [{ path: 'dag.py', text }]) !== undefined).toBe(isNeeded)
})
