/** The type of a rule, and what a rule gets to see. A rule changes nothing but the findings. */
import type { HubDocument } from '../document.ts'
import type { EnvSource } from '../dotenv.ts'
import type { EnvLayers, HubFiles } from '../env-layers.ts'
import type { BrokenReference } from '../hub.ts'
import type { Findings } from '../messages.ts'
import type { Draft } from '../normalise.ts'

export interface RuleContext {
  readonly draft: Draft
  readonly document: HubDocument
  readonly findings: Findings
  readonly env: EnvSource
  readonly files: HubFiles
  /** The variables of `env` references. Undefined when nobody needs to know whether references lead somewhere. */
  readonly layers: EnvLayers | undefined
  /** Only this project's `env` and `file` references have to lead somewhere. Undefined: those of all projects. */
  readonly project: string | undefined
  /** If given, errors of references are added here, not to the findings. */
  readonly broken: BrokenReference[] | undefined
}

export type Rule = (context: RuleContext) => void
