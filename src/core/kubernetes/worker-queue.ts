/**
 * Ensures that a worker set listens to its queue. The chart's default `args` include the queue. However, values files
 * often contain a copy of older `args` that omit the queue. With those `args`, a team's tasks would stay queued
 * forever. Pure.
 */
import type { Json } from '../../base/sensitive/index.ts'
import { type Mapping, valueAt } from '../../hub/value.ts'

const WORKER = /\bcelery\s+worker\b/
const QUEUE = /(?:^|\s)(?:-q|--queues)[\s=]+["']?([^\s"']+)/

/**
 * Returns the `command` or `args` that make a worker set listen to `queue`. Returns an empty mapping if no change is
 * needed, and undefined if the queue cannot be added to the start command.
 */
export function queueSettings(set: Mapping, values: Json, queue: string): Mapping | undefined {
  const own = ['command', 'args'].flatMap((key) => {
    const words = [set, valueAt(values, ['workers', 'celery']), valueAt(values, ['workers'])]
      .map((layer) => valueAt(layer, [key]))
      .map((one) => [one ?? []].flat().filter((word) => typeof word === 'string'))
      .find((one) => one.length > 0)
    return words === undefined ? [] : { key, words, text: words.join(' ') }
  })
  const start = own.find(({ text }) => WORKER.test(text))
  if (start === undefined) return own.some(({ key }) => key === 'args') ? undefined : {}
  const { key, words, text } = start
  if (text.includes('.Values.workers.queue')) return {}
  const named = QUEUE.exec(text)?.[1]
  if (named !== undefined) return named.split(',').includes(queue) ? {} : undefined
  const withQueue = words.flatMap((word, at) =>
    word === 'worker' && words[at - 1] === 'celery' ? [word, '-q', queue] : word.replace(WORKER, `$& -q ${queue}`),
  )
  return { [key]: withQueue }
}
