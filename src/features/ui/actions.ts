/** The routes of `POST /api/<env>/<route>`. Each runs a command's operation, and shapes its result for a page. */
import { ACCESS, type AccessRequest, type AccessTable } from './routes/access.ts'
import type { Action, EntryName, Warning } from './routes/action.ts'
import { CHANGE, type ChangeRequest, type ChangeResult } from './routes/change.ts'
import { CHANGES, LIST, type ListRequest, type Listing, type RecentChange } from './routes/list.ts'
import { COMPARE, type CompareRequest, type Comparison } from './routes/environments.ts'
import { ENTRY, type EntryRequest, type EntryView, REVEAL, type RevealRequest, SETTINGS } from './routes/entry.ts'
import { GRANT, type GrantRequest, type GrantResult, PEOPLE, type PeopleScreen } from './routes/people.ts'
import {
  type Lookup,
  PROJECTS,
  type Projects,
  STATUS,
  type Status,
  type StatusRequest,
  TEST,
  type TestRequest,
  type TestResult,
  WHY,
  type WhyRequest,
} from './routes/checks.ts'
import { PASTE, type PasteRequest, type PastedLine } from './routes/paste.ts'
interface Route<Request, Result> {
  readonly request: Request
  readonly result: Result
}

/** The web UI imports these types, and nothing else of the server. */
export interface Routes {
  readonly projects: Route<object, Projects>
  readonly list: Route<ListRequest, Listing>
  readonly changes: Route<object, readonly RecentChange[]>
  readonly entry: Route<EntryRequest, EntryView>
  readonly settings: Route<EntryName, Readonly<Record<string, string>>>
  readonly reveal: Route<RevealRequest, string>
  readonly paste: Route<PasteRequest, readonly PastedLine[]>
  readonly change: Route<ChangeRequest, ChangeResult>
  readonly compare: Route<CompareRequest, Comparison>
  readonly why: Route<WhyRequest, Lookup>
  readonly status: Route<StatusRequest, Status>
  readonly test: Route<TestRequest, TestResult>
  readonly access: Route<AccessRequest, AccessTable>
  readonly people: Route<object, PeopleScreen>
  readonly grant: Route<GrantRequest, GrantResult>
}

export interface ApiReply<Result> {
  readonly result: Result
  readonly warnings: readonly Warning[]
}

const TABLE: { readonly [Name in keyof Routes]: Action<Routes[Name]['result']> } = {
  projects: PROJECTS,
  list: LIST,
  changes: CHANGES,
  entry: ENTRY,
  settings: SETTINGS,
  reveal: REVEAL,
  paste: PASTE,
  change: CHANGE,
  compare: COMPARE,
  why: WHY,
  status: STATUS,
  test: TEST,
  access: ACCESS,
  people: PEOPLE,
  grant: GRANT,
}

export const ACTIONS: ReadonlyMap<string, Action<unknown>> = new Map(Object.entries(TABLE))
