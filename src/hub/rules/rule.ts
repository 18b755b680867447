/** The types of a validation rule and its context. Rules have no side effects other than adding findings. */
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
  /** The variables for `env` references. Undefined if references do not need to be resolved. */
  readonly layers: EnvLayers | undefined
  /**
   * If set, only this project's `env` and `file` references must resolve. Otherwise, the references of all projects
   * must resolve.
   */
  readonly project: string | undefined
  /** If set, reference errors are added to this list instead of to `findings`. */
  readonly broken: BrokenReference[] | undefined
}

export type Rule = (context: RuleContext) => void
