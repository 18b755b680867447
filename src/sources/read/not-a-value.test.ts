import { describe, expect, it } from 'vitest'
import { fingerprintKey } from '../../base/sensitive/index.ts'
import { readAirflowExport } from './airflow-export/index.ts'
import { readAirflowSettings } from './airflow-settings/index.ts'
import { readEnvFiles } from './env-file/index.ts'
import { composeReading, composeWith, textFile } from './files.helper.ts'
import { reading, variable } from './found.helper.ts'
import type { Reading } from './found.ts'
import { readHelm } from './helm/index.ts'
import { selectEntriesToImport } from './select.ts'
import type { Selection } from './selection.ts'

const SOPS = 'ENC[AES256_GCM,data:ZmVycnk=,iv:aXY=,tag:dGFn,type:str]'
const ARGO = '<path:kv/data/ferry#key>'
const BANK = 'vault:kv/data/ferry#key'

function select(...readings: readonly Reading[]): Selection {
  return selectEntriesToImport(readings, {
    only: [],
    except: [],
    withDefaults: false,
    rules: { rules: [], map: [], projects: [], mentions: new Map(), holding: 'unassigned' },
    names: 'secrets',
    classes: ['secret'],
    prefer: undefined,
    key: fingerprintKey(Buffer.alloc(32, 1)),
    declared: new Map(),
  })
}

const envFile = (text: string): Reading => readEnvFiles([textFile('.env', text)], { env: new Map() })
const compose = (entry: string): Reading => composeReading({ 'compose.yml': composeWith(entry) })
const helm = (text: string): Reading => readHelm([textFile('values.yaml', text)])
const exported = (name: string, text: string): Reading => readAirflowExport([textFile(name, text)], {})
const astro = (text: string): Reading => readAirflowSettings([textFile('airflow_settings.yaml', `airflow: ${text}`)])
const secret = (value: string): string => `extraSecrets:\n  s:\n    data: |\n      AIRFLOW_VAR_A: ${value}\n`

describe('ciphertext and references', () => {
  it.each<[string, Reading, string | undefined]>([
    ['a SOPS env file', envFile(`AIRFLOW_VAR_A=${SOPS}\nsops_mac=${SOPS}\nsops_version=3.9.0\n`), 'AIRFLOW_VAR_A'],
    ['a whole connection', envFile('AIRFLOW_CONN_A=ref+vault://kv/ferry#/uri\n'), 'AIRFLOW_CONN_A'],
    ['a password in a URI', envFile(`AIRFLOW_CONN_A=ftp://u:${ARGO}@h\n`), 'AIRFLOW_CONN_A'],
    ['a percent-encoded password', envFile(`AIRFLOW_CONN_A=ftp://u:${encodeURIComponent(BANK)}@h\n`), 'AIRFLOW_CONN_A'],
    ['JSON', envFile(`AIRFLOW_CONN_A={"conn_type":"ftp","extra":{"a":["${BANK}"]}}\n`), 'AIRFLOW_CONN_A'],
    ['a plain name', envFile('FERRY_PASSWORD=op://dev/ferry/password\n'), 'FERRY_PASSWORD'],
    ['compose', compose(`AIRFLOW_VAR_A: ${BANK}`), 'AIRFLOW_VAR_A'],
    ['an inline reference in compose', compose(`AIRFLOW_CONN_A: ftp://u:\${${BANK}}@h`), 'AIRFLOW_CONN_A'],
    ['a Dockerfile', composeReading({ Dockerfile: `FROM a\nENV AIRFLOW_VAR_A=${BANK}\n` }), 'AIRFLOW_VAR_A'],
    ['base64 in a chart', helm(secret(Buffer.from(BANK).toString('base64'))), 'AIRFLOW_VAR_A'],
    ['a placeholder where base64 belongs', helm(secret(ARGO)), 'AIRFLOW_VAR_A'],
    ['an encrypted block', helm(`extraEnv: ${SOPS}\n`), undefined],
    ['an encrypted name', helm(`env:\n  - name: ${SOPS}\n    value: ${SOPS}\n`), undefined],
    ['a chart list', helm(`airflow: { connections: [{ id: a, type: ftp, port: "${SOPS}" }] }`), 'a'],
    ['$(NAME) in a chart', helm('env: [{ name: AIRFLOW_CONN_A, value: "ftp://u:$(PW)@h" }]'), 'AIRFLOW_CONN_A'],
    [
      'a short Argo CD placeholder',
      helm('annotations: { avp.kubernetes.io/path: kv/ferry }\nenv: [{ name: AIRFLOW_VAR_A, value: <key> }]'),
      'AIRFLOW_VAR_A',
    ],
    ['${NAME} in a chart', helm('env: [{ name: AIRFLOW_CONN_A, value: "ftp://u:a${PW}@h" }]'), 'AIRFLOW_CONN_A'],
    ['${NAME} where base64 belongs', helm('kind: Secret\ndata: { AIRFLOW_VAR_A: "${A}" }'), 'AIRFLOW_VAR_A'],
    [
      'a Go template in a manifest',
      helm('kind: Secret\nstringData: { AIRFLOW_VAR_A: "a{{ .Values.a }}" }'),
      'AIRFLOW_VAR_A',
    ],
    ['an encrypted manifest', helm(`kind: ${SOPS}`), undefined],
    ['${NAME} as a password', exported('connections.yaml', 'a: { conn_type: ftp, password: "${PW}" }'), 'a'],
    ['a template as a password', envFile('FERRY_PASSWORD={{ password }}\n'), 'FERRY_PASSWORD'],
    ['exported fields', exported('connections.yaml', `a: { conn_type: ftp, password: "${SOPS}" }`), 'a'],
    ['an exported URI', exported('connections.yaml', `a: ${SOPS}`), 'a'],
    ['an exported variable', exported('variables.json', `{"a": {"token": "${SOPS}"}}`), 'a'],
    ['an Astro connection', astro(`{ connections: [{ conn_id: a, conn_type: ftp, conn_port: "${SOPS}" }] }`), 'a'],
    ['an Astro variable', astro(`{ variables: [{ variable_name: a, variable_value: "${ARGO}" }] }`), 'a'],
  ])('are not imported: %s', (_, read, id) => {
    const { entries, findings } = select(read)
    expect(entries).toEqual([])
    expect(findings).toMatchObject([{ severity: 'error', code: 'import-not-a-value', id }])
    expect(JSON.stringify(findings)).not.toMatch(/ferry|ZmVycnk/)
  })

  it.each<[string, Reading]>([
    ["a row of Airflow's database", reading([variable('a', BANK)])],
    ['a connection to Vault', envFile('AIRFLOW_CONN_A=vault://role:key@vault:8200/secret\n')],
    ['Jinja in a variable', envFile('AIRFLOW_VAR_A={{ ds }}\n')],
    ['a script in a variable', exported('variables.json', '{"a": "ls ${HOME}"}')],
    ['a tag without the annotation', helm('env: [{ name: AIRFLOW_VAR_A, value: <br> }]')],
  ])('do not include %s', (_, read) => {
    expect(select(read)).toMatchObject({ entries: [{ id: 'a' }], findings: [] })
  })

  it('are not reported as a plaintext secret in an Airflow setting', () => {
    expect(envFile(`AIRFLOW__CORE__FERNET_KEY=${SOPS}\n`).findings).toEqual([])
  })
})
