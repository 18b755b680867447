/**
 * Makes a worker set listen to its queue. The chart's own `args` name it, but values often have a copy of older ones,
 * with which a team's tasks would stay queued. Pure.
 */
import type { Json } from '../../base/sensitive/index.ts'
import { type Mapping, valueAt } from '../../hub/value.ts'

const WORKER = /\bcelery\s+worker\b/
const QUEUE = /(?:^|\s)(?:-q|--queues)[\s=]+["']?([^\s"']+)/

/** The `command` or `args` that the set needs, if any. Undefined if its start cannot be made to name the queue. */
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
