/** A vitest reporter that writes each test file's counts, times, skips and first failure to a file for `stages.mjs`. */
import { writeFileSync } from 'node:fs'
import { relative } from 'node:path'
import { root } from './setup.mjs'
import { isAllowedSkip, NOT_ALLOWED } from './skips.mjs'

export default class FileReporter {
  #started = new Map()
  #files = []

  onTestModuleQueued(module) {
    this.#started.set(module.id, Date.now())
  }

  onTestModuleEnd(module) {
    const count = (state) => [...module.children.allTests(state)].length
    const failure = firstFailure(module)
    this.#files.push({
      project: module.project.name,
      file: relative(root, module.moduleId),
      start: this.#started.get(module.id),
      end: Date.now(),
      cpuMs: module.meta().cpuMs ?? 0,
      passed: count('passed'),
      // A file whose import or hook fails has no failed test, and counts as one failure.
      failed: Math.max(count('failed'), failure === undefined ? 0 : 1),
      skipped: count('skipped'),
      reasons: skippedOf(module).flatMap((test) => test.result().note ?? []),
      failure,
    })
  }

  onTestRunEnd() {
    writeFileSync(process.env.PLENUM_TEST_REPORT, JSON.stringify(this.#files))
  }
}

const skippedOf = (module) => [...module.children.allTests('skipped')]

/** Returns only a file's first failure, because it often causes the later failures. */
function firstFailure(module) {
  if (module.ok()) return skippedOf(module).map(problemWithSkip).find(Boolean)
  const [test] = module.children.allTests('failed')
  const [error] = test?.result().errors ?? [module, ...module.children.allSuites()].flatMap((suite) => suite.errors())
  return [test?.fullName ?? 'the file', ...(error?.message ?? '').split('\n').slice(0, 4)].join('\n      ')
}

function problemWithSkip(test) {
  const { note } = test.result()
  if (note === undefined) return `${test.fullName}\n      skipped without a reason: use skip(condition, reason)`
  return isAllowedSkip(note) ? undefined : `${test.fullName}\n      ${NOT_ALLOWED}: ${note}`
}
