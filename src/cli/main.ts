#!/usr/bin/env node
/** Runs `plenum` from the sources. The build replaces this file with one that starts the bundle (`launch.ts`). */
import { INHERITED_DESCRIPTORS } from './inherited-descriptors.ts'
import { runProcess } from './process.ts'

await runProcess(INHERITED_DESCRIPTORS)
