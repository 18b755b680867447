/** Names the CI jobs, deployments and programs that need a step now that values have left the files. Pure. */
import { isMap, isScalar, parseDocument } from 'yaml'
import { isTest, readingCode } from '../../../../sources/clean-up/index.ts'
import type { CodeFile } from '../../../../sources/dags/index.ts'
import { type Item, someOf } from '../../model/step.ts'

export interface Surroundings {
  readonly code: readonly CodeFile[]
  /** The variables that Airflow now gets from Vault under their old names. */
  readonly delivered: readonly string[]
  /** Whether the file runs in Airflow. */
  readonly isInAirflow: (path: string) => boolean
  readonly hasContainers: boolean
  readonly exec: string
}

export const CI_FILE: RegExp =
  /(?:^|\/)(?:\.github\/workflows\/|\.circleci\/|\.gitlab-ci|bitbucket-pipelines|azure-pipelines|cloudbuild|buildspec|Jenkinsfile)/
const STARTS = /\bdocker[ -]compose\b|\bastro (?:dev|deploy)\b|\bmake\b|\.sh\b/
const COMPOSE = /\bdocker[ -]compose\b|\bastro (?:dev|deploy)\b/
const LOADS_FILE =
  /\bload_dotenv\b|\bdotenv\b|\bdecouple\b|\benv_file\b|(?:source|\.|include|cat) +\S*\.env\b|--env-file/

export function* followUps({ code, delivered, isInAirflow, hasContainers, exec }: Surroundings): Generator<Item> {
  const scripts = code.filter(
    ({ path, text }) => !CI_FILE.test(path) && /Makefile$|\.sh$/.test(path) && COMPOSE.test(text),
  )
  const starts = (text: string): boolean =>
    COMPOSE.test(text) ||
    (STARTS.test(text) && scripts.some(({ path }) => text.includes(path.endsWith('.sh') ? path : 'make ')))
  const jobs = code.filter(({ path }) => hasContainers && CI_FILE.test(path)).flatMap((file) => jobsIn(file, starts))
  if (jobs.length > 0)
    yield [
      'notes',
      'deployment',
      `These CI jobs use Airflow's containers, which now need Vault: ${jobs.join(', ')}. Give each job the secrets as environment variables, and add this step before Airflow starts (docs/guides/compose.md)`,
      'plenum up',
    ]
  const outside = readingCode(code).filter(
    ({ path }) => hasContainers && (!isInAirflow(path) || path.endsWith('Makefile')),
  )
  const names = (text: string): boolean => delivered.some((name) => text.includes(name))
  const readers = [
    ...outside.filter(({ text }) => names(text) || (delivered.length > 0 && /\bload_dotenv\(/.test(text))),
    ...code.filter((file) => isTest(file) && LOADS_FILE.test(file.text) && names(file.text)),
  ]
  if (readers.length > 0)
    yield [
      'notes',
      'deployment',
      `These files may read variables that have left the env file: ${someOf(readers.map(({ path }) => path))}. Outside Airflow, start them with`,
      exec,
    ]
}

/** Returns the file itself if it has no recognisable jobs. */
function jobsIn({ path, text }: CodeFile, matches: (text: string) => boolean): string[] {
  if (!matches(text)) return []
  const { contents } = parseDocument(text)
  const jobs = isMap(contents) ? (contents.get('jobs') ?? (path.includes('gitlab') ? contents : undefined)) : undefined
  const names = (isMap(jobs) ? jobs.items : []).flatMap(({ key, value }) =>
    isScalar(key) && isMap(value) && value.range && matches(text.slice(value.range[0], value.range[1]))
      ? `${String(key.value)} (${path})`
      : [],
  )
  return names.length === 0 ? [path] : names
}
