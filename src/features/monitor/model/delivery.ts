/** What an invitation delivers to the maintenance service's host. Pure. */
import * as z from 'zod'

export interface HubCopy {
  /** The files of the hub's folder that the service needs. `path` is relative to that folder. */
  readonly files: readonly { readonly path: string; readonly text: string; readonly isProgram: boolean }[]
  /** The name of the hub's main file. */
  readonly hubFile: string
}

export interface Delivery extends HubCopy {
  readonly listen: { readonly host: string; readonly port: number }
  readonly backupFolder?: string | undefined
  /** The contents of the unit's environment file. */
  readonly variables?: string | undefined
  readonly shares?: readonly string[] | undefined
}

/** Root writes these paths, so they must stay inside the service's copy of the hub. */
export function isDeliverable(path: string): boolean {
  const parts = path.split('/')
  return parts[0] !== '.plenum' && parts.every((part) => !/^\.{0,2}$|[\p{Cc}\\]/u.test(part))
}

const PATH = z.string().refine(isDeliverable)

const FILES = { files: z.array(z.object({ path: PATH, text: z.string(), isProgram: z.boolean() })), hubFile: PATH }

export const COPY: z.ZodType<HubCopy> = z.object(FILES)

export const DELIVERY: z.ZodType<Delivery> = z.object({
  ...FILES,
  listen: z.object({ host: z.string(), port: z.int().min(1).max(65_535) }),
  backupFolder: z
    .string()
    .regex(/^\/[^\p{Cc}\\]+$/u)
    .optional(),
  variables: z.string().optional(),
  shares: z.array(z.string().regex(/^\S+$/)).optional(),
})
