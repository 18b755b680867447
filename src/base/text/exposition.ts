/** Writes Prometheus's text format 0.0.4. Pure. */
export type Labels = Readonly<Record<string, string>>
export type Series = readonly [labels: Labels, value: number]

/** Formats labels in the syntax that the Prometheus text format and PromQL share. */
export function labelsText(labels: Labels): string {
  const pairs = Object.entries(labels).map(
    ([name, value]) => `${name}="${value.replaceAll(/[\\"]/g, '\\$&').replaceAll('\n', '\\n')}"`,
  )
  return pairs.length === 0 ? '' : `{${pairs.join(',')}}`
}

export function metricText(name: string, type: 'gauge' | 'counter', help: string, series: readonly Series[]): string {
  const lines = series.map(
    ([labels, value]) => `${name}${labelsText(labels)} ${String(value).replace('Infinity', 'Inf')}\n`,
  )
  return `# HELP ${name} ${help}\n# TYPE ${name} ${type}\n${lines.join('')}`
}
